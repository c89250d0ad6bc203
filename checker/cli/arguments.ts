/** The arguments of the command line, and the text that explains them. */
import { parseArgs } from 'node:util'
import type { ReadOptions } from '../base/history/history.ts'
import type { KvValue } from '../base/history/kv-operations.ts'
import { type IsolationLevel, isolationLevels } from '../base/object-model.ts'
import { readDuration } from '../base/text/duration.ts'
import { type FormatName, formats } from '../formats/guess.ts'
import { entriesIn, meanings, problemWith } from '../formats/recorded/mapping/entries.ts'
import { FormatError } from '../formats/text/text.ts'
import { readScalar } from '../formats/text/value-reader.ts'
import { type WriterName, writers } from '../formats/write.ts'
import { models, objects } from '../models/index.ts'
import type { CheckHistoryOptions } from './check-history.ts'

export interface Arguments {
  readonly files: readonly string[]
  readonly format: FormatName | undefined
  readonly reading: ReadOptions
  /** The file of the user's function that converts records. */
  readonly reader: string | undefined
  /** Includes the name or the file of the model. */
  readonly checking: CheckHistoryOptions
  readonly isJson: boolean
  readonly page: string | undefined
  readonly convertTo: WriterName | undefined
  /** Sentences about values that are valid, but probably mistakes. */
  readonly hints: readonly string[]
}

/** Thrown for a mistake in the arguments. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
}

/** Returns 'help' or 'version' if that option is given. Throws a `UsageError`. */
export function readArguments(given: readonly string[]): Arguments | 'help' | 'version' {
  const { values, positionals } = parsed(given)
  if (values.help) return 'help'
  if (values.version) return 'version'
  if (positionals.length === 0) throw new UsageError('no file was given; see --help')
  if (values.html !== undefined && positionals.length > 1) throw new UsageError('--html takes one file at a time')
  if (values.convert !== undefined) {
    if (positionals.length > 1) throw new UsageError('--convert takes one file at a time')
    const other = checkOnly.find((name) => values[name] !== undefined)
    if (other !== undefined)
      throw new UsageError(`--${other} has no effect with --convert, which only converts; omit one of them`)
  }
  const unseenAfter = toDuration('--unseen-after', values['unseen-after'], 180)
  const timeLimit = toDuration('--time-limit', values['time-limit'], 3600)
  return {
    files: positionals,
    format: oneOf('--format', formats, values.format),
    reader: values.reader,
    reading: {
      nilReadsMatchAnything: values['nil-reads-match-anything'] ?? false,
      ...(values.independent === undefined ? {} : { independent: values.independent }),
      ...(values['adds-return-sums'] === undefined ? {} : { addsReturnSums: values['adds-return-sums'] }),
      ...(values['separate-operations'] ? { separateOperations: true } : {}),
      ...(values['key-field'] === undefined ? {} : { keyField: values['key-field'] }),
      ...(values['ignore-field'] === undefined ? {} : { ignoredFields: values['ignore-field'] }),
      ...(values.fields === undefined ? {} : { fields: toFields(values.fields.join()) }),
    },
    checking: {
      model: values.model,
      initial: values.initial === undefined ? undefined : toValue(values.initial),
      isolation: values.isolation === undefined ? undefined : toIsolation(values.isolation),
      logRules: {
        ...(values['real-time-order'] === undefined ? {} : { realTimeOrder: values['real-time-order'] }),
        ...(values['allow-duplicates'] === undefined ? {} : { allowDuplicates: values['allow-duplicates'] }),
        ...(unseenAfter && { unseenAfterMs: unseenAfter.timeMs }),
      },
      key: values.key,
      failedCasObserves: values['failed-cas-observes'] ?? false,
      maxConfigurations: values.budget === undefined ? undefined : toBudget(values.budget),
      timeLimitMs: timeLimit?.timeMs,
      isBrief: values.brief ?? false,
    },
    isJson: values.json ?? false,
    page: values.html,
    convertTo: oneOf('--convert', writers, values.convert),
    hints: [unseenAfter, timeLimit].flatMap((each) => each?.hint ?? []),
  }
}

