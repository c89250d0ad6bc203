// @module-tag long
/** Runs the ssh recipe of docs/example/ with real sshd, iptables and etcd. Only sudo and systemd are stand-ins. */
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { test } from 'vitest'
import { parse, stringify } from 'yaml'
import { adminPath, whyNoNamespaces } from '../../../cluster/machine/namespaces.fixture.ts'
import { userNamespace } from '../fixtures/user-namespace.ts'

const noNamespaces = whyNoNamespaces('etcd', 'iptables', 'ssh', 'sshd')

const recipe = (name: string): Record<string, unknown> =>
  parse(readFileSync(join(import.meta.dirname, '../../../docs/example', name, 'cluster.yaml'), 'utf8'))

const { client: _, ...commands } = recipe('ssh')
const definition = {
  ...commands,
  nodes: { a: '10.99.0.1:2379', b: '10.99.0.2:2379', c: '10.99.0.3:2379' },
  operations: recipe('docker').operations,
}

const { namespaces, faultline } = userNamespace(
  ...['--user', '--map-user=1000', '--map-group=1000', '--keep-caps'],
  ...['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'],
)

test.concurrent.for([
  { name: 'the recipe of the manual', changes: {}, blocks: false },
  {
    name: 'a restart that waits for a quorum',
    changes: { restart: 'ssh {host} sudo systemctl start etcd' },
    blocks: true,
  },
])(
  'a node that is killed during a partition returns, and no rule is left: $name',
  async ({ changes, blocks }, { expect, onTestFinished, skip }) => {
    skip(noNamespaces !== undefined, noNamespaces)
    const directory = mkdtempSync(join(tmpdir(), 'faultline-ssh-'))
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
    cpSync(join(import.meta.dirname, '../fixtures/hosts'), directory, { recursive: true })
    writeFileSync(join(directory, 'cluster.yaml'), stringify({ ...definition, ...changes }))
    const run = [...faultline, 'run', '--plan', 'kill-in-a-cut.plan.json', '--yes', '--quiet', '--root', 'runs']
    const { all } = await execa('unshare', [...namespaces, 'sh', 'hosts.sh', 'sh', 'ssh-hosts.sh', ...run], {
      cwd: directory,
      all: true,
      reject: false,
      env: { PATH: adminPath, XDG_STATE_HOME: directory, NO_COLOR: '1' },
    })
    const read = (pattern: string): string =>
      readFileSync(join(directory, globSync(pattern, { cwd: directory })[0] ?? pattern), 'utf8')

    expect(all).toMatch(/PASSED: No anomaly found.*3 planned, 3 begun/s)
    expect(read('rules')).toBe('-P INPUT ACCEPT\n'.repeat(3))
    expect(read('runs/*/logs/commands.log').includes('etcd did not exit within 20 s')).toBe(blocks)
    expect(read('runs/*/logs/a.log')).toContain('ready to serve client requests')
  },
)
