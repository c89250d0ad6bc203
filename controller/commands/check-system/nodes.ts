/** Reports what the judge of runs says about the nodes during `check-system`, and what they keep logging. */
import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs'
import { crashesIn, crashName, crashText, type Death } from '../../../cluster/interfaces/crashes.ts'
import type { System } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { commonError, errorIn, patternOf } from '../../../results/analysis/origin/clues/log-lines.ts'
import { count, plural } from '../../../results/format/figures.ts'
import { isProblem, type Reason } from '../../../results/store/problems.ts'
import { nodeReasonsOf } from '../../run/judge/checks.ts'
import { expectedCrashes } from '../../run/judge/crashes.ts'

export interface NodeFailure extends Reason {
  /** The fault that had last started the crashed node again. */
  readonly fault?: 'kill' | 'restart'
}

const maxLogBytes = 1_000_000

export class NodeJudge {
  readonly #events: readonly SystemEvent[]
  readonly #mayExitIfRemoved: boolean | undefined
  readonly #system: Pick<System, 'protectionError'>
  readonly #taken = new Set<Death | string>()

  /** The list of events grows. */
  constructor(
    events: readonly SystemEvent[],
    { isBlackBox }: { readonly isBlackBox?: boolean },
    system: Pick<System, 'protectionError'> = {},
  ) {
    this.#system = system
    this.#events = events
    this.#mayExitIfRemoved = isBlackBox
  }

  /** Whether a run with the events so far would have failed. */
  get hasFailed(): boolean {
    return nodeReasonsOf(this.#result()).length > 0
  }

  /** The failures that no earlier call has returned. */
  take(): NodeFailure[] {
    const all = this.#result()
    const crashes = all.crashes.filter((each) => !this.#taken.has(each))
    const harness = all.harness.filter((each) => !this.#taken.has(each))
    for (const each of [...crashes, ...harness]) this.#taken.add(each)
    const protectionError = crashes.length > 0 ? this.#system.protectionError?.([]) : undefined
    return nodeReasonsOf({ ...all, crashes, harness, ...(protectionError && { protectionError }) }).flatMap((reason) =>
      isProblem(reason)
        ? crashes
            .filter((death) => crashName(death) === reason.name)
            .map((death) => ({ ...reason, ...described(death, this.#events) }))
        : reason,
    )
  }

  notes(): string[] {
    return expectedCrashes(this.#events).map(({ name, same }) => {
      const nodes = [...new Set(same.map(({ node }) => node))].join(', ')
      return `${plural(same.length, 'exit')} of ${nodes} matched \`expectedCrashes\`: ${name}`
    })
  }

  #result() {
    const events = this.#events
    const crashes = crashesIn(events, { mayExitIfRemoved: this.#mayExitIfRemoved })
    return {
      events,
      crashes,
      evidence: [],
      harness: events.flatMap((each) => (each.type === 'harness' ? each.what : [])),
    }
  }
}

/** The two errors that each node has repeated most, on lines that begin with a newline. */
export function repeatedErrors(system: Pick<System, 'logs'>): string {
  const lines = Object.entries(system.logs()).flatMap(([node, file]) => {
    // The last lines come first, because a traceback ends with its exception.
    const logged = endOf(file)
      .split('\n')
      .reverse()
      .map((text) => ({ node, text, timeUs: 0 }))
    const first = commonError(logged, { nodes: [node], toUs: 0 })
    if (first === undefined) return []
    // A general line may precede each exception, and be just as frequent.
    const pattern = patternOf(first.text)
    const others = logged.filter(({ text }) => patternOf(errorIn(text) ?? '') !== pattern)
    return [first, commonError(others, { nodes: [node], toUs: 0 }) ?? []].flat()
  })
  return lines.map((line) => `\n  ${line.node} has logged ${count(line.count)} times: ${line.text}`).join('')
}

/** Names what had happened to this node. The step in which a crash is noticed may have hit only other nodes. */
function described(death: Death, events: readonly SystemEvent[]): Pick<NodeFailure, 'cause' | 'fault'> {
  const { logEnd, node } = death
  const before = events.slice(0, events.indexOf(death))
  const own = before.findLast((event) => incidentOf(event, death) !== undefined)
  const pause = before.findLast(({ type }) => type === 'node-paused' || type === 'node-resumed' || type === 'node-dead')
  const when = [
    death.stop ? ' while it was shutting down' : own && ` ${incidentOf(own, death)}`,
    pause?.type === 'node-paused' && ` while ${pause.node} was paused`,
  ]
    .filter(Boolean)
    .join(',')
  const log = logEnd ? `. Its log ends with:\n${logEnd}` : ''
  const fault = death.stop ? 'restart' : own?.type === 'node-dead' && (own.stop ? 'restart' : 'kill')
  return { cause: `${node} crashed (${crashText(death)})${when}${log}`, ...(fault && { fault }) }
}

function incidentOf(event: SystemEvent, { node }: Death): string | undefined {
  if ('link' in event && [event.link.from, event.link.to].includes(node)) {
    if (event.type === 'link-cut') return 'while its connections were cut'
    if (event.type === 'link-healed') return 'after its connections were cut and healed'
  }
  if (!('node' in event) || event.node !== node) return undefined
  if (event.type === 'node-resumed') return 'after it was paused and resumed'
  if (event.type !== 'node-dead' || !event.wanted || event.isExpected || event.wasJoining) return undefined
  return `after it was ${event.stop ? 'shut down' : 'killed'} and started again`
}

function endOf(file: string): string {
  if (!existsSync(file)) return ''
  const fd = openSync(file, 'r')
  try {
    const buffer = Buffer.alloc(maxLogBytes)
    const length = readSync(fd, buffer, 0, maxLogBytes, Math.max(0, fstatSync(fd).size - maxLogBytes))
    return buffer.toString('utf8', 0, length)
  } finally {
    closeSync(fd)
  }
}
