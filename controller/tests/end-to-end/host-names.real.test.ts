import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { whyNoNamespaces } from '../../../cluster/machine/namespaces.fixture.ts'
import { launch } from '../fixtures/launch.ts'

const noNamespaces = whyNoNamespaces()
const raft = join(import.meta.dirname, '../fixtures/stores/raft.mjs')

/** Runs a command on Raft nodes that call each other `raft-1:8080` and so on. */
function onRaft(command: string, fields: string) {
  const root = mkdtempSync(join(tmpdir(), 'faultline-host-names-'))
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  writeFileSync(
    join(root, 'raft.yaml'),
    `ports: { http: 8080 }
lists: { peer: 'raft-{number}:8080' }
start: "'${process.execPath}' '${raft}' none {id} {peer} {others.peer}"
operations:
  read: { request: POST /op, body: { f: read, key: '{key}' }, value: value }
  write: { request: POST /op, body: { f: write, key: '{key}', value: '{value}' } }
surelyFailed: [409]
protocol: raft
${fields}`,
  )
  const plan = ['--seed', 'v6-plain-1', '--faults', 'partition', '--time', '5', '--clients', '3']
  return launch([command, '--system', './raft.yaml', ...plan, '--root', root], { cwd: root })
}

test.for(['simulate', 'run'])(
  '%s partitions and audits nodes that share a port under their host names',
  {
    tags: ['long'],
  },
  async (command, { skip }) => {
    skip(command === 'run' && noNamespaces !== undefined, noNamespaces)
    const { stdout } = await onRaft(command, "hostname: 'raft-{number}'")
    expect(stdout).toMatch(/begun, [1-9]\d* took effect/)
    expect(stdout).toMatch(/audit +([1-9][\d,]*) of \1 messages between the nodes were read as Raft/)
    expect(stdout).toMatch(/checker +valid/)
  },
)

test('a simulation names an unknown host and the field, and does not advise real processes', {
  tags: ['slow'],
}, async () => {
  const { stderr } = await onRaft('simulate', '')
  expect(stderr).toMatch(/looks up the unknown host raft-\d .*try: +write `hostname: 'raft-\{number\}'`/s)
  expect(stderr).not.toContain('faultline run')
})
