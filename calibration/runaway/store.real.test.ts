import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest'
import type { PlanOptions } from '../../controller/planning/inputs/options.ts'
import { planOf } from '../../controller/planning/planner/planner.ts'
import { simulateToStore } from '../../controller/run/simulate/explain.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { failuresOf } from '../../results/findings/failures.ts'
import { outcomeJson } from '../../results/headline/outcome-file.ts'
import { summaryText } from '../../results/headline/words.ts'
import { cluesIn } from '../../results/store/failure.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-runaway-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))
afterEach(() => void vi.unstubAllEnvs())

const system = join(import.meta.dirname, 'store.yaml')
const source = readFileSync(join(import.meta.dirname, 'store.mjs'), 'utf8')
const lineOf = (part: string) => source.split('\n').findIndex((line) => line.includes(part)) + 1

function planFor(options: Partial<PlanOptions>) {
  const short = { seed: 'v6-plain-1', clients: 3, durationMs: 8000, workloadOptions: { rate: 10 }, faults: [] }
  return planOf({ ...short, system, isSimulated: true, ...options })
}

/** Returns the folder of an edited copy. */
function copy({ code = (text: string) => text, fields = '' } = {}) {
  const directory = mkdtempSync(join(root, 'store-'))
  cpSync(import.meta.dirname, directory, { recursive: true })
  writeFileSync(join(directory, 'store.mjs'), code(source))
  writeFileSync(join(directory, 'store.yaml'), `${readFileSync(system, 'utf8')}${fields}\n`)
  return directory
}

const longPause = { faults: ['pause:n1'], faultLengthMs: 6000, durationMs: 12_000 }

const withWrongReads = (code: string) => code.replace('log.findLast(({', 'log.slice(0, 15).findLast(({')

const faultline = (cwd: string, words: string) =>
  execa(process.execPath, [join(import.meta.dirname, '../../controller/launch.js'), ...words.split(' ')], {
    cwd,
    all: true,
    reject: false,
    env: { FAULTLINE_LOOP_LIMIT: '3' },
  })

