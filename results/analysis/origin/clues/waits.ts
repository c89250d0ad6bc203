/** Chooses the waits of goroutines and threads that can explain a stall, and groups them by place. */
import { readFileSync } from 'node:fs'
import { basename, isAbsolute } from 'node:path'
import { isWrapper, withoutImportPath } from '../../../../cluster/base/go-stacks.ts'
import type { SourceLine } from '../../../../cluster/interfaces/stacks.ts'
import type { NodeStacks, Waiting } from '../../../../cluster/interfaces/waiting.ts'
import type { NodeWaits, WaitPlace } from '../../../store/clues.ts'
import { nearUs, type Records } from '../../records/records.ts'
import { type Stall, stallOf } from '../../records/stalls.ts'

/** The place in the store's own code, and its caller. */
const framesOfPlace = 2
/** A working node has shorter waits all the time. */
const shortestUs = 2_000_000

interface Wait extends Omit<WaitPlace, 'count' | 'lock'> {
  readonly isInRequest: boolean
}

/** The nodes that lag come first. Empty if the failure is no stall, or if no stacks were taken. */
export function waitsOf(records: Records): NodeWaits[] {
  const { lastUs, stackSamples = [], type } = records
  if (stackSamples.length === 0) return []
  const atEnd = type === 'recovery' ? { fromUs: lastUs, toUs: lastUs, nodes: records.nodes, lagging: [] } : undefined
  const stall = stallOf(records) ?? atEnd
  const sample = atEnd ? stackSamples.at(-1) : stackSamples.find(({ timeUs }) => timeUs >= (stall?.toUs ?? 0))
  if (stall === undefined || sample === undefined) return []
  const lags = ({ node }: NodeStacks): number => Number(stall.lagging.includes(node))
  return sample.nodes
    .filter(({ node }) => stall.nodes.includes(node))
    .toSorted((a, b) => lags(b) - lags(a))
    .flatMap(({ waiting, ...facts }) => {
      const waits = waiting.flatMap((each) => waitOf(each, sample.timeUs) ?? [])
      const places = placesOf(tellingWaits(waits, facts.node, stall, records))
      return places.length === 0 ? [] : { ...facts, timeUs: sample.timeUs, places }
    })
}

/** Returns `undefined` for a short wait, one outside the store's own code, and one for the network or a timer. */
function waitOf(waiting: Waiting, timeUs: number): Wait | undefined {
  const { frames, waitedUs } = waiting
  const kind = kindOf(waiting)
  const own = frames.filter((frame) => frame.isOwn && !isWrapper(frame))
  if (kind === undefined || own.length === 0 || (waitedUs ?? Infinity) < shortestUs) return undefined
  return {
    kind,
    stack: own.slice(0, framesOfPlace).map(({ name, file, line }) => ({ name, file, line })),
    ...(waitedUs !== undefined && { sinceUs: Math.round(timeUs - waitedUs) }),
    isInRequest: frames.some(({ name = '' }) => servesRequest.test(name)),
  }
}

const servesRequest = /^net\/http\.serverHandler\.ServeHTTP$|^net\/rpc\.\(\*service\)\.call$|\.processUnaryRPC$/

/** The states of Go. Before Go 1.24, some waits of the package `sync` are only `semacquire`. */
const goStates: readonly (readonly [RegExp, WaitPlace['kind']])[] = [
  [/^sync\.(RW)?Mutex\./, 'lock'],
  [/^chan send/, 'send'],
  [/^chan receive/, 'receive'],
  [/^select$/, 'select'],
  [/^sync\.Cond\./, 'condition'],
  [/^sync\.WaitGroup\./, 'group'],
]

