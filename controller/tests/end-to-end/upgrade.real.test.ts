/**
 * Ordinary projects get the same exit codes from released versions and from this code, which leaves their files as
 * they are. The releases come from the git
 * history. FAULTLINE_CURRENT names a commit to test instead of this code. With a018906, the test must fail.
 *
 * @module-tag slow
 */
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { delimiter, join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, type TestContext, test, vi } from 'vitest'
import { fixDrawsIn } from '../fixtures/fixed-draws.ts'
import { killAll, launch } from '../fixtures/launch.ts'

const commits = { '0.8.0': 'a018906', '0.9.0': 'ae5c631', '0.10.0': '7e619ba' }

type Release = keyof typeof commits

interface Case {
  readonly title: string
  /** A folder in `fixtures/projects`. */
  readonly project: string
  /** A file of the project that is left out. */
  readonly without?: string
  readonly command: string
  readonly exitCode: number
  /** The files that the nodes leave in the project. The current code first prints the line that allows them. */
  readonly adds?: readonly string[]
  /** The releases that give this exit code. The others lack a feature of the case, or have a bug that it shows. */
  readonly releases: readonly Release[]
}

/** Each of many clients waits for its first operation, so a busy machine cannot make the run vacuous. */
const patientRun = '--seed v6-plain-1 --clients 60 --with rate=5 --op-timeout 10000'

const cases: readonly Case[] = [
  {
    title: 'a store whose .env names folders for temporary files and logs',
    project: 'env-folders',
    command: `run --system ./kv.yaml ${patientRun}`,
    exitCode: 0,
    adds: ['logs/requests.log'],
    releases: ['0.9.0', '0.10.0'],
  },
  {
    title: 'a store whose clients read a token from a folder in its .env',
    project: 'token',
    command: `run --system ./system.mjs ${patientRun}`,
    exitCode: 0,
    adds: ['run/token'],
    releases: ['0.9.0', '0.10.0'],
  },
  {
    title: 'a store of integers that turns payloads off',
    project: 'integers',
    command: 'simulate --system ./kv.yaml --first-seed v6-1 --runs 4 --with payloads=none --jobs 1',
    exitCode: 0,
    releases: ['0.8.0', '0.9.0', '0.10.0'],
  },
  {
    // The probe of 0.8.0 takes the refused reads for a limit of the store, so only later versions write payloads.
    title: 'a store whose followers forward writes and refuse reads',
    project: 'forwarding',
    command: 'simulate --system ./kv.yaml --first-seed v6-1 --runs 3 --with payloads=all --jobs 1',
    exitCode: 0,
    releases: ['0.8.0', '0.9.0', '0.10.0'],
  },
  {
    title: 'a reproducer that 0.7.0 saved for a bug that is fixed',
    project: 'integers',
    command: 'verify lost-write.yaml --jobs 1',
    exitCode: 0,
    releases: ['0.9.0', '0.10.0'],
  },
  {
    title: 'a bug that is not listed',
    project: 'known-issue',
    command: 'simulate --system ./kv.yaml --first-seed v6-plain-2 --runs 1 --jobs 1',
    without: 'faultline-known-issues.yaml',
    exitCode: 1,
    releases: ['0.8.0', '0.9.0', '0.10.0'],
  },
]

/** With these draws, `verify` of 0.8.0 gives payloads to a plan near the saved reproducer. */
const draws = '6'

const withoutNamespaces = 'the current code without namespaces'

const root = join(import.meta.dirname, '../../..')
// Users' projects are not in /tmp, which faultline treats differently.
const folder = mkdtempSync('/var/tmp/faultline-upgrade-')

// Without `nft`, all versions use proxies. On its own host, a node has its data directory mounted separately, so no
// release lets it rename a file into that directory.
beforeAll(() => {
  symlinkSync('/bin/false', join(folder, 'nft'))
  vi.stubEnv('PATH', `${folder}${delimiter}${process.env.PATH}`)
})
afterAll(() => {
  vi.unstubAllEnvs()
  rmSync(folder, { recursive: true, force: true })
})

for (const given of cases) {
  const title = `${given.title} exits with ${given.exitCode}`
  test(title, { timeout: 600_000 }, async (context) => {
    const current = process.env.FAULTLINE_CURRENT
    const launcher = current ? await launcherOf(current, context) : join(root, 'controller/launch.js')
    const launchers = new Map([['the current code', launcher]])
    if (given.adds && !current) launchers.set(withoutNamespaces, launcher)
    await expectCase(given, launchers, context)
  })

  // A release never changes, so this test checks the case, and not the current code.
  test(`${title} in ${given.releases.join(', ')}`, { tags: ['long'], timeout: 600_000 }, async (context) => {
    const launchers = new Map<string, string>()
    for (const release of given.releases) launchers.set(release, await launcherOf(commits[release], context))
    await expectCase(given, launchers, context)
  })
}

