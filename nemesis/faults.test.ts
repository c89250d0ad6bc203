import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { seededRandom } from '../cluster/base/random.ts'
import type { Death } from '../cluster/interfaces/crashes.ts'
import { type ClusterView, type ControlFault, drawTarget } from '../cluster/interfaces/fault.ts'
import type { SystemEvent } from '../cluster/interfaces/system-event.ts'
import { weatherOf } from './faults/link-faults.ts'
import { clockErrorOf, effectsText, powerLossOf, sparedNotes } from './faults/node-faults.ts'
import type { FaultEvidence, ResolvedTarget } from './plan/plan.ts'
import { basicFaults as faults } from './registry.ts'

const registry: readonly [string, ControlFault][] = Object.entries(faults)
const nodes = ['n1', 'n2', 'n3']
const links = nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => ({ from, to })))
const view: ClusterView = { nodes, links, leader: 'n2' }

describe.each(registry)('%s', (_name, fault) => {
  test('plans only targets that it can resolve, and uses all picks with a weight', async () => {
    const picks = new Set<string>()
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const target = drawTarget(fault, seededRandom(seed))
        picks.add(target.pick)
        const resolved = fault.resolve(target, view)
        expect(resolved.nodes.length).toBeGreaterThan(0)
        expect(resolved.text).not.toBe('')
      }),
      { numRuns: 300, seed: 1 },
    )
    expect(picks).toEqual(new Set(Object.entries(fault.picks).flatMap(([pick, weight]) => (weight > 0 ? pick : []))))
  })
})

const target: ResolvedTarget = { nodes: ['n1', 'n2'], links: links.slice(0, 2), text: '' }
const at = { timeUs: 0 }
const healed = (link: { from: string; to: string }, held: number, destroyed = 0): SystemEvent => ({
  ...at,
  type: 'link-healed',
  link,
  held,
  destroyed,
})

const died = (node: string, how: string, facts: Pick<Death, 'cause' | 'crashPoint'> = {}): SystemEvent => ({
  ...at,
  type: 'node-dead',
  node,
  wanted: true,
  how,
  ...facts,
})
const diskHealed = (node: string, slowed: number, failed: number): SystemEvent => ({
  ...at,
  type: 'disk-healed',
  node,
  slowed,
  failed,
})
const flipped = (node: string): SystemEvent => ({
  ...at,
  type: 'disk-broken',
  node,
  how: 'flip',
  where: 'wal-0 byte 3',
})
const cleared = (from: string, to: string, dropped: number, duplicated: number, delayed: number): SystemEvent => ({
  ...at,
  type: 'link-weather',
  link: { from, to },
  dropped,
  duplicated,
  delayed,
})

