import { mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { readRun } from '../../../results/store/store.ts'
import { caseCount } from '../../../scripts/case-count.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { eventually, launch, sharedProcess } from '../../tests/fixtures/launch.ts'
import { runSimulated } from './simulate.ts'

/** Tests of `faultline simulate`, and of `faultline replay` with simulated runs. */
const cwd = realpathSync(mkdtempSync(join(tmpdir(), 'faultline-simulate-')))
const project = join(import.meta.dirname, '../../..')
afterAll(() => {
  shared.end()
  rmSync(cwd, { recursive: true })
})

/** A short run with a fault that always takes effect. */
const calm = ['--faults', 'kill', '--time', '5']
/** Long enough that no drawn rate leaves a run with too few operations. */
const calmCampaign = ['--faults', 'kill', '--time', '10']

const shared = sharedProcess(cwd)
const { typed } = shared

/** Runs a printed command unchanged in the directory of the project. Only its results go to a temporary directory. */
async function pasted(command: string) {
  const { exitCode, stdout } = await execa({ cwd: project, reject: false, env: { NO_COLOR: '1' }, shell: true })(
    `${command} --root ${join(cwd, 'pasted')}`,
  )
  return { code: exitCode, out: stdout }
}

function outcomeIn(root: string) {
  const { outcome, cause } = outcomeJson(readRun(realpathSync(join(cwd, root, 'latest'))).outcome!)
  return { outcome, cause }
}

test('a campaign runs its seeds on two threads, and ends with a report', { tags: ['long'] }, async () => {
  const { code, out } = await typed('simulate', ...calmCampaign, '--runs', '6', '--jobs', '2', '--root', 'six')
  expect(out).toMatch(/^6 of 6 runs left, from seed v6-1; the campaign is in /)
  expect(out).toMatch(/^6 runs: 6 passed; summaries in /m)
  expect(code).toBe(0)
})

test('a campaign writes the same summaries with one thread and with two, and refuses an existing name', {
  tags: ['long'],
}, async () => {
  const summaries = ['summary.json', 'junit.xml', 'summary.md']
  const left = async (jobs: string, name: string) => {
    const campaign = ['--runs', '3', '--first-seed', '11', '--jobs', jobs, '--name', name]
    // A summary lists the earlier campaigns beside it, so each has its own directory.
    const { code, out } = await typed('simulate', ...calm, ...campaign, '--root', join(name, 'runs'))
    const dir = join(name, 'campaigns', name)
    expect(out).toContain(`summaries in ${dir}`)
    const files = summaries.map((file) => readFileSync(join(cwd, dir, file), 'utf8'))
    const same = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:[\d.]+Z)?|--jobs \d|(?<=, for )[^:\n]+(?=: 3 simulated)/g
    return { code, files: files.map((text) => text.replaceAll(name, 'NAME').replace(same, 'SAME')) }
  }
  const one = await left('1', 'on-one')
  expect(await left('2', 'on-two')).toEqual(one)
  expect(JSON.parse(one.files[0] ?? '')).toMatchObject({ mode: 'sim', finished: 3, planned: 3, exitCode: one.code })
  const again = await Promise.all(
    ['simulate', 'campaign'].map((command) => typed(command, '--name', 'on-one', '--root', join('on-one', 'runs'))),
  )
  const refused = { code: 254, err: expect.stringContaining('the name of an existing campaign') }
  expect(again).toMatchObject([refused, refused])
})

