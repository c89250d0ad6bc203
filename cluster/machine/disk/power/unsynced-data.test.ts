import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { caseCount } from '../../../../scripts/case-count.ts'
import { type Random, seededRandom } from '../../../base/random.ts'
import { entriesIn } from '../node-files.ts'
import type { FileEvent } from './strace.ts'
import { type Limits, UnsyncedData } from './unsynced-data.ts'

function newDirectory(): string {
  const directory = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'faultline-unsynced-')))
  onTestFinished(() => fs.rmSync(directory, { recursive: true }))
  return directory
}

/** Files younger than a tick of the kernel's clock are not copied. */
const ageFiles = (): Promise<void> => sleep(30)

/** The files are old and have been copied. */
async function begin(files: Record<string, string | Buffer>, limits: Partial<Limits> = {}) {
  const directory = newDirectory()
  const path = (name: string): string => join(directory, name)
  for (const [name, content] of Object.entries(files)) {
    fs.mkdirSync(join(path(name), '..'), { recursive: true })
    fs.writeFileSync(path(name), content)
  }
  await ageFiles()
  const data = new UnsyncedData(directory, seededRandom(1), limits)
  await data.scan()
  await ageFiles()
  const overwrite = (name: string, text: string): void => fs.writeFileSync(path(name), text, { flag: 'r+' })
  return { data, path, overwrite, read: (name: string) => fs.readFileSync(path(name), 'utf8') }
}

test('data that was overwritten comes back, although a file of the same name in another folder was synced', async () => {
  const { data, overwrite, path, read } = await begin({ 'a/log': 'old', 'b/log': 'old' })
  overwrite('a/log', 'new')
  overwrite('b/log', 'new')
  data.record({ type: 'synced', path: path('b/log') })
  expect(data.losePower()).toEqual({ lostBytes: 3 })
  expect([read('a/log'), read('b/log')]).toEqual(['old', 'new'])
})

test.for([
  [true, 0],
  [false, 3],
] as const)(
  'a large file that was just synced is copied unless the scan is routine (%s)',
  { tags: ['slow'] },
  async ([isRoutine, lostBytes]) => {
    const { data, overwrite, path } = await begin({ log: 'old' })
    fs.truncateSync(path('log'), 500 * 2 ** 20)
    data.record({ type: 'synced', path: path('log') })
    await data.scan({ isRoutine })
    overwrite('log', 'new')
    const spared = 'log (not copied since its last sync, so only appended data can be lost)'
    expect(data.losePower()).toEqual({ lostBytes, ...(isRoutine && { spared }) })
  },
)

test('what is appended after a sync is lost even if no scan came in between', async () => {
  const { data, path, read } = await begin({ log: 'a' })
  fs.appendFileSync(path('log'), 'b')
  data.record({ type: 'synced', path: path('log') })
  fs.appendFileSync(path('log'), 'c')
  expect(data.losePower()).toEqual({ lostBytes: 1 })
  expect(read('log')).toBe('ab')
})

test('a file that is renamed without a sync loses its data', async () => {
  const { data, path, read } = await begin({ log: 'old' })
  fs.writeFileSync(path('tmp'), 'x')
  fs.renameSync(path('tmp'), path('log'))
  data.record({ type: 'renamed', from: 'tmp', to: 'log' })
  expect(data.losePower()).toEqual({ lostBytes: 1 })
  expect(read('log')).toBe('')
})

test('data that is old enough was written by the kernel', async () => {
  const { data, overwrite } = await begin({ log: 'old' }, { writtenAfterMs: 10 })
  overwrite('log', 'new')
  expect(data.losePower()).toEqual({ lostBytes: 0 })
})

test('a file that does not fit into the memory loses only appended data, and zeros take no memory', async () => {
  const files = { large: 'o'.repeat(2000), reserved: Buffer.alloc(1_000_000) }
  const { data, overwrite, read } = await begin(files, { copyBytes: 1000 })
  overwrite('large', 'n'.repeat(2001))
  overwrite('reserved', 'new')
  const spared = 'large (too large to copy, so only appended data can be lost)'
  expect(data.losePower()).toEqual({ lostBytes: 4, spared })
  expect(read('large')).toBe('n'.repeat(2000))
})

interface OpenFile {
  readonly fd: number
  readonly isAlwaysSynced: boolean
}

/**
 * Does random operations on real files, and is the reference for what a disk may hold: it knows every content that each
 * file has had since its last sync.
 */
class RandomProgram {
  /** The events that the tester has not read yet. */
  readonly unread: FileEvent[] = []
  readonly #directory: string
  readonly #random: Random
  readonly #open: OpenFile[] = []
  /** By inode. The first content is the synced one. */
  readonly #contents = new Map<number, Buffer[]>()
  #byte = 0

  constructor(directory: string, random: Random) {
    this.#directory = directory
    this.#random = random
    for (const folder of ['d', 'e']) fs.mkdirSync(join(directory, folder))
  }