describe('the evidence', () => {
  test.each<[keyof typeof faults, string, SystemEvent[], string | undefined]>([
    ['kill', 'nothing', [], undefined],
    ['kill', 'a target died', [{ ...at, type: 'node-dead', node: 'n2', wanted: true, how: 'SIGKILL' }], 'n2 died'],
    [
      'kill',
      'a target crashed by itself',
      [{ ...at, type: 'node-dead', node: 'n2', wanted: false, how: 'exit 1' }],
      undefined,
    ],
    ['kill', 'another node died', [{ ...at, type: 'node-dead', node: 'n3', wanted: true, how: 'SIGKILL' }], undefined],
    ['kill', 'a target froze', [{ ...at, type: 'node-paused', node: 'n1' }], undefined],
    ['pause', 'a target froze', [{ ...at, type: 'node-paused', node: 'n1' }], 'n1 froze'],
    ['pause', 'another node froze', [{ ...at, type: 'node-paused', node: 'n3' }], undefined],
    ['partition', 'a link was cut', [{ ...at, type: 'link-cut', link: { from: 'n1', to: 'n2' } }], undefined],
    ['partition', 'a cut link held nothing', [healed({ from: 'n1', to: 'n2' }, 0)], undefined],
    ['partition', 'another link held frames', [healed({ from: 'n3', to: 'n2' }, 5)], undefined],
    [
      'partition',
      'both links held frames',
      [healed({ from: 'n1', to: 'n2' }, 5), healed({ from: 'n1', to: 'n3' }, 1, 2)],
      'on 2 of 2 cut links, 6 frames were blocked',
    ],
    ['power', 'a target died', [died('n1', 'power cut')], 'n1 lost power'],
    ['power', 'another node died', [died('n3', 'power cut')], undefined],
    [
      'clock',
      'a clock was set',
      [{ ...at, type: 'clock-set', node: 'n2', offsetUs: 0, ratePpm: 5 }],
      'the clock of n2 was wrong',
    ],
    ['clock', 'a clock was only reset', [{ ...at, type: 'clock-reset', node: 'n2', jumpedUs: 5 }], undefined],
    [
      'weather',
      'frames were disturbed on a link',
      [cleared('n1', 'n2', 1, 2, 3), cleared('n1', 'n3', 0, 0, 1)],
      'on 2 of 2 links, 1 frame was lost, 2 frames were duplicated, 4 frames were delayed or reordered',
    ],
    ['weather', 'nothing was sent', [cleared('n1', 'n2', 0, 0, 0)], undefined],
    ['weather', 'frames were disturbed on another link', [cleared('n3', 'n2', 1, 2, 3)], undefined],
  ])('of %s: %s', (name, _what, events, expected) => {
    expect(faults[name].effect(target, events, { pick: '', draw: 0 })).toBe(expected)
  })

  test.each<[string, string, SystemEvent[], string | undefined]>([
    ['slow', 'the disk was used', [diskHealed('n1', 7, 0)], '7 disk operations of n1 were slow'],
    ['slow', 'the disk was not used', [diskHealed('n1', 0, 0)], undefined],
    ['error', 'the disk was used', [diskHealed('n1', 0, 2)], '2 disk operations of n1 failed'],
    [
      'full',
      'its node died',
      [died('n1', 'disk: ENOSPC', { cause: 'disk' }), diskHealed('n1', 0, 1)],
      '1 disk operation of n1 failed, and it died',
    ],
    [
      'full',
      'its node only overwrote data',
      [{ ...at, type: 'disk-healed', node: 'n1', slowed: 0, failed: 0, fitted: 1 }],
      'n1 wrote to its full disk, but needed no space',
    ],
    ['full', 'another disk was used', [diskHealed('n3', 0, 1)], undefined],
    ['error', 'the disk was only slow', [diskHealed('n1', 3, 0)], undefined],
    ['flip', 'its node did not read the bit', [flipped('n1')], undefined],
    [
      'flip',
      'its node refused to start',
      [flipped('n1'), died('n1', 'disk: checksum', { cause: 'disk' })],
      'n1 refused to start because of a flipped bit at wal-0 byte 3',
    ],
    ['flip', 'its node died for another reason', [flipped('n1'), died('n1', 'SIGKILL')], undefined],
  ])('of disk:%s: %s', (pick, _what, events, expected) => {
    expect(faults.disk.effect(target, events, { pick, draw: 0 })).toBe(expected)
  })

  test.each<[string, SystemEvent[], string | undefined]>([
    [
      'the node died there',
      [died('n1', 'crash point after-sync', { crashPoint: 'after-sync' })],
      'n1 died at after-sync',
    ],
    [
      'the node died at another crash point',
      [died('n1', 'crash point after-send', { crashPoint: 'after-send' })],
      undefined,
    ],
    ['the node was killed', [died('n1', 'SIGKILL')], undefined],
  ])('of crash-point: %s', (_what, events, expected) => {
    expect(faults['crash-point'].effect(target, events, { pick: 'after-sync', draw: 0 })).toBe(expected)
  })
})

describe('the text of a target', () => {
  test.each<[keyof typeof faults, string, number, string]>([
    ['power', 'follower', 0, 'n3'],
    ['clock', 'slow', 2, 'the clock of n2 (the leader) runs at 70 % of its speed'],
    ['clock', 'back', 2, 'the clock of n2 (the leader) jumps 1026.897 s back'],
    ['disk', 'full', 4, 'the disk of n2 (the leader): no space left'],
    ['crash-point', 'before-sync', 1, 'n2, before its next sync'],
    ['weather', 'slow', 2, 'delayed by 26 to 75 ms: links between nodes of n2 (the leader)'],
    ['weather', 'lossy', 1, '4 % lost: all links between nodes'],
  ])('%s %s with draw %i', (name, pick, draw, text) => {
    expect(faults[name].resolve({ pick, draw }, view).text).toBe(text)
  })
})

