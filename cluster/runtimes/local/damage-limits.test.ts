import { expect, test } from 'vitest'
import type { VulnerableFiles } from '../../machine/disk/damage.ts'
import { realClock } from '../../machine/processes/clock.ts'
import { processSystem } from './system.ts'

test('files are damaged only on a fixed minority, and only once until the node has accepted or refused the damage', () => {
  const nodes = ['n1', 'n2', 'n3', 'n4', 'n5']
  const files: VulnerableFiles = {
    losePower: async () => ({ lostBytes: 0 }),
    damage: () => ({ file: 'log', offset: 1 }),
    repair() {},
  }
  const { disk } = processSystem({
    nodes,
    directory: '',
    clock: realClock(),
    links: 'peers',
    files: new Map(nodes.map((node) => [node, files])),
    createRunner: () => expect.unreachable(),
  }).controls
  const whyNot = (...hit: readonly string[]) => disk?.whyNoDamage?.(hit)
  expect(whyNot('n1', 'n2')).toBeUndefined()
  expect(whyNot('n1', 'n2', 'n3')).toContain('minority')
  disk?.flip?.('n1')
  expect(whyNot('n2', 'n3')).toContain('minority')
  expect(whyNot('n2', 'n1')).toContain('n1 has not become ready')
  disk?.heal('n1')
  expect(whyNot('n2', 'n1')).toBeUndefined()
})
