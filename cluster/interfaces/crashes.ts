/** Finds the deaths of nodes that the system is to blame for, and names them. */
import type { MemberState } from './members.ts'
import type { NodeId } from './system.ts'
import type { SystemEvent } from './system-event.ts'

export type Death = Extract<SystemEvent, { type: 'node-dead' }>

/**
 * The deaths that the tester did not cause. With `mayExitIfRemoved`, a node may exit after its removal, as those of etcd
 * do, but it must not panic. The proof of that removal may come after the exit.
 */
export function crashesIn(events: readonly SystemEvent[], { mayExitIfRemoved = true } = {}): Death[] {
  const states = new Map<NodeId, MemberState>()
  const crashes = new Set<Death>()
  /** The exits of nodes whose removal was requested, and is neither proven nor refused yet. */
  const uncertain = new Set<Death>()
  for (const event of events) {
    if (event.type === 'member' && mayExitIfRemoved) {
      states.set(event.node, event.state)
      for (const death of uncertain) {
        if (death.node !== event.node || event.state === 'leaving') continue
        uncertain.delete(death)
        if (event.state === 'removed') crashes.delete(death)
      }
    }
    if (event.type !== 'node-dead' || event.wanted) continue
    const state = isProgramError(event) || event.cause === 'runaway' ? undefined : states.get(event.node)
    if (state !== 'removed') crashes.add(event)
    if (state === 'leaving') uncertain.add(event)
  }
  return [...crashes]
}

/** Notes for the outcome of a run. The tester cannot tell whether a joining node gave up on purpose, or failed. */
export function joinNotes(events: readonly SystemEvent[]): string[] {
  const exits = events.flatMap((event) => (event.type === 'node-dead' && event.wasJoining ? event : []))
  const notes = exits.map(
    ({ how, node }) => `${node}: ${how}. This does not count as a crash. See its log for the reason`,
  )
  return [...new Set(notes)]
}

/** Whether a process died in a way that no program chooses: by a failed assertion, a null pointer or the like. */
export function isDefect({ errorKind, signal = '' }: Pick<Death, 'errorKind' | 'signal'>): boolean {
  return errorKind === 'defect' || ['SIGSEGV', 'SIGABRT', 'SIGBUS', 'SIGILL', 'SIGFPE'].includes(signal)
}

/** Whether a death is a crash even if the node was allowed to exit. */
export function isProgramError(death: Pick<Death, 'errorKind' | 'signal'>): boolean {
  return isDefect(death) || death.errorKind === 'panic'
}

/** A node has crashed before the clients began. The system is to blame, and not its setup. */
export class CrashAtStart extends Error {}

/** Errors that a wrong command, address or directory causes. */
const setupErrors =
  /E(ADDR\w+|ACCES|PERM|NOENT|NOSPC|MFILE|NOTFOUND|AI_AGAIN|CONNREFUSED|\w+UNREACH)\b|fetch failed|address already in use|assign requested address|permission denied|no such (file|host)|no space left|connection refused|unreachable network|network is unreachable|UnknownHost|(cannot find|no) (module|package)|ClassNotFound|NoClassDef|ImportError/i

/**
 * Whether a death during the start of the system is a crash. A wrong flag can cause nearly any error, so the command must
 * have proven itself: the node had been ready, or it shows a defect after another node had been ready.
 */
export function isCrashAtStart(death: Omit<Death, 'timeUs'>, readyNodes: ReadonlySet<NodeId>): boolean {
  if (setupErrors.test(death.error ?? '')) return false
  if (readyNodes.has(death.node)) return death.error !== undefined || isDefect(death)
  return readyNodes.size > 0 && isDefect(death)
}

type Named = Pick<Death, 'how' | 'error' | 'errorKind' | 'frame' | 'caller' | 'exitCode' | 'signal'>

/**
 * The error and the top frame of a crash, without the parts that differ between runs, nodes and builds. An error of a
 * library is named after its caller in the store: `Error in notifyPeer`. One missing `catch` lets through errors of many
 * types and texts, so the name has neither. Only a defect or a panic keeps its type.
 */
export function crashName(death: Named): string {
  const { caller, error, errorKind } = death
  if (caller === undefined || error === undefined) return nameByTopFrame(death)
  const type = errorKind === 'exception' ? 'Error' : withoutData(error.replace(/(:| \[).*/, ''))
  return `${type} in ${functionIn(caller)}`
}

/** The error of a library also gets this name if its stack has no frame of the store. */
export function nameByTopFrame({ error, exitCode, frame, how, signal }: Named): string {
  if (error === undefined) return signal ?? (exitCode === undefined ? withoutData(how) : `exit ${exitCode}`)
  return frame === undefined ? withoutData(error) : `${withoutData(error)} in ${functionIn(frame)}`
}

/** The file stands for an anonymous function. */
function functionIn(frame: string): string {
  return frame.replace(/ \(.*\)$|:\d+$/, '')
}

const maxNameLength = 120

function withoutData(error: string): string {
  return error
    .replace(/\b\w+:\/\/\S+|(?<![\w.])\.{0,2}\/[^\s'":,)]+/g, 'PATH')
    .replace(/"[^"]*"|\{(?!env\.).*\}|(?<=\s)\[[^A-Za-z]*\]/g, '…')
    .replace(/\b\d{4}-\d\d-\d\dT[\d:.]+Z?/g, 'N')
    .replace(/\b(0x)?[\da-f-]*\d[\da-f-]*\b|\b(?=[a-z]*\d[a-z]+\d)\w{8,}\b/gi, 'N')
    .replace(/(\b\d[\d.]*[a-zµ]*|\d+\b)/g, 'N')
    .replace(/N([.:, ]+N)+\b/g, 'N')
    .slice(0, maxNameLength)
    .toWellFormed()
    .trim()
}

/** The exit of a process with its error, for readers. */
export function crashText({ caller, error, frame, how }: Named): string {
  if (error === undefined) return how
  const text =
    frame === undefined ? error : `${error}, at ${frame}${caller === undefined ? '' : `, called from ${caller}`}`
  // biome-ignore lint/plugin: looks for the node's own error, to print it only once
  return how.includes(error) ? text : `${how}; ${text}`
}

/** Whether one of the strings of `expectedCrashes` occurs in a name of a crash or in its error. */
export function isListed(death: Named, expected: readonly string[]): boolean {
  const texts = [crashName(death), nameByTopFrame(death), death.error]
  return expected.some((part) => texts.some((text) => text?.includes(part)))
}

/** The exits of removed nodes with an error code, but without a panic in their logs. They are no crashes. */
export function failedExitsIn(events: readonly SystemEvent[]): Death[] {
  const crashes = crashesIn(events)
  const deaths = crashesIn(events, { mayExitIfRemoved: false })
  return deaths.filter((death) => !crashes.includes(death) && death.exitCode !== 0)
}
