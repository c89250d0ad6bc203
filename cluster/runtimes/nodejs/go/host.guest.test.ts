/** @module-tag slow */
import { describe, expect, test } from 'vitest'
import { Machines, type Started } from '../guest/machines.ts'
import { File } from '../machine/files.ts'
import { hasGo, probes, startGo } from './go.fixture.ts'

const seeds = Array.from({ length: 30 }, (_none, at) => String(at))

/** `meanwhile` is called when the program has been started. */
async function probed(name: string, seed = '1', meanwhile?: (started: Started, machines: Machines) => void) {
  const machines = new Machines(seed)
  const started = startGo(machines, probes, [name])
  meanwhile?.(started, machines)
  await machines.run(60)
  return started
}

async function outputsOf(name: string, given = seeds): Promise<string[]> {
  const outputs = []
  for (const seed of given) outputs.push((await probed(name, seed)).output)
  return outputs
}

function contentOf({ process }: Started, name: string): string {
  const file = process.machine.files.get(`/faultline/n1/${name}`)
  return file instanceof File ? file.content.toString().replaceAll('\0', '') : ''
}

describe.skipIf(!hasGo)('the order of goroutines (needs go)', () => {
  test('differs between seeds, and repeats for each', async () => {
    const outputs = await outputsOf('schedule')
    expect(new Set(outputs.map((each) => each.replace(/@\d+/g, ''))).size).toBe(seeds.length)
    expect(await outputsOf('schedule')).toEqual(outputs)
  })

  test('does not change with log lines and their garbage', async () => {
    const few = seeds.slice(0, 8)
    const logged = await outputsOf('schedule with a log', few)
    const withoutLog = logged.map((output) => output.replace(/\d\d:\d\d:\d\d\.\d+ .*\n/g, ''))
    expect(logged).not.toEqual(withoutLog)
    expect(withoutLog).toEqual(await outputsOf('schedule', few))
  })

  test('does not change if stacks are taken', async () => {
    let stacks = 0
    const { output } = await probed('schedule', '1', ({ process }) => {
      const { onOutput } = process.options
      process.options.onOutput = (...given) => {
        if (process.ownFrames?.()[0]?.name?.includes('schedule')) stacks++
        onOutput(...given)
      }
    })
    expect(stacks).toBe(140)
    expect(output).toBe((await probed('schedule')).output)
  })

  test('lets time pass between two critical sections', async () => {
    expect(new Set(await outputsOf('two critical sections'))).toEqual(new Set(['1\n', '2\n']))
  })

  test('switches before a channel is closed', async () => {
    const outputs = await outputsOf('double close')
    expect(new Set(outputs.map((output) => output.split('\n')[0]))).toEqual(
      new Set(['', 'panic: close of closed channel']),
    )
  })

  test('shows where they wait, and since when', async () => {
    const { process } = await probed('deadlock')
    const waiting = process.goroutines?.() ?? []
    expect(waiting.map(({ state }) => state)).toEqual(Array(4).fill('sync.Mutex.Lock'))
    expect(waiting.map(({ waitedUs = 0 }) => Math.round(waitedUs / 1e6)).sort()).toEqual([59, 60, 60, 60])
    expect(waiting[0]?.frames.find(({ isOwn }) => isOwn)?.file).toMatch(/probes\/simulated\.go$/)
  })
})

describe.skipIf(!hasGo)('the disk of a Go program (needs go)', () => {
  test('keeps only synced writes in a power cut', async () => {
    const started = await probed('synced writes')
    started.process.machine.disk.losePower()
    expect(['sync', 'dsync', 'plain'].map((name) => contentOf(started, name) === 'data')).toEqual([true, true, false])
  })

  test('keeps the writes to a mapping after an exit, but not after a power cut', async () => {
    const started = await probed('unsynced mapping')
    expect(contentOf(started, 'mapped')).toBe('data')
    started.process.machine.disk.losePower()
    expect(contentOf(started, 'mapped')).toBe('')
  })

  test('keeps only the range of an msync in a power cut', async () => {
    const started = await probed('partly synced mapping')
    expect(contentOf(started, 'mapped')).toBe('headbody')
    started.process.machine.disk.losePower()
    expect(contentOf(started, 'mapped')).toBe('head')
  })

  test('fails with the errors of Linux', async () => {
    const { output } = await probed('failing disk', '1', ({ process }, { loop }) =>
      loop.clock.after(500_000, () => process.machine.disk.impair({ fails: 'enospc' })),
    )
    expect(output).toBe('write log: no space left on device no space left on device\n')
  })

  test('stalls only the goroutine that syncs', async () => {
    const { output } = await probed('stalled sync', '1', ({ process: { machine } }, { loop }) => {
      loop.clock.after(500_000, () => machine.disk.impair({ slowUs: 5_000_000 }))
    })
    expect(output).toBe('another goroutine runs\nsynced <nil>\n')
  })
})

describe.skipIf(!hasGo)('what is not simulated (needs go)', () => {
  test('a panic dumps no core', async () => {
    expect(await probed('crash')).toMatchObject({ exitCode: 2, output: expect.stringMatching(/^panic: boom/) })
  })

  test('the name server knows only addresses', async () => {
    expect((await probed('records of a name')).output).toBe('true [127.0.0.1]\n')
  })

  test.each([
    ['UDP', /uses UDP in .*simulated\.go:\d+/],
    ['child process', /starts a child process in .*simulated\.go:\d+/],
    ['unknown host', /db\.invalid/],
    ['unknown call', /makes the system call of syscall\.Setsid in .*simulated\.go:\d+/],
    ['symbolic link', /creates a symbolic link in .*simulated\.go:\d+/],
    ['two mappings', /maps a part of a file twice/],
    ['huge file', /makes a file of more than 4 GB/],
    ['huge slice', /asks for more memory than the 4 GB/],
    ['deep recursion', /recurses in main\.depth .* more deeply/],
  ])('%s is refused by name', async (name, why) => {
    await expect(probed(name)).rejects.toThrow(why)
  })
})
