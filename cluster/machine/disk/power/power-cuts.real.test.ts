import { once } from 'node:events'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { execa } from 'execa'
import { describe, expect, onTestFinished, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { isInstalled } from '../../../definitions/check-definition.ts'
import { type Exit, startProcess } from '../../processes/children.ts'
import { realClock } from '../../processes/clock.ts'
import { processTree, signalTo } from '../../processes/process-tree.ts'
import { ProgramDisk, tracer, whyNoPower } from './power-cuts.ts'

/** A node's directory, whose path is not ASCII, and a folder beside it. */
function newDisk(clock = realClock()) {
  const top = fs.mkdtempSync(join(tmpdir(), 'faultline-disk-ü-'))
  const [directory, outside] = [join(top, 'n1'), join(top, 'outside')]
  for (const folder of [directory, outside]) fs.mkdirSync(folder)
  const disk = new ProgramDisk(directory, clock, seededRandom('a'))
  onTestFinished(() => {
    disk.stop()
    fs.rmSync(top, { recursive: true })
  })
  const path = (name: string): string => join(directory, name)
  const read = (name: string): string => fs.readFileSync(path(name), 'utf8')

  /** Starts a Python script under the tracer. */
  function start(script: string, onLine: (line: string) => void = () => undefined, straceOptions: string[] = []) {
    const trace = disk.trace()
    const log = join(top, 'log')
    let pid = 0
    const exited = new Promise<string>((resolve) => {
      const onExit = ({ how }: Exit): void => {
        trace.end()
        resolve(how)
      }
      const command = [
        ...tracer.toSpliced(1, 0, ...straceOptions),
        'python3',
        '-Buc',
        `import ctypes, mmap, os, platform, struct, time\n${script}`,
      ]
      pid = startProcess(command, { log, directory, onLine, onErrorLine: trace.read, onExit }).pid ?? 0
    })
    return { pid, exited }
  }

  async function run(script: string): Promise<void> {
    const lines: string[] = []
    expect(await start(script, (line) => lines.push(line)).exited, lines.join('\n')).toBe('exit 0')
  }

  /** The files have the content `old`, and have been copied. */
  async function begin(names: readonly string[]): Promise<void> {
    for (const name of names) fs.writeFileSync(path(name), 'old')
    await sleep(30) // Files that were just created are not copied.
    await disk.begin()
  }
  return { disk, directory, outside, path, read, start, run, begin }
}

const hasPython = isInstalled('python3')

describe.skipIf(!hasPython || whyNoPower() !== undefined)(
  'a power cut (needs python3, strace and the right to trace)',
  () => {
    const write = (flags = '0'): string => `fd = os.open(name, os.O_RDWR | ${flags}); os.write(fd, b"new")`
    /** Python statements that leave `new` in the file `name`, which contains `old`. */
    const durable = {
      fsync: `${write()}; os.fsync(fd)`,
      'other-descriptor': `${write()}; os.fdatasync(os.open(name, os.O_RDONLY))`,
      'o-dsync': write('os.O_DSYNC'),
      'rwf-dsync': 'os.pwritev(os.open(name, os.O_RDWR), [b"new"], 0, os.RWF_DSYNC)',
      'o-sync-renamed':
        'fd = os.open("t1", os.O_RDWR | os.O_CREAT | os.O_SYNC); os.rename("t1", name); os.write(fd, b"new")',
      'o-dsync-copied': 'os.write(os.dup(os.open(name, os.O_RDWR | os.O_DSYNC)), b"new")',
      'o-dsync-over-plain':
        'fd = os.open(name, os.O_RDWR); os.dup2(os.open(name, os.O_RDWR | os.O_DSYNC), fd); os.write(fd, b"new")',
      'o-dsync-sendfile': 'os.sendfile(os.open(name, os.O_RDWR | os.O_DSYNC), create("t0"), 0, 3)',
      'o-dsync-beside-child':
        'fd = os.open(name, os.O_RDWR | os.O_DSYNC); os.fork() or (os.close(fd), os.open(name, os.O_RDWR), os._exit(0)); os.wait(); time.sleep(0.2); os.write(fd, b"new")',
      renamed: 'fd = create("t2"); os.fsync(fd); os.rename("t2", name); create("t2")',
      'renamed-folder': 'os.mkdir("d"); os.fsync(create("d/f")); os.rename("d", "e"); os.rename("e/f", name)',
      linked: 'fd = create("t3"); os.unlink(name); os.link("t3", name); os.unlink("t3"); os.fsync(fd)',
    }
    const volatile = {
      overwritten: write(),
      'after-o-dsync': `os.close(os.open(name, os.O_RDWR | os.O_DSYNC)); ${write()}`,
      'beside-o-dsync': `os.open(name, os.O_RDWR | os.O_DSYNC); ${write()}`,
      'copied-beside-o-dsync':
        'os.open(name, os.O_RDWR | os.O_SYNC); os.write(os.dup(os.open(name, os.O_RDWR)), b"new")',
      mapped: 'mmap.mmap(os.open(name, os.O_RDWR), 3)[:] = b"new"',
      'sync-file-range': `${write()}; ctypes.CDLL(None).sync_file_range(fd, ctypes.c_int64(0), ctypes.c_int64(0), 7)`,
    }
    const create = 'def create(path): fd = os.open(path, os.O_RDWR | os.O_CREAT); os.write(fd, b"new"); return fd'

    test('leaves the bytes and the order of the writes and syncs on its tape', async () => {
      const { disk, run } = newDisk()
      await run(
        'fd = os.open("log", os.O_RDWR | os.O_CREAT); os.writev(fd, [b"a", b"b"]); os.write(1, b"x\\n"); os.fsync(fd)\n' +
          'os.write(os.open("log", os.O_RDWR | os.O_DSYNC), b"c" * 5000); os.ftruncate(fd, 1)',
      )
      const calls = disk.tape.callsOf('n1').filter((call) => call.type !== 'change' || call.name === 'log')
      expect(calls).toMatchObject([
        { type: 'write', path: 'log', size: 2, bytes: Buffer.from('ab') },
        { type: 'sync', path: 'log' },
        { type: 'write', path: 'log', size: 5000, bytes: Buffer.from('c'.repeat(4096)) },
        { type: 'sync', path: 'log' },
        { type: 'change', name: 'log' },
      ])
      const timesUs = calls.flatMap(({ at, began }) => [began.timeUs, at.timeUs])
      expect(timesUs).toEqual(timesUs.toSorted((a, b) => a - b))
    })

    test('keeps what was synced and loses the rest, also if the node was restarted in between', async () => {
      const { begin, disk, read, run } = newDisk()
      const ways = Object.entries({ ...durable, ...volatile })
      await begin(ways.map(([name]) => name))
      await run([create, ...ways.map(([name, code]) => `name = "${name}"; ${code}`)].join('\n'))
      await run('pass')
      expect((await disk.losePower()).lostBytes).toBeGreaterThanOrEqual(9)
      expect(Object.keys(durable).filter((name) => read(name) !== 'new')).toEqual([])
      expect(Object.keys(volatile).filter((name) => read(name) !== 'old')).toEqual([])
    })

    test.each([
      [
        'a write with O_DSYNC',
        'os.pwrite(os.open(name, os.O_RDWR | os.O_DSYNC), b"n", 0)',
        'log (up to its last write with O_DSYNC)',
      ],
      ['msync', 'memory = mmap.mmap(fd, 3); memory.flush()', 'log (up to the last msync of any file)'],
      [
        'asynchronous I/O',
        `setup, submit = (206, 209) if platform.machine() == "x86_64" else (0, 2)
call, context = ctypes.CDLL(None).syscall, ctypes.c_ulong()
sync = ctypes.create_string_buffer(struct.pack("QIIHhI", 0, 0, 0, 2, 0, fd), 64)
assert call(setup, 1, ctypes.byref(context)) == 0
assert call(submit, context, ctypes.c_long(1), ctypes.byref(ctypes.pointer(sync))) == 1`,
        'log (written with asynchronous I/O)',
      ],
    ])('spares a file that %s may have synced, and says so', { tags: ['slow'] }, async (_, code, spared) => {
      const { begin, disk, read, run } = newDisk()
      await begin(['log'])
      await run(`name = "log"; ${write()}\n${code}`)
      expect(await disk.losePower()).toEqual({ lostBytes: 0, spared })
      expect(read('log')).toBe('new')
    })

    test('counts an msync only for mapped files, also after their rename', { tags: ['slow'] }, async () => {
      const { begin, disk, read, run } = newDisk()
      await begin(['log', 'tmp'])
      await run(`name = "log"; ${write()}
name = "tmp"; ${write()}
memory = mmap.mmap(fd, 3); os.rename("tmp", "index"); memory.flush()`)
      await disk.losePower()
      expect([read('log'), read('index')]).toEqual(['old', 'new'])
    })

    test('cannot miss a sync through io_uring, which the program does not get', async () => {
      const { disk, run } = newDisk()
      const calls: string[] = []
      disk.onCall = (call) => calls.push(call)
      await run(`libc = ctypes.CDLL(None, use_errno=True)
assert libc.syscall(425, 8, ctypes.create_string_buffer(120)) == -1 and ctypes.get_errno() == 38`)
      await run('os.fsync(os.open(".", os.O_RDONLY))')
      expect(calls).toEqual(['io_uring_setup', 'sync'])
    })

    test('spares all files if the last lines of a tracer are missing', async () => {
      const clock = realClock()
      const { begin, disk, path } = newDisk({ ...clock, after: (_, call) => clock.after(0, call) })
      await begin(['log'])
      disk.trace()
      fs.writeFileSync(path('log'), 'new')
      expect(await disk.losePower()).toEqual({ lostBytes: 0, spared: 'log (the last lines of strace did not arrive)' })
    })

    test('keeps a synced file if the tracer is killed before it prints the result of a rename', {
      tags: ['slow'],
    }, async () => {
      const { begin, disk, path, read, start } = newDisk()
      await begin([])
      await sleep(30) // The file is clearly born after the begin.
      const script = `fd = os.open("tmp", os.O_RDWR | os.O_CREAT); os.write(fd, b"new"); os.fsync(fd); os.rename("tmp", "log")`
      const { pid, exited } = start(script, undefined, ['-e', 'inject=?rename,?renameat,renameat2:delay_exit=600s'])
      await expect.poll(() => fs.existsSync(path('log'))).toBe(true)
      for (const each of processTree([pid])) signalTo(each, 'SIGKILL')
      await exited
      expect(await disk.losePower()).toEqual({ lostBytes: 0 })
      expect(read('log')).toBe('new')
    })

    test('changes no file outside the directory', { tags: ['slow'] }, async () => {
      const { begin, directory, disk, outside, run } = newDisk()
      const untouched = linkToOutside(directory, outside)
      await begin([])
      await run('for name in ["symbolic", "hard", "folder/a"]: open(name, "w").write("changed")')
      expect(await disk.losePower()).toEqual({ lostBytes: 0, spared: 'hard (hard link)' })
      expect(untouched.map((path) => fs.readFileSync(path, 'utf8'))).toEqual(['changed', 'changed', 'changed'])
    })
  },
)

/** Returns the files to which the links lead. */
function linkToOutside(directory: string, outside: string): string[] {
  const files = ['a', 'b', 'c'].map((name) => join(outside, name))
  for (const file of files) fs.writeFileSync(file, 'outside')
  fs.symlinkSync(outside, join(directory, 'folder'))
  fs.symlinkSync(join(outside, 'b'), join(directory, 'symbolic'))
  fs.linkSync(join(outside, 'c'), join(directory, 'hard'))
  return files
}

describe.each(['flip', 'truncate'] as const)('%s', (how) => {
  test('damages the data of a file, until it is repaired', () => {
    const { disk, path } = newDisk()
    const content = Buffer.concat([Buffer.from('data'), Buffer.alloc(200_000)])
    fs.writeFileSync(path('log'), content)
    fs.writeFileSync(path('reserved'), Buffer.alloc(10))
    const { file, offset: at } = disk.damage(how) ?? {}
    expect([file, Number(at) < 4]).toEqual(['log', true])
    const damaged = fs.readFileSync(path('log'))
    if (how === 'truncate') expect(damaged).toHaveLength(Number(at))
    else expect(content.findIndex((byte, place) => byte !== damaged[place])).toBe(Number(at))
    disk.repair()
    expect(fs.readFileSync(path('log')).equals(content)).toBe(true)
  })

  test('follows no link', () => {
    const { directory, disk, outside } = newDisk()
    const files = linkToOutside(directory, outside)
    expect(disk.damage(how)).toBeUndefined()
    for (const file of files) expect(fs.readFileSync(file, 'utf8')).toBe('outside')
  })

  test('is not repaired through a link that has replaced the folder of the file', () => {
    const { disk, outside, path } = newDisk()
    fs.mkdirSync(path('data'))
    fs.writeFileSync(path('data/log'), 'inside')
    fs.writeFileSync(join(outside, 'log'), 'OUTSIDE')
    expect(disk.damage(how)?.file).toBe('data/log')
    fs.rmSync(path('data'), { recursive: true })
    fs.symlinkSync(outside, path('data'))
    disk.repair()
    expect(fs.readFileSync(join(outside, 'log'), 'utf8')).toBe('OUTSIDE')
  })
})

test.skipIf(!hasPython)('folders may vanish during a scan (needs python3)', { tags: ['slow'] }, async () => {
  const { directory, disk } = newDisk()
  const script = 'import os\nprint(flush=True)\nwhile True: os.makedirs("d/e"); os.rmdir("d/e"); os.rmdir("d")'
  const churn = execa('python3', ['-c', script], { cwd: directory, reject: false })
  try {
    await once(churn.stdout, 'data')
    for (let scan = 0; scan < 3000; scan++) expect(disk.damage('flip')).toBeUndefined()
  } finally {
    churn.kill()
    await churn
  }
})
