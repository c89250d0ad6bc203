/** @module-tag slow */
/**
 * Programs fill a small file system of Linux, a simulated disk and a traced one. They must see the same on all three.
 * Linux cannot be made to fail a sync or to lose power without root and a block device, so those have no such test.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { isDeepStrictEqual } from 'node:util'
import { execa } from 'execa'
import { describe, expect, onTestFinished, test } from 'vitest'
import { isInstalled } from '../../../definitions/check-definition.ts'
import type { DiskHit, DiskImpairment } from '../../../interfaces/disk.ts'
import { TracedDisk, whyNoTracing } from '../../../machine/disk/tracer/traced-disk.ts'
import { expectedResults, type Language, programs } from './failing-calls.fixture.ts'
import { Machines } from './machines.ts'
import { projectWith } from './programs.fixture.ts'

/** The largest size of a page, so each machine has a tmpfs of exactly this size. */
const diskBytes = 65_536
/** The first write of the program is twice as long as the disk. */
const fault = { fails: 'enospc', aim: { call: 'write', nth: 1, keptShare: 0.5 } } as const

/** How often a program repeats the calls of the table on a traced disk. */
const minRounds = 20
const maxRounds = 400

const firstWrites = {
  writeSync: 'fs.writeSync(fd, data)',
  'writeSync at a position': "fs.writeSync(fs.openSync('log', 'r+'), data, 0, data.length, 0)",
  writevSync: 'fs.writevSync(fd, [data.subarray(0, 100), data.subarray(100)])',
  appendFileSync: "fs.appendFileSync('log', data)",
  'FileHandle.write': "fs.promises.open('log', 'a').then(async (file) => (await file.write(data)).bytesWritten)",
  'promises.appendFile': "fs.promises.appendFile('log', data)",
}

const programWith = (firstWrite: string): string => `
  const fs = require('node:fs')
  const fd = fs.openSync('log', 'a')
  const data = Buffer.alloc(${2 * diskBytes}, 'x')
  const calls = [
    () => ${firstWrite},
    () => fs.fstatSync(fd).size,
    () => fs.writeSync(fd, 'more'),
    () => fs.fsyncSync(fd),
    () => fs.readFileSync('log').equals(data.subarray(0, ${diskBytes})),
    () => fs.ftruncateSync(fd, 10),
    () => fs.fstatSync(fd).size,
    () => fs.unlinkSync('log'),
  ]
  async function main() {
    const results = []
    for (const call of calls) results.push(await (async () => call())().catch(({ code }) => code))
    console.log(JSON.stringify(results))
  }
  if (process.argv[2] !== 'wait') main()
  else process.stdin.on('end', main).resume(), console.error('waiting')`

/** Runs a command in a new tmpfs. */
function onLinux(command: readonly string[], bytes = diskBytes) {
  const mount = `mount -t tmpfs -o size=${bytes} tmpfs "$0" && cd "$0" && exec "$@"`
  return spawnSync('unshare', ['-Urm', 'sh', '-c', mount, projectWith({}), ...command], { encoding: 'utf8' })
}

function mayMount(): boolean {
  return spawnSync('unshare', ['-Urm', 'mount', '-t', 'tmpfs', 'tmpfs', projectWith({})]).status === 0
}

/** The fault begins after so many seconds. */
async function simulated(script: string, impairment: DiskImpairment, afterSeconds = 0): Promise<string> {
  const machines = new Machines()
  const started = machines.start(script)
  if (afterSeconds > 0) await machines.run(afterSeconds)
  started.process.machine.disk.impair(impairment)
  await machines.run(10)
  return started.output
}

/** Yields the lines of a command, which must wait for the end of its input. */
async function* traced(
  [file = '', ...words]: readonly string[],
  impairment: DiskImpairment,
  hits: DiskHit[] = [],
): AsyncGenerator<string> {
  const directory = projectWith({})
  const node = execa(file, [...words, 'wait'], { cwd: directory, reject: false })
  await once(node.stderr, 'data')
  const disk = new TracedDisk({
    node: 'n1',
    directory,
    pids: () => [node.pid ?? 0],
    kill: () => node.kill('SIGKILL'),
    isPaused: () => false,
    emit(event) {
      if (event.type === 'disk-broken') node.stdin.end()
      if (event.type === 'disk-hit') hits.push(event)
    },
  })
  disk.nodeStarted()
  disk.break(impairment)
  onTestFinished(async () => {
    node.kill('SIGKILL')
    await new Promise((resolve) => disk.nodeDied(resolve))
    await node
  })
  yield* createInterface(node.stdout)
}

