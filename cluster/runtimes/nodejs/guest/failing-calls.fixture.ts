/** The table of failing calls in `docs/disks.md`, and programs that make the calls of each row again and again. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export type Language = 'node' | 'python'
/** By the code of a call: `succeeds`, or the name of its error. */
export type Results = Readonly<Record<string, string>>

/** By the first cell of a row. Each call works on its own file, and `round` counts the repetitions. */
const calls: Readonly<Record<string, Readonly<Record<Language, readonly string[]>>>> = {
  'a write that extends its file': {
    node: [
      'fs.writeSync(fd.log, data)',
      "fs.appendFileSync('closed', data)",
      'fs.writeSync(fd.pages, data, 0, size, size * (round + 1))',
    ],
    python: [
      'os.write(fd["log"], data)',
      'os.writev(fd["closed"], [data])',
      'os.pwrite(fd["pages"], data, size * (round + 1))',
    ],
  },
  'a write into a hole': {
    node: ['fs.writeSync(fd.sparse, data, 0, 64, size * (round + 1))'],
    python: ['os.pwrite(fd["sparse"], data[:64], size * (round + 1))'],
  },
  'a write into allocated space': {
    node: ['fs.writeSync(fd.slots, data, 0, 64, 64)', "fs.writeFileSync('vote', 'n1', { flag: 'r+' })"],
    python: [
      'os.lseek(fd["slots"], 64, 0); os.write(fd["slots"], data[:64])',
      'os.pwrite(fd["reserved"], data[:64], 64 * round)',
      'os.write(fd["kept"], data[:64])',
    ],
  },
  'a copy into a file': {
    node: ["fs.copyFileSync('source', 'empty')"],
    python: ['os.copy_file_range(fd["source"], fd["copy"], size, 0)', 'os.sendfile(fd["sent"], fd["source"], 0, size)'],
  },
  'a copy from a file to a socket or pipe': {
    node: [],
    python: ['os.splice(fd["log"], pipe[1], 1, 0); os.read(pipe[0], 1)'],
  },
  'a reservation of space': { node: [], python: ['os.posix_fallocate(fd["empty"], 0, size * (round + 1))'] },
  'a read': {
    node: ['fs.readSync(fd.log, Buffer.alloc(1), 0, 1, 0)', "fs.readFileSync('source')"],
    python: ['os.pread(fd["log"], 1, 0)', 'os.read(fd["source"], 1)'],
  },
  'a sync': {
    node: ['fs.fsyncSync(fd.log)', 'fs.fdatasyncSync(fd.slots)', 'fs.fsyncSync(folder)'],
    python: ['os.fsync(fd["log"])', 'os.fsync(folder)', 'memory[0] = 1; memory.flush()'],
  },
  'a rename': {
    node: ["swap('a', '')", "swap('b', './')", "swap('c', process.cwd() + '/')"],
    python: ['swap("a", "./")', 'swap("b", ".//")', 'swap("c", "", src_dir_fd=folder, dst_dir_fd=folder)'],
  },
  'opening, creating, truncating or removing a file': {
    node: [
      "fs.closeSync(fs.openSync(process.cwd() + '/log', 'r+'))",
      "fs.closeSync(fs.openSync('new', 'wx')); fs.unlinkSync('new')",
      'fs.ftruncateSync(fd.cut, round % 2)',
    ],
    python: [
      'os.close(os.open("log", os.O_RDWR))',
      'os.mkdir("new"); os.rmdir("new")',
      'os.truncate("cut", round % 2)',
    ],
  },
}

export function expectedResults(language: Language, fault: 'disk:full' | 'disk:error'): Results {
  const page = readFileSync(join(import.meta.dirname, '../../../../docs/disks.md'), 'utf8')
  const [head = [], , ...rows] = (/^\| call \|.*?\n\n/ms.exec(page)?.[0] ?? '')
    .trim()
    .split('\n')
    .map((line) =>
      line
        .replaceAll('`', '')
        .split(/\s*\|\s*/)
        .slice(1, -1),
    )
  const titles = rows.map(([title = '']) => title)
  if (titles.join() !== Object.keys(calls).join()) throw new Error(`the table has other rows: ${titles.join('; ')}`)
  const column = head.indexOf(fault)
  return Object.fromEntries(
    Object.values(calls).flatMap((row, at) => row[language].map((code) => [code, rows[at]?.[column] ?? ''])),
  )
}

