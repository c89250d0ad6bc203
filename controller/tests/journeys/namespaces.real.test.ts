/** The kernel allows root more, so an ordinary user runs the tests that make namespaces. */
import { expect, test } from 'vitest'
import { whyNoNamespaces } from '../../../cluster/machine/namespaces.fixture.ts'
import { namespaceFiles } from '../../../scripts/ci/parts.ts'
import { inClone, takeResults } from './fixtures/clone.ts'
import { isRoot } from './fixtures/ordinary-user.ts'
import type { Terminal } from './fixtures/terminal.ts'

test('each node of etcd gets its own host', async (context) => {
  const user = await inClone(context)
  const missing = await whyNoHosts(user)
  context.skip(missing !== undefined, missing)
  await user.type('npx faultline run --system etcd --seed 1')
  const { network } = JSON.parse(user.read('results/runs/latest/environment.json'))
  expect(network).toBe('each node has its own host, in Linux namespaces')
})

test('the tests that make namespaces pass', async (context) => {
  const user = await inClone(context)
  const files = namespaceFiles()
  expect(files).not.toEqual([])
  const { exitCode, output } = await user.start(`FAULTLINE_CASES=all npx vitest run ${files.join(' ')}`).exited
  const results = takeResults(context, user)
  expect(exitCode, output).toBe(0)
  expect(results.map(({ file }) => file).sort()).toEqual(files.toSorted())
  // On another machine, the tests that need no namespaces still run, and the summary counts the skipped ones.
  if ((await whyNoHosts(user)) === undefined)
    expect(results.flatMap(({ tests }) => tests.filter(({ state }) => state !== 'passed'))).toEqual([])
})

async function whyNoHosts(user: Terminal): Promise<string | undefined> {
  // CI installs these programs as root, so a missing one must then fail the test.
  const missing = isRoot ? undefined : whyNoNamespaces('etcd', 'iptables', 'ssh', 'sshd', 'strace')
  const { exitCode } = await user.start('unshare -Urn true').exited
  return missing ?? (exitCode === 0 ? undefined : 'an ordinary user may not run `unshare -Urn true`')
}