test('the pick decides what happens, and the draw decides how strong it is', () => {
  for (const pick of Object.keys(faults.weather.picks).filter((each) => each !== 'foul' && each !== 'unsettled')) {
    const kinds = new Set<string>()
    for (let draw = 0; draw < 100; draw++) {
      const { lossPercent, duplicatePercent, reorderPercent, delayMs } = weatherOf({ pick, draw })
      if (lossPercent > 0) kinds.add('lossy')
      if (duplicatePercent > 0) kinds.add('duplicating')
      if (reorderPercent > 0) kinds.add('reordering')
      if (delayMs[0] > 0) kinds.add('slow')
      expect(delayMs[0]).toBeLessThanOrEqual(delayMs[1])
    }
    expect([...kinds]).toEqual([pick === 'crawling' ? 'slow' : pick])
  }
  for (let draw = 0; draw < 100; draw++) {
    expect(clockErrorOf({ pick: 'fast', draw })).toMatchObject({
      offsetUs: 0,
      ratePpm: expect.toSatisfy((ppm) => ppm > 0),
    })
    // At -1,000,000 ppm the clock would stand still.
    expect(clockErrorOf({ pick: 'slow', draw }).ratePpm).toBeGreaterThanOrEqual(-900_000)
    expect(clockErrorOf({ pick: 'slow', draw }).ratePpm).toBeLessThan(0)
    expect(clockErrorOf({ pick: 'ahead', draw }).offsetUs).toBeGreaterThan(0)
    expect(clockErrorOf({ pick: 'back', draw }).offsetUs).toBeLessThan(0)
  }
})

test('an unknown pick throws an error', () => {
  expect(() => faults.weather.resolve({ pick: 'sunny', draw: 0 }, view)).toThrow(
    "unknown target 'sunny'; expected one of foul",
  )
  expect(() => faults.clock.resolve({ pick: 'sunny', draw: 0 }, view)).toThrow(
    "unknown target 'sunny'; expected one of slow",
  )
  expect(() => faults.disk.resolve({ pick: 'sunny', draw: 0 }, view)).toThrow(
    "unknown target 'sunny'; expected one of slow",
  )
  expect(() => faults['crash-point'].resolve({ pick: 'sunny', draw: 0 }, view)).toThrow(
    "unknown target 'sunny'; expected one of before-sync",
  )
})

describe('the words for power cuts', () => {
  const spared = 'log (written with asynchronous I/O)'
  type Loss = { readonly lostBytes?: number; readonly spared?: string }
  const death = (loss: Loss): SystemEvent => ({
    timeUs: 0,
    type: 'node-dead',
    node: 'n1',
    wanted: true,
    how: '',
    ...loss,
  })
  const evidence = (fault: 'power' | 'kill', loss: Loss = {}): FaultEvidence => {
    const target = { pick: 'one', draw: 0 }
    const effect = faults[fault].effect({ nodes: ['n1'], links: [], text: '' }, [death(loss)], target) ?? ''
    const lost = powerLossOf(['n1'], [death(loss)], {})
    return { planned: { id: 'f1', fault, target, begin: { atMs: 0 }, forMs: 1 }, effect, ...lost }
  }
  const empty = evidence('power', { lostBytes: 0 })

  test.each([
    [[empty, empty], '2 took effect, including 2 power cuts that found no unsynced data'],
    [[empty, evidence('kill')], '2 took effect, including 1 power cut that found no unsynced data'],
    [[empty, evidence('power', { lostBytes: 5 })], '2 took effect'],
    [[evidence('power')], '1 took effect'],
    [
      [evidence('power', { lostBytes: 0, spared })],
      '1 took effect, including 1 power cut that found no unsynced data (in 1 power cut, it is unknown for some files what was synced)',
    ],
  ])('count all, and name the cuts without a loss (%#)', (all, expected) => {
    expect(effectsText(all, (count) => `${count} took effect`)).toBe(expected)
  })

  test('a note names the files that were spared', () => {
    const note = `in a power cut, n1 kept, whether synced or not, ${spared}`
    expect(sparedNotes([death({ lostBytes: 0 }), death({ spared }), death({ spared })])).toEqual([note])
  })
})

test.each([
  ['duplicating', { held: 0, duplicated: 2 }, 'on 1 of 1 links, 2 requests were duplicated, 90 bytes were delayed'],
  ['reordering', { held: 1, duplicated: 0 }, 'on 1 of 1 links, 1 request was held back, 90 bytes were delayed'],
  ['duplicating', { held: 1, duplicated: 0 }, undefined],
  ['reordering', { held: 0, duplicated: 0 }, undefined],
  ['slow', { held: 0, duplicated: 0 }, 'on 1 of 1 links, 90 bytes were delayed'],
])('over TCP, weather:%s with the requests %j has the effect: %s', (pick, requests, effect) => {
  const link = { from: 'n1', to: 'n2' }
  const event = {
    type: 'link-weather',
    timeUs: 0,
    link,
    dropped: 0,
    duplicated: 0,
    delayed: 90,
    resets: 0,
    requests,
  } as const
  expect(faults.weather.effect({ nodes: [], links: [link], text: '' }, [event], { pick, draw: 0 })).toBe(effect)
})
