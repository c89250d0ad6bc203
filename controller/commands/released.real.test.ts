import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { realDisk } from '../../cluster/machine/disk/disk.ts'
// biome-ignore lint/style/noRestrictedImports: the test applies the log of a released node.
import { decodeSessionCommand, isSessionPayload } from '../../cluster/raft-kv/kv/sessions.ts'
// biome-ignore lint/style/noRestrictedImports: the test applies the log of a released node.
import { decodeCommand, KvStore } from '../../cluster/raft-kv/kv/store.ts'
// biome-ignore lint/style/noRestrictedImports: the test opens the files of a released node.
import { type Recovered, Storage } from '../../cluster/raft-kv/node/storage.ts'
import type { RunRow } from '../../results/catalog/run-list.ts'
import type { CampaignRun, Finding } from '../../results/findings/finding.ts'
import { runsOf } from '../../results/findings/reproducers.ts'
import { type Site, serving } from '../../results/html/server/serving.fixture.ts'
import { listRuns } from '../../results/store/load.ts'
import { hasOtherSeed } from '../../results/store/migrations/fields.ts'
import { migratedPlan } from '../../results/store/migrations/plan.ts'
import { readReproducer } from '../investigate/verify/reproducer-file.ts'
import { allowUserModules } from '../planning/inputs/user-modules.ts'
import { launch, sharedProcess } from '../tests/fixtures/launch.ts'
import { shapeOf } from '../tests/fixtures/released/shape.ts'
import { commands } from './index.ts'

/**
 * Released versions wrote these archives: `runs`, `campaigns` and a node's data. Most logs, pages and files of nodes are
 * left out of the runs. The small archive holds a campaign that was interrupted.
 */
const released = join(import.meta.dirname, '../tests/fixtures/released')
const interrupted = '6088cb4-campaign'

const cwd = mkdtempSync(join(tmpdir(), 'faultline-released-'))
const { typed, end } = sharedProcess(cwd)
beforeAll(() => allowUserModules()) // The programs import `faultline`.
afterAll(() => {
  end()
  rmSync(cwd, { recursive: true })
})

function unpacked(archive: string, root: string): void {
  mkdirSync(root)
  execFileSync('tar', ['-xzf', join(released, `${archive}.tar.gz`), '-C', root])
}

function recovered(directory: string): Promise<Recovered> {
  return new Promise((done, fail) =>
    new Storage(realDisk(directory)).open((error, data) => (data ? done(data) : fail(error))),
  )
}

function jsonIn(...path: readonly string[]) {
  return JSON.parse(readFileSync(join(...path), 'utf8'))
}

/** What the release itself wrote in `findings.json` and in the summaries of its campaigns, for the runs in the archive. */
function storedFindingsOfRuns(root: string): { run: string; signature: string }[] {
  const findings: readonly Finding[] = jsonIn(root, 'runs/findings.json').findings
  const summaries = globSync('campaigns/*', { cwd: root }).map((dir) => jsonIn(root, dir, 'summary.json'))
  const rows: readonly Partial<CampaignRun>[] = summaries.flatMap((each) => [...each.runs, ...(each.findings ?? [])])
  return [
    ...findings.flatMap((finding) => runsOf([finding]).map((run) => ({ run, signature: finding.signature }))),
    ...rows.flatMap(({ dir = '', signature: first, findings: names = first ? [first] : [] }) =>
      names.map((signature) => ({ run: basename(dir), signature })),
    ),
  ].filter(({ run }) => listRuns(join(root, 'runs')).includes(run))
}

/** A replay is identical, or it says that the release has changed, and gives the command of the stored plan. */
function expectReplay({ code, out }: { code: number; out: string }, storedCode: number): void {
  if (/^identical: /m.test(out)) return expect(code).toBe(storedCode)
  expect([code, out]).toEqual([3, expect.stringMatching(/The release has changed from faultline .*\n.* --plan /)])
}

const archives = [
  interrupted,
  '6088cb4',
  'b6601e8',
  '43956cf',
  '4cf280b',
  'cef6248',
  '934e25d',
  'd69619b',
  '70bc53e',
  '72fc4df',
  '977253b',
  'a018906',
  'ae5c631',
  '7e619ba',
]

