/** What the repetition of a failure learns about a struck call. Comments in each program mark the expected lines. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import type { DiskImpairment } from '../../../interfaces/disk.ts'
import type { Stacks } from '../../../interfaces/stacks.ts'
import { Disk } from '../machine/disk.ts'
import { Machines } from './machines.ts'
import { projectWith } from './programs.fixture.ts'
import { StackTaker } from './stack-taker.ts'

const library = `exports.quietly = (run) => { try { run() } catch {} }
exports.settle = async (promise) => { try { await promise } catch {} }`

/** The first struck call, and what the program has printed. */
async function run(code: string, impairment: DiskImpairment, { file = 'main.cjs', takesStacks = true } = {}) {
  const lines = `const fs = require('node:fs'), fd = fs.openSync('log', 'a'), library = require('library')
    process.on('uncaughtException', () => {})
    ;(async function main() { const handle = await fs.promises.open('log', 'a')
    ${code}
    })()`.split('\n')
  const machines = new Machines()
  const { clock } = machines.loop
  const project = projectWith({ [file]: lines.join('\n'), 'node_modules/library/index.js': library })
  const taker = takesStacks ? new StackTaker(clock) : undefined
  try {
    const started = machines.start(join(project, file))
    const hits: Parameters<Stacks['ofHit']>[0][] = []
    const disk = new Disk(clock, seededRandom('1'), (hit) => {
      hits.push({ ...hit, node: 'n1', timeUs: clock.monotonicUs() })
      taker?.calls.striking(hits.at(-1)!)
    })
    Object.assign(started.process.machine, { disk })
    disk.impair(impairment)
    await machines.run()
    const lineOf = (mark: string) => lines.findIndex((line) => line.includes(`// ${mark}`)) + 1 || undefined
    return { struck: taker?.ofHit(hits[0]!), lineOf, output: started.output }
  } finally {
    taker?.close()
  }
}

const failsWrite: DiskImpairment = { fails: 'eio', aim: { call: 'write', nth: 1 } }
const write = "fs.writeSync(fd, 'abcd') // call\n"
const promised = "handle.write('abcd') // call\n"

test.for([
  ['an empty catch', `try { ${write} } catch {} // catch`],
  ['a catch in a caller', `const save = () => ${write} try { save()\n } catch (error) { // catch\n String(error) }`],
  [
    'a catch beyond a finally',
    `function save() { try { ${write} } finally { fd } }\n try { save()\n } catch {} // catch`,
  ],
  ['a catch beyond `forEach`', `try { [1].forEach(() => ${write} ) } catch {} // catch`],
  ['no catch around the definition', `let save; try { save = () => ${write} } catch {}\n save()`],
  ['no catch for a call within it', `try { throw 1 } catch { ${write} }`],
  ['no catch outside an async function', `const save = async () => ${write} try { save() } catch {}`],
  ['no catch outside a timer', `try { setTimeout(() => ${write} ) } catch {}`],
  ['no catch beyond that of a package', `try { library.quietly(() => ${write} ) } catch {}`],
  ['no catch beyond an await of a package', `try { await library.settle(${promised} ) } catch {}`],
  ['an await of an async function', `const save = async () => ${write} try { await save() // catch\n } catch {}`],
  ['an await of a promise', `const done = ${promised} try { await done // catch\n } catch {}`],
  ['`.catch` after `.then`', `${promised} .then(() => 1)\n .catch(() => {}) // catch`],
  ['`allSettled`', `const done = ${promised} await Promise.allSettled([done]) // catch`],
  ['no `.finally`', `${promised} .finally(() => {})`],
  ['no `.catch` that throws again', `${promised} .catch((error) => { throw error })`],
  [
    'the last of two catches',
    `async function save() { try { await ${promised} } catch (error) { await null; throw error } }
    await save().catch(() => {}) // catch`,
  ],
  [
    'a queue of promises',
    `let queue = Promise.resolve()\n queue = queue.then(() => ${promised} )\n queue.catch(() => {}) // catch`,
  ],
  [
    '`.catch` of `appendFile`',
    "const done = fs.promises.appendFile('log', 'a') // call\n done.catch(() => {}) // catch",
  ],
  ['no callback', "try { fs.write(fd, 'abcd', () => {}) // call\n } catch {}"],
  [
    'an await of a callback that rejects',
    "const done = new Promise((_, reject) => fs.writeFile('log', 'a', reject)) // call\n try { await done // catch\n } catch {}",
  ],
  ['no listener of a stream', "const out = fs.createWriteStream('log').on('error', () => {})\n out.write('a') // call"],
  [
    'no listener of a pipe',
    "const out = fs.createWriteStream('', { fd })\n require('stream').Readable.from('a').pipe(out) // call",
  ],
])('a failed write has its line, and finds %s', { tags: ['slow'] }, async ([, code = '']) => {
  const { lineOf, struck } = await run(code, failsWrite)
  expect([struck?.stack?.[0]?.line, struck?.caught?.line]).toEqual([lineOf('call'), lineOf('catch')])
})

test('a catch in TypeScript has its line', { tags: ['slow'] }, async () => {
  const code = `type Unused = {\n a: 1 }\n try { const count: number = ${write} } catch (error: unknown) {} // catch`
  const { lineOf, struck } = await run(code, failsWrite, { file: 'main.cts' })
  expect(struck).toMatchObject({ isThrown: true, caught: { name: 'main', line: lineOf('catch') } })
})

test.for([
  ['omitted', `${write} fs.fsyncSync(fd)`],
  ['omitted', `${write} fs.writeSync(fd, 'xy')`],
  ['failed', "fs.appendFileSync('log', 'abcd')"],
  ['failed', "await handle.appendFile('abcd')"],
  ['failed', "fs.createWriteStream('log').end('abcd')"],
  ['truncated', `${write} fs.ftruncateSync(fd, 0)`],
])('the rest of a short write is %s after %s', async ([rest, code = '']) => {
  expect((await run(code, { fails: 'enospc' })).struck?.rest).toBe(rest)
})

test('a program sees the same error whether or not stacks are taken', async () => {
  const code = `const save = (depth) => depth ? save(depth - 1) : ${write} try { save(9) } catch (error) {
    console.log(error.stack.split('\\n').length, Object.getOwnPropertyDescriptor(error, 'code')) }`
  const plain = await run(code, failsWrite, { takesStacks: false })
  expect(plain.output).toContain('EIO')
  expect((await run(code, failsWrite)).output).toBe(plain.output)
})