describe('a store that runs wild', () => {
  for (const [bug, name, cause, tag] of [
    ['timers', 'callback-storm', `kept scheduling callbacks at poll \\(.*:${lineOf("isWild('timers')")}\\)`, undefined],
    ['resend', 'message-flood', 'n1 kept sending `POST /append` to n\\d\\.', 'slow'],
    ['flood', 'message-flood', 'n1 kept sending `POST /append` to n\\d\\.', 'long'],
    [
      'forward',
      'message-loop',
      'kept sending `POST /\\w+` to n\\d\\. n\\d kept sending `POST /\\w+` to n\\d\\.',
      'slow',
    ],
    ['spin', 'endless-loop-in-compact', `from compact \\(.*store.mjs:${lineOf("isWild('spin')")}\\)`, 'slow'],
    ['promise-spin', 'endless-loop-in-awaitquiet', `store.mjs:${lineOf("isWild('promise-spin')")}\\)`, 'long'],
    ['spin-and-allocate', 'endless-loop-in-compact', `store.mjs:${lineOf("isWild('spin-and-allocate')")}\\)`, 'long'],
    ['leak-small-buffers', 'memory-leak', `store.mjs:${lineOf("isWild('leak-small-buffers')")}\\b`, 'long'],
    ['leak-strings', 'memory-leak', 'n1 kept growing', 'long'],
    ['leak', 'memory-leak', 'n1 kept growing, .* in remember \\(', 'long'],
    ['leak-buffers', 'memory-leak', `n1 kept growing, .*store.mjs:${lineOf("isWild('leak-buffers')")}\\)`, 'long'],
  ] as const) {
    test(`by the bug ${bug} fails as ${name}, also in a new process`, { tags: tag ? [tag] : [] }, async () => {
      if (bug.includes('spin')) vi.stubEnv('FAULTLINE_LOOP_LIMIT', '3')
      const long = name === 'memory-leak' && { durationMs: 20_000 }
      // Each measurement of these leaks visits millions of objects. The other leaks test the usual limit.
      const isCostly = bug === 'leak' || bug === 'leak-small-buffers'
      const lower = isCostly && { system: join(copy({ fields: 'workBudget: 0.3' }), 'store.yaml') }
      const { outcome } = await (tag ? simulateToStore : runSimulated)(
        planFor({ systemOptions: { bug }, ...long, ...lower }),
      )
      expect(failuresOf(system, outcome).map(({ signature }) => signature)).toEqual([`store/runaway/${name}`])
      if (name.startsWith('message')) {
        expect(cluesIn(outcome)?.trail?.at(-1)?.type).toBe('storm')
        expect(
          cluesIn(outcome)
            ?.trail?.at(-1)
            ?.rows.some(({ stack, type }) => type === 'sent' && stack),
        ).toBe(true)
      }
      expect(summaryText(outcome)).toMatch(new RegExp(cause))
      expect(summaryText(outcome)).toContain('was stopped, no fault was active')
    })
  }

  test('names the active faults, and keeps the anomalies before it', { tags: ['long'] }, async () => {
    const code = (text: string) => withWrongReads(text).replace('log.length >= 10', 'process.uptime() > 5')
    const options = { system: join(copy({ code }), 'store.yaml'), faults: ['pause:n3'], faultLengthMs: 6000 }
    const { outcome } = await runSimulated(planFor({ ...options, systemOptions: { bug: 'timers' } }))
    expect(outcome.outcome).toBe('illegal')
    expect(outcomeJson(outcome).problems.at(-1)).toMatchObject({
      outcome: 'runaway',
      cause: expect.stringContaining('faults were active: pause (n3)'),
    })
  })

  test('in a loop that has begun to wait for a fault fails if the loop outlasts it', { tags: ['long'] }, async () => {
    const systemOptions = { habit: 'asks-again', bug: 'asks-for-ever' }
    const { outcome } = await runSimulated(planFor({ ...longPause, systemOptions }))
    expect(summaryText(outcome)).toMatch(/^n2 kept sending `POST \/lease` to n3.* went on when no fault was active/)
  })

  test('against an isolated peer fails, although no request leaves the node', { tags: ['slow'] }, async () => {
    const code = (text: string) =>
      text.replace("isWild('flood') ? 500 : 1", 'process.uptime() > 4 && backup === backups[0] ? 900 : 1')
    const options = { system: join(copy({ code }), 'store.yaml'), faults: ['partition:n2'], faultLengthMs: 6000 }
    const { outcome } = await runSimulated(planFor(options))
    expect(summaryText(outcome)).toMatch(
      /^n1 kept sending requests for new connections to n2.*faults were active: partition/,
    )
  })

  test('is not blamed for a slow start in the file of its known loop', { tags: ['long'] }, async () => {
    vi.stubEnv('FAULTLINE_LOOP_LIMIT', '6')
    const slowStart = 'if (isPrimary) for (let at = 0, sum = 0; at < 3e8; at++) sum = (sum + at) % 7'
    const code = (text: string) => `${text}${slowStart}\nif (isPrimary) setTimeout(() => { for (;;); }, 2000)\n`
    const plan = planFor({ system: join(copy({ code }), 'store.yaml') })
    const { outcome } = await simulateToStore(plan)
    expect([outcome.outcome, outcome.counts.ok > 0]).toEqual(['runaway', true])
  })

  test('in its first callback fails too, and is no error in the setup', { tags: ['slow'] }, async () => {
    const directory = copy({ code: (text) => `${text}for (;;) setTimeout(poll, 1)\n` })
    const { outcome } = await runSimulated(planFor({ system: join(directory, 'store.yaml') }))
    expect([outcome.outcome, summaryText(outcome)]).toEqual([
      'runaway',
      expect.stringContaining('kept scheduling callbacks'),
    ])
  })

  test('is told from an ordinary store also with a tenth of the budget', { tags: ['long'] }, async () => {
    const small = join(copy({ fields: 'workBudget: 0.1' }), 'store.yaml')
    const { outcome } = await runSimulated(planFor({ system: small, faults: ['kill', 'partition', 'pause'] }))
    expect(outcome.outcome, summaryText(outcome)).toBe('valid')
  })

  test('gets as much work as `workBudget` says', { tags: ['slow'] }, async () => {
    const small = join(copy({ fields: 'workBudget: 0.001' }), 'store.yaml')
    const { outcome } = await runSimulated(planFor({ system: small }))
    expect(outcome.outcome).toBe('runaway')
  })

  test.each(['forward', 'resend', 'spin', 'leak-buffers'])(
    'by the bug %s gives a finding that replays, shrinks and verifies',
    { tags: ['long'], timeout: 900_000 },
    async (bug) => {
      const directory = copy({ fields: 'workBudget: 0.3' })
      const settings = `--system store.yaml --set bug=${bug} --faults kill --scenario none --time 8 --clients 3 --jobs 1`
      const campaign = await faultline(directory, `simulate ${settings} --runs 2 --keep-going --plain`)
      const [finding] = /store\/runaway\/[\w-]+/.exec(campaign.all) ?? []
      expect([campaign.exitCode, campaign.all]).toEqual([1, expect.stringContaining('2 runs: ')])
      expect((await faultline(directory, `replay ${finding}`)).all).toContain('identical')
      expect((await faultline(directory, `shrink ${finding} --for 2m`)).all).toMatch(
        /Runaway node.*\n {2}after +\d fault/s,
      )
      expect((await faultline(directory, `verify ${finding}`)).all).toContain('still failing')
      expect((await faultline(directory, `verify ${finding} --set bug=none`)).all).toMatch(/^fixed/m)
    },
  )
})

