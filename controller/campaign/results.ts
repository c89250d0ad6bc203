/** Keeps the results of a campaign, simulated and real, and derives its findings and its summary from them. */

import { basename, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Mode } from '../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { nameIn } from '../../nemesis/registry.ts'
import { findingNamed, withOutcome } from '../../results/findings/causes.ts'
import { type CampaignRun, type Finding, isPlanned } from '../../results/findings/finding.ts'
import { type CampaignRuns, findingsOf, isSeen, statusOf } from '../../results/findings/findings.ts'
import { findingOf, isSetupError } from '../../results/findings/grouping.ts'
import { issueOf, type ListedIssues, withListedIssue } from '../../results/findings/known-issues.ts'
import { runsOf } from '../../results/findings/reproducers.ts'
import { type PassedCampaign, readPasses, recordPass } from '../../results/findings/revisions.ts'
import { rowOf } from '../../results/findings/rows.ts'
import { failureNamed, labelOf, systemWord } from '../../results/findings/signatures.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { type Revision, versionText } from '../../results/store/run.ts'
import { writeAtomically } from '../../results/store/store.ts'
import { writeCampaignSummaries } from '../../results/text/campaign/campaign-files.ts'
import { earlierCampaigns } from '../../results/text/campaign/earlier.ts'
import { lcovFile } from '../../results/text/campaign/functions.ts'
import {
  type BriefCampaign,
  type CampaignFacts,
  type CampaignOrigin,
  type CampaignSummary,
  type Canary,
  campaignSummary,
  readCampaign,
} from '../../results/text/campaign/of-campaign.ts'
import { excludedFaultsOf, type SetAside, setAside } from '../investigate/verify/set-aside.ts'
import { hasForeignLabel, withLabel } from '../planning/inputs/labels.ts'
import { numberOf } from '../planning/inputs/seed.ts'
import { describeEnvironment } from '../run/environment.ts'
import type { PlannedRun, PlannedRuns } from '../run/parallel/planned-run.ts'
import type { RunResult } from '../run/parallel/test-runs.ts'
import { CampaignCoverage } from './coverage.ts'
import type { Policy } from './policy.ts'
import { RunTotals } from './run-totals.ts'
import { type PartOrder, RunOrder } from './schedule/run-order.ts'
import { outcomeBeside, verdictOf } from './verdict.ts'
import type { Results } from './work/task.ts'

export interface ResultsOptions {
  /** The directory of the campaign, and that of the runs. */
  readonly dir: string
  readonly root: string
  readonly system: string
  /** Begins the names of its findings. Default: the name of the system. */
  readonly label?: string
  /** Returns the findings of earlier campaigns, with the events of this one. */
  readonly known: () => readonly Finding[]
  /** Returns the directory of a simulated run that was stored after its end. */
  readonly dirOf?: (id: string) => string | undefined
  readonly issues?: ListedIssues
  readonly definition?: Finding['definition']
  /** Returns the present revision of the store. */
  readonly revision?: () => Revision | undefined
  readonly modes: readonly Mode[]
  /** Default: that of `campaign`. */
  readonly policy?: Policy
  /** Only valid runs with the first so many seeds are listed, to limit the size of the files. */
  readonly validListed?: number
  /** The most simulated runs of any outcome in `summary.json`. Default: no limit. */
  readonly maxListed?: number | undefined
}

export interface SummaryOptions {
  /** A campaign that was cut short, or is still running, does not count as passed if runs are left. */
  readonly isCutShort: boolean
  /** The exit codes of problems outside of the runs. */
  readonly codes?: readonly number[]
  readonly incomplete?: CampaignSummary['incomplete']
}

/** Has a line for each finished real run. */
export const finishedFile = 'finished.jsonl'

export class CampaignResults implements Results {
  readonly #origin: CampaignOrigin & { readonly startedAt: string }
  /** What an earlier process has done of this campaign. */
  readonly #before: CampaignSummary | undefined
  readonly #passes: readonly PassedCampaign[]
  readonly #earlierCampaigns: readonly BriefCampaign[]
  #revision: Revision | undefined
  /** The names of the findings of other definitions that have this label. */
  readonly #foreign: readonly string[]
  readonly name: string
  readonly label: string
  readonly earlier: readonly Finding[]
  readonly order: RunOrder
  readonly totals = new RunTotals()
  /** The time for the work on findings in the real part. */
  findingMs: number
  canary: Canary | undefined
  /** Why the simulation was given up. Its failures until then still count. */
  notSimulated: string | undefined
  hasDroppedSimulation = false
  unrepeatedFailure: string | undefined
  onlySimulated: string | undefined
  /** The mistake in the definition that has ended the campaign. */
  mistake: string | undefined
  readonly #options: ResultsOptions
  /** The newest result of each run. */
  readonly #runs = new Map<string, CampaignRun>()
  /** Valid simulated runs that are not in `#runs`. An integer sum does not depend on the order of the runs. */
  #onlyCounted = 0
  #onlyCountedUs = 0
  readonly #coverage = new CampaignCoverage()
  /** The kinds of excluded faults that planned runs have had, as with `--faults`. */
  readonly #overridden = new Set<string>()
  /** The result of `setAside` for each reproducer, whose run it has to read. */
  readonly #asides = new Map<string, SetAside | undefined>()