describe('a campaign with a known bug', { tags: ['long'] }, () => {
  const root = 'stops'
  const bugged = '--plain --bug leader-local-read --time 10 --first-seed 7 --runs 5 --jobs 1 --name bugged'.split(' ')
  let campaign: ReturnType<typeof typed>
  beforeAll(() => {
    campaign = typed('simulate', ...bugged, '--root', root)
  })

  const first =
    /^new {7}raft-kv\/illegal\/stale-read-from-deposed-leader {2}1 of (\d+) runs?, first in seed v6-plain-(\d+): /m

  test('stops at the first failure, prints its seed and cause, and stores it', { tags: ['long'] }, async () => {
    const { code, out } = await campaign
    expect(code).toBe(1)
    expect(out).toMatch(
      /^ {2}Stale read from a deposed leader\n( {2}Test .*\n)? {2}Faults until .*\n( {4}.*\n)+ {2}.+\. Afterwards c\d .+\. .*n\d.* had been .+\.$/m,
    )
    const [, runs = '', seed = ''] = first.exec(out) ?? []
    expect(Number(runs)).toBe(Number(seed) - 6) // No run began after it.
    expect(readdirSync(join(cwd, root)).sort()).toEqual([expect.stringMatching(/^\d/), 'findings.json', 'latest'])
  })

  test('writes a summary with the directory of the failed run', async () => {
    const { out } = await campaign
    const dir = join(cwd, 'campaigns', 'bugged')
    const { runs, findings, ...facts } = JSON.parse(readFileSync(join(dir, 'summary.json'), 'utf8'))
    const [, , seed = ''] = first.exec(out) ?? []
    expect(facts).toMatchObject({ passed: false, exitCode: 1, planned: 5, finished: Number(seed) - 6 })
    expect(runs.at(-1)).toMatchObject({
      id: `seed v6-plain-${seed}`,
      repeat: expect.stringContaining(`--seed v6-plain-${seed}`),
    })
    expect(realpathSync(join(dir, findings[0].dir))).toBe(realpathSync(join(cwd, root, 'latest')))
  })

  test('issue prints the failed run by its name or as latest, beginning with the headline', async () => {
    await campaign
    const name = basename(realpathSync(join(cwd, root, 'latest')))
    const { code, out } = await typed('issue', 'latest', '--root', root)
    expect(code).toBe(0)
    expect(out).toMatch(
      /^# \\\[raft-kv\\\] Stale read on key k\d+\n\n.* Afterwards .*\n\n.* had been .*\n\n```\nThe value [^`]+```\n\n\*\*Expected/,
    )
    expect((await typed('issue', name, '--root', root)).out).toBe(out)
  })

  test('prints a command that repeats the failure', { tags: ['long'] }, async () => {
    const { out } = await campaign
    const [, command = ''] = /^ {2}repeat {6}(.+)$/m.exec(out) ?? []
    expect(command).toMatch(/^npx faultline simulate --bug leader-local-read --time 10 --seed v6-plain-\d+$/)
    const again = await pasted(command)
    expect([again.code, outcomeIn('pasted')]).toEqual([1, outcomeIn(root)])
    expect(out).toContain(`\n  ${outcomeIn('pasted').cause?.replace('stale read: ', '')} `)
  })

  test('with --keep-going collects equal failures in one finding, which is fixed without the bug, and back with it', {
    tags: ['long'],
  }, async () => {
    const night = async (name: string, ...more: readonly string[]) => {
      const args = 'simulate --plain --time 10 --first-seed 2 --runs 2 --jobs 1 --root nights'.split(' ')
      const { code, out } = await typed(...args, ...more, '--name', name)
      return [
        code,
        out.match(/^(?:new|seen again|back|fixed|not seen) +raft-kv\/.*$/gm)?.map((line) => line.replace(/,.*/, '')),
      ]
    }
    const bug = ['--bug', 'leader-local-read']
    const finding = 'raft-kv/illegal/stale-read-from-deposed-leader'
    expect(await night('one', '--keep-going', ...bug)).toEqual([1, [`new       ${finding}  2 of 2 runs`]])
    expect(await night('two', '--keep-going')).toEqual([0, [`fixed     ${finding}  0 of 2 runs`]])
    expect(await night('three', ...bug)).toEqual([1, [`back      ${finding}  1 of 1 run`]])
  })
})

test('with --for, a campaign begins no run after that time', { tags: ['long'] }, async () => {
  // The first run always begins, and outlasts this limit.
  const { code, out } = await typed('simulate', '--for', '0.001s', '--jobs', '1', ...calmCampaign)
  expect([code, out]).toEqual([0, expect.stringMatching(/^starting from seed v6-1; .*\n(.*\n)*1 run: 1 passed/)])
})

test('after Ctrl-C a campaign finishes its current runs and prints its report, but has not passed', {
  tags: ['long'],
}, async () => {
  const child = launch(['simulate', '--for', '10m', ...calmCampaign], { cwd })
  let out = ''
  child.stdout.on('data', (text) => {
    out += text
  })
  await eventually('the begin', () => out.includes('from seed v6-1'))
  child.kill('SIGINT')
  const { exitCode, stdout } = await child
  const [, next, runs] =
    /^interrupted; continue with --first-seed v6-(\d+)\n(\d+) runs?: \d+ passed; /m.exec(stdout) ?? []
  expect([exitCode, Number(next)]).toEqual([2, Number(runs) + 1])
})

