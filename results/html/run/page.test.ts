import { resolve } from 'node:path'
import { describe, expect, test } from 'vitest'
import { headlineOf } from '../../headline/headline.ts'
import { outcomeJson } from '../../headline/outcome-file.ts'
import {
  crashNamed,
  failedWith,
  illegalRun,
  stuckRun,
  validRun,
  withFailure,
  withMessages,
} from '../../store/examples.fixture.ts'
import type { LoadedRun } from '../../store/run.ts'
import { reportText } from '../../text/run/text.ts'
import { pageData } from './data.ts'
import { drawRows } from './messages/message-drawing.ts'
import { rowsOf } from './messages/message-rows.ts'
import { focusedOn, openingMoment } from './moments.ts'
import { reportHtml } from './page.ts'

/** The page's text, without markup, style and script. */
function textOf(page: string): string {
  return page
    .replace(/<(style|script)[\s\S]*?<\/\1>/g, '')
    .replace(/<[^>]*>/g, ' ')
    .replace(/\s+/g, ' ')
}

const empty: LoadedRun = (({ outcome: _, ...run }) => ({
  ...run,
  history: [],
  operations: [],
  events: [],
  evidence: [],
  files: [],
}))(validRun({ ops: 10 }))

const runs: [title: string, run: LoadedRun][] = [
  ['valid', validRun()],
  ['illegal', illegalRun()],
  ['illegal, with its messages', withMessages(illegalRun())],
  ['stuck', stuckRun()],
  ['interrupted before it began', empty],
]

