import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'
import { readRows } from '../../../results/catalog/run-list.ts'
import { readRun } from '../../../results/store/store.ts'
import { killAll, processesOf } from '../fixtures/launch.ts'
import { userNamespace } from '../fixtures/user-namespace.ts'

/** Simulates a full disk: `ulimit` limits the size of files in KiB, for the controller and its nodes. */
const cwd = realpathSync(mkdtempSync(join(tmpdir(), 'faultline-full-')))
const launcher = join(import.meta.dirname, '../../launch.js')
const { namespaces, faultline } = userNamespace('-Urm')
afterAll(() => {
  killAll(cwd)
  rmSync(cwd, { recursive: true })
})

function typed(kib: number, ...args: readonly string[]) {
  const script = `ulimit -f ${kib}; exec "$0" "$@"`
  return execa('bash', ['-c', script, process.execPath, launcher, ...args], {
    cwd,
    reject: false,
    env: { FAULTLINE_TEST: cwd, NO_COLOR: '1' },
  })
}

const args = '--system single-copy --faults none --seed 1 --with rate=200'.split(' ')

test('a history that cannot be written ends the run early, with the outcome harness and the reason', {
  tags: ['long'],
}, async () => {
  const { exitCode, stdout } = await typed(20, 'run', ...args, '--time', '60', '--quiet', '--root', 'run')
  expect(stdout.trim()).toMatch(/^harness: could not write \/.+\/history\.jsonl: EFBIG: file too large, write\n/)
  expect(exitCode).toBe(3)
  expect(processesOf(cwd)).toEqual([])
  const { outcome, history } = readRun(realpathSync(join(cwd, 'run', 'latest')))
  expect(outcome).toMatchObject({ outcome: 'harness', verdict: 'valid', isInterrupted: true })
  // The plan has 12,000 operations, and the count includes those that were not written.
  expect(outcome?.counts.ok).toBeLessThan(2000)
  expect(history.length).toBeGreaterThan(20)
  expect(readdirSync(realpathSync(join(cwd, 'run', 'latest'))).filter((name) => name.endsWith('.new'))).toEqual([])
})

test('a run that fills the disk is still harness when there is space again', { tags: ['long'] }, async ({ skip }) => {
  mkdirSync(join(cwd, 'small'))
  const mount = 'mount -t tmpfs -o size=300k tmpfs small'
  skip(spawnSync('unshare', ['-Urm', 'sh', '-c', mount], { cwd }).status !== 0, 'needs a mount namespace')
  const script = `${mount}; "$0" "$@"; echo $?; cp -r small/runs copied`
  const command = 'run --nodes 3 --faults none --time 600 --seed 1 --quiet --root small/runs'.split(' ')
  const { stdout } = await execa('unshare', [...namespaces, 'sh', '-c', script, ...faultline, ...command], {
    cwd,
    env: { FAULTLINE_TEST: cwd },
  })
  expect(stdout.split('\n').at(-1)).toBe('3')
  expect(readRows(join(cwd, 'copied'))).toMatchObject([
    { outcome: 'harness', cause: expect.stringContaining('ENOSPC') },
  ])
})

test.each([
  ['run', ['run', ...args, '--quiet']],
  ['simulated run', ['simulate', '--plain', '--time', '5', ...args]],
])(
  'a %s that cannot write its plan reports that, and exits with the code of harness',
  { tags: ['long'] },
  async (kind, args) => {
    const { exitCode, stderr } = await typed(0, ...args, '--root', kind)
    expect([exitCode, stderr]).toEqual([
      3,
      expect.stringMatching(/^harness: could not write \/.+\/plan\.json: EFBIG: file too large, write$/),
    ])
  },
)

test('a simulated campaign that cannot store a failure still reports it, and how to repeat it', {
  tags: ['long'],
}, async () => {
  const { exitCode, stdout } = await typed(
    20,
    ...'simulate --plain --bug leader-local-read --time 10 --first-seed v6-1 --runs 2 --jobs 1 --root campaign'.split(
      ' ',
    ),
  )
  expect(stdout).toMatch(
    /^new {7}raft-kv\/illegal\/stale-read-from-deposed-leader .*\n.*\n.*\n {2}symptoms .*\n( {2}revision .*\n)? {2}repeat {6}npx faultline .+ --seed v6-plain-1$/m,
  )
  expect(stdout).toMatch(/^a result could not be stored: .*EFBIG.*$/m)
  expect(exitCode).toBe(1)
})

test('a campaign whose disk stays full says so in its summary and on its page', { tags: ['slow'] }, async ({
  skip,
}) => {
  mkdirSync(join(cwd, 'filled'))
  const mount = 'mount -t tmpfs -o size=8m tmpfs filled'
  skip(spawnSync('unshare', ['-Urm', 'sh', '-c', mount], { cwd }).status !== 0, 'needs a mount namespace')
  const dir = 'filled/campaigns/c'
  const script = `${mount}; "$0" "$@" &
    until [ -s ${dir}/finished.jsonl ] || ! kill -0 $!; do sleep 0.1; done
    cat /dev/zero > filled/other; wait $!; echo "exit $?"; head -1 ${dir}/summary.md; grep '<h1>' ${dir}/index.html`
  const words =
    'campaign --system single-copy --nodes 1 --faults none --time 1 --for 100s --jobs 1 --name c --root filled/runs'
  const { stdout } = await execa(
    'unshare',
    ['-Urm', 'sh', '-c', script, process.execPath, launcher, ...words.split(' ')],
    {
      cwd,
      env: { FAULTLINE_TEST: cwd },
    },
  )
  expect(stdout).toMatch(/^The disk was full.*^exit 3\n# ✕ c: the disk was full;.*<h1>The disk was full/ms)
})