/** The largest size of a page. */
const size = 65_536
const filled = ['log', 'closed', 'pages', 'slots', 'vote', 'source', 'copy', 'sent', 'mapped']
const empty = ['sparse', 'reserved', 'kept', 'empty', 'cut', 'a', 'b', 'c']
const codesOf = (language: Language): string[] => Object.values(calls).flatMap((row) => row[language])

/**
 * Each prints the `Results` of each round as a line. With the argument `fill`, it first fills its disk. With `wait`, it says
 * on its standard error that its files exist, waits for the end of its input, and then goes on until it is killed.
 */
export const programs: Readonly<Record<Language, string>> = {
  node: `
const fs = require('node:fs')
const [size, mode] = [${size}, process.argv[2]]
const data = Buffer.alloc(size, 'x')
for (const name of ${JSON.stringify(filled)}) fs.writeFileSync(name, data)
for (const name of ${JSON.stringify(empty)}) fs.writeFileSync(name, '')
const fd = { log: fs.openSync('log', 'a+') }
for (const name of ['pages', 'slots', 'sparse', 'cut']) fd[name] = fs.openSync(name, 'r+')
const folder = fs.openSync('.', 'r')
fs.ftruncateSync(fd.sparse, 1000 * size)
const names = {}
function swap(name, prefix) {
  const [from, to] = names[name] ?? [name, name + '2']
  fs.renameSync(prefix + from, prefix + to)
  names[name] = [to, from]
}
const calls = { ${codesOf('node').map((code) => `${JSON.stringify(code)}: (round) => { ${code} }`)} }
function play(round) {
  const results = {}
  for (const [code, call] of Object.entries(calls)) {
    try { call(round); results[code] = 'succeeds' } catch (error) { results[code] = error.code }
  }
  console.log(JSON.stringify(results))
  if (mode === 'wait' || round === 0) setTimeout(play, 50, round + 1)
}
if (mode === 'fill') try { for (;;) fs.appendFileSync('filler', data) } catch {}
if (mode === 'wait') process.stdin.on('end', () => play(0)).resume(), console.error('waiting')
else setTimeout(play, 5000 * (mode !== 'fill'), 0)`,
  python: `
import ctypes, errno, json, mmap, os, sys, time
size, mode = ${size}, sys.argv[1]
data = b"x" * size
fd = {name: os.open(name, os.O_RDWR | os.O_CREAT) for name in ${JSON.stringify([...filled, ...empty])}}
for name in ${JSON.stringify(filled)}: os.write(fd[name], data)
folder, pipe, memory = os.open(".", os.O_RDONLY), os.pipe(), mmap.mmap(fd["mapped"], size)
os.ftruncate(fd["sparse"], 1000 * size)
os.posix_fallocate(fd["reserved"], 0, 4 * size)
assert ctypes.CDLL(None).fallocate(fd["kept"], 1, ctypes.c_int64(0), ctypes.c_int64(4 * size)) == 0  # FALLOC_FL_KEEP_SIZE
names = {}
def swap(name, prefix, **folders):
    old, new = names.get(name, (name, name + "2"))
    os.rename(prefix + old, prefix + new, **folders)
    names[name] = (new, old)
if mode == "fill":
    filler = os.open("filler", os.O_RDWR | os.O_CREAT)
    try:
        while True: os.write(filler, data)
    except OSError: pass
else:
    print("waiting", file=sys.stderr)
    sys.stdin.read()
for round in range(999 if mode == "wait" else 2):
    results = {}
    for code in ${JSON.stringify(codesOf('python'))}:
        try: exec(code); results[code] = "succeeds"
        except OSError as error: results[code] = errno.errorcode[error.errno]
    print(json.dumps(results), flush=True)
    time.sleep(0.05)`,
}