/** Options that have no effect with `--convert`. */
const checkOnly = [
  'model',
  'initial',
  'isolation',
  'real-time-order',
  'allow-duplicates',
  'unseen-after',
  'key',
  'failed-cas-observes',
  'budget',
  'time-limit',
  'brief',
  'json',
  'html',
] as const

function parsed(given: readonly string[]) {
  try {
    return parseArgs({
      args: [...given],
      allowPositionals: true,
      allowNegative: true,
      options: {
        format: { type: 'string' },
        model: { type: 'string' },
        initial: { type: 'string' },
        isolation: { type: 'string' },
        'real-time-order': { type: 'boolean' },
        'allow-duplicates': { type: 'boolean' },
        'unseen-after': { type: 'string' },
        key: { type: 'string' },
        'key-field': { type: 'string' },
        'ignore-field': { type: 'string', multiple: true },
        fields: { type: 'string', multiple: true },
        reader: { type: 'string' },
        independent: { type: 'boolean' },
        'separate-operations': { type: 'boolean' },
        'adds-return-sums': { type: 'boolean' },
        'nil-reads-match-anything': { type: 'boolean' },
        'failed-cas-observes': { type: 'boolean' },
        budget: { type: 'string' },
        'time-limit': { type: 'string' },
        brief: { type: 'boolean' },
        json: { type: 'boolean' },
        html: { type: 'string' },
        convert: { type: 'string' },
        help: { type: 'boolean', short: 'h' },
        version: { type: 'boolean' },
      },
    })
  } catch (cause) {
    throw new UsageError(cause instanceof Error ? cause.message : String(cause), { cause })
  }
}

function oneOf<Name extends string>(
  option: string,
  known: Readonly<Record<Name, unknown>>,
  name: string | undefined,
): Name | undefined {
  if (name === undefined || isKeyOf(known, name)) return name
  throw new UsageError(`${option} ${name}: unknown format; expected one of ${Object.keys(known).join(', ')}`)
}

function isKeyOf<Name extends string>(known: Readonly<Record<Name, unknown>>, name: string): name is Name {
  return Object.hasOwn(known, name)
}

/** Reads `client=worker,end=+took`. */
function toFields(text: string): Readonly<Record<string, string>> {
  const entries = entriesIn(text)
  const problem = problemWith(entries)
  if (problem !== undefined) throw new UsageError(`--fields ${text}: ${problem}`)
  return Object.fromEntries(entries)
}

function toBudget(text: string): number {
  const budget = Number(text)
  if (/^\d+$/.test(text) && Number.isSafeInteger(budget)) return budget
  throw new UsageError(`--budget ${text}: expected a whole number of at least 0`)
}

function toDuration(
  option: string,
  text: string | undefined,
  plausibleS: number,
): { readonly timeMs: number; readonly hint: string | undefined } | undefined {
  if (text === undefined) return undefined
  const { value = 0, hint } = readDuration(text, { unit: 's', plausible: plausibleS }) ?? {}
  if (value > 0) return { timeMs: value * 1000, hint: hint && `${option} ${hint}` }
  throw new UsageError(
    `${option} ${text}: expected a number of seconds greater than 0, or a number with ms, s, m, h or d`,
  )
}

function toIsolation(text: string): IsolationLevel {
  const level = isolationLevels.find((each) => each === text)
  if (level !== undefined) return level
  throw new UsageError(`--isolation ${text}: expected one of ${isolationLevels.join(', ')}`)
}

function toValue(text: string): KvValue {
  // A shell removes the quotes of --initial "seed".
  if (/^(?!(?:true|false|null|nil|none|nan|infinity|undefined)\s*$)\p{L}/iu.test(text)) return text
  try {
    return readScalar(text)
  } catch (cause) {
    if (!(cause instanceof FormatError)) throw cause
    throw new UsageError(`--initial ${text}: ${cause.problem}`, { cause })
  }
}

function namesOf(topic: keyof typeof meanings, start = 0, end?: number): string {
  return Object.keys(meanings[topic]).slice(start, end).join(', ')
}

