/**
 * Decides when the tests of a suite that need a snapshot are played, and ends those that cannot get one. Each may need
 * thousands of writes, so one of them tries first.
 */
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import type { TestRow } from '../../../results/analysis/coverage/suite-rows.ts'
import type { Count } from '../../../results/analysis/coverage/tally.ts'
import type { CampaignRun } from '../../../results/findings/finding.ts'
import { declaredBy } from '../../planning/suite/plan.ts'
import type { Suite, SuiteTest } from '../../planning/suite/suite.ts'

type End = Pick<TestRow, 'state' | 'why'>

const lowerThreshold = 'Lower its threshold for snapshots with `--set`, or in `vary.options`'
const nameEvent = 'If it takes them later, add `logEvents.snapshot-taken`'

export class SnapshotTests {
  readonly #reports: SystemKind['reports']
  /** The user has named the tests, so no earlier run need have written enough for a snapshot. */
  readonly #areNamed: boolean
  #hasRun = false
  #hasTaken = false
  #hasSent = false
  /** A test that needs a sent snapshot has been played in a run that did not fail. */
  #hasTried = false
  /** What the rounds before this one have shown. */
  #known = { isUnsent: false, hasTaken: false, hasTried: false }

  constructor({ ranges }: Suite) {
    this.#reports = ranges.subject.kind.reports
    this.#areNamed = ranges.given.scenarios !== undefined
  }

  /** How the plans of this round treat snapshots. */
  get settings(): Pick<Suite, 'lacksSnapshots' | 'hasLateSnapshots'> {
    const { hasTried, isUnsent } = this.#known
    return { lacksSnapshots: isUnsent, hasLateSnapshots: hasTried || isUnsent }
  }

  learn({ situations }: CampaignRun, isValid: boolean): void {
    this.#hasRun ||= isValid
    this.#hasTaken ||= Number(situations?.['snapshot-taken']) > 0
    this.#hasSent ||= Number(situations?.['snapshot-installed']) > 0
  }

  /** Returns the count of a test in a run. Its faults may have taken effect although the run had no snapshot to send. */
  counted(test: SuiteTest, count: Count, { situations }: CampaignRun): Count {
    if (declaredBy(test).needsSnapshots !== 'sent' || count.tries === 0) return count
    this.#hasTried = true
    const isVisible = this.#isDeclared || (!this.#areNamed && this.#known.hasTaken)
    const hasSnapshot = Number(situations?.['snapshot-taken']) > 0 || Number(situations?.['snapshot-installed']) > 0
    return isVisible && !hasSnapshot ? { ...count, effects: 0, why: 'its run had no snapshot' } : count
  }

  beginRound(): void {
    const isUnsent = this.#hasRun && !this.#areNamed && !this.#hasSent
    this.#known = { isUnsent, hasTaken: this.#hasTaken || this.#hasSent, hasTried: this.#hasTried }
  }

  /** The state of a test that has missed its aim so far, if another attempt would be in vain. */
  endOf(test: SuiteTest, { lacksSnapshot }: Count): End | undefined {
    const { hasTaken, hasTried, isUnsent } = this.#known
    const needed = declaredBy(test).needsSnapshots
    const untaken = { state: 'not reached', why: `thousands of writes led to no snapshot. ${lowerThreshold}` } as const
    if (lacksSnapshot && !hasTaken && (this.#isDeclared || this.#areNamed)) return untaken
    if (lacksSnapshot && !hasTaken)
      return {
        state: 'does not apply',
        why: `thousands of writes changed no file beside the log, so the store seems to take no snapshots. ${nameEvent}`,
      }
    if (needed !== 'sent' || !isUnsent || (this.#isDeclared && !hasTried)) return undefined
    const why = 'the store sent no snapshot to a follower that had missed many writes'
    if (this.#isDeclared && !hasTaken) return untaken
    if (this.#reports.includes('snapshot-installed')) return { state: 'not reached', why: `${why}. ${lowerThreshold}` }
    return { state: 'does not apply', why }
  }

  /** The open tests that wait for the result of another one. */
  waiting(open: readonly SuiteTest[]): SuiteTest[] {
    return this.#known.isUnsent ? open.filter((test) => declaredBy(test).needsSnapshots === 'sent').slice(1) : []
  }

  /** Whether the definition says that the store has snapshots. */
  get #isDeclared(): boolean {
    return this.#reports.includes('snapshot-taken') || this.#reports.includes('snapshot-installed')
  }
}
