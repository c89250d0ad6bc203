/** Probes of the ways in which a process ends, for `like-node.guest.test.ts`. Those with `await` are ES modules. */

const prelude = `const { log } = console, fail = () => null.field, later = setTimeout
const on = (name, listener) => process.on(name, listener)
on('exit', (code) => log('exit', code, process.exitCode))\n`

const probes = [
  "on('uncaughtException', fail); throw new Error('first')",
  "on('uncaughtExceptionMonitor', fail); later(() => { throw new Error('first') })",
  "on('unhandledRejection', fail); Promise.reject(5)",
  "on('exit', () => { queueMicrotask(() => log('job')); process.nextTick(log, 'tick'); setImmediate(log, 'late') })",
  "on('exit', () => queueMicrotask(() => log('job'))); later(() => process.exit(2))",
  "on('exit', () => queueMicrotask(() => log('job'))); later(fail)",
  "on('exit', () => queueMicrotask(() => process.exit(5)))",
  "on('exit', async () => fail())",
  "on('exit', fail)",
  "on('exit', fail); later(() => process.exit(0))",
  "on('exit', fail); later(() => process.exit(3))",
  "on('exit', fail); later(() => process.exit())",
  "on('exit', fail); later(() => { throw new Error('first') })",
  "on('exit', fail); try { process.exit(3) } catch { later(log, 5, 'goes on') }",
  "on('exit', fail); on('uncaughtException', () => log('handled'))",
  "on('exit', () => process.exit(6)); later(fail)",
  "on('exit', () => { process.exitCode = 0 }); later(fail)",
  "on('exit', () => log('1\\n2\\n3\\n4\\n5\\n6')); later(fail)",
  "on('beforeExit', fail)",
  "process.once('beforeExit', fail); on('uncaughtException', () => log('handled'))",
  "try { process.exit('four') } catch ({ code }) { log(code) } process.exit('4')",
  'process.reallyExit(4)',
  'process.abort()',
  "process.kill(process.pid, 'SIGABRT'); later(log, 1000)",
  "for (const name of ['SIGKILL', 'SIGSTOP']) try { on(name, log) } catch ({ message }) { log(message) }",
  'await new Promise(() => {})',
  'await new Promise(later)',
  'await 0; fail()',
]

export const endingProbes = probes.map((probe) => ({
  probe,
  name: probe.includes('await') ? 'main.mjs' : 'main.cjs',
  source: prelude + probe,
}))
