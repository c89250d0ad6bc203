/** `faultline audit`: checks Raft's invariants in traces and logs of any system, and says what their lines show. */
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { styleText } from 'node:util'
import { Command, InvalidArgumentError, Option } from 'commander'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { AuditResult } from '../../../cluster/interfaces/system.ts'
import {
  type AuditedFiles,
  auditOf,
  type LineReader,
  logEvent,
  readTraceFiles,
  readTraces,
  TraceError,
} from '../../../cluster/raft-kv/index.ts'
import { nodeNames } from '../../../nemesis/plan/plan.ts'
import { isRunOrFinding, resolveRunOrFinding } from '../../../results/findings/resolve.ts'
import { moment } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { reasonOf } from '../../../results/store/disk.ts'
import { readSmallFiles } from '../../../results/store/load.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { defaultRoot } from '../../../results/store/run.ts'
import { hintLines } from '../../../results/text/run/audit.ts'

interface AuditOptions {
  readonly logEvent: readonly LineReader[]
  readonly root: string
}

const formatsPage = 'docs/traces.md'

export function auditCommand(print: (text: string) => void = console.log): Command {
  return new Command('audit')
    .description(
      "Check Raft's invariants in the traces or logs of any Raft implementation, and diagnose common mistakes.",
    )
    .argument(
      '<file...>',
      `one trace (${formatsPage}) or log of etcd or hashicorp/raft per node; or a run or a finding`,
    )
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .addOption(
      new Option(
        '--log-event <name=pattern>',
        `regular expression that finds an event in your own log format; repeatable, see ${formatsPage}`,
      )
        .argParser(logEventOption)
        .default([], 'none'),
    )
    .action((files: readonly string[], options: AuditOptions) => {
      const audited = read(files, options)
      const result = auditOf(audited.events).result(audited.events[0]?.timeUs)
      print(textOf(audited, result))
      process.exitCode = outcomes[result.invariant ? 'invariant' : audited.lacksEvents ? 'unknown' : 'valid'].exitCode
    })
}

/** Adds `name=pattern` to the earlier ones. */
function logEventOption(text: string, before: readonly LineReader[]): readonly LineReader[] {
  const [name = ''] = text.split('=', 1)
  try {
    return [...before, logEvent(name, new RegExp(text.slice(name.length + 1)))]
  } catch (error) {
    throw new InvalidArgumentError(`${reasonOf(error)}.`)
  }
}

function read(files: readonly string[], { logEvent: logEvents, root }: AuditOptions): AuditedFiles {
  const usage = {
    expected: `traces, logs of etcd or hashicorp/raft, or patterns that find the events in other logs (${formatsPage})`,
    type: "npx faultline audit --log-event 'leader-elected=became leader at term (?<term>\\d+)' n1.log n2.log n3.log",
  }
  let audited: AuditedFiles
  try {
    const [first = ''] = files
    const found = statSync(first, { throwIfNoEntry: false })
    const isRun = files.length === 1 && (found?.isDirectory() ?? isRunOrFinding(root, first))
    audited = isRun
      ? eventsOfRun(found ? first : resolveRunOrFinding(root, first).dir, logEvents)
      : readTraceFiles(files, logEvents)
  } catch (error) {
    const isUsers = error instanceof TraceError || (error instanceof Error && 'code' in error)
    if (isUsers) throw new UsageError({ given: reasonOf(error), ...usage })
    throw error
  }
  if (audited.events.length > 0) return audited
  const causes = audited.notes.slice(0, 3).map((note) => ` ${note}`)
  const given = `${files.join(' ')}, with no Raft events.${causes.join('')}`
  throw new UsageError({ given: given.slice(0, -1), ...usage })
}

/** Reads the traces of our own nodes, or else the log of each node. */
function eventsOfRun(dir: string, logEvents: readonly LineReader[]): AuditedFiles {
  const logs = join(dir, 'logs')
  const traced = readTraces(logs)
  if (traced.events.length > 0) return traced
  const paths = nodeNames(readSmallFiles(dir).plan.system).map((node) => join(logs, `${node}.log`))
  return readTraceFiles(paths.filter(existsSync), logEvents)
}

function textOf({ events, notes, lacksEvents }: AuditedFiles, result: AuditResult): string {
  const nodes = new Set(events.map(({ node }) => node))
  const hasEntries = events.some(({ event }) => event.type === 'append')
  const { invariant } = result
  return [
    ...(invariant === undefined
      ? [
          lacksEvents
            ? 'Undecided: some events or files could not be read. The others violate no invariant.'
            : 'No Raft invariant was violated.',
        ]
      : [
          styleText('red', 'INVARIANT'),
          visible(`The Raft invariant ${invariant.name} broke at ${moment(invariant.timeUs)}. ${invariant.sentence}.`),
        ]),
    ...hintLines(result).map(visible),
    '',
    visible(`Read ${events.length} ${events.length === 1 ? 'event' : 'events'} from ${[...nodes].sort().join(', ')}.`),
    ...notes.map(visible),
    ...(hasEntries
      ? []
      : ['These files do not show which entries the nodes have, so only terms, votes and elections were checked.']),
  ].join('\n')
}
