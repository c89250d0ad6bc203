import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import type { Example } from '../../../results/findings/finding.ts'
import { storeFindings } from '../../../results/findings/findings.fixture.ts'
import { knownIssue } from '../../../results/findings/known-issues.ts'
import { readFindings, record } from '../../../results/findings/store.ts'
import { illegalRun } from '../../../results/store/examples.fixture.ts'
import { type FakeOutcome, fakeSystem } from '../../investigate/verify/fake-system.fixture.ts'
import { reproducerGiven } from '../../investigate/verify/reproducer.ts'
import { codeFingerprintOf } from '../../run/code-fingerprint.ts'
import { storedPlan } from '../../tests/fixtures/stored-plans.ts'
import { Campaign } from '../campaign.ts'
import { endCampaign, runParts } from '../loop.fixture.ts'
import { policies } from '../policy.ts'
import { realRuns } from '../schedule/planned-runs.ts'
import { Budget } from './budget.ts'

let root = ''
let nights = 0
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const system = 'raft-kv-blind'
const plan = storedPlan('blind/short')
const isTry = ({ seed }: Plan): boolean => seed === plan.seed || seed.startsWith('try')
/** Only the reproducer shows the bug. */
const rarely = (each: Plan): FakeOutcome => (isTry(each) && each.system.options.bug ? { outcome: 'stuck' } : {})

function storeFinding(more: Partial<Example> = { rate: { hits: 4, tries: 5 } }): void {
  const sightings = [
    {
      campaign: 'first',
      status: 'new',
      hits: 1,
      runs: 3,
      groups: { register: 1 },
      workloads: ['register'],
      bugs: {},
    } as const,
  ]
  const example = { mode: 'real', cause: 'it got stuck', plan, ...more } as const
  storeFindings(root, [{ signature: `${system}/stuck`, outcome: 'stuck', sightings, example }])
}

/** Each run and each try takes 10 s. */
async function night(seconds: number, outcomeOf: (plan: Plan) => FakeOutcome, systemOptions = {}) {
  const { doRuns, nowMs, plans } = fakeSystem(outcomeOf)
  const dir = join(root, `night-${++nights}`)
  mkdirSync(dir)
  const { signal } = new AbortController()
  const settings = { system, bug: undefined, systemOptions }
  const campaign = new Campaign({
    dir,
    root,
    signal,
    ...settings,
    modes: ['real'],
    policy: policies.campaign,
    doRuns,
    doTries: doRuns,
    nowMs,
  })
  const open = { firstSeed: 'v6-plain-11', common: { system, systemOptions } }
  await runParts(campaign, { planned: realRuns({ campaign: 1, runs: [], open }), forMs: seconds * 1000 })
  const order = plans.map((each) => (isTry(each) ? 't' : 'r')).join('')
  return { exitCode: endCampaign(campaign), order, last: readFindings(root)[0]?.sightings.at(-1) }
}

test('without findings, the runs get all the time and end within it', { tags: ['slow'] }, async () => {
  expect((await night(65, () => ({}))).order).toBe('rrrrrr')
})

test('a campaign that is too short for a run still does one', { tags: ['slow'] }, async () => {
  expect(await night(0, () => ({}))).toMatchObject({ order: 'r', exitCode: 0 })
})

test('retests use the options of the campaign, and their passes add up until the finding is gone', {
  tags: ['slow'],
}, async () => {
  storeFinding()
  const [first, second, third] = [await night(65, rarely), await night(65, rarely), await night(65, rarely)]
  expect(first).toMatchObject({ order: 'rrrttt', last: { status: 'not seen', retest: { passes: 3, needed: 5 } } })
  expect(second).toMatchObject({ order: 'rrrttr', last: { status: 'gone' }, exitCode: 0 })
  expect(third.order).toBe('rrrrrr')
})

test('a retest that fails counts as a run of the campaign, and fails it', async () => {
  storeFinding()
  const { exitCode, last } = await night(45, rarely, { bug: 'double-vote' })
  expect({ exitCode, last }).toMatchObject({ exitCode: 1, last: { status: 'known', hits: 1 } })
})

test('a finding is not gone if its reproducer fails in another way', { tags: ['slow'] }, async () => {
  storeFinding()
  const { last } = await night(600, (each) => (isTry(each) ? { outcome: 'unknown' } : {}))
  expect(last).toMatchObject({ status: 'not seen', retest: { passes: 0 } })
})

test('the finding of an interrupted campaign, which has no rate, is retested too', { tags: ['slow'] }, async () => {
  storeFinding({})
  expect((await night(600, rarely)).last).toMatchObject({ status: 'gone' })
})

