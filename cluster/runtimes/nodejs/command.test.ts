import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { words } from '../../definitions/command-words.ts'
import { projectWith, startsIn } from '../../definitions/project/project.fixture.ts'
import { programOf } from './command.ts'

const plain = { script: '/store/a.ts', args: ['--port', '1'], env: {}, preloads: [] }

test.each([
  ['node a.ts --port 1', {}],
  ['/usr/bin/node --no-warnings --max-old-space-size=100 /store/a.ts --port 1', {}],
  ['env A=1 B=x=y node a.ts --port 1', { env: { A: '1', B: 'x=y' } }],
  ['sh -c "A=1 exec node a.ts --port 1"', { env: { A: '1' } }],
  ['node -r dotenv/config --import=./b.js a.ts --port 1', { preloads: ['dotenv/config', './b.js'] }],
  ['npx -y tsx a.ts --port 1', { launcher: 'tsx' }],
  ['node_modules/.bin/tsx a.ts --port 1', { launcher: 'tsx' }],
  ['node --import tsx/esm a.ts --port 1', { launcher: 'tsx' }],
  ['ts-node -T a.ts --port 1', { launcher: 'ts-node' }],
  ['node --loader ts-node/esm a.ts --port 1', { launcher: 'ts-node' }],
])('%s is a Node.js program', (command, more) => {
  expect(programOf({ words: words(command) }, '/store')).toEqual({ ...plain, ...more })
})

test('an executable is a Node.js program if its first line says so', () => {
  const script = join(import.meta.dirname, '../../../controller/launch.js')
  expect(programOf({ words: [script, '1'] }, '/')).toMatchObject({ script, args: ['1'] })
})

test.each([
  ['python3 store.py', 'is not a Node.js program'],
  ['sh -c "node a.js | tee log"', 'is not a Node.js program'],
  ['npm start', 'runs a package manager'],
  ['node --expose-gc a.js', 'has the flag --expose-gc'],
  ['node --loader ./hooks.js a.js', 'has the flag --loader'],
  ['env NODE_OPTIONS=--expose-gc node a.js', 'sets NODE_OPTIONS'],
  ['node', 'names no script'],
])('%s is refused', (command, why) => {
  expect(() => programOf({ words: words(command) }, '/store')).toThrow(why)
})

test.for([
  'A=1 B={id} node a.js',
  'env A=1 B={id} exec node a.js',
  'exec env A=1 B={id} node a.js',
  'cross-env A=1 B={id} node a.js',
])('both runtimes accept %s', { tags: ['slow'] }, (start) => {
  const directory = projectWith({ 'a.js': 'console.log(process.env.A, process.env.B)' })
  const { words: [file = '', ...args] = [] } = startsIn(directory, `start: ${start}`)[0]?.commands[''] ?? {}
  expect(execFileSync(file, args, { encoding: 'utf8' })).toBe('1 n1\n')
  expect(programOf({ words: [file, ...args] }, '/')).toMatchObject({
    script: join(directory, 'a.js'),
    env: { A: '1', B: 'n1' },
  })
})

test('both runtimes find a launcher among the packages of the project', () => {
  vi.stubEnv('PATH', '')
  onTestFinished(() => void vi.unstubAllEnvs())
  const directory = projectWith({ 'a.ts': '', 'node_modules/.bin/tsx': '' })
  const { words = [] } = startsIn(directory, 'start: tsx a.ts')[0]?.commands[''] ?? {}
  expect(words).toEqual([join(directory, 'node_modules/.bin/tsx'), join(directory, 'a.ts')])
  expect(programOf({ words }, '/').launcher).toBe('tsx')
})