test('a seed gives the same events in every process', { tags: ['long'] }, async () => {
  const digests = new Set<string>()
  for (let seed = 1; seed <= caseCount(16); seed++) {
    const { out } = await typed('simulate', '--seed', `${seed}`, '--time', '2', '--root', 'same')
    const { digest } = await runSimulated(planOf({ durationMs: 2_000, seed: `v6-${seed}`, isSimulated: true }), {
      hashes: true,
    })
    expect(out).toContain(`fingerprint ${digest}`)
    digests.add(digest)
  }
  expect(digests.size).toBe(caseCount(16))
})

test('for a single seed the whole report is printed, with the fingerprint of its events', {
  tags: ['long'],
}, async () => {
  const { code, out } = await typed('simulate', '--seed', '1', ...calm, '--root', 'one')
  const plan = planOf({ faults: ['kill'], durationMs: 5_000, seed: 'v6-1', isSimulated: true })
  const { digest, steps } = await runSimulated(plan, { hashes: true })
  expect([code, outcomeIn('one').outcome]).toEqual([0, 'valid'])
  expect(digest).toMatch(/^[0-9a-f]{16}$/)
  expect(out).toContain(`${steps.toLocaleString('en-US')} events, fingerprint ${digest}`)
  const repeat = 'npx faultline simulate --faults kill --time 5 --seed v6-1'
  expect(out).toContain(repeat)
  const { environment } = readRun(realpathSync(join(cwd, 'one', 'latest')))
  expect(environment).toMatchObject({ mode: 'sim', repeat })
})

test('with --plan, the plan in the file is simulated unchanged', { tags: ['long'] }, async () => {
  const plan = planOf({ seed: '2', bug: 'leader-local-read', durationMs: 10_000 })
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify(plan))
  const { outcome, cause } = outcomeJson((await runSimulated(plan)).outcome)
  const { code, out } = await typed('simulate', '--plan', 'plan.json', '--root', 'plan')
  expect([code, outcomeIn('plan')]).toEqual([outcome === 'illegal' ? 1 : 0, { outcome, cause }])
  expect(out).toContain('npx faultline simulate --plan plan.json')
  expect(readRun(realpathSync(join(cwd, 'plan', 'latest'))).plan).toEqual(plan)
})

test('a trace contains only the events between --from and --until', { tags: ['slow'] }, async () => {
  const trace = async (...window: readonly string[]) => {
    const { code, out } = await typed('simulate', '--seed', '1', ...calm, '--root', 'trace', ...window)
    expect(code).toBe(0)
    return out
      .split('\n')
      .slice(1)
      .map((line) => Number.parseFloat(line))
  }
  const times = await trace('--trace')
  expect(times.length).toBeGreaterThan(200)
  expect(times[0]).toBeLessThan(0)
  expect(await trace('--from', '1', '--until', '2.5')).toEqual(times.filter((timeS) => timeS >= 1 && timeS <= 2.5))
  expect(await trace('--from', '-9', '--until', '0')).toEqual(times.filter((timeS) => timeS <= 0))
})