  step(): void {
    const random = this.#random
    const file = this.#open.length > 0 ? random.pick(this.#open) : undefined
    const [from, to] = [this.#path(), this.#path()]
    const kind = random.pick(['open', 'write', 'write', 'write', 'truncate', 'sync', 'sync', 'close', 'name', 'name'])
    if (kind === 'open' || file === undefined) this.#openFile(from)
    else if (kind === 'name') this.#changeName(from, to)
    else if (kind === 'close') for (const { fd } of this.#open.splice(this.#open.indexOf(file), 1)) fs.closeSync(fd)
    else if (kind === 'sync') {
      this.#sync(file.fd)
    } else {
      const at = random.between(0, fs.fstatSync(file.fd).size)
      if (kind === 'truncate') fs.ftruncateSync(file.fd, at)
      else fs.writeSync(file.fd, Buffer.alloc(random.between(1, 8), (this.#byte++ % 255) + 1), 0, undefined, at)
      if (file.isAlwaysSynced && kind === 'write') this.#sync(file.fd)
      else this.#note(file.fd, false)
    }
  }

  #sync(fd: number): void {
    this.#note(fd, true)
    this.unread.push({ type: 'synced', path: fs.readlinkSync(`/proc/self/fd/${fd}`) })
  }

  kill(): void {
    for (const { fd } of this.#open.splice(0)) fs.closeSync(fd)
  }

  /** Returns the files that no disk could hold. What the others contain is synced from now on. */
  impossibleFiles(): string[] {
    const files = entriesIn(this.#directory).filter(({ stats }) => stats.isFile())
    return files.flatMap(({ name, stats }) => {
      const left = fs.readFileSync(join(this.#directory, name))
      const contents = this.#contents.get(stats.ino) ?? []
      this.#contents.set(stats.ino, [left])
      const hasSize = contents.some(({ length }) => length <= left.length)
      return hasSize && contents.some((each) => each.subarray(0, left.length).equals(left)) ? [] : name
    })
  }

  #path(): string {
    const folder = this.#random.pick(['', ...fs.readdirSync(this.#directory).filter((name) => /[def]/.test(name))])
    return join(this.#directory, folder, this.#random.pick(['a', 'b', 'c']))
  }

  #openFile(path: string): void {
    const isNew = !fs.existsSync(path)
    const fd = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT)
    if (isNew) this.#note(fd, true)
    const isAlwaysSynced = this.#random.chance(0.08)
    this.#open.push({ fd, isAlwaysSynced })
  }

  #changeName(from: string, to: string): void {
    const how = this.#random.pick(['rename', 'rename', 'rename', 'link', 'unlink', 'folder'])
    if (how === 'folder') {
      const folders = this.#random.shuffle(['d', 'e', 'f']).map((name) => join(this.#directory, name))
      const [old = '', free = ''] = [folders.find(fs.existsSync), folders.find((path) => !fs.existsSync(path))]
      fs.renameSync(old, free)
      this.unread.push({ type: 'renamed', from: old, to: free })
    } else if (!fs.existsSync(from)) return
    else if (how === 'unlink') fs.unlinkSync(from)
    else if (how === 'rename') {
      fs.renameSync(from, to)
      this.unread.push({ type: 'renamed', from, to })
    } else if (!fs.existsSync(to)) {
      fs.linkSync(from, to)
      this.unread.push({ type: 'renamed', from, to }, { type: 'renamed', from: to, to: from })
    }
  }

  #note(fd: number, isSynced: boolean): void {
    const { ino, size } = fs.fstatSync(fd)
    const content = Buffer.alloc(size)
    fs.readSync(fd, content, 0, size, 0)
    this.#contents.set(ino, [...(isSynced ? [] : (this.#contents.get(ino) ?? [])), content])
  }
}

/** Returns the number of cuts that lost data. */
async function cutRandomProgram(seed: number): Promise<number> {
  const directory = newDirectory()
  const random = seededRandom(seed)
  const program = new RandomProgram(directory, random.fork('program'))
  const data = new UnsyncedData(directory, random.fork('disk'))
  const read = (count: number): void => {
    // Tracers report late and, among each other, in any order.
    for (let left = count; left > 0 && program.unread.length > 0; left--)
      for (const event of program.unread.splice(random.below(program.unread.length), 1)) data.record(event)
  }
  let losses = 0
  for (let cut = 0; cut < 4; cut++) {
    for (let round = 0; round < 4; round++) {
      if (random.chance(0.5)) await ageFiles()
      const scan = random.chance(0.7) ? data.scan() : undefined
      for (let steps = random.between(1, 12); steps > 0; steps--) {
        program.step()
        if (random.chance(0.2)) read(random.between(1, 3))
        if (random.chance(0.2)) await new Promise(setImmediate) // Lets the scan continue.
      }
      await scan
      if (random.chance(0.1)) program.kill()
    }
    program.kill()
    read(Infinity)
    if (data.losePower().lostBytes > 0) losses++
    expect(program.impossibleFiles(), `seed ${seed}, cut ${cut}`).toEqual([])
    await data.scan()
  }
  return losses
}

test('after random operations, each file is in a state that a disk could hold', { tags: ['slow'] }, async () => {
  const seeds = Array.from({ length: caseCount(120) }, (_, seed) => seed)
  const losses = await Promise.allSettled(seeds.map(cutRandomProgram))
  expect(losses.filter(({ status }) => status === 'rejected')).toEqual([])
  expect(losses.filter((each) => each.status === 'fulfilled' && each.value > 0).length).toBeGreaterThan(
    seeds.length / 4,
  )
})