describe('the advice of a report raises its limit', () => {
  const limitIn = (cause: string) => Number(/The limit is (?:about )?([\d,.]+)/.exec(cause)?.[1]?.replaceAll(',', ''))
  const allocate = 'for (let page = 0; isPrimary && page < 1700; page++) kept.push(Buffer.alloc(1 << 20, 1))'

  test.each([
    ['callbacks of one node', { bug: 'timers' }],
    ['messages beyond the usual 300 a second', { bug: 'flood' }],
    ['messages beyond the usual 10 for each', { bug: 'resend' }],
    ['messages beyond the usual 10 for each', { bug: 'forward' }],
    ['growth in the memory of one node', { bug: 'leak-buffers' }],
    ['processor time in one callback', { bug: 'spin' }],
  ])('of %s, and %j still fails', { tags: ['long'] }, async (limit, systemOptions) => {
    const [before = '', after = ''] = await causesAroundAdvice(systemOptions)
    expect([before, after]).toEqual([expect.stringContaining(limit), expect.stringContaining('The limit is')])
    expect(limitIn(after) / limitIn(before)).toBeGreaterThan(3)
  })

  test('or says with which time a leak that has passed with a warning reaches it', {
    tags: ['long'],
    timeout: 400_000,
  }, async () => {
    const directory = copy()
    const simulate = 'simulate --system store.yaml --set bug=slow-leak --faults none --clients 3 --with rate=10 --plain'
    const campaign = await faultline(directory, `${simulate} --time 9 --runs 2 --jobs 1`)
    const place = `store.mjs:${lineOf("isWild('slow-leak')")}`
    const warning = new RegExp(`memory-growth in 2 runs: n1 grew by at least \\d+ MB.*${place}.*\`(--time \\d+)\``)
    const output = campaign.all.replace(/\s+/g, ' ')
    expect([campaign.exitCode, output]).toEqual([0, expect.stringMatching(warning)])
    expect((await faultline(directory, 'replay latest')).all).toMatch(/identical.*memory of a node kept growing/s)
    const longer = await faultline(directory, `${simulate} ${warning.exec(output)?.[1]} --runs 1`)
    expect([longer.exitCode, longer.all]).toEqual([1, expect.stringContaining('store/runaway/memory-leak')])
  })

  test('and a leak that has only become slower is not fixed', { tags: ['long'], timeout: 400_000 }, async () => {
    const directory = copy({ code: (text) => text.replace('2_500_000', '1_600_000') })
    // The primary leaks with each heartbeat to a backup, so the rate depends on the number of nodes.
    const simulate = 'simulate --system store.yaml --nodes 5 --set bug=leak-buffers --faults none'
    const settings = '--time 12 --clients 3 --with rate=10 --runs 1 --jobs 1'
    expect((await faultline(directory, `${simulate} ${settings}`)).exitCode).toBe(1)
    const { all } = await faultline(directory, 'verify store/runaway/memory-leak --set bug=slow-leak')
    expect(all).toMatch(/^undecided.*n1 grew by at least/ms)
  })

  test('of new memory in one callback, and a large pool then passes', { tags: ['long'] }, async () => {
    vi.stubEnv('FAULTLINE_LOOP_LIMIT', '100')
    const outcomeWith = async (fields: string) => {
      const system = join(copy({ code: (text) => `${text}${allocate}\n`, fields }), 'store.yaml')
      return (await simulateToStore(planFor({ system, durationMs: 2000 }))).outcome
    }
    const { cause } = outcomeJson(await outcomeWith(''))
    expect(cause).toContain('kept allocating memory. The limit is 1,200 MB of new memory in one callback')
    expect((await outcomeWith(/set `(.*?)` in the definition/.exec(cause)?.[1] ?? '')).outcome).toBe('valid')
  })

  /** Both runs load the same file, so the second one knows the endless loop of the first. */
  async function causesAroundAdvice(systemOptions: Record<string, string>): Promise<string[]> {
    vi.stubEnv('FAULTLINE_LOOP_LIMIT', systemOptions.bug === 'spin' ? '1.5' : '100')
    const directory = copy()
    const causeWith = async (name: string, fields: string): Promise<string> => {
      writeFileSync(join(directory, name), `${readFileSync(system, 'utf8')}${fields}\n`)
      const long = systemOptions.bug === 'leak-buffers' && { durationMs: 20_000 }
      const plan = planFor({ system: join(directory, name), systemOptions, ...long })
      return summaryText((await runSimulated(plan)).outcome)
    }
    const before = await causeWith('before.yaml', 'workBudget: 0.1')
    const [, variable, value] = /set the variable `(\w+)=(.*?)`/.exec(before) ?? []
    if (variable) vi.stubEnv(variable, value)
    return [before, await causeWith('after.yaml', /set `(.*?)` in the definition/.exec(before)?.[1] ?? '')]
  }
})

