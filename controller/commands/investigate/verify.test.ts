// Drawing nearby plans takes half a second.
// @module-tag slow
import { rmSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import type { Finding, Rate } from '../../../results/findings/finding.ts'
import { storeFindings } from '../../../results/findings/findings.fixture.ts'
import { withoutHits } from '../../../results/findings/findings.ts'
import { fakeSystem } from '../../investigate/verify/fake-system.fixture.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { verifyCommand } from './verify.ts'

const plan = planOf({ seed: 'v6-plain-1', faults: ['kill'], durationMs: 3_000 })

function finding(cause: string, rate?: Rate): Finding {
  const sightings = [{ ...withoutHits({ campaign: 'night', runs: 22 }, 'new'), hits: 1 }]
  const example = { mode: 'real', cause: '', plan, ...(rate && { rate }) } as const
  return { signature: `raft-kv/node-crash/${cause}`, outcome: 'node-crash', sightings, example }
}

/** Each try takes 10 s, and passes. */
async function printedBy(...words: readonly string[]): Promise<string> {
  const root = freshRoot()
  const log = vi.spyOn(console, 'log').mockReturnValue()
  onTestFinished(() => {
    log.mockRestore()
    process.exitCode = undefined
    rmSync(root, { recursive: true })
  })
  storeFindings(root, [finding('a'), finding('b', { hits: 3, tries: 5 }), finding('c', { hits: 6, tries: 6 })])
  await verifyCommand(fakeSystem(() => ({}))).parseAsync([...words, '--root', root], { from: 'user' })
  return log.mock.calls.join('\n').replaceAll('raft-kv/node-crash/', '')
}

test('verify says first what each finding costs, and finishes the cheapest before it begins the next', async () => {
  // A third of this time would not be enough for `b`.
  const printed = await printedBy('--for', `${Math.round(230 + performance.now() / 1000)}s`)
  expect(printed.split('\n\n')[0]).toMatchInlineSnapshot(`
    "Verifying 3 open findings, the cheapest first:
      c needs 3 passes and 2 other plans: about 2 minutes.
      b needs 10 passes and 2 other plans: about 3 minutes.
      a needs 220 passes and 2 other plans: about 42 minutes."
  `)
  expect(printed).toMatch(/^fixed: c\nfixed: b\nundecided: a\n.*verify a .*--for \d+m$/ms)
})

test('a named finding gets its cost first too', async () => {
  expect(await printedBy('raft-kv/node-crash/c')).toMatch(/^c needs 3 passes and 6 other plans: about \d+ minutes\.\n/)
})