describe.each(archives)('what the archive %s holds', (archive) => {
  const root = join(cwd, archive)
  const read = (run: string, file: string) => readFileSync(join(root, 'runs', run, file), 'utf8')
  const summaryOf = (run: string) => {
    // The command of an old seed gives way to that of the plan.
    const { latencies, longestGapMs, faults, repeat, install, ...summary } = JSON.parse(read(run, 'summary.json'))
    const { bit, tookEffect = bit, ...planned } = faults // The name in 6088cb4 was `bit`.
    return { ...summary, faults: { ...planned, tookEffect } }
  }
  /** The runs that had an outcome when they were stored. */
  let runs: readonly string[]
  beforeAll(() => {
    unpacked(archive, root)
    runs = listRuns(join(root, 'runs')).filter((run) => existsSync(join(root, 'runs', run, 'summary.json')))
  })

  test('is listed with the outcomes, causes and faults of that time', async () => {
    const { out } = await typed('runs', '--json', '--root', join(root, 'runs'))
    const rows = new Map(JSON.parse(out).runs.map((row: { readonly name: string }) => [row.name, row]))
    expect(runs.length).toBeGreaterThan(0)
    for (const run of runs) {
      const { outcome, cause, ops, faults } = summaryOf(run)
      const { planned, tookEffect } = faults
      expect(rows.get(run)).toMatchObject({
        outcome,
        cause,
        ops,
        faultsPlanned: planned,
        faultsTookEffect: tookEffect,
      })
    }
  })

  test('gives the same reports again, and the same runs', {
    tags: archive === interrupted ? [] : ['slow'],
  }, async () => {
    for (const run of runs) {
      const [{ notes, ...summary }, text] = [summaryOf(run), read(run, 'report.txt')]
      const wasRewound =
        existsSync(join(root, 'runs', run, 'report.html')) && read(run, 'report.html').includes('id="inevitable"')
      const { code, out } = await typed('report', join(root, 'runs', run))
      expect(code).toBe(summary.exitCode)
      expect(summaryOf(run)).toMatchObject(summary) // New fields are welcome.
      expect(summaryOf(run).notes.slice(0, notes.length)).toEqual(notes) // So are the notes of the migration.
      const { title, example } = summaryOf(run)
      // The cause comes between the first line and a quoted log.
      const [first = '', ...log] = example.replace(/ (The log of \S+ ends with:\n)/, '\n$1').split(/\n+/)
      expect(out).toContain(`${text.split(':')[0]?.replace('VALID', 'PASSED')}: ${title}\n${first}\n`)
      expect(out).toContain(`${log.join('\n')}\n`)
      // The wording has changed, but each number of the released headline is still there.
      const numbersIn = (line = '') => line.match(/\d+(?:[.,]\d+)*/g) ?? []
      expect(numbersIn(`${title} ${example}`)).toEqual(expect.arrayContaining(numbersIn(text.split('\n')[0])))
      expect(out.match(/^ +[·✕] c\d+/gm)).toEqual(text.match(/^ +[·✕] c\d+/gm)) // The steps of the proof.
      expect(/become inevitable|always lead to this failure/.test(out)).toBe(wasRewound)
      // A user's store is replayed inside its project, below.
      if (summary.mode !== 'sim' || summary.system.name.endsWith('.yaml')) continue
      expectReplay(await typed('replay', join(root, 'runs', run)), code)
    }
  })

  // 6088cb4 had no findings.
  if (!archive.startsWith('6088cb4'))
    test('lists each run under its stored findings, and links it to them', { tags: ['slow'] }, async ({
      onTestFinished,
    }) => {
      const site = await serving(join(root, 'runs'), join(root, 'campaigns'))
      onTestFinished(() => site.close())
      const get = async (path: string) => (await fetch(new URL(path, site.serving.url))).text()
      const rows: readonly RunRow[] = JSON.parse(await get('/runs.json')).runs
      const stored = storedFindingsOfRuns(root)
      expect(stored.length).toBeGreaterThan(0)
      for (const [run, own] of Map.groupBy(stored, (each) => each.run)) {
        const names = new Set(own.map(({ signature }) => signature))
        expect(new Set(rows.find(({ name }) => name === run)?.findings), run).toEqual(names)
        if (!existsSync(join(root, 'runs', run, 'report.html'))) await typed('report', join(root, 'runs', run))
        const links = [...(await get(`/runs/${run}/`)).matchAll(/<a href="\/findings\/([^"]+)">Finding: /g)]
        expect(new Set(links.map(([, name = '']) => decodeURIComponent(name))), run).toEqual(names)
      }
      for (const { signature, example } of jsonIn(root, 'runs/findings.json').findings)
        expect(await get(`/findings/${signature}`)).toContain(`href="/runs/${example.run}/`)
    })

  if (archives.indexOf(archive) > archives.indexOf('4cf280b')) return // Their nodes write the formats of 4cf280b.

  test('starts a node with all its data', async () => {
    const { snapshot, entries } = await recovered(join(root, 'node-n1'))
    expect(JSON.parse(snapshot?.chunks.find((chunk) => chunk.startsWith('[')) ?? '')).toContainEqual([
      'k1',
      expect.any(Number),
      expect.any(Number),
    ])
    expect(entries[0]?.index).toBe((snapshot?.index ?? 0) + 1)
  })
})