/** The text of `--help`. */
export function helpFor(command: string): string {
  return `${command} FILE…: checks whether recorded histories are linearizable. FILE can be "-" for the standard input,
the folder of a run of faultline, Jepsen or Maelstrom, or a folder with one file for each client.

Input
  --format NAME       ${Object.keys(formats).join(', ')} (default: detected)
  --key-field NAME    the field that holds the key of an operation (default: key)
  --fields ENTRY,…    the mapping of a file; can be repeated. A file that needs one gets a draft, with ? for each doubtful item
                      field:NAME=ROLE     also written ROLE=NAME. NAME can be a path, such as detail.value or args.0.
                                          begin_ms gives the unit of a time (s, ms, us or ns). The roles are
                                          ${namesOf('field', 0, 15)},
                                          ${namesOf('field', 15)}
                      f:NAME=FUNCTION     a function of the model, write-if-absent, write-if-exists, head or skip
                      status:WORD=MEANING ${namesOf('status')}
                                          WORD is a status, an error, a flag such as ok:false, or a returned word.
                                          status:FUNCTION:WORD+WORD names a whole kind of response
                      result:FUNCTION=WHAT     what a change returns: ${namesOf('result')}
                      missing:FIELD=WHAT       the value of a field that a record lacks: ${namesOf('missing')}
                      zero:FUNCTION=WHAT       what the expected version 0 means: ${namesOf('zero')}
                      expected:FUNCTION:-1=WHAT the same for a negative version; expected:FUNCTION:deleted for that of a delete
                      version:deleted=WHAT     what versions do after a delete: ${namesOf('version')}
                      id:scope=WHAT            which records can be retries of one request: those of one client, or all
                      read:empty=WHAT          what a read of "" is: ${namesOf('read')}; likewise read:unwritten
                      lock:release=WHO         who may release a lock if no value names its owner: ${namesOf('lock')}
                      cell:spellings=WHAT      what "1" and 1, or the cells 1.10 and 1.1, are: ${namesOf('cell')}
  --reader FILE       a module that exports reader, a function from a record of any shape to an operation such as
                      { client, f, key, value, result, outcome, start, end }, or to undefined to skip the record
  --ignore-field NAME a field that does not change the verdict; can be repeated
  --independent       values are [key value]; --no-independent: they are not (default: detected)
  --adds-return-sums  an add returns the counter's sum; --no-adds-return-sums: it does not (default: detected)
  --separate-operations        operations that share an id, or their client and times, are not one transaction
  --nil-reads-match-anything   a read of nil matches any value, as in Knossos (default: the key was absent)
  --failed-cas-observes        a failed compare-and-set proves that the value was not the expected one
                               (default: it proves only that nothing was written)

Checks
  --model NAME|FILE   ${[...Object.keys(models), ...Object.keys(objects)].join(', ')},
                      or a module that exports model (default: chosen by the operations)
  --initial JSON      the initial value of every key, such as 0 or '""' (default: absent)
  --isolation LEVEL   the isolation level to check transactions against (default: strict-serializable):
                      ${isolationLevels.slice(0, 4).join(', ')},
                      ${isolationLevels.slice(4).join(', ')}
  --real-time-order   a log gives a higher position to a write that begins after another was acknowledged
  --allow-duplicates  a log may store a write several times, as after retries without deduplication
  --unseen-after TIME an entry of a log is unseen if the final polls waited this long for it (default: 5s)
  --key KEY           check only the operations of this key
  --budget N          stop after N search steps with the verdict unknown (default: 20 million per batch of keys)
  --time-limit TIME   stop after this time with the verdict unknown; an explanation gets as long (default: no limit)
                      TIME has a unit, as in 500ms, 30s, 10m, 2h or 1d. A bare number means seconds

Output
  --brief             print only the verdict, and do not search for its cause
  --html FILE         write a page that shows the history and the cause of the verdict
  --json              print JSON; it has a version number
  --convert NAME      print the history in another format, instead of checking it: ${Object.keys(writers).join(', ')}
  --help, --version

Exit codes: 0 valid, 1 illegal, 2 unknown (also if the history tested nothing), 254 an error in the arguments or the file,
255 an internal error; with several files, the worst code wins, in the order 1, 254, 2, 0.
`
}
