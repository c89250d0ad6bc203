/**
 * The third part of `bench:verify`, in the order of a user who has not read the manual: simulate until the first failure,
 * move the project with its results to another folder, edit the source, and verify. All times are CPU seconds.
 */
import assert from 'node:assert/strict'
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { triesFile } from '../../controller/investigate/ledger/ledger.ts'
import { type Reproducer, reproducerGiven } from '../../controller/investigate/verify/reproducer.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { defaultRoot as root } from '../../results/store/run.ts'
import {
  type Edit,
  enterCopy,
  enterStore,
  firstRun,
  limitS,
  sets,
  stored,
  verified,
  withBugTest,
} from './verify-projects.ts'

const adding =
  (code: string): Edit =>
  (settings) =>
    `${settings}\n;${code}\n`
const withDelays = (delay: string): Edit =>
  adding(`for (const name of ['setTimeout', 'setInterval']) {
    const set = globalThis[name]
    globalThis[name] = (work, ms = 0, ...rest) => set(work, ${delay}, ...rest)
  }`)

const onlyIf = (condition: string): Edit => withBugTest(`bug === name && ${condition}`)
const fix = onlyIf('false')
const falseFixes: Readonly<Record<string, Edit>> = {
  'adds a log line': adding("console.log('starting')"),
  'draws a random number': adding('Math.random()'),
  'starts 50 ms later': adding('await new Promise((resolve) => setTimeout(resolve, 50))'),
  'adds 3 ms to each timer': withDelays('ms + 3'),
  'makes timers 20 % longer': withDelays('ms * 1.2'),
  'makes timers 20 % shorter': withDelays('ms * 0.8'),
  'adds jitter to each timer': withDelays('ms + 10 * Math.random()'),
  'ignores uncaught errors': adding("process.on('uncaughtException', () => undefined)"),
  'fixes one node': onlyIf("!me.startsWith('n1')"),
  'fixes one start in four': (settings) => `const isUnfixed = Math.random() < 0.75\n${onlyIf('isUnfixed')(settings)}`,
}
/** Without a rate, no proof can end within the limit, so the other edits get only this time. */
const hopelessS = 10

/** `chosen` has names of bugs or of their sets. Default: all bugs. With the word `true`, the false fixes are left out. */
export async function lateTable(parent: string, chosen: readonly string[]): Promise<string> {
  const all = Object.entries(sets).flatMap(([set, stores]) =>
    Object.entries(stores).flatMap(([store, bugs]) => bugs.map((bug) => ({ set, store, bug }))),
  )
  const names = chosen.filter((name) => name !== 'true')
  const edits = Object.entries(chosen.includes('true') ? {} : falseFixes)
  const rows: (readonly [edit: string, answer: string])[] = []
  for (const { set, store, bug } of all) {
    if (names.length > 0 && !names.includes(set) && !names.includes(bug)) continue
    const original = enterStore(store, parent)
    await storeFirstFailure(bug)
    const fixed = enterCopy(original, parent, fix)
    const { answer, rate, isLate } = await verified(bug, first(), limitS)
    rows.push(['fixes the bug', answer === 'fixed' && isLate ? 'undecided' : answer])
    // The other edits find the reproducer that the first call has made, but not its passes.
    rmSync(join(root, triesFile))
    cpSync(join(original, 'store'), 'store', { recursive: true })
    for (const [name, edit] of edits) {
      const copy = enterCopy(fixed, parent, edit)
      rows.push([name, (await verified(`  ${name}`, first(), rate.hits > 0 ? limitS : hopelessS)).answer])
      process.chdir(parent)
      rmSync(copy, { recursive: true })
    }
  }
  const answers = ['fixed', 'still failing', 'undecided']
  const lines = [...Map.groupBy(rows, ([edit]) => edit)].map(
    ([edit, same]) =>
      `| ${[edit, ...answers.map((each) => same.filter((row) => row[1] === each).length)].join(' | ')} |`,
  )
  const fixedAmong = (isTrue: boolean): string => {
    const same = rows.filter(([edit]) => (edit === 'fixes the bug') === isTrue)
    return `${same.filter(([, answer]) => answer === 'fixed').length} of ${same.length}`
  }
  const total = `true fixes confirmed: ${fixedAmong(true)}; false fixes called fixed: ${fixedAmong(false)}`
  return [`| edit | ${answers.join(' | ')} |`, '|---|---|---|---|', ...lines, '', total].join('\n')
}

async function storeFirstFailure(bug: string): Promise<void> {
  const failed = await firstRun({
    flags: ['--set', `bug=${bug}`, '--first-seed', 'v4-1001'],
    runs: 200,
    isWanted: ({ run }) => outcomes[run.outcome].exitCode === 1,
  })
  assert(failed, `no run shows ${bug}`)
  cpSync(await stored(failed.plan), join(root, 'first'), { recursive: true })
}

function first(): Reproducer {
  return reproducerGiven(root, join(root, 'first'))
}