/** Unpacks an archive that is a user's project. The commands run inside it, as the user's would. */
function projectOf(release: string) {
  const project = join(cwd, `project-${release}`)
  let inProject: ReturnType<typeof sharedProcess>
  beforeAll(() => {
    unpacked(release, project)
    symlinkSync(join(import.meta.dirname, '../../node_modules'), join(project, 'node_modules'))
    inProject = sharedProcess(project)
  })
  afterAll(() => inProject.end())
  const typedThere = (...args: readonly string[]) => inProject.typed(...args)
  const command = (...args: readonly string[]) => typedThere(...args, '--root', 'runs')
  const runNamed = (end: string): string =>
    join(project, 'runs', listRuns(join(project, 'runs')).find((name) => name.endsWith(end)) ?? end)
  return { project, typedThere, command, runNamed }
}

async function expectFindings({ project, command }: ReturnType<typeof projectOf>, count: number): Promise<void> {
  const { findings } = jsonIn(project, 'runs/findings.json')
  expect(findings).toHaveLength(count)
  for (const { signature, example } of findings) {
    const { code, out } = await command('issue', signature)
    expect([code, out.split('\n')[0]]).toEqual([0, expect.stringContaining(example.title)])
    // A plan of this size is given by its command.
    const plan = migratedPlan(example.plan)
    if (JSON.stringify(plan).length > 3000)
      expect(out).toContain(hasOtherSeed(example.repeat) ? `--plan runs/${example.run}/plan.json` : example.repeat)
    else expect(JSON.parse(/^{.*"plan":2,.*/m.exec(out)?.[0] ?? '')).toEqual(plan)
  }
}

/** Runs the stored plan of a simulation, and stores the new run in `root`. */
async function expectRepeat(dir: string, root: string, typedThere: typeof typed): Promise<void> {
  const { exitCode } = jsonIn(dir, 'summary.json')
  const repeated = await typedThere('simulate', '--plan', join(dir, 'plan.json'), '--root', root)
  expect(repeated).toMatchObject({ code: exitCode })
  expect(jsonIn(root, 'latest/plan.json')).toEqual(migratedPlan(jsonIn(dir, 'plan.json')))
}

describe('the project that 4cf280b has left', { tags: ['slow'] }, () => {
  const left = projectOf('4cf280b')
  const { project, typedThere, command, runNamed } = left
  const staleRead = 'raft-kv/illegal/stale-read'

  test('has a killed run, which is judged from its history', async () => {
    const dir = runNamed('single-copy-26')
    expect(await command('report', dir)).toMatchObject({ code: 2 })
    expect(jsonIn(dir, 'summary.json')).toMatchObject({ outcome: 'vacuous', ops: { ok: 91, fail: 0, info: 0 } })
  })

  test.each([
    ['raft-kv-12', 0],
    ['stale-replica-13', 1],
    ['redis-sentinel-17', 0],
    ['etcd-24', 1],
    ['warehouse-25', 0],
    ['warehouse-16', 1],
  ])('has the history %s, for which check exits with %i', async (name, code) => {
    expect(await command('check', runNamed(name))).toMatchObject({ code })
  })

  test('has findings, each with its reproducer', () => expectFindings(left, 3))

  test('has a stopped campaign, which stays as it is when --resume is refused', async () => {
    const dir = join(project, 'campaigns/findings')
    const [before, runs] = [jsonIn(dir, 'summary.json'), listRuns(join(project, 'runs'))]
    const refused = await command('campaign', '--resume', dir)
    expect(refused).toMatchObject({ code: 254, err: expect.stringContaining('the planner of another release') })
    expect([jsonIn(dir, 'summary.json'), listRuns(join(project, 'runs'))]).toEqual([before, runs])
  })

  test.for([
    { workload: 'register', seed: '4', code: 0, unexplained: undefined },
    { workload: 'append', seed: '1', code: 1, unexplained: ['append'] },
  ])(
    'has a known issue for register, so a stale read in $workload exits with $code',
    { tags: ['slow'] },
    async ({ code, seed, unexplained, workload }) => {
      const settings = '--bug follower-local-read --runs 1 --keep-going --jobs 1 --time 4 --clients 3 --nodes 3'
      const ended = await command(
        'simulate',
        ...settings.split(' '),
        '--first-seed',
        seed,
        '--workload',
        workload,
        '--name',
        workload,
      )
      expect(ended, ended.out).toMatchObject({ code })
      const { findings, runs } = jsonIn(project, 'campaigns', workload, 'summary.json')
      expect(runs[0]).toMatchObject({ group: workload, signature: staleRead })
      const finding = findings.find(({ signature }: { readonly signature: string }) => signature === staleRead)
      expect(finding).toMatchObject({ status: 'known', issue: '123', since: 'two-bugs' })
      expect(finding.unexplained).toEqual(unexplained)
    },
  )

  test.each(['raft-kv-21', 'no-prev-check-1', 'local-read-71'])(
    'has the simulation %s, whose plan gives the same outcome',
    (name) => expectRepeat(runNamed(name), join(cwd, name), typedThere),
  )

  test('has a node with a session and changed members', async () => {
    const { snapshot, entries } = await recovered(join(project, 'node-n1'))
    const store = new KvStore()
    const execute = (command: string) => store.apply(decodeCommand(command))
    const apply = (payload: string, index: number) =>
      isSessionPayload(payload)
        ? store.sessions.apply(decodeSessionCommand(payload), { index, execute, replaceSession: () => undefined })
        : execute(payload)
    for (const chunk of snapshot?.chunks ?? []) store.load(chunk)
    for (const { kind, payload, index } of entries) if (kind === 'command') apply(payload, index)
    // A retry of the session's last write is not applied again.
    expect(apply('session 62 2 {"f":"append","key":"s","value":"b"}', 158)).toEqual({
      status: 200,
      body: { version: 2 },
    })
    expect([store.read('k1'), store.read('s')]).toEqual([
      { value: 141, version: 8 },
      { value: 'ab', version: 2 },
    ])
    expect(snapshot?.configuration).toMatchObject({ members: [{ id: 'n1' }], removed: ['n2'] })
    const { members } = JSON.parse(entries.findLast(({ kind }) => kind === 'configuration')?.payload ?? '')
    expect(members).toMatchObject([{ id: 'n1' }, { id: 'n3', isLearner: true }])
  })
})

describe('the project that cef6248 has left', { tags: ['slow'] }, () => {
  const left = projectOf('cef6248')
  const { project, command, runNamed } = left
  const crash = 'flawed/node-crash/rangeerror-cannot-truncate-the-log-in-appendentries'

  test('has findings, each with its reproducer', () => expectFindings(left, 4))

  test('has a removed run, which is still listed', async () => {
    const { runs } = JSON.parse((await command('runs', '--json')).out)
    expect(runs).toHaveLength(12)
    expect(runs).toContainEqual(
      expect.objectContaining({ seed: 'v2-20261226850657', outcome: 'valid', isRemoved: true }),
    )
  })

  test('has a Node.js simulation with --fail-fast, which replays', async () => {
    const dir = runNamed('flawed-v2-1')
    expectReplay(await command('replay', dir), 1)
  })

  test('has an open count of passes, which verify reads but cannot attribute to the current code', async () => {
    const { code, out } = await command('verify', crash, '--set', 'flaw=none', '--for', '0s')
    expect([code, out]).toEqual([2, expect.stringMatching(/ 0 in a row; 4 are needed\n/)])
  })

  test('has a saved reproducer, which save writes again and verify accepts', async () => {
    expect(await command('save', crash, 'again.yaml', '--set', 'flaw=none')).toMatchObject({ code: 0 })
    expect(readReproducer(join(project, 'again.yaml'))).toMatchObject(
      readReproducer(join(project, 'cannot-truncate.yaml')),
    )
    const { code, out } = await command('verify', 'cannot-truncate.yaml', '--for', '0s')
    expect([code, out]).toEqual([2, expect.stringContaining('0 in a row; 4 are needed')])
  })
})

describe('the project that 934e25d has left', { tags: ['slow'] }, () => {
  const left = projectOf('934e25d')
  const { project, typedThere, command, runNamed } = left
  const crash = 'kv/node-crash/syntaxerror-unexpected-end-of-json-input-in-recover'
  const staleRead = 'raft/illegal/stale-read-from-deposed-leader'

  test('has findings, each with its reproducer', () => expectFindings(left, 2))

  test.for([
    ['raft-v3-1798428869891', 1],
    ['kv-v3-1', 0],
    ['kv-v3-2', 0],
  ] as const)('has the Node.js simulation %s, which replays', async ([name, code]) => {
    expectReplay(await command('replay', runNamed(name)), code)
  })

  test.for(['kv-v3-1', 'local-read-v3-3'])('has the simulation %s, whose plan gives the same outcome', async (name) => {
    await expectRepeat(runNamed(name), join(cwd, name), typedThere)
  })

  test('has a real run, for which check exits with 1', async () => {
    expect(await command('check', runNamed('raft-v3-20261228128682'))).toMatchObject({ code: 1 })
  })

  test('has a file of known issues, so a campaign passes with its confirmed finding', async () => {
    const settings =
      '--system ./raft.yaml --scenario sleeper --workload register --nodes 3 --time 6 --first-seed plain-1 --runs 1 --jobs 1 --name again'
    const { code, out } = await command('simulate', ...settings.split(' '))
    expect(code, out).toBe(0)
    const { findings, runs } = jsonIn(project, 'campaigns/again/summary.json')
    expect(runs).toMatchObject([{ outcome: 'illegal', signature: staleRead }])
    expect(findings).toMatchObject([
      { signature: staleRead, status: 'known', issue: '7', since: 'night-1', confirmation: { isConfirmed: true } },
    ])
  })

  test('has a saved reproducer, which save writes again and verify sees fail', async () => {
    expect(await command('save', crash, 'again.yaml')).toMatchObject({ code: 0 })
    expect(readReproducer(join(project, 'again.yaml'))).toMatchObject(
      readReproducer(join(project, 'torn-snapshot.yaml')),
    )
    const { code, out } = await command('verify', 'torn-snapshot.yaml', '--jobs', '1')
    expect([code, out]).toEqual([1, expect.stringContaining(`still failing: ${crash}`)])
  })
})

describe('the project that d69619b has left', { tags: ['slow'] }, () => {
  const left = projectOf('d69619b')
  const { project, typedThere, command, runNamed } = left
  const staleRead = 'raft/illegal/stale-read-from-deposed-leader'

  test('has a finding with its reproducer', () => expectFindings(left, 1))

  test.for(['raft-v4-1', 'raft-try-6'])('has the Node.js simulation %s, which replays', async (name) => {
    expectReplay(await command('replay', runNamed(name)), 1)
  })

  test.for(['raft-v4-1', 'blind-v4-11'])('has the simulation %s, whose plan gives the same outcome', async (name) => {
    await expectRepeat(runNamed(name), join(cwd, name), typedThere)
  })

  test('has a real run, for which check exits with 0', async () => {
    expect(await command('check', runNamed('v4-plain-12'))).toMatchObject({ code: 0 })
  })

  test('has a saved reproducer, which save writes again and verify sees fail', async () => {
    expect(await command('save', staleRead, 'again.yaml')).toMatchObject({ code: 0 })
    const { plan, finding } = readReproducer(join(project, 'stale-read.yaml'))
    expect(readReproducer(join(project, 'again.yaml'))).toMatchObject({ plan, finding })
    const { code, out } = await command('verify', 'stale-read.yaml', '--jobs', '1')
    expect([code, out]).toEqual([1, expect.stringContaining(`still failing: ${staleRead}`)])
  })
})

describe.each([
  ['70bc53e', 2, 'raft-try-109', 'v5'],
  ['72fc4df', 1, 'raft-try-12', 'v5'],
  ['977253b', 1, 'raft-try-12', 'v5'],
  ['a018906', 1, '052053-register-raft-try-19', 'v6'],
  ['7e619ba', 1, 'raft-try-2', 'v6'],
])('the project that %s has left', { tags: ['slow'] }, (release, findingCount, reproducer, version) => {
  const left = projectOf(release)
  const { project, typedThere, command, runNamed } = left
  const staleRead = 'raft/illegal/stale-read-from-deposed-leader'

  test('has findings, each with its reproducer', () => expectFindings(left, findingCount))

  test('has a Node.js simulation, which replays', async () => {
    const dir = runNamed(reproducer)
    expectReplay(await command('replay', dir), 1)
  })

  // The later archives have no simulation of the built-in store.
  if (archives.indexOf(release) <= archives.indexOf('a018906'))
    test('has a simulation whose plan gives the same outcome', () =>
      expectRepeat(runNamed(`blind-${version}-11`), join(cwd, `repeated-${release}`), typedThere))

  test('has a real run, for which check exits with 0', async () => {
    expect(await command('check', runNamed(`${version}-plain-12`))).toMatchObject({ code: 0 })
  })

  test('has a saved reproducer, which save writes again and verify sees fail', async () => {
    expect(await command('save', staleRead, 'again.yaml')).toMatchObject({ code: 0 })
    const { plan, finding } = readReproducer(join(project, 'stale-read.yaml'))
    expect(readReproducer(join(project, 'again.yaml'))).toMatchObject({ plan, finding })
    const { code, out } = await command('verify', 'stale-read.yaml', '--jobs', '1')
    expect([code, out]).toEqual([1, expect.stringContaining(`still failing: ${staleRead}`)])
  })
})

describe('programs that follow the manual of the last release', () => {
  const surface: Readonly<Record<'commands' | 'exports', Readonly<Record<string, readonly string[]>>>> = JSON.parse(
    readFileSync(join(released, 'documented-7e619ba.json'), 'utf8'),
  )

  test('find each command and flag', async () => {
    for (const [command, flags] of Object.entries(surface.commands)) {
      const { code, out } = await typed(command, '--help')
      const { options } = await commands[command]!.load()
      const superseded = options.filter(({ hidden }) => hidden).map(({ long }) => long)
      const missing = flags.filter((flag) => !out.includes(flag) && !superseded.includes(flag))
      expect([command, code, missing]).toEqual([command, 0, []])
    }
  })

  test('find each export', async () => {
    for (const [name, wanted] of Object.entries(surface.exports)) {
      const found = await import(name === 'faultline' ? '../../index.ts' : name)
      expect([name, wanted.filter((each) => !(each in found))]).toEqual([name, []])
    }
  })
})

// The program asserts its own results, and `npm run types` checks its types.
test('a program written for the last release gets the same results', { tags: ['slow'] }, async () => {
  await expect(import(join(released, 'program-7e619ba.ts'))).resolves.toBeDefined()
})

test.for(archives.slice(archives.indexOf('b6601e8')))(
  'the pages of %s have no dead link',
  { tags: ['slow'] },
  async (archive, { onTestFinished }) => {
    const root = join(cwd, `linked-${archive}`)
    unpacked(archive, root)
    const site = await serving(join(root, 'runs'), join(root, 'campaigns'))
    onTestFinished(() => site.close())
    const paths = new Set(['/', '/campaigns/'])
    for (const path of paths) {
      const response = await fetch(new URL(path, site.serving.url), { redirect: 'manual' })
      expect([path, response.status]).toEqual([path, 200])
      for (const [, href = ''] of (await response.text()).matchAll(/<a href="([^"]+(?:\/|\.html)|\/findings[^"]+)"/g))
        paths.add(new URL(href, response.url).pathname)
    }
    expect([...paths].join()).toMatch(/\/findings\/.*\/site\/finding-/)
  },
)

/** The file of shapes has the fields that the release wrote for this input. More are welcome. */
describe('other programs for the last release find', { tags: ['slow'] }, () => {
  const [release, campaign] = ['7e619ba', '20270109T145052']
  const [valid, illegal] = ['20270109-145242-register-raft-kv-v6-plain-12', '20270109-145227-register-raft-try-2']
  const shapes: Readonly<Record<string, object>> = jsonIn(released, `shapes-${release}.json`)
  const root = join(cwd, `served-${release}`)
  const runs = join(root, 'runs')
  let site: Site
  beforeAll(async () => {
    unpacked(release, root)
    site = await serving(runs, join(root, 'campaigns'))
  })
  afterAll(() => site.close())
  const get = (path: string) => fetch(new URL(path, site.serving.url), { redirect: 'manual' })
  const expectShape = (name: string, text: string) => {
    expect(shapes).toHaveProperty([name])
    expect(shapeOf(JSON.parse(text))).toMatchObject(shapes[name]!)
  }

  test('the fields of check --json, runs --json and /runs.json', async () => {
    expectShape('check --json', (await typed('check', '--json', join(runs, illegal, 'history.jsonl'))).out)
    expectShape('runs --json', (await typed('runs', '--json', '--root', runs)).out)
    expectShape('runs --json', await (await get('/runs.json')).text())
  })

  test('the fields of the files of a simulated failure', async () => {
    // The plan may name a definition in the archive.
    await launch(['simulate', '--plan', join(runs, illegal, 'plan.json'), '--root', 'again'], { cwd: root })
    for (const file of Object.keys(shapes).filter((name) => name.endsWith('.json'))) {
      expectShape(file, readFileSync(join(root, 'again', 'latest', file), 'utf8'))
    }
  })

  test('the fields of the stream of a run', async () => {
    const text = await (await get(`/runs/${valid}/live`)).text()
    expectShape('live', /^data: (.*)/.exec(text)?.[1] ?? '')
    expect(text).toMatch(/\n\nevent: over\ndata: {}\n\n$/)
  })

  test('the fields of findings --json and test --json', async () => {
    const project = join(cwd, 'tested')
    unpacked(release, project)
    const { stdout } = await launch(['test', 'raft.yaml', '--json', '--jobs', '1', '--root', 'runs'], { cwd: project })
    expectShape('test --json', stdout)
    expectShape('findings --json', (await typed('findings', '--json', '--root', join(project, 'runs'))).out)
  })

  test.each([
    ['/', 'text/html', valid],
    ['/campaigns/', 'text/html', campaign],
    [`/campaigns/${campaign}/`, 'text/html', 'raft/illegal/'],
    [`/campaigns/${campaign}/summary.json`, 'application/json', '"faultline-campaign-summary": 1'],
    [`/runs/${illegal}/`, 'text/html', 'Stale read'],
    [`/runs/${illegal}/report.html`, 'text/html', 'Stale read'],
    [`/runs/${valid}/history.jsonl`, 'text/plain', '"faultline-history":1'],
    [`/runs/${valid}/live`, 'text/event-stream', '"isOver":true'],
    [`/runs/${valid}/archive.tar.gz`, 'application/gzip', '\x1f'],
    [`/compare?run=${valid}&run=${illegal}`, 'text/html', /Two runs compared.*ok read, median.*×.*system\.name/s],
  ])('the route %s', async (path, type, part) => {
    const response = await get(path)
    expect([response.status, response.headers.get('content-type')?.split(';')[0]]).toEqual([200, type])
    expect(await response.text()).toMatch(part)
  })
})
