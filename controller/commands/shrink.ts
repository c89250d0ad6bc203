/** `faultline shrink RUN`: looks for a smaller plan that fails in the same way as a stored run. */
import { join } from 'node:path'
import { Command } from 'commander'
import { UsageError } from '../../cluster/base/usage.ts'
import { faultsOf, type Plan } from '../../nemesis/plan.ts'
import type { Example } from '../../results/findings/finding.ts'
import { rateText } from '../../results/findings/findings.ts'
import { isNamedAfter } from '../../results/findings/grouping.ts'
import { resolveRunOrFinding, runOrFinding } from '../../results/findings/resolve.ts'
import { readFindings, storeFindings } from '../../results/findings/store.ts'
import { plural } from '../../results/report/figures.ts'
import { defaultRoot, files, readWithoutHistory } from '../../results/store/store.ts'
import { keepingOthers, type Trials } from '../batch/try-plans.ts'
import { realExample, simulatedExample, soughtIn } from '../findings/example.ts'
import { requireObjects } from '../plan/parts.ts'
import { showProgress } from '../terminal/display.ts'
import { interruptSignal } from '../terminal/interrupt.ts'
import { duration } from './options.ts'

interface ShrinkOptions {
  readonly for?: number
  readonly root: string
}

const simulatedMs = 20_000
const realMs = 300_000

export function shrinkCommand(): Command {
  return new Command('shrink')
    .description(
      'Search for a smaller plan that fails in the same way as a run, with fewer faults, nodes, clients and operations.',
    )
    .argument('[run]', runOrFinding, 'latest')
    .option(
      '--for <duration>',
      `time limit, such as 90s, 10m or 2h (default: ${simulatedMs / 1000}s for a simulated run, ${realMs / 60_000}m for a real run)`,
      duration,
    )
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .action((given: string, options: ShrinkOptions) => shrinkRun(given, options))
}

async function shrinkRun(given: string, { root, for: givenMs }: ShrinkOptions): Promise<void> {
  const { dir, finding: named } = resolveRunOrFinding(root, given)
  const run = readWithoutHistory(dir)
  const { plan, outcome, environment } = run
  requireObjects(plan, {}, join(run.dir, files.plan))
  const sought = outcome && soughtIn(plan, outcome, root, named)
  if (sought === undefined) {
    throw new UsageError({
      given: `${run.name}, which has the outcome ${outcome?.outcome ?? 'none'}`,
      expected: 'a run that failed',
      type: 'npx faultline runs --outcome illegal,stuck',
    })
  }
  const { finding } = sought
  const size = (each: Plan): string =>
    `${plural(faultsOf(each).length, 'fault')}, ${plural(each.clients, 'client')}, ${each.durationMs / 1000} s`
  let smallest = plan
  const onSmaller = (smaller: Plan): void => {
    smallest = smaller
  }
  const startMs = performance.now()
  const progress = showProgress(() => `${Math.round((performance.now() - startMs) / 1000)} s: ${size(smallest)}`)
  const isKept = keepingOthers([finding], ({ run }, others) => {
    for (const { signature: other, headline = run } of others)
      progress.print(`also found ${other}: ${headline.cause}${run.dir === undefined ? '' : ` (${run.dir})`}`)
  })
  const { mode } = environment
  const trials: Trials = { mode, root, signal: interruptSignal().signal, isKept }
  const search = { trials, forMs: givenMs ?? (mode === 'sim' ? simulatedMs : realMs), onSmaller }
  let example: Example | undefined
  try {
    example =
      mode === 'sim'
        ? await simulatedExample(
            { plan, repeat: environment.repeatsPlanFile ? undefined : environment.repeat },
            sought,
            search,
          )
        : await realExample(run, sought, search)
  } finally {
    progress.stop()
  }
  if (example?.plan === undefined) {
    throw new UsageError({
      given: `${run.name}, which no longer fails`,
      expected: 'a run of this version of faultline',
      type: `npx faultline replay ${run.name}`,
    })
  }
  // A run with a weaker outcome or a joined cause would show the finding less well.
  const known = readFindings(root).find(
    (each) => each.signature === finding.signature && isNamedAfter(sought.failure, each),
  )
  const isSmaller =
    known?.example.plan !== undefined && faultsOf(example.plan).length < faultsOf(known.example.plan).length
  // Without sightings, as this is no campaign: only the example changes.
  if (known !== undefined && isSmaller) storeFindings(root, [{ ...known, sightings: [], example }])
  console.log(`${finding.signature}: ${example.cause}
  before      ${size(plan)}
  after       ${size(example.plan)}${!example.rate?.tries ? '' : `; it fails in ${rateText(example.rate)}`}
  reproducer  ${join(root, example.run ?? '')}
  repeat      ${example.repeat}`)
}
