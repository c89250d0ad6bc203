import { expect, test } from 'vitest'
import { isOwnBug } from './uncaught.ts'

const own = `step (${new URL('../run/session/session.ts', import.meta.url)}:3:1)`
const library = 'Client.emit (/project/node_modules/pg/client.js:3:1)'
const user = 'file:///project/store.js:3:1'
const builtIn = 'listOnTimeout (node:internal/timers:3:1)'

test.each([
  ['faultline, called by a timer', [own, builtIn], {}, true],
  ['faultline, called by a library', [builtIn, own, library], {}, true],
  ['faultline, called by the user', [own, user], {}, false],
  ['the user, called by faultline', [user, own], {}, false],
  ['a library', [library, builtIn], {}, false],
  ['Node.js', [builtIn], {}, false],
  ['a system call of faultline', [builtIn, own], { syscall: 'write' }, false],
])('whether an error of %s is a bug in faultline', (_name, frames, fields, isBug) => {
  const stack = ['Error: no', ...frames.map((frame) => `    at ${frame}`)].join('\n')
  expect(isOwnBug(Object.assign(new Error('no'), { stack }, fields))).toBe(isBug)
})