describe.each(runs)('the page of a run that is %s', (_title, run) => {
  const page = reportHtml(run)

  test('has the same bytes each time', () => {
    expect(reportHtml(structuredClone(run))).toBe(page)
  })

  test('loads nothing: no address, no image, no other script', () => {
    expect(withoutProgram(page)).not.toMatch(/https?:|src=|@import|<link/)
    expect(page).toContain('default-src &#39;none&#39;')
  })

  test('is well-formed: tags close in order, coordinates are numbers', () => {
    expect(withoutProgram(page)).not.toMatch(/NaN|Infinity|undefined|\[object/)
    expect(unclosed(page)).toEqual([])
  })

  test('contains everything that is needed to repeat the run', () => {
    const text = textOf(page)
    for (const part of [
      run.environment.repeat,
      run.plan.seed,
      run.environment.faultline,
      'd1cb5b80c0ff',
      'electionMs=150',
    ]) {
      expect(text).toContain(part)
    }
  })
})

/** The page without its program and the packed data. */
function withoutProgram(page: string): string {
  return page.replace(/<script[\s\S]*?<\/script>/g, '')
}

/** Tags that are not closed, or closed in the wrong order. */
function unclosed(page: string): string[] {
  const open: string[] = []
  const body = page.replace(/<(style|script)[^>]*>[\s\S]*?<\/\1>/g, '').replace(/<!doctype html>/, '')
  for (const [tag, slash, name = ''] of body.matchAll(/<(\/?)([a-zA-Z1-6]+)(?:\s[^<>]*)?>/g)) {
    if (tag.endsWith('/>') || ['meta', 'br'].includes(name)) continue
    if (slash === '') open.push(name)
    else if (open.at(-1) === name) open.pop()
    else return [`</${name}> in ${open.join(' ')}`]
  }
  return open
}

test('the page of a valid run says what was tested and shows no anomaly', () => {
  const text = textOf(reportHtml(validRun()))
  expect(text).toContain('✓ passed')
  expect(text).toContain(headlineOf(validRun().outcome).title)
  expect(text).toContain('4 took effect')
  expect(text).not.toContain('spans from request to response')
})

test('the page of a failure gives the next step of `test`, before the command that repeats the run', () => {
  const pageOf = (run: LoadedRun): string =>
    textOf(reportHtml({ ...run, environment: { ...run.environment, setOptions: { sync: false } } }))
  expect(pageOf(illegalRun())).toMatch(
    /Edit the store, and run npx faultline test raft-kv --bug read-without-quorum --set sync=false .*Repeat this run/,
  )
  expect(pageOf(validRun())).not.toContain('Edit the store')
})

test.each([
  ['results/runs', ''],
  ['other/runs', ' --root other/runs'],
  ['/elsewhere/runs', ' --root /elsewhere/runs'],
])('the commands of a run in %s find it there', (root, flag) => {
  const run = illegalRun()
  const environment = { ...run.environment, setOptions: {} }
  const text = textOf(reportHtml({ ...run, environment, dir: resolve(root, run.name) }, ''))
  expect(text).toContain(`npx faultline test raft-kv --bug read-without-quorum${flag} Copy`)
  expect(text).toContain(`npx faultline shrink ${run.name}${flag} searches`)
})

test('the table of faults names the test to which a fault belongs', () => {
  const run = validRun()
  const scenarios = { failoverMs: 1, calmMs: 1, list: [{ id: 's2', name: 'sleeper', steps: [] }] }
  const evidence = [{ planned: { ...run.plan.faults[0]!, id: 's2.2' } }]
  expect(textOf(reportHtml({ ...run, plan: { ...run.plan, scenarios }, evidence }, ''))).toContain('s2.2 in sleeper')
})

test('a passed run names the faults and scenarios that it left out, and a failed run does not', () => {
  const run = validRun()
  const [planned] = run.plan.faults
  const steps = [{ step: 'begin', as: 'a', fault: 'wipe', target: planned!.target }]
  const plan = {
    ...run.plan,
    faults: [planned],
    scenarios: { list: [{ id: 's9', name: 'straggler', steps }] },
  } as never
  const evidence = [
    { planned: planned!, beganUs: 1, endedUs: 2, effect: 'it hit' },
    { planned: { ...planned!, id: 'f2', fault: 'clock' }, beganUs: 1, endedUs: 2 },
    { planned: { ...planned!, id: 'f3', fault: 'weather' }, skipped: 'no control' },
  ]
  const text = textOf(reportHtml({ ...run, plan, evidence }))
  expect(text).toMatch(/never began: weather, wipe .*no proven effect: clock .*never began: straggler /)
  expect(text).toContain(`Only these faults took effect: ${planned!.fault}.`)
  expect(reportText({ ...run, plan, evidence })).toContain('; the run ended before it got to wipe\n')
  expect(reportText({ ...illegalRun(), plan, evidence })).not.toContain('before it got to')
  expect(textOf(reportHtml(illegalRun()))).not.toContain('Not covered')
})

test('the page of an illegal run shows the ops of its anomaly and the explanation', () => {
  const run = illegalRun()
  const text = textOf(reportHtml(run))
  const { anomaly } = outcomeJson(run.outcome!)
  const { title, example, cause } = headlineOf(run.outcome)
  expect(text).toContain(`${title} ${example} ${cause}`)
  for (const [at, { text: says, client }] of anomaly!.core.entries())
    expect(text).toContain(`${at + 1} c${client} ${says}`)
  expect(text).toContain('9.246 s')
})

test('the explanation of an anomaly is not repeated if it is the cause of the run', () => {
  const run = illegalRun()
  expect(textOf(reportHtml(run)).split(headlineOf(run.outcome).example)).toHaveLength(2)
})

test('an op of the core that never returned fades out with a question mark', () => {
  const run = illegalRun()
  const anomaly = outcomeJson(run.outcome!).anomaly!
  const core = anomaly.core.map(({ returnUs, ...op }, at) =>
    at === 0 || returnUs === undefined ? op : { ...op, returnUs },
  )
  const page = reportHtml(withFailure(run, { anomaly: { ...anomaly, core } }))
  expect(page.match(/class="bar open"[^>]*>\?</g)).toHaveLength(1)
  expect(textOf(page)).toContain('on n3, may take effect at any later time')
})

test('an anomaly without a core is still explained', () => {
  const run = illegalRun({ ops: 100 })
  const anomaly = { ...outcomeJson(run.outcome!).anomaly!, core: [] }
  const page = reportHtml(withFailure(run, { anomaly }))
  expect(withoutProgram(page)).not.toMatch(/NaN|Infinity/)
  expect(textOf(page)).toContain('nothing wrote 9001 again.')
})

test('the page of a stuck run says that the system did not recover after the last heal', () => {
  const text = textOf(reportHtml(stuckRun()))
  expect(text).toContain('■ stuck')
  expect(text).toContain('After the main phase, the system did not recover within 10 s.')
  expect(text).toContain('No operation succeeded after the end of f6 pause.')
})

test('the table of faults distinguishes those that took effect, had none, or were skipped', () => {
  const text = textOf(reportHtml(validRun()))
  expect(text).toContain('✓ yes: 212 frames held back')
  expect(text).toContain('✕ no effect observed')
  expect(text).toContain('– skipped: raft-kv has no control over the delay of links')
})

test('planned faults without evidence are distinguished from no planned faults', () => {
  expect(textOf(reportHtml(empty))).toContain('1 fault was planned, but the run recorded no evidence of faults.')
  const calm = { ...empty, plan: { ...empty.plan, faults: [] } }
  expect(textOf(reportHtml(calm))).toContain('No faults were planned')
})

test('the page of a run with 50,000 ops is smaller than 3 MB', { tags: ['slow'] }, () => {
  const page = reportHtml(validRun({ ops: 50_000, clients: 20, meanGapUs: 4_000 }))
  expect(Buffer.byteLength(page)).toBeLessThan(3_000_000)
})

test('no text of a run becomes markup', () => {
  const attack = `"><script>alert('pwned')</script><img src=x onerror=alert(1)>\u202e\u0000`
  const run = poisoned(withMessages(illegalRun({ ops: 400 })), attack)
  const diagram = pageData(run, 2e7).diagram!
  const rows = rowsOf(diagram, { showsHeartbeats: false })
  const page = reportHtml(run) + drawRows(diagram, { rows, first: 0, end: rows.length }).markup
  expect(page.split('</script>')).toHaveLength(4)
  expect(withoutProgram(page)).not.toContain('alert(1)>')
  expect(page).not.toContain('<img')
  expect(page).not.toContain('\u202e')
  expect(page).not.toContain('\u0000')
  expect(page.split('&lt;script&gt;').length).toBeGreaterThan(100)
  expect(unclosed(page)).toEqual([])
})

test('no text of a run can control the terminal', () => {
  const text = reportText(poisoned(illegalRun({ ops: 400 }), '\u001b[2J\rok\u009b31m'))
  expect(text.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u)
  expect(text).toContain('␛[2J␍ok')
})

/** Appends `attack` to every text of a run, except for fields with a fixed set of values. */
function poisoned(run: LoadedRun, attack: string): LoadedRun {
  const fixed = new Set(['type', 'outcome', 'verdict', 'role', 'mode', 'dir'])
  const poison = (value: unknown, name: string): unknown => {
    if (typeof value === 'string') return fixed.has(name) ? value : value + attack
    if (Array.isArray(value)) return value.map((one) => poison(one, name))
    if (typeof value !== 'object' || value === null) return value
    return Object.fromEntries(
      Object.entries(value).map(([key, one]) => [
        name === 'counters' || name === 'options' ? key + attack : key,
        poison(one, key),
      ]),
    )
  }
  return poison(run, '') as LoadedRun
}

test('each crash of a run has its own headline, picture and opening moment, and a link in the list', () => {
  const base = withMessages(validRun({ ops: 400 }))
  const crashes = [crashNamed('foo', 1_000_000), crashNamed('bar', 1_500_000, 'n3')]
  const run = { ...base, outcome: failedWith(base.outcome, ...crashes) }
  const sectionsOf = (id?: string) =>
    reportHtml(run, '', { id }).match(/<section class="panel verdict.*?Repeat this run/gs)!
  const factsOf = (section: string) => [/<h1>(.*?)</.exec(section)?.[1], ...new Set(section.match(/crashed \(\w+\)/g))]
  const [foo, bar] = [
    ['Node crash: n1', 'crashed (foo)'],
    ['Node crash: n3', 'crashed (bar)'],
  ]
  expect(sectionsOf().map(factsOf)).toEqual([foo, bar])
  expect(sectionsOf('bar').map(factsOf)).toEqual([bar, foo])
  expect(sectionsOf()).toEqual([
    expect.stringContaining('href="#failure-bar"'),
    expect.stringContaining('id="failure-bar"'),
  ])
  const data = pageData(run, 2e7)
  expect(['outcome', 'failure-bar'].map((section) => openingMoment(focusedOn(data, section)))).toMatchObject([
    { timeUs: 1_000_000, what: 'n1 crashed' },
    { timeUs: 1_500_000, what: 'n3 crashed' },
  ])
})