  constructor(options: ResultsOptions) {
    this.#options = options
    this.order = new RunOrder({ runs: this.#runs, outcomeOf: (run) => outcomeBeside(run, this.findings()) })
    this.name = basename(options.dir)
    this.label = options.label ?? systemWord(options.system)
    this.#foreign = options
      .known()
      .flatMap(({ signature, example: { plan } }) =>
        plan && labelOf(plan) === this.label && hasForeignLabel(options.root, plan) ? signature : [],
      )
    this.earlier = options.known().filter(({ signature }) => !this.#foreign.includes(signature))
    const { startedAt, command, ...versions } = describeEnvironment('real')
    this.#before = readCampaign(options.dir)
    const { startedAt: first = startedAt, command: last, firstCommand = last } = this.#before ?? {}
    this.#origin = {
      startedAt: first,
      version: versionText(versions),
      command,
      ...(typeof firstCommand === 'string' && firstCommand !== command && { firstCommand }),
      system: options.system,
      label: this.label,
    }
    this.#earlierCampaigns = this.#before ? (this.#before.earlier ?? []) : earlierCampaigns(options.dir, this.#origin)
    this.findingMs = 1000 * (this.#before?.findingSeconds ?? 0)
    this.#passes = readPasses(options.root)
    this.#revision = this.#before ? this.#before.revision : options.revision?.()
  }

  /** Begins the next part of the campaign. */
  begin(planned: PlannedRuns, part: PartOrder = {}): void {
    this.order.begin(planned, part)
    if (planned.mode === 'sim') return
    const runs = (this.#before?.runs ?? []).map((run) => earlier(run, this.#options.dir))
    for (const run of runs) this.#list(run)
    this.#coverage.resume(runs, this.#before?.coverage)
  }

  /** The next run of `order`, under the label of this campaign. */
  next(): PlannedRun | undefined {
    const run = this.order.next()
    if (run === undefined) return undefined
    for (const fault of run.isRerun ? [] : excludedFaultsOf(run.plan)) this.#overridden.add(nameIn(fault))
    return { ...run, plan: withLabel(run.plan, this.label) }
  }

  add(run: CampaignRun, result: RunResult = { run }): void {
    this.#list(run)
    this.#coverage.add(run)
    if (run.tests || run.isRerun) this.order.tellTests(result)
  }

  /** Changes the result of a listed run, or removes it. What the run has covered still counts. */
  revise(id: string, run: CampaignRun | undefined): void {
    if (run) this.#runs.set(id, listedOf(run))
    else this.#runs.delete(id)
  }

  #list(whole: CampaignRun): void {
    const { planned } = this.order
    this.totals.add(whole, { isFirstTry: this.order.add(whole) })
    if (isPlanned(whole) && planned) this.#coverage.addPlanned(planned)
    const run = listedOf(whole)
    const { id, mode, outcome, seconds, seedNumber = 0 } = run
    const { validListed = 10_000 } = this.#options
    // A suite has its own seeds, and its runs are always listed.
    const isLate = !run.tests && seedNumber - numberOf(planned?.idAt(0) ?? '') >= validListed
    if (mode === 'sim' && outcome === 'valid' && isLate) {
      this.#onlyCounted++
      this.#onlyCountedUs += Math.round(seconds * 1e6)
    } else this.#runs.set(id, run)
  }

  /** The results, without the valid runs that are only counted: simulated runs first, then the suite, then by seed, then the tries. */
  runs(): CampaignRun[] {
    const isReal = ({ mode }: CampaignRun): number => Number(mode === 'real')
    const placeOf = ({ seedNumber = Number.MAX_VALUE }: CampaignRun): number => seedNumber
    return [...this.#runs.values()].sort(
      (a, b) => isReal(a) - isReal(b) || Number(!a.tests) - Number(!b.tests) || placeOf(a) - placeOf(b),
    )
  }

  get finished(): number {
    return this.#runs.size + this.#onlyCounted
  }

  soFar(): CampaignRuns {
    return {
      name: this.name,
      startedAt: this.#origin.startedAt,
      runs: this.runs(),
      finished: this.finished,
      ...(this.#revision && { revision: this.#revision }),
      passes: this.#passes,
      issues: this.#options.issues,
      joinsOnlyIssues: this.#options.policy?.joinsOnlyIssues,
      definition: this.#options.definition,
    }
  }

  findings(): Finding[] {
    const { modes, policy } = this.#options
    return this.#findingsIn(policy?.stopsAtFailure ? [] : modes)
  }

  #findingsIn(modes: readonly Mode[]): Finding[] {
    const all = findingsOf({ ...this.soFar(), system: this.label, modes }, this.#options.known())
    return all.filter((finding) => isSeen(finding) || !this.#foreign.includes(finding.signature))
  }

  setAside(finding: Finding): SetAside | undefined {
    const { root, system } = this.#options
    const key = `${finding.signature} ${finding.example.run}`
    if (!this.#asides.has(key)) this.#asides.set(key, setAside(finding, root, system))
    const aside = this.#asides.get(key)
    return aside && this.#lacksOneOf(aside.faults) ? aside : undefined
  }

  excludes(plan: Plan): boolean {
    return this.#lacksOneOf(excludedFaultsOf(plan))
  }

  #lacksOneOf(faults: readonly string[]): boolean {
    return faults.some((fault) => !this.#overridden.has(nameIn(fault)))
  }

  refersTo(name: string): boolean {
    return runsOf(this.earlier).includes(name) || this.runs().some(({ dir = '' }) => basename(dir) === name)
  }

  /** The earlier failures of this system that have no confirmed fix. */
  unfixed(): Finding[] {
    return this.earlier.filter(
      (finding) =>
        failureNamed(finding).system === this.label &&
        statusOf(finding) !== 'gone' &&
        outcomes[finding.outcome].exitCode === 1,
    )
  }

  /** The finding with the issue that the user's file lists now. */
  withIssue(finding: Finding): Finding {
    const { issues = new Map(), known } = this.#options
    return withListedIssue(finding, { issues, known: known() })
  }

  /** Includes the findings that the campaign does not look for, unless their bugs were planted. */
  #unseen(listed: readonly Finding[]): Pick<CampaignSummary, 'setAside' | 'stillOpen'> {
    const unseen = this.#findingsIn(['sim', 'real']).flatMap((finding) => {
      const { example, outcome, sightings, signature } = finding
      const last = sightings.at(-1)
      if (last?.status !== 'not seen' || outcomes[outcome].exitCode !== 1) return []
      if (issueOf(this.withIssue(finding))) return []
      if (example.plan?.system.bug !== undefined && !findingNamed(listed, signature)) return []
      return { signature, hasSameCode: last.hasSameCode, faults: this.setAside(finding)?.faults }
    })
    const stillOpen = unseen.flatMap(({ faults, hasSameCode, signature }) =>
      faults ? [] : { signature, ...(hasSameCode && { hasSameCode }) },
    )
    const aside = unseen.flatMap(({ faults, signature }) => (faults ? { signature, faults } : []))
    return { ...(stillOpen.length > 0 && { stillOpen }), ...(aside.length > 0 && { setAside: aside }) }
  }

  /** Writes the summaries. Throws a `StoreError` if they cannot be written. */
  write(options: SummaryOptions): CampaignSummary {
    // After an edit or a checkout, the results are no longer those of one commit.
    if (this.#revision?.dirty === false && !isDeepStrictEqual(this.#options.revision?.(), this.#revision))
      this.#revision = { ...this.#revision, dirty: true }
    const lcov = this.totals.functions.lcov()
    if (lcov !== '') writeAtomically(this.#options.dir, lcovFile, lcov)
    return writeCampaignSummaries(this.#options.dir, this.#facts(options), this.#options.maxListed)
  }

  /** Lets later findings name this campaign, if it has passed and no finding is still open. Throws a `StoreError`. */
  recordPass({ passed, stillOpen, revision, runs, outcomes: { valid } }: CampaignSummary): void {
    if (!passed || stillOpen || !revision || !valid) return
    const { root } = this.#options
    const workloads = [...new Set(runs.flatMap(({ outcome, workload = [] }) => (outcome === 'valid' ? workload : [])))]
    recordPass(root, { campaign: this.name, revision, runs: valid, system: this.label, workloads })
  }

  /** The summary, without writing it. */
  summary(options: SummaryOptions): CampaignSummary {
    return campaignSummary(this.#facts(options))
  }

  #withDir(run: CampaignRun): CampaignRun {
    const { dir = this.#options.dirOf?.(run.id) } = run
    return dir === undefined ? run : { ...run, dir }
  }

  #facts({ isCutShort, codes = [], incomplete }: SummaryOptions): CampaignFacts {
    const { policy, root } = this.#options
    const { canary, mistake, notSimulated, onlySimulated, hasDroppedSimulation, unrepeatedFailure } = this
    const runs = this.runs()
    const modes = this.#options.modes.filter(
      (each) => each === 'real' || notSimulated === undefined || runs.some(({ mode }) => mode === 'sim'),
    )
    const [mode, other] = modes
    const findings = this.findings()
    const tests = this.order.tests()
    const tested = this.#coverage.tested()
    const missing = this.order.missing({ isCutShort })
    const hasTesterFailed = unrepeatedFailure !== undefined || (canary?.isCaught === false && this.finished > 0)
    const verdict = verdictOf({
      modes,
      runs,
      findings,
      tests,
      coverage: tested.coverage,
      onlyCounted: this.#onlyCounted,
      left: this.order.left,
      isCutShort,
      passesByTests: policy?.passesByTests ?? false,
      isSimulationDropped: notSimulated !== undefined,
      codes: hasTesterFailed ? [...codes, outcomes.harness.exitCode] : codes,
    })
    return {
      name: this.name,
      ...this.#origin,
      ...(this.#revision && { revision: this.#revision }),
      endedAt: new Date().toISOString(),
      ...(mode === undefined || other !== undefined ? {} : { mode }),
      ...verdict,
      ...(canary && { canary }),
      ...(notSimulated === undefined ? {} : { notSimulated }),
      ...(hasDroppedSimulation && { hasDroppedSimulation }),
      ...(unrepeatedFailure && { unrepeatedFailure }),
      ...(incomplete && { incomplete }),
      ...(onlySimulated === undefined ? {} : { onlySimulated }),
      ...(mistake === undefined ? {} : { mistake }),
      findings: findings.map((finding) => rowOf(finding, root)),
      ...this.#unseen(findings),
      ...tested,
      ...(this.findingMs >= 1000 && { findingSeconds: Math.round(this.findingMs / 1000) }),
      ...(tests.length > 0 && { tests }),
      ...this.totals.facts(this.#before),
      ...(this.#earlierCampaigns.length > 0 && { earlier: this.#earlierCampaigns }),
      runs: runs.map((run) => withNamesOfFindings(this.#withDir(run), findings)),
      planned: this.finished + missing.count,
      onlyCounted: this.#onlyCounted,
      seconds: runs.reduce((sum, { seconds }) => sum + Math.round(seconds * 1e6), this.#onlyCountedUs) / 1e6,
      notRun: missing.ids,
    }
  }
}

/** Leaves out what the summary has only as a sum. A real run keeps its counts, which a resumed campaign needs. */
function listedOf({ setupWarnings: _warnings, ...run }: CampaignRun): CampaignRun {
  const {
    situations: _situations,
    tally: _tally,
    hints: _hints,
    usualLogErrors: _usual,
    auditLimits: _limits,
    ...listed
  } = run
  return run.mode === 'sim' ? listed : run
}

/** A summary lists each run under the names of its findings, which may have a worse outcome than the run. */
function withNamesOfFindings(run: CampaignRun, findings: readonly Finding[]): CampaignRun {
  const { signature: _ofFailure, ...unnamed } = run
  const names = run.failures.map(
    (failure) =>
      findingOf(failure, findings)?.signature ?? (isSetupError(failure, run) ? undefined : failure.signature),
  )
  const all = [...new Set(names.flatMap((name) => name ?? []))]
  return { ...unnamed, ...(names[0] && { signature: names[0] }), ...(all.length > 0 && { findings: all }) }
}

/** A run as the summary of an earlier process lists it. */
function earlier({ findings: _names, ...listed }: CampaignRun, campaign: string): CampaignRun {
  // A summary lists a run under the name of its finding, which may have a worse outcome.
  const failures = listed.failures.map((each) => ({ ...each, signature: withOutcome(each.signature, each.outcome) }))
  return {
    ...listed,
    mode: 'real',
    failures,
    ...(failures[0] && { signature: failures[0].signature }),
    ...(listed.dir !== undefined && { dir: resolve(campaign, listed.dir) }),
  }
}
