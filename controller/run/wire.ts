/** Connects the traffic between the nodes of a run, real or simulated, to the recorder and the audit of its messages. */

import assert from 'node:assert/strict'
import type { Stacks } from '../../cluster/interfaces/stacks.ts'
import type { NodeMessage, System } from '../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import type { SystemKind } from '../../cluster/interfaces/system-kind.ts'
import { type NodeTape, since, type Tape } from '../../cluster/interfaces/tape.ts'
import type { Gap, Wire, WireListener } from '../../cluster/interfaces/wire.ts'
import { MessageAudit } from '../../cluster/messages/audit/audit.ts'
import { decodingTap } from '../../cluster/messages/decode/tap.ts'
import { Batches } from '../../cluster/messages/raft/batches.ts'
import { Participants } from '../../cluster/messages/raft/participants.ts'
import { RaftReader } from '../../cluster/messages/raft/reader.ts'
import { MessageRecorder, type Taping } from '../../cluster/messages/record/recorder.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { failureTimes } from '../../results/headline/moments.ts'
import type { Outcome } from '../../results/store/outcome.ts'
import { endOfRun } from '../../results/store/run.ts'
import type { SessionResult } from './judge/session-result.ts'

/** `undefined` if the messages of this run are not audited. */
export function auditOf({ isAudited, system }: Plan, { audit, protocol }: SystemKind): MessageAudit | undefined {
  const isOn = protocol === 'raft' && system.nodes > 1 && (isAudited ?? audit !== false)
  return isOn ? new MessageAudit(audit || {}) : undefined
}

/** `undefined` if the messages of this run are not read as Raft. The tester knows the members of the built-in store. */
export function participantsOf({ system }: Plan, kind: SystemKind, audit?: MessageAudit): Participants | undefined {
  const isNeeded = kind.protocol === 'raft' && kind.isBlackBox && system.nodes > 1
  return audit?.participants ?? (isNeeded ? new Participants(new RaftReader(kind.audit || {})) : undefined)
}

/** Says that the audit of a real run gets no message. */
export function unrecordedWarnings({ system }: Plan, kind: SystemKind, audit: MessageAudit | undefined): string[] {
  if (audit === undefined || !kind.isUnrecorded) return []
  return [`Nothing can be audited, because the definition of ${system.name} has \`recordMessages: false\`.`]
}

export function wireTo(listener: WireListener, { audit, messageFormats }: SystemKind): Wire {
  return { listener, tap: decodingTap(listener, messageFormats, new Batches(audit || {})) }
}

interface Keeping {
  readonly keepsMessages?: boolean | undefined
}

export class RunWire {
  readonly wire: Wire
  readonly recorder: MessageRecorder
  readonly #kind: SystemKind

  constructor(kind: SystemKind, listener?: MessageAudit | Participants, taping?: Taping) {
    const recorder = new MessageRecorder(listener?.reader ?? new RaftReader(kind.audit || {}), undefined, taping)
    if (listener instanceof MessageAudit) listener.subscribe(({ quoted }) => recorder.keep(quoted))
    this.wire = wireTo(listener ? both(recorder, listener) : recorder, kind)
    this.recorder = recorder
    this.#kind = kind
  }

  /** Keeps the messages around the elections and faults of the system. */
  follow(system: System, stacks?: Stacks): void {
    this.recorder.stacks = stacks
    system.subscribe((event) => {
      this.recorder.blindSpots?.observe(event)
      if (isTurningPoint(event)) this.recorder.keepAround('event', event.timeUs)
    })
  }

  /** Assembles the tape when it is first needed, on the history's clock. */
  tape(startUs: number, ofNodes?: () => NodeTape | undefined): () => Tape {
    let tape: Tape | undefined
    const assemble = (): Tape => {
      const messages = this.recorder.tape(startUs)
      assert(messages, 'the run was not taped')
      return { ...messages, ...onHistoryClock(ofNodes?.(), startUs) }
    }
    return () => {
      tape ??= assemble()
      return tape
    }
  }

  /** The messages to store, on the history's clock. A valid run stores them on request, or for a hint that quotes some. */
  messagesOf(outcome: Outcome, result: SessionResult, startUs: number, { keepsMessages }: Keeping = {}): NodeMessage[] {
    const isQuoted = outcome.readings?.some(({ lines }) => lines.some(({ messageId }) => messageId !== undefined))
    if (outcome.outcome === 'valid' && !isQuoted && !keepsMessages) return []
    for (const timeUs of failureTimes({ outcome, events: result.events }, endOfRun(result)))
      this.recorder.keepAround('failure', startUs + timeUs)
    for (const { timeUs } of outcome.readings?.flatMap(({ lines }) => lines) ?? [])
      this.recorder.keepAround('violation', startUs + timeUs)
    return this.recorder.messages(startUs)
  }

  /** One note for each reason why messages are missing. A valid run has them only if its definition relies on messages. */
  notesOf({ outcome }: Outcome): string[] {
    const { protocol, messageFormats } = this.#kind
    if (outcome === 'valid' && protocol === undefined && messageFormats === undefined) return []
    const byReason = Map.groupBy(this.recorder.gaps, ({ why }) => why)
    return [...byReason.values()].flatMap(([first, ...others]) => (first ? [gapNote(first, others)] : []))
  }
}

function onHistoryClock(tape: NodeTape | undefined, startUs: number): NodeTape {
  return {
    exchangeOf({ node, callUs, returnUs }) {
      const found = tape?.exchangeOf({ node, callUs: startUs + callUs, returnUs: startUs + returnUs })
      return found && { ...found, received: since(startUs, found.received), responded: since(startUs, found.responded) }
    },
    disk: tape?.disk?.map((step) => ({
      ...step,
      at: since(startUs, step.at),
      ...(step.type === 'sync' && { began: since(startUs, step.began) }),
    })),
    traced: tape?.traced?.map((call) => ({ ...call, began: since(startUs, call.began), at: since(startUs, call.at) })),
  }
}

/** The recorder comes first, so that it has a message when the audit quotes it. */
function both(recorder: MessageRecorder, other: WireListener): WireListener {
  return {
    sent(message) {
      recorder.sent(message)
      other.sent(message)
    },
    delivered(message, timeUs, isHalfClosed) {
      recorder.delivered(message, timeUs, isHalfClosed)
      other.delivered(message, timeUs)
    },
    read: recorder.read,
    filtered: (...change) => recorder.filtered(...change),
    lost: (...loss) => recorder.lost(...loss),
    rejected: (rejection) => recorder.rejected(rejection),
    abandoned: (message, timeUs) => other.abandoned?.(message, timeUs),
    gap(gap) {
      recorder.gap(gap)
      other.gap(gap)
    },
  }
}

function isTurningPoint(event: SystemEvent): boolean {
  if (event.type !== 'trace') return true
  return event.event.type === 'role' && event.event.role === 'leader'
}

function gapNote({ from, to, why, detail }: Gap, others: readonly Gap[]): string {
  const isOneLink = others.every((gap) => gap.from === from && gap.to === to)
  const which = isOneLink ? `some messages from ${from} to ${to}` : 'some messages between the nodes'
  const reason = detail === undefined ? '' : `, because ${detail}`
  const advice = why === 'undecodable' ? ' (see docs/audit.md#formats)' : ''
  return `${which} were not ${why === 'not-captured' ? 'recorded' : 'decoded'}${reason}${advice}`
}
