/**
 * The second part of `bench:test`. Two owners make the same recorded fixes in the same order. One calls `test` after each.
 * The other types the commands that a release advises, and makes the next fix whenever the advice asks for an edit.
 */
import assert from 'node:assert/strict'
import { appendFileSync, cpSync, existsSync, globSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { split } from 'shlex'
import type { FixedStore } from '../../calibration/false-fixes/many-bugs.ts'
import { definition } from '../../calibration/false-fixes/project.ts'
import { readFindings } from '../../results/findings/store.ts'
import { defaultRoot } from '../../results/store/run.ts'
import { type Finished, faultline } from './verify-user.ts'

interface Places {
  readonly checkout: string
  readonly release: string
  readonly projects: string
}

/** CPU seconds. */
interface Way {
  /** Whether the last command has passed, after the last fix. Otherwise `total` is a lower bound. */
  readonly isClean: boolean
  readonly total: number
  /** From each fix but the last, until a command has shown a failure. */
  readonly untilNext: readonly number[]
}

/** An owner gives up after so many commands without an edit. */
const mostCommands = 4
/** An owner also gives up when the advice has taken so many times the CPU time that `test` needs for the whole store. */
const mostTimes = 5
/** The short steps depend on new seeds, so each is measured several times. */
const samples = 5
/** The release asks for an edit with these words. */
const asksForEdit = /^(After your|Fix )/
/** Both versions print such a line as soon as a run fails. */
const firstFailure = /\(not yet repeated\)|^run \S+.* (illegal|invariant|node-crash|stuck) /m

const titles = {
  total: 'until clean',
  useless: 'after an edit that fixes nothing, against `replay`',
  next: 'until the next bug',
  first: 'first call',
}

/** With `isShort`, no fix is made, and the table has only the two columns that need none. */
export async function ratiosTable(
  stores: readonly FixedStore[],
  places: Places,
  { isShort }: { readonly isShort: boolean },
): Promise<string> {
  const columns = isShort ? (['useless', 'first'] as const) : (['total', 'useless', 'next', 'first'] as const)
  const rows: number[][] = []
  const lines: string[] = []
  for (const store of stores) {
    const useless = await medians(() => afterUselessEdit(store, places))
    const first = await medians(() => untilFirstFailure(store, places))
    const { next = [], total = [], unclean = '' } = isShort ? {} : await untilClean(store, places)
    const pairs = columns.map((column) => ({ total, useless, next, first })[column])
    rows.push(pairs.map(([a = 0, b = 0]) => a / b))
    const cells = pairs.map(([a = 0, b = 0]) => `${(a / b).toFixed(2)} (${a.toFixed(1)} of ${b.toFixed(1)} s)`)
    lines.push(`| ${store.name}${unclean && `, not clean with ${unclean}`} | ${cells.join(' | ')} |`)
    console.error(lines.at(-1))
  }
  const ratios = columns.map((_column, at) => median(rows.map((row) => row[at] ?? 0)).toFixed(2))
  const head = [
    `| store | ${columns.map((column) => titles[column]).join(' | ')} |`,
    `|---|${'---|'.repeat(columns.length)}`,
  ]
  return [...head, ...lines, `| median | ${ratios.join(' | ')} |`].join('\n')
}

async function untilClean(store: FixedStore, places: Places) {
  const now = await withTest(store, places)
  const before = await withAdvice(store, places, now.total * mostTimes)
  return {
    total: [now.total, before.total],
    next: [median(now.untilNext.slice(0, before.untilNext.length)), median(before.untilNext)],
    unclean: [now.isClean ? [] : 'test', before.isClean ? [] : 'the release'].flat().join(' and '),
  }
}

/** A store in the subfolders 0, 1, 2 and so on. It runs on real processes if its `start` has no Node.js. */
export function recordedStore(folder: string): FixedStore {
  const text = (step: number, name: string): string => readFileSync(join(folder, String(step), name), 'utf8')
  let fixes = 0
  while (existsSync(join(folder, String(fixes + 1)))) fixes++
  const sources = globSync('**/*.{js,mjs,cjs,ts,py}', { cwd: join(folder, '0'), exclude: ['**/node_modules'] })
  const source = sources.find((name) => text(0, name) !== text(fixes, name))
  assert(source, `no fix in ${folder} changes a source file`)
  return {
    name: basename(folder),
    isReal: !/^start:.*\b(node|npm|npx)\b/m.test(text(0, definition)),
    source,
    fixes,
    write: (directory, count) => cpSync(join(folder, String(count)), directory, { recursive: true, dereference: true }),
  }
}

function begin(store: FixedStore, name: string, { projects, release }: Omit<Places, 'checkout'>) {
  const project = join(projects, `${store.name}.${name}`)
  for (const path of [project, `${project}.log`]) rmSync(path, { recursive: true, force: true })
  mkdirSync(project)
  store.write(project, 0)
  const typed = (words: readonly string[], endsAt?: RegExp): Promise<Finished> => {
    const jobs = ['replay', 'issue'].includes(words[0] ?? '') ? [] : ['--jobs', '1']
    return faultline([...words, ...jobs], project, { release, projects, ...(endsAt && { endsAt }) })
  }
  return { project, typed }
}

async function withTest(store: FixedStore, places: Places): Promise<Way> {
  const { project, typed } = begin(store, 'test', { ...places, release: places.checkout })
  const spent: number[] = []
  let exitCode: number | undefined
  for (let fixes = 0; fixes <= store.fixes; fixes++) {
    store.write(project, fixes)
    spent.push(0)
    // A pass with a bug left is no clean store, so its owner goes on.
    for (let calls = 0; calls === 0 || (exitCode !== 1 && fixes < store.fixes && calls < mostCommands); calls++) {
      const finished = await typed(['test', definition])
      spent[fixes] = (spent[fixes] ?? 0) + finished.cpuS
      exitCode = finished.exitCode
    }
  }
  return { isClean: exitCode === 0, total: sum(spent), untilNext: spent.slice(1, -1) }
}

async function withAdvice(store: FixedStore, places: Places, mostCpuS: number): Promise<Way> {
  const { project, typed } = begin(store, 'advice', places)
  const search = searchOf(store)
  const untilNext: number[] = []
  let [words, total] = [search, 0]
  for (let fixes = 0; fixes <= store.fixes && total < mostCpuS; fixes++) {
    store.write(project, fixes)
    let [sinceEdit, hasShown] = [0, false]
    for (let commands = 0; commands < mostCommands + (fixes === store.fixes ? store.fixes : 0); commands++) {
      const { cpuS, exitCode, output } = await typed(words)
      if (words === search && exitCode === 0 && fixes === store.fixes)
        return { isClean: true, total: total + cpuS, untilNext }
      const [, purpose = '', command = ''] = [...output.matchAll(/^(.*):\n +npx faultline (.*)$/gm)].at(-1) ?? []
      total += cpuS
      if (!hasShown) sinceEdit += cpuS
      hasShown ||= exitCode === 1 || purpose.startsWith('Fix ') || purpose.startsWith('Before you fix')
      words = command === '' || /^(simulate|campaign)/.test(command) ? search : split(command)
      if (total >= mostCpuS || (asksForEdit.test(purpose) && fixes < store.fixes)) break
    }
    if (fixes > 0 && fixes < store.fixes) untilNext.push(sinceEdit)
  }
  return { isClean: false, total, untilNext }
}

/** The search of the release gets the time that `test` has by default. */
function searchOf({ isReal }: FixedStore): string[] {
  return [isReal ? 'campaign' : 'simulate', '--system', definition, '--for', isReal ? '3m' : '1m']
}

/** Both commands run to their end, with the same finding. */
async function afterUselessEdit(store: FixedStore, places: Places): Promise<[number, number]> {
  const { project, typed } = begin(store, 'useless', { ...places, release: places.checkout })
  await typed(['test', definition])
  const [finding] = readFindings(join(project, defaultRoot))
  assert(finding, `the first call found nothing; see ${project}.log`)
  const replayed = await typed(['replay', finding.signature])
  appendFileSync(join(project, store.source), '\n\n')
  return [(await typed(['test', definition])).cpuS, replayed.cpuS]
}

async function untilFirstFailure(store: FixedStore, places: Places): Promise<[number, number]> {
  const now = await begin(store, 'first', { ...places, release: places.checkout }).typed(
    ['test', definition],
    firstFailure,
  )
  const before = await begin(store, 'first-before', places).typed(searchOf(store), firstFailure)
  return [now.cpuS, before.cpuS]
}

async function medians(measure: () => Promise<[number, number]>): Promise<number[]> {
  const pairs: [number, number][] = []
  while (pairs.length < samples) pairs.push(await measure())
  return [median(pairs.map(([a]) => a)), median(pairs.map(([, b]) => b))]
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}

function median(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((a, b) => a - b)
  return ((sorted[(sorted.length - 1) >> 1] ?? Number.NaN) + (sorted[sorted.length >> 1] ?? Number.NaN)) / 2
}
