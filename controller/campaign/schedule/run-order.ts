/** Decides which run of a campaign comes next, and knows which planned runs are left. */
import type { TestRow } from '../../../results/analysis/coverage/suite-rows.ts'
import { type CampaignRun, isPlanned } from '../../../results/findings/finding.ts'
import type { OutcomeName } from '../../../results/store/outcome.ts'
import type { PlannedRun, PlannedRuns } from '../../run/parallel/planned-run.ts'
import type { RunResult, TestRuns } from '../../run/parallel/test-runs.ts'

export interface PartOrder {
  /** The runs that are left when the time is over are not missing, unless there was no time for any. */
  readonly isTimed?: boolean
  /** Their runs come before the planned ones. */
  readonly tests?: TestRuns | undefined
}

interface Results {
  /** The newest result of each run, by its id. */
  readonly runs: ReadonlyMap<string, CampaignRun>
  /** The outcome of a run without the failures that known issues explain. */
  outcomeOf(run: CampaignRun): OutcomeName
}

/** A summary lists so many ids of missing runs. */
const mostListed = 1_000

export class RunOrder {
  /** Their rows become the table of tests. */
  readonly suites = new Set<TestRuns>()
  /** The runs of the present part of the campaign. */
  planned: PlannedRuns | undefined
  #part: PartOrder = {}
  readonly #results: Results
  /** How many runs of this part `next` has looked at, and how many have a result. */
  #given = 0
  #ended = 0
  /** The ids of the runs that have a result, and of those that get a second attempt. */
  readonly #done = new Set<string>()
  readonly #repeated = new Set<string>()
  /** Gives each real run again that `next` has looked at. */
  readonly #again = new Map<string, () => PlannedRun>()

  constructor(results: Results) {
    this.#results = results
  }

  /** Begins the next part of the campaign. */
  begin(planned: PlannedRuns, part: PartOrder): void {
    this.planned = planned
    this.#part = part
    if (part.tests) this.suites.add(part.tests)
    this.#given = 0
    this.#ended = 0
  }

  /**
   * The next run of this part: one of its tests, or else a planned one. Real runs that said nothing about the system are
   * repeated once: at the end, or at once if the runs have no end.
   */
  next(): PlannedRun | undefined {
    return this.#nextTest() ?? this.#nextPlanned()
  }

  /** Returns whether this is the first result of the run. */
  add(run: CampaignRun): boolean {
    const { id, mode, outcome } = run
    const isFirst = !this.#done.has(id)
    this.#done.add(id)
    if (isPlanned(run) && !run.tests && isFirst) this.#ended++
    // Without an end, a new seed is a better use of the time than a vacuous one.
    const isUseless = outcome === 'harness' || (outcome === 'vacuous' && !this.isEndless && !run.tests)
    if (isPlanned(run) && mode === 'real' && isUseless && isFirst) this.#repeated.add(id)
    else this.#repeated.delete(id)
    return isFirst
  }

  /** Gives the tests of this part a result, which decides their next runs. */
  tellTests(result: RunResult): void {
    this.#part.tests?.learn(result, this.#results.outcomeOf(result.run))
  }

  /** The tests of all suites, with their present states. */
  tests(): TestRow[] {
    return [...this.suites].flatMap((suite) => suite.rows())
  }

  get isEndless(): boolean {
    return this.planned?.count === Number.POSITIVE_INFINITY
  }

  /** How many planned runs of this part have no result. */
  get left(): number {
    return (this.planned?.count ?? 0) - this.#ended
  }

  /** The index of the first planned run of this part that has no result. Later runs may have overtaken it. */
  get firstOpenIndex(): number {
    const { planned } = this
    let index = 0
    while (planned && index < planned.count && this.#done.has(planned.idAt(index))) index++
    return index
  }

  /** The first planned run of this part that has no result, or the last one if all have. */
  get firstOpenId(): string | undefined {
    return this.planned?.idAt(Math.min(this.firstOpenIndex, Math.max(0, this.planned.count - 1)))
  }

  /** The number of planned runs that the campaign lacks, and the first of their ids. */
  missing({ isCutShort }: { readonly isCutShort: boolean }): { count: number; ids: string[] } {
    const isOver = this.#part.isTimed && !isCutShort && this.#ended > 0
    const count = isOver || this.isEndless ? 0 : this.left
    const ids: string[] = []
    for (let index = 0; ids.length < Math.min(count, mostListed); index++) {
      const id = this.planned?.idAt(index) ?? ''
      if (!this.#done.has(id)) ids.push(id)
    }
    return { count, ids }
  }

  /** A resumed campaign has the results of some runs already. */
  #nextTest(): PlannedRun | undefined {
    for (;;) {
      const run = this.#part.tests?.next()
      const before = run && this.#results.runs.get(run.id)
      if (run?.mode === 'real') this.#again.set(run.id, () => run)
      if (before === undefined) return run
      this.tellTests({ run: before })
    }
  }

  #nextPlanned(): PlannedRun | undefined {
    const { planned } = this
    if (planned === undefined) return undefined
    for (;;) {
      const isAtEnd = this.#given >= planned.count
      const again = isAtEnd || this.isEndless ? this.#takeRepeated() : undefined
      if (again !== undefined || isAtEnd) return again
      const index = this.#given++
      const id = planned.idAt(index)
      if (planned.mode === 'real') this.#again.set(id, () => planned.at(index))
      if (!this.#done.has(id)) return planned.at(index)
    }
  }

  #takeRepeated(): PlannedRun | undefined {
    const id = [...this.#repeated].find((each) => this.#again.has(each))
    if (id === undefined) return undefined
    this.#repeated.delete(id)
    return this.#again.get(id)?.()
  }
}
