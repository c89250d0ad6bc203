import { join } from 'node:path'
import { run, verify } from 'faultline'
import { test } from 'vitest'
import { compact } from './compact.ts'
import inventory from './inventory.ts'
import warehouse from './warehouse.ts'

const timeoutMs = 60_000

test.concurrent(
  'the stock survives crashes and compactions',
  async ({ expect, signal }) => {
    const faults = ['kill', compact]
    const result = await run({
      system: warehouse,
      workload: inventory,
      faults,
      // This seed compacts first, so the restart reads the compacted log. A server that is still starting cannot compact.
      seed: 'plain-4',
      durationMs: 6_000,
      calmMs: 1_000,
      signal,
    })
    expect(result.outcome, result.text).toBe('valid')
  },
  timeoutMs,
)

test.concurrent(
  'the stock survives power cuts in simulation',
  async ({ expect, signal }) => {
    // The simulation runs in another process, so it takes the path of the definition.
    const system = join(import.meta.dirname, 'warehouse.ts')
    const result = await run({ system, isSimulated: true, seed: 'v6-plain-1', faults: ['power'], signal })
    expect(result.outcome, result.text).toBe('valid')
  },
  timeoutMs,
)

test.concurrent(
  'an unsafe compaction loses changes',
  async ({ expect, signal }) => {
    const systemOptions = { compaction: 'unsafe' }
    // A compaction loses nothing unless a change arrives during it, so the run has many.
    const timing = { durationMs: 8_000, faultLengthMs: 500, calmMs: 300 }
    const result = await run({ system: warehouse, systemOptions, faults: [compact], ...timing, signal })
    expect(result.outcome, result.text).toBe('illegal')
    expect(result.why).toContain('compact')
  },
  timeoutMs,
)

test.concurrent(
  'the reproducer of that bug passes with the safe compaction',
  async ({ expect, signal }) => {
    const { answer, text } = await verify({ file: new URL('unsafe-compaction.yaml', import.meta.url), signal })
    expect(answer, text).toBe('fixed')
  },
  5 * timeoutMs,
)