describe('a correct store passes', () => {
  test('without a warning once its cache is full', { tags: ['long'] }, async () => {
    const { outcome } = await simulateToStore(planFor({ systemOptions: { habit: 'cache-200' } }))
    expect([outcome.outcome, outcome.warnings]).toEqual(['valid', undefined])
  })

  for (const [habit, options, note, tag] of [
    ['none', { faults: ['disk:full:n1'] }, `repeated a write on its full disk in a loop at save`, 'slow'],
    ['large-saves', { faults: ['disk:full:n1'] }, 'on its full disk in a loop', 'long'],
    ['retries-async', { faults: ['disk:error:n1'] }, 'on its failing disk in a loop', 'slow'],
    ['reconnects', { faults: ['kill:n1'] }, 'repeated a refused connection to n1 in a loop', 'slow'],
    ['asks-again', longPause, 'n2 kept sending `POST /lease` to n3', 'slow'],
    // Its loop catches the error that unwinds a killed process.
    ['none', { faults: ['crash-point:before-write:n1'] }, undefined, undefined],
    ['large-cache', { faults: ['kill'] }, undefined, 'long'],
    ['pool-512', { faults: ['kill'], durationMs: 4000 }, undefined, 'long'],
    ['cache-500', { faults: ['kill'] }, undefined, 'long'],
    ['heap-cache-128', { faults: ['kill'], nodes: 5 }, undefined, 'long'],
    ['polls-immediates', { faults: ['kill'], nodes: 5, durationMs: 3000 }, undefined, 'long'],
    ['polls-files', { faults: ['kill'], durationMs: 8000 }, undefined, 'long'],
    [
      'fast-heartbeats',
      { faults: ['partition:isolate-one', 'pause:n2', 'kill:n3'], nodes: 5, faultLengthMs: 3000, durationMs: 12_000 },
      undefined,
      'long',
    ],
    // Each restarted backup catches up over thousands of entries, one at a time.
    ['none', { faults: ['kill:n2'], workloadOptions: { rate: 300 } }, undefined, 'long'],
  ] as const) {
    test(`with the habit ${habit} and ${JSON.stringify(options)}`, { tags: tag ? [tag] : [] }, async () => {
      if (habit === 'large-saves') vi.stubEnv('FAULTLINE_LOOP_LIMIT', '3')
      const { outcome } = await simulateToStore(planFor({ ...options, systemOptions: { habit } }))
      expect([outcome.outcome, outcome.faults.tookEffect > 0], summaryText(outcome)).toEqual(['valid', true])
      if (note === undefined) return
      expect(outcome.notes.join('\n')).toContain(note)
      expect(outcome.simulationHints).toContainEqual({ name: 'retry-loop', text: expect.stringContaining(note) })
    })
  }
})

describe('a run that would take hours', () => {
  const endless = 'simulate --system store.yaml --faults none --plain --time 80000 --clients 3 --with rate=2'
  const lyingStore = () => copy({ code: withWrongReads })

  test.each(['--seed v6-1', '--jobs 1'])('keeps its anomaly after Ctrl-C with %s', { tags: ['long'] }, async (more) => {
    const directory = lyingStore()
    const child = faultline(directory, `${endless} ${more}`)
    for await (const line of child) if (/at [1-9][\d.]+ s of simulated time/.test(line)) child.kill('SIGINT')
    expect((await child).exitCode).toBe(1)
    expect(readdirSync(join(directory, 'results/runs/latest/logs'))).toContain('n1.log')
    expect((await faultline(directory, 'replay latest')).all).toMatch(/identical.*\nillegal/)
  })

  test('can be stopped within a callback that does not return', { tags: ['slow'] }, async () => {
    vi.stubEnv('FAULTLINE_LOOP_LIMIT', '1000')
    const code = (text: string) => `${text}if (isPrimary) setTimeout(function hang() { for (;;); }, 5000)\n`
    const plan = planFor({ system: join(copy({ code }), 'store.yaml') })
    const stop = new AbortController()
    const seen: number[] = []
    const onProgress = ({ nowUs }: { nowUs: number }) => nowUs > 5e6 && seen.push(nowUs / 1e6) === 2 && stop.abort()
    const run = await runSimulated(plan, { signal: stop.signal, keepsInterrupted: true, onProgress })
    expect([run.outcome.outcome, run.outcome.counts.ok > 50]).toEqual(['vacuous', true])
    expect(run.outcome.notes.join()).toContain('n1 did not return to its event loop from hang')
  })
})