async function expectCase(given: Case, launchers: ReadonlyMap<string, string>, context: TestContext): Promise<void> {
  for (const [version, launcher] of launchers) {
    if (version === withoutNamespaces) {
      symlinkSync('/bin/false', join(folder, 'unshare'))
      context.onTestFinished(() => rmSync(join(folder, 'unshare')))
    }
    const cwd = mkdtempSync(join(folder, 'project-'))
    context.onTestFinished(() => killAll(cwd))
    cpSync(join(import.meta.dirname, '../fixtures/projects', given.project), cwd, { recursive: true })
    if (given.without !== undefined) rmSync(join(cwd, given.without))
    if (given.adds && version.startsWith('the current code') && !process.env.FAULTLINE_CURRENT) {
      const { exitCode, stdout } = await launch(given.command.split(' '), { cwd, draws, launcher })
      const [line = ''] = /allowOutside: .*/.exec(stdout) ?? []
      context.expect([exitCode, line], stdout).toEqual([3, "allowOutside: ['.']"])
      const file = join(cwd, /--system (\S+)/.exec(given.command)?.[1] ?? '')
      const comma = file.endsWith('.yaml') ? '' : ','
      writeFileSync(file, readFileSync(file, 'utf8').replace('nodes: 1', `${line}${comma}\nnodes: 1`))
    }
    const before = contentsOf(cwd)
    // A second call meets the logs and tokens of the first.
    for (const call of version.startsWith('the current code') && given.adds ? [1, 2] : [1]) {
      const { exitCode, stdout, stderr } = await launch(given.command.split(' '), { cwd, draws, launcher })
      const what = `call ${call} of ${version}, after:\n${stdout}\n${stderr}\n`
      context.expect(exitCode, what).toBe(given.exitCode)
      const after = contentsOf(cwd)
      context.expect(after, what).toMatchObject(before)
      const added = Object.keys(after).filter((name) => !(name in before))
      context.expect(added, what).toEqual(given.adds ?? [])
    }
  }
}

test('a known issue with a name of 0.7.0 applies after the line that the campaign prints', async (context) => {
  const cwd = mkdtempSync(join(folder, 'project-'))
  cpSync(join(import.meta.dirname, '../fixtures/projects/known-issue'), cwd, { recursive: true })
  const simulate = () =>
    launch('simulate --system ./kv.yaml --first-seed plain-2 --runs 1 --jobs 1'.split(' '), { cwd })
  const [, line] = /add this line to faultline-known-issues.yaml: (.*)/.exec((await simulate()).stdout) ?? []
  context.expect(line).toBe('kv/invariant/accepted-older-term: 123')
  appendFileSync(join(cwd, 'faultline-known-issues.yaml'), `${line}\n`)
  context.expect((await simulate()).exitCode).toBe(0)
})

/** By name. Leaves out the results, and the temporary file that a killed node may leave. */
function contentsOf(project: string): Record<string, string> {
  const names = readdirSync(project, { recursive: true, encoding: 'utf8' }).filter(
    (name) => !/^(results\b|tmp\/state-)/.test(name) && statSync(join(project, name)).isFile(),
  )
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(project, name), 'utf8')]))
}

const unpacked = new Set<string>()

/** Unpacks a commit once. Skips the test if git does not have it. */
async function launcherOf(commit: string, { skip }: TestContext): Promise<string> {
  const copy = join(folder, commit)
  if (!unpacked.has(commit)) {
    const { failed } = await execa('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root, reject: false })
    skip(failed, `needs git and the commit ${commit}; in a shallow clone, run \`git fetch --unshallow\``)
    mkdirSync(copy)
    await execa('git', ['archive', '--output', `${copy}.tar`, commit], { cwd: root })
    await execa('tar', ['-xf', `${copy}.tar`, '-C', copy])
    await execa('npm', ['ci', '--omit=dev', '--omit=optional', '--ignore-scripts', '--prefer-offline'], { cwd: copy })
    fixDrawsIn(copy) // 0.8.0 reads the draws itself.
    unpacked.add(commit)
  }
  return join(copy, 'controller/launch.js')
}
