/** `verify`: runs a saved reproducer as a regression test. */
import { fileURLToPath } from 'node:url'
import * as v from 'valibot'
import { isObject } from '../../cluster/base/schema.ts'
import { asOneCommand } from '../../cluster/base/scratch.ts'
import { masked, storedOptions } from '../../cluster/base/secrets.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import { collectingWarnings } from '../../cluster/base/warnings.ts'
import { escapeWorkflowCommands } from '../../results/format/html.ts'
import { defaultRoot } from '../../results/store/run.ts'
import type { Answer } from '../investigate/verify/next.ts'
import type { Reproducer } from '../investigate/verify/reproducer.ts'
import { readReproducer } from '../investigate/verify/reproducer-file.ts'
import { verificationText } from '../investigate/verify/text.ts'
import {
  nearbyCount,
  usualVerifyMs,
  type Verification,
  verify as verifyReproducer,
} from '../investigate/verify/verify.ts'
import { doRunsHere, type RunsOptions } from '../run/parallel/do-runs.ts'
import { WaitInterrupted } from '../run/project-turn.ts'
import { checkedAgainst, inOptions, schemas } from './options.ts'

export interface VerifyOptions {
  /** A file that `faultline save` has written. */
  readonly file: string | URL
  /** Options of the system that replace those in the file. */
  readonly systemOptions?: Readonly<Record<string, unknown>> | undefined
  /** The time limit. Default: 5 minutes. */
  readonly forMs?: number | undefined
  /** Where a failed run is stored. Default: `results/runs`. */
  readonly root?: string | undefined
  /** Ends the tries early. */
  readonly signal?: AbortSignal | undefined
  /** Consent to break a cluster that already runs. Default: false. */
  readonly yes?: boolean | undefined
}

export interface VerifyResult {
  /** Only `fixed` is a pass. */
  readonly answer: Answer
  /** The answer with the tries and rates behind it. */
  readonly text: string
  /** The tries that passed in a row, and how many had to. */
  readonly passes: number
  readonly needed: number
  /** The directory of the run that failed. */
  readonly dir?: string
}

const { systemOptions, durationMs: forMs, root, signal, yes } = schemas
const file = [v.union([v.string(), v.instance(URL)]), 'the path or URL of a file that `save` has written'] as const
const verifySchemas = { file, systemOptions, forMs, root, signal, yes } satisfies Record<keyof VerifyOptions, unknown>

/** Rejects with a `UsageError` for wrong input. */
export async function verify(options: VerifyOptions): Promise<VerifyResult> {
  if (!isObject(options) || options.file === undefined)
    throw new UsageError({ given: 'verify without a file', expected: file[1], type: 'verify({ file })' })
  checkedAgainst(verifySchemas, options)
  const warnings: string[] = []
  try {
    const result = await collectingWarnings(warnings, () => asOneCommand(() => verifyChecked(options)))
    return { ...result, text: escapeWorkflowCommands([result.text, ...[...new Set(warnings)].map(masked)].join('\n')) }
  } catch (error) {
    if (error instanceof WaitInterrupted) throw error.asUsage()
    throw error instanceof UsageError ? inOptions(error) : error
  }
}

async function verifyChecked(options: VerifyOptions): Promise<VerifyResult> {
  const { file, root = defaultRoot, signal = new AbortController().signal, yes = false } = options
  const reproducer = readReproducer(typeof file === 'string' ? file : fileURLToPath(file))
  const doRuns = (runs: RunsOptions) => doRunsHere({ ...runs, consent: { isLibrary: true, mayTouch: yes } })
  const verification = await verifyReproducer(reproducer, {
    trials: { root, signal, doRuns },
    set: storedOptions(options.systemOptions ?? {}),
    nearby: nearbyCount(reproducer),
    forMs: options.forMs ?? usualVerifyMs,
  })
  return verifyResultOf(reproducer, verification)
}

/** `faultline verify --json` prints the same. */
export function verifyResultOf(reproducer: Reproducer, verification: Verification): VerifyResult {
  const { answer, passes, needed, failure } = verification
  const { dir } = failure?.run ?? {}
  return { answer, text: verificationText(reproducer, verification), passes, needed, ...(dir && { dir }) }
}
