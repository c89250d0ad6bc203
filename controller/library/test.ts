/** `test`: runs `faultline test` once. It uses a new process, so it sees each edit since the last test. */
import { fileURLToPath } from 'node:url'
import * as v from 'valibot'
import { execa } from '../../cluster/base/lazy-packages.ts'
import { packageRoot } from '../../cluster/base/package-root.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import type { TestResult } from '../campaign/test-result.ts'
import type { JsonError } from '../terminal/json-output.ts'
import { checkedAgainst, schemas } from './options.ts'

export interface TestOptions {
  /** The file of a definition, or the name of a built-in system. Default: the one that was tested last, or the only one. */
  readonly system?: string | URL | undefined
  readonly systemOptions?: Readonly<Record<string, unknown>> | undefined
  /** The time of a random search after the suite. Default: there is none. */
  readonly forMs?: number | undefined
  /** The number of runs at once. Default: as many as the machine carries. */
  readonly jobs?: number | undefined
  /** The directory of the runs and findings. Default: `results/runs`. */
  readonly root?: string | undefined
  /** Ends the test early. Its outcome is then `undecided`, unless it has failed. */
  readonly signal?: AbortSignal | undefined
  /** Consent to break a cluster that already runs. Default: false. */
  readonly yes?: boolean | undefined
}

const { systemOptions, durationMs: forMs, root, signal, yes } = schemas
const system = [v.union([v.string(), v.instance(URL)]), 'the path or URL of a definition, or a name'] as const
const jobs = [v.pipe(v.number(), v.integer(), v.minValue(1)), 'a whole number of at least 1'] as const
const testSchemas = { system, systemOptions, forMs, jobs, root, signal, yes } satisfies Record<
  keyof TestOptions,
  unknown
>

/** Rejects with a `UsageError` for wrong input, and with the reason of the signal if that ends the process while it starts. */
export async function test(options: TestOptions = {}): Promise<TestResult> {
  checkedAgainst(testSchemas, options)
  const { stdout, stderr } = await execa(new URL('controller/launch.js', packageRoot), argumentsOf(options), {
    node: true,
    nodeOptions: [],
    stdin: 'ignore',
    reject: false,
    forceKillAfterDelay: false,
    ...(options.signal && { cancelSignal: options.signal }),
  })
  if (stdout === '')
    throw options.signal?.aborted ? options.signal.reason : new Error(`faultline test failed:\n${stderr}`)
  const result: TestResult | { readonly error: JsonError } = JSON.parse(stdout)
  if (!('error' in result)) return result
  const { error } = result
  if ('message' in error) throw new Error(`faultline test failed: ${error.message}`)
  throw new UsageError({ given: error.given, expected: error.expected, type: error.try })
}

function argumentsOf({ forMs, jobs, root, system, systemOptions = {}, yes }: TestOptions): string[] {
  return [
    'test',
    '--json',
    ...(system === undefined ? [] : [`--system=${typeof system === 'string' ? system : fileURLToPath(system)}`]),
    ...Object.entries(systemOptions).map(([name, value]) => `--set=${name}=${value}`),
    ...(forMs === undefined ? [] : [`--for=${forMs}ms`]),
    ...(jobs === undefined ? [] : [`--jobs=${jobs}`]),
    ...(root === undefined ? [] : [`--root=${root}`]),
    ...(yes ? ['--yes'] : []),
  ]
}