test.each([
  [{}, { lacksRate: true }],
  [{ rate: { hits: 4, tries: 5 } }, { retest: { passes: 5, needed: 5 } }],
])('passes of unchanged code close no finding with %j', { tags: ['slow'] }, async (measured, expected) => {
  storeFinding(measured)
  const failedCode = codeFingerprintOf(plan.system, 'real')!
  storeFindings(
    root,
    readFindings(root).map((each) => ({ ...each, sightings: [{ ...each.sightings[0]!, failedCode }] })),
  )
  const { exitCode, last } = await night(125, () => ({}), { bug: 'double-vote' })
  expect({ exitCode, ...last }).toMatchObject({ exitCode: 0, status: 'not seen', hasSameCode: true, ...expected })
  const page = readFileSync(join(root, `night-${nights}/index.html`), 'utf8')
  expect(page).toMatch(/<h1>1 earlier finding is still open on unchanged code.*--delete/s)
})

test('passes close no finding whose failed code is unknown, as they may have had the same', {
  tags: ['slow'],
}, async () => {
  const failedWith = (failedCode: string | undefined) =>
    storeFindings(
      root,
      readFindings(root).map((each) => ({
        ...each,
        sightings: each.sightings.map(({ failedCode: _code, ...seen }) => ({
          ...seen,
          ...(failedCode && { failedCode }),
        })),
      })),
    )
  const retested = async () => (await night(125, () => ({}), { bug: 'double-vote' })).last
  storeFinding()
  failedWith(undefined)
  const open = { status: 'not seen', hasUnknownCode: true }
  expect([await retested(), await retested()]).toMatchObject([open, open])
  failedWith('pedit')
  expect(await retested()).toMatchObject({ status: 'gone' })
})

test('a reproducer that cannot run does not end the campaign', async () => {
  storeFinding({ plan: { ...plan, workload: { name: './removed.ts', options: {}, isOwn: true } } })
  expect(await night(45, rarely)).toMatchObject({ exitCode: 0, last: { status: 'not seen' } })
})

test('a cause that was joined to a fixed finding is new, and its issue does not exempt it', {
  tags: ['slow'],
}, async () => {
  storeFinding()
  const [first] = readFindings(root)
  const hidden = `${system}/illegal/stale-read`
  const sightings = first!.sightings.map((each) => ({ ...each, joined: { [hidden]: 1 } }))
  storeFindings(root, [{ ...first!, sightings, issue: knownIssue('1', sightings) }])
  const { exitCode } = await night(160, ({ seed }) => (seed === 'v6-plain-11' ? illegalRun().outcome! : {}))
  const statuses = readFindings(root).map(({ signature, sightings }) => [signature, sightings.at(-1)?.status])
  expect([exitCode, Object.fromEntries(statuses)]).toEqual([1, { [hidden]: 'new', [`${system}/stuck`]: 'gone' }])
})

test.each([
  ['open', 'passes', { stuck: 'new', 'stuck/fixed-1': 'new gone' }],
  ['gone', 'passes', { stuck: 'new', 'stuck/fixed-1': 'new gone' }],
  ['open', 'fails', { stuck: 'new known' }],
  ['gone', 'fails', { stuck: 'new gone back' }],
])(
  'a failure has the name of a finding that is %s, and whose reproducer %s',
  { tags: ['slow'] },
  async (status, result, expected) => {
    const signature = `${system}/stuck`
    storeFinding()
    if (status === 'gone') record(root, { type: 'fixed', signature, by: { campaign: 'second', runs: 1 } })
    await night(320, (each) =>
      each.seed === 'v6-plain-11' || (isTry(each) && result === 'fails') ? { outcome: 'stuck' } : {},
    )
    const findings = readFindings(root)
    const histories = findings.map((each) => [
      each.signature.replace(`${system}/`, ''),
      each.sightings.map((sighting) => sighting.status).join(' '),
    ])
    expect(Object.fromEntries(histories)).toEqual(expected)
    expect(reproducerGiven(root, findings.at(-1)!.signature).finding.signature).toBe(signature)
  },
)

test.each<[string, FakeOutcome]>([
  ['another anomaly', illegalRun().outcome!],
  ['a crash', { outcome: 'node-crash' }],
])('a failure keeps its finding if the old reproducer now shows %s', { tags: ['slow'] }, async (_what, other) => {
  storeFinding()
  const whole = { ...other, counts: { ok: 1_000, fail: 0, info: 0, keys: 1 } }
  await night(200, (each) => (each.seed === 'v6-plain-11' ? { outcome: 'stuck' } : isTry(each) ? whole : {}))
  expect(findingNamed(readFindings(root), `${system}/stuck`)?.sightings.at(-1)?.status).toBe('known')
})

test('a new finding reserves time for shrinking, but at most half of it', () => {
  let nowMs = 0
  const budget = new Budget({ mode: 'real', system: 'raft-kv' }, 3_600_000, () => nowMs)
  budget.addRun(60)
  const lastStartMs = (shrinks: number): number => {
    for (nowMs = 0; budget.hasTimeForRun(Array(shrinks).fill('shrink'));) nowMs += 60_000
    return nowMs
  }
  expect([0, 1, 20].map((shrinks) => lastStartMs(shrinks) / 60_000)).toEqual([59, 54, 29])
  expect([1, 20, 100].map((shrinks) => budget.msFor('shrink', Array(shrinks).fill('shrink')))).toEqual([
    300_000, 93_000, 60_000,
  ])
})