function kindOf({ frames, state }: Waiting): WaitPlace['kind'] | undefined {
  const calls = (pattern: RegExp): boolean => frames.some(({ name = '' }) => pattern.test(name))
  if (state === 'semacquire') {
    if (calls(/^sync\.\(\*(RW)?Mutex\)\.R?Lock$/)) return 'lock'
    return calls(/^sync\.\(\*WaitGroup\)\.Wait$/) ? 'group' : undefined
  }
  if (state === 'BLOCKED (on object monitor)') return 'lock'
  if (state === 'WAITING (parking)') {
    if (calls(/^(ReentrantLock|ReentrantReadWriteLock\$\w+)\.lock(Interruptibly)?$/)) return 'lock'
    return calls(/^\w+(Queue|Deque)\.put$/) ? 'queue' : undefined
  }
  return goStates.find(([pattern]) => pattern.test(state))?.[1]
}

/**
 * An idle loop never waits for a lock or to send, but it does wait in the other ways. Such a wait therefore counts only at
 * a stalled node, and only if it began with the stall. If its time is unknown, it must keep a request from its response.
 */
function tellingWaits(waits: readonly Wait[], node: string, stall: Stall, records: Records): Wait[] {
  const blocked = waits.filter(({ kind }) => kind === 'lock' || kind === 'send' || kind === 'queue')
  if (stall.lagging.length > 0 && !stall.lagging.includes(node)) return blocked
  const { events, operations } = records
  const served = operations.findLast(({ completion }) => completion?.type === 'ok' && completion.node === node)
  const onsetUs = Math.min(stall.fromUs, served?.completion?.timeUs ?? Infinity, earliestOf(blocked) ?? Infinity)
  const ready = events.findLast((each) => each.type === 'node-ready' && each.node === node && each.timeUs <= stall.toUs)
  const fromUs = Math.max(0, onsetUs - nearUs, ready?.timeUs ?? 0)
  const isTelling = ({ isInRequest, sinceUs }: Wait): boolean =>
    sinceUs === undefined ? isInRequest : fromUs < sinceUs && sinceUs <= (stall.fromUs + stall.toUs) / 2
  return [...new Set([...blocked, ...waits.filter(isTelling)])]
}

/** The earliest comes first. Without times, a place with a caller does, since that caller may hold the lock. */
function placesOf(waits: readonly Wait[]): WaitPlace[] {
  const groups = Map.groupBy(waits, ({ kind, stack }) => JSON.stringify([kind, stack]))
  const places = [...groups.values()].flatMap((same): WaitPlace[] => {
    const [first] = same
    if (first === undefined) return []
    const lock = first.kind === 'lock' ? lockAt(first.stack[0]) : undefined
    const sinceUs = earliestOf(same)
    return [
      {
        kind: first.kind,
        ...(lock !== undefined && { lock }),
        stack: first.stack.map(shownFrame),
        count: same.length,
        ...(sinceUs !== undefined && { sinceUs }),
      },
    ]
  })
  return places.sort(
    (a, b) => (a.sinceUs ?? 0) - (b.sinceUs ?? 0) || b.stack.length - a.stack.length || b.count - a.count,
  )
}

function earliestOf(waits: readonly Wait[]): number | undefined {
  return waits.flatMap(({ sinceUs }) => sinceUs ?? []).sort((a, b) => a - b)[0]
}

/** Directories differ between machines. */
function shownFrame({ file, line, name }: SourceLine): SourceLine {
  return { ...(name !== undefined && { name: withoutImportPath(name) }), file: basename(file), line }
}

/** `mu` for the line `n.mu.Lock()`. Returns `undefined` if the source is not at hand, or the line does not take one lock. */
function lockAt(frame: SourceLine | undefined): string | undefined {
  if (frame === undefined || !isAbsolute(frame.file)) return undefined
  try {
    const text = readFileSync(frame.file, 'utf8').split('\n')[frame.line - 1] ?? ''
    const names = [...text.replace(/\/\/.*/, '').matchAll(/(\w+(?:\.L)?)(?:\[[^\]]*\])?\.R?Lock\(\)/g)]
    return names.length === 1 ? names[0]?.[1] : undefined
  } catch {
    return undefined
  }
}