describe('replay of a simulated run', () => {
  const stored = typed('simulate', '--seed', '3', ...calm, '--root', 'replayed').then(() =>
    realpathSync(join(cwd, 'replayed', 'latest')),
  )

  test('confirms that both runs are the same, and exits with the code of the run', async () => {
    const dir = await stored
    const { history, outcome } = readRun(dir)
    const { code, out } = await typed('replay', dir)
    expect(out).toMatch(
      new RegExp(
        `^identical: ${history.length} history events, \\d+ system events, the evidence of \\d+ faults?, and the outcome\n`,
      ),
    )
    expect(out).toContain(`passed: No anomaly found. ${summaryText(outcome!)}`)
    expect(code).toBe(0)
  })

  test.each<[string, string, (text: string) => string, RegExp]>([
    [
      'an op that is missing',
      'history.jsonl',
      (text) => `${text.trimEnd().split('\n').slice(0, -1).join('\n')}\n`,
      /^not the same: The runs first differ at \S+ s, where the stored run has nothing more, and this one has "c\d+ /,
    ],
    [
      'an event of the system that was changed',
      'events.jsonl',
      (text) => text.replace('"role":"leader"', '"role":"follower"'),
      /^not the same: .* has "n\d follower of term \d+", and this one has "n\d leader of term \d+"\.\n/,
    ],
    [
      'changed evidence of a fault',
      'evidence.json',
      (text) => text.replace('"beganUs": ', '"beganUs": 1'),
      /^not the same: .* with beganUs 1\d+, and this one has .* with beganUs \d+\.\n/,
    ],
    [
      'another outcome',
      'outcome.json',
      (text) => JSON.stringify({ ...JSON.parse(text), outcome: 'stuck' }),
      /^not the same: The events are equal, but the outcome has changed from stuck to passed\.\n/,
    ],
    [
      'another world seed in the plan',
      'plan.json',
      (text) => JSON.stringify({ ...JSON.parse(text), world: { seed: 'another' } }),
      /^not the same: The runs first differ at \S+ s, where the stored run has ".+, and this one has "/,
    ],
  ])('finds %s', async (_title, file, change, found) => {
    const { code, out } = await typed('replay', tampered(await stored, file, change))
    expect(out).toMatch(found)
    expect(out).toContain('recorded by faultline ')
    expect(code).toBe(3)
  })

  test('refuses a history that was changed, because its lines have checksums', async () => {
    const dir = tampered(await stored, 'history.jsonl', (text) => text.replace('"type":"ok"', '"type":"info"'))
    const { code, err } = await typed('replay', dir)
    expect([code, err]).toEqual([254, expect.stringMatching(/^given: .*history\.jsonl is damaged: .*checksum/)])
  })

  test('refuses --simulate', async () => {
    const { code, err } = await typed('replay', await stored, '--simulate')
    expect([code, err]).toEqual([254, expect.stringMatching(/^given: .*which was simulated\n/)])
  })
})

/** Copies a run and changes one of its files. */
function tampered(from: string, file: string, change: (text: string) => string): string {
  const dir = mkdtempSync(join(cwd, 'tampered-'))
  for (const name of [
    'plan.json',
    'environment.json',
    'history.jsonl',
    'events.jsonl',
    'evidence.json',
    'outcome.json',
  ]) {
    const text = readFileSync(join(from, name), 'utf8')
    const changed = name === file ? change(text) : text
    if (name === file) expect(changed).not.toBe(text)
    writeFileSync(join(dir, name), changed)
  }
  return dir
}

test('a failed run is shrunk, and its finding printed as the text of an issue that repeats it', {
  tags: ['long'],
}, async () => {
  const bugged = 'simulate --plain --bug leader-local-read --time 10 --first-seed 2 --runs 1 --jobs 1 --name shrunk'
  expect((await typed(...bugged.split(' '), '--root', 'shrunk')).code).toBe(1)
  const { code, out, err } = await typed('shrink', '--for', '30s', '--root', 'shrunk')
  expect([code, err]).toEqual([0, ''])
  expect(out).toMatch(
    /^raft-kv\/illegal\/stale-read-from-deposed-leader: .+\n {2}before .+\n {2}after .+\n {2}fails .+\n(?: {2}cause .+\n(?: {14}.+\n)*)? {2}reproducer .+\n {2}repeat .+$/m,
  )
  const again = await typed('shrink', '--for', '30s', '--root', 'shrunk')
  const [, example] = /^ {2}reproducer {2}(.+)$/m.exec(again.out) ?? []
  expect(again.out).toMatch(new RegExp(`repeat .* ${example}/plan\\.json$`, 'm'))
  const issue = await typed('issue', 'raft-kv/illegal/stale-read', '--root', 'shrunk')
  const [, plan = ''] =
    /^cat > plan\.json <<'END'\n(.+)\nEND\nnpx faultline simulate --plan plan\.json$/m.exec(issue.out) ?? []
  writeFileSync(join(cwd, 'pasted.json'), plan)
  expect((await typed('simulate', '--plan', 'pasted.json', '--root', 'repeated')).code).toBe(1)
  expect((await typed('issue', 'raft-kv/none', '--root', 'shrunk')).err).toContain('one of raft-kv/illegal/stale-read')
})
