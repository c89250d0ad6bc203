/** The library and the recorder in a user's Vitest: both READMEs, and the project in `examples/`. */
import { expect, type TestContext, test } from 'vitest'
import type { JsonTestResults } from 'vitest/node'
import manifest from '../../../package.json' with { type: 'json' }
import { describeStore, fixStore } from './fixtures/readme-store.ts'
import { Terminal, tarball } from './fixtures/terminal.ts'

const installVitest = `npm install --save-dev vitest@${manifest.devDependencies.vitest}`

test('the test of the README fails with the report of a wrong store, and passes a correct one', async (context) => {
  const user = await Terminal.inNewProject(context)
  await user.type(installVitest)
  await describeStore(user)
  await user.write('store.test.ts', user.page('README.md').section('## Call it from your tests').blocks('ts').join(''))
  await fixStore(user)
  expect(await vitestRun(user, 0)).toMatchObject([{ status: 'passed' }])

  // Random partitions may miss the leader of that store. The replicas of the store in Python lag in every run.
  await user.type('cp node_modules/faultline/docs/example/store.* . && mv store.yaml raft.yaml')
  expect(await vitestRun(user, 1)).toMatchObject([{ failureMessages: [expect.stringContaining('ILLEGAL: ')] }])
})

test("the test of the checker's README passes a map, and fails a cache that ignores updates", async (context) => {
  const user = await Terminal.inNewProject(context)
  await user.type(installVitest)
  const [example = ''] = user.page('checker/README.md').blocks('ts')
  // The page offers both replacements.
  const correct = example.replace("'node:test'", "'vitest'").replaceAll(/'porcupine-ts.*'/g, "'faultline/checker'")
  const cache = 'new (class extends Map { set(k, v) { return this.has(k) ? this : super.set(k, v) } })([["k", 0]])'
  await user.write('cache.test.ts', correct)
  expect(await vitestRun(user, 0)).toMatchObject([{ status: 'passed' }])
  await user.write('cache.test.ts', correct.replace('new Map<string, number>()', cache))
  expect(await vitestRun(user, 1)).toMatchObject([{ failureMessages: [expect.stringContaining('not linearizable')] }])
})

test('the example passes its tests and its type check', async (context) => {
  const user = await inCopyOfExample(context)
  expect(await user.type('npm test')).toMatch(/Tests +4 passed/)
  await user.type('npm run types')
})

test('the example also runs in threads, and from the command line', { tags: ['long'] }, async (context) => {
  const user = await inCopyOfExample(context)
  const output = await user.type('npm test -- --pool threads')
  expect(output).toMatch(/Tests +4 passed/)
  expect(output).not.toContain('Warning: File descriptor')
  await user.type('npx faultline simulate --system ./warehouse.ts --runs 1 --first-seed v6-1 --time 5 --faults kill')
})

async function inCopyOfExample(context: TestContext): Promise<Terminal> {
  const user = await Terminal.open(context)
  await user.type(`tar -xf ${tarball()} --strip-components=2 package/examples && npm install --save-dev ${tarball()}`)
  return user
}

async function vitestRun(user: Terminal, exitCode: number) {
  await user.type('npx vitest run --reporter=default --reporter=json --outputFile=tests.json', exitCode)
  const { testResults }: JsonTestResults = JSON.parse(user.read('tests.json'))
  return testResults.flatMap(({ assertionResults }) => assertionResults)
}