test.for(Object.entries(firstWrites))('%s fills each disk as it fills a tmpfs', async ([, firstWrite], { skip }) => {
  skip(!mayMount() || whyNoTracing() !== undefined, 'needs a tmpfs in a user namespace, and strace')
  const script = join(projectWith({ 'main.cjs': programWith(firstWrite) }), 'main.cjs')
  const { stdout: linux, stderr } = onLinux([process.execPath, script])
  expect(linux, stderr).toContain(`${diskBytes},"ENOSPC"`)
  expect(await simulated(script, fault)).toBe(linux)
  expect(await Array.fromAsync(traced([process.execPath, script], fault))).toEqual([linux.trim()])
})

test.for([
  {
    call: 'an overwrite in a file that has run out of space',
    fails: 'enospc',
    first: 'attempt(() => fs.writeSync(fd, data, 0, 64, fs.fstatSync(fd).size))',
    stray: 'fs.writeSync(fd, data, 0, 8, 0)',
  },
  {
    call: 'a sync outside the directory',
    fails: 'eio',
    first: "fs.writeFileSync('new', ''); fs.unlinkSync('new')",
    stray: "fs.fsyncSync(fs.openSync(__filename, 'r'))",
  },
] as const)('a traced disk reports that it has failed $call', async ({ fails, first, stray }, { skip }) => {
  skip(whyNoTracing() !== undefined, 'needs strace')
  const program = `
    const fs = require('node:fs')
    const [fd, data] = [fs.openSync('db', 'w+'), Buffer.alloc(64, 'x')]
    fs.writeSync(fd, data)
    const attempt = (call) => { try { call() } catch ({ code }) { return code } }
    process.stdin.on('end', () => setInterval(() => { ${first}; console.log(attempt(() => ${stray})) }, 50)).resume()
    console.error('waiting')`
  const hits: DiskHit[] = []
  const script = join(projectWith({ 'main.cjs': program }), 'main.cjs')
  for await (const line of traced([process.execPath, script], { fails }, hits)) if (line === fails.toUpperCase()) break
  await expect.poll(() => hits.filter(({ isStray }) => isStray)).toMatchObject([{ effect: fails }])
})

describe('the table of failing calls in the manual', () => {
  const faults = { 'disk:full': { fails: 'enospc' }, 'disk:error': { fails: 'eio' } } as const
  const names = ['disk:full', 'disk:error'] as const
  const languages = ['node', 'python'] as const
  const scriptOf = (language: Language): string => join(projectWith({ 'main.cjs': programs[language] }), 'main.cjs')
  const commandOf = (language: Language): string[] => [
    language === 'node' ? process.execPath : 'python3',
    scriptOf(language),
  ]
  const lacks = (language: Language): boolean => language === 'python' && !isInstalled('python3')
  const lastRoundOf = (output: string): unknown => JSON.parse(output.trim().split('\n').at(-1) ?? '')

  test.for(languages)('holds for %s on a full tmpfs', (language, { skip }) => {
    skip(!mayMount() || lacks(language), 'needs a tmpfs in a user namespace, and python3')
    const { stdout, stderr } = onLinux([...commandOf(language), 'fill'], 32 * diskBytes)
    expect(stderr).toBe('')
    expect(lastRoundOf(stdout)).toEqual(expectedResults(language, 'disk:full'))
  })

  test.for(names)('holds for %s on the simulated disk', async (name) => {
    expect(lastRoundOf(await simulated(scriptOf('node'), faults[name], 1))).toEqual(expectedResults('node', name))
  })

  // A traced disk learns during the fault, so a call that must fail may succeed at first. No call may fail wrongly.
  test.for(names.flatMap((name) => languages.map((language) => [name, language] as const)))(
    'holds for %s on the traced disk of %s',
    async ([name, language], { skip }) => {
      skip(whyNoTracing() !== undefined || lacks(language), 'needs strace and python3')
      const expected = expectedResults(language, name)
      const seen: Record<string, string> = {}
      let rounds = 0
      const hits: DiskHit[] = []
      for await (const line of traced(commandOf(language), faults[name], hits)) {
        for (const [code, result] of Object.entries<string>(JSON.parse(line))) {
          expect(result, code).toBeOneOf(['succeeds', expected[code]])
          if (result !== 'succeeds' || !(code in seen)) seen[code] = result
        }
        if (++rounds === maxRounds || (rounds >= minRounds && isDeepStrictEqual(seen, expected))) break
      }
      expect(seen).toEqual(expected)
      expect(hits.filter(({ isStray }) => isStray)).toEqual([])
    },
  )
})
