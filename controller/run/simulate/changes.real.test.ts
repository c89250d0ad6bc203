/** Simulates Node.js programs under the faults that change a cluster, and under the faults of their definitions. */

import { appendFileSync, cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { effectiveKinds, type Plan } from '../../../nemesis/plan/plan.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { readRun } from '../../../results/store/load.ts'
import { plansOfCommand } from '../../planning/planner/commands.fixture.ts'
import { launch } from '../../tests/fixtures/launch.ts'
import { runSimulated, type SimulatedRun } from './simulate.ts'

const project = join(import.meta.dirname, '../../..')
const library = join(project, 'calibration/library')
const root = mkdtempSync(join(tmpdir(), 'faultline-changes-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const light = '--seed v6-plain-1 --nodes 3 --clients 3 --with rate=5 --scenario none --fault-length 1 --calm 0.3'

function planFor(system: string, flags: string): Plan {
  return plansOfCommand(['simulate', '--system', system, ...`${light} ${flags}`.split(' ')])[0]!
}

const simulate = (system: string, flags: string) => runSimulated(planFor(system, flags))

/** Returns the definition of a copy of the library store that logs what it has applied, and lags after each start. */
function laggingStore(): string {
  const directory = mkdtempSync(join(root, 'library-'))
  cpSync(library, directory, { recursive: true })
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }')
  const file = join(directory, 'store/server.ts')
  const handlers = /respond\(200, on(Append|Snapshot)\(request\)\)/g
  const code = readFileSync(file, 'utf8')
  expect(code.match(handlers)).toHaveLength(2)
  writeFileSync(file, code.replace(handlers, 'process.uptime() > 1.5 && $&'))
  appendFileSync(file, "for (;; await whenApplied(applied + 1)) console.log('applied', applied)\n")
  return join(directory, 'members.yaml')
}

/** What a node of `laggingStore` had applied at a time of the history. */
function appliedAt({ logs }: SimulatedRun, node: string, timeUs: number): number {
  const lines = [...(logs?.[node] ?? '').matchAll(/^ *(-?[\d.]+) applied (\d+)$/gm)]
  return Number(lines.findLast(([, seconds]) => Number(seconds) * 1e6 <= timeUs)?.[2])
}

test('a node is wiped only when all have caught up, and no fault begins until it has caught up again', {
  tags: ['slow'],
}, async () => {
  // The faults follow each other closely. The plan has no liveness checks, which would also wait for the nodes.
  const choices = ['kill:follower', 'wipe:follower', 'wipe:leader', 'kill:follower', 'wipe:idle', 'kill:leader']
  const faults = choices.map((choice, at) => {
    const [fault = '', pick = ''] = choice.split(':')
    return { id: `f${at}`, fault, target: { pick, draw: at }, begin: { atMs: 500 + 600 * at }, forMs: 500 }
  })
  const { examination: _opening, ...plan } = planFor(
    laggingStore(),
    '--faults wipe,kill --time 5 --set snapshotEvery=10',
  )
  const run = await runSimulated({ ...plan, faults })
  expect(run.outcome.outcome, summaryText(run.outcome)).toBe('valid')
  const nodes = ['n1', 'n2', 'n3']
  const begun = run.evidence.flatMap(({ beganUs, endedUs = Infinity, planned }) =>
    beganUs === undefined ? [] : { beganUs, endedUs, fault: planned.fault },
  )
  const wipes = run.events.filter((event) => event.type === 'node-wiped')
  expect(wipes).toHaveLength(3)
  for (const { node, timeUs } of wipes) {
    const [wipe, ...overlapping] = begun.filter(({ beganUs, endedUs }) => beganUs <= timeUs && timeUs <= endedUs)
    expect([wipe?.fault, overlapping]).toEqual(['wipe', []])

    const before = nodes.map((each) => appliedAt(run, each, wipe!.beganUs))
    expect(Math.min(...before)).toBe(Math.max(...before))

    const ready = run.events.find((event) => event.type === 'node-ready' && event.timeUs > timeUs)
    expect([ready, appliedAt(run, node, ready!.timeUs)]).toMatchObject([{ node }, 0])

    const nextUs = Math.min(...begun.map(({ beganUs }) => beganUs).filter((us) => us > wipe!.beganUs))
    expect(nextUs).toBeGreaterThan(ready!.timeUs)
    expect(appliedAt(run, node, nextUs)).toBeGreaterThanOrEqual(Math.max(...before))
  }
})

test('a run with membership, restart, move-leader and wipe replays byte for byte', { tags: ['slow'] }, async () => {
  const faults = ['membership', 'move-leader', 'restart', 'wipe']
  const flags = `${light} --faults ${faults} --time 10 --set snapshotEvery=10`.split(' ')
  const faultline = (...words: string[]) => launch([...words, '--root', join(root, 'replayed')], { cwd: root })
  const simulated = await faultline('simulate', '--system', join(library, 'members.yaml'), ...flags)
  expect(simulated.exitCode, simulated.stdout + simulated.stderr).toBe(0)
  expect(effectiveKinds(readRun(join(root, 'replayed/latest')).evidence)).toEqual(expect.arrayContaining(faults))
  const replayed = await faultline('replay', 'latest')
  expect([replayed.exitCode, replayed.stdout]).toEqual([0, expect.stringContaining('identical')])
})

describe("a definition's own fault", { tags: ['slow'] }, () => {
  const primary = join(project, 'controller/tests/fixtures/stores/primary.mjs')

  function definitionFile(name: string, text: string): string {
    const file = join(mkdtempSync(join(root, 'store-')), name)
    writeFileSync(file, text)
    return file
  }

  const inYaml = (fault: string): string =>
    definitionFile(
      'store.yaml',
      `ports: { http: both }
start: node '${primary}' none {index} {port.http} {host}
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}', body: { value: '{value}' } }
surelyFailed: [409]
faults: { own: ${fault} }
`,
    )

  const inTypeScript = (begin: string): string =>
    definitionFile(
      'store.mts',
      `import { execFileSync } from 'node:child_process'
import { defineFault } from '${join(project, 'index.ts')}'
import { loadDefinition } from '${join(project, 'cluster/systems/load.ts')}'
export default { ...loadDefinition('${inYaml('{ begin: unused }')}'), faults: [defineFault({ name: 'own', begin: ${begin} })] }
`,
    )

  const ownEvidence = ({ evidence }: SimulatedRun) => evidence.filter(({ planned }) => planned.fault === 'own')

  test.each([
    ['YAML', () => inYaml('{ begin: { request: GET /status }, evidence: { value: role } }')],
    [
      'TypeScript',
      () =>
        inTypeScript(
          `({ attempt, node }) => attempt(async () => (await fetch('http://' + node.address + '/status')).text())`,
        ),
    ],
  ])('in %s reaches the simulated node if it only sends requests', async (_language, definition) => {
    const run = await simulate(definition(), '--faults own:n1 --time 4')
    expect(run.outcome.outcome, summaryText(run.outcome)).toBe('valid')
    expect(ownEvidence(run)[0]?.effect).toContain('LEADER')
  })

  test('that starts a process is unconfirmed, and the run goes on without it', async () => {
    const marker = join(root, 'marker')
    const system = inTypeScript(`() => String(execFileSync('touch', ['${marker}']))`)
    const run = await simulate(system, '--faults own:n1,pause:n2 --time 8')
    expect(run.outcome.outcome, summaryText(run.outcome)).toBe('valid')
    expect(ownEvidence(run)[0]).toMatchObject({ isUnsimulated: true, unconfirmed: expect.stringContaining('process') })
    expect(existsSync(marker)).toBe(false)

    const { outcome } = await simulate(system, '--faults own:n1 --time 4')
    expect([outcome.outcome, summaryText(outcome)]).toEqual([
      'vacuous',
      expect.stringMatching(/own is unconfirmed: .*process/),
    ])
  })
})

test('the built-in store, simulated as an ordinary program, shows a bug of membership that its correct form lacks', {
  tags: ['long'],
}, async () => {
  const system = join(project, 'scripts/bench/own-store.ts')
  const flags = '--nodes 5 --clients 5 --with rate=10 --time 10 --scenario purge --seed v6-plain-1'.split(' ')
  const outcomeWith = async (...more: string[]) => {
    const [plan] = plansOfCommand(['simulate', '--system', system, ...flags, ...more])
    return (await runSimulated(plan!)).outcome.outcome
  }
  expect([await outcomeWith('--set', 'bug=overlapping-changes'), await outcomeWith()]).toEqual(['illegal', 'valid'])
})
