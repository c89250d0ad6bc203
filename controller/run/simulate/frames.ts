/** The messages between the tester and its simulating process. Each is a length, followed by a serialized value. */
import { deserialize, serialize } from 'node:v8'
import type { UsageFacts } from '../../../cluster/base/usage.ts'
import type { EndlessLoop, Refusal } from '../../../cluster/interfaces/runtime.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { RunWait } from '../../../nemesis/recovery/run-wait.ts'
import type { Experiment, ProbeFacts } from '../probe/facts.ts'
import type { SimulatedRun, SimulateOptions } from './simulate-here.ts'

/** The options of a simulation that are plain data. */
type Settings = Pick<
  SimulateOptions,
  | 'ending'
  | 'cutoff'
  | 'isStored'
  | 'keepsMessages'
  | 'keepsMessagesAt'
  | 'takesStacks'
  | 'coversFunctions'
  | 'inspect'
  | 'locates'
>

export interface Job extends Settings {
  readonly plan: Plan
  /** Whether a `Notice` of a failure may precede the response. */
  readonly announcesFailure: boolean
  /** Whether the response has `observed`. */
  readonly isObserved: boolean
  /** The endless loops that earlier runs have found. */
  readonly knownLoops: readonly EndlessLoop[]
}

/** The descriptors of the simulating process for these messages, and for the thread of its watchdog. */
export const [channelFd, watchdogFd] = [3, 4]

export type Request = Job | ({ readonly experiment: Experiment } & Pick<Job, 'knownLoops'>)

export type ObserverCall =
  { readonly trace: readonly [timeUs: number, node: string, what: string] } | { readonly event: SystemEvent }

export type Response =
  /** After the last run, the process exits to free its memory. */
  | {
      readonly run: SimulatedRun
      readonly observed: readonly ObserverCall[]
      readonly isLast: boolean
      readonly loop?: EndlessLoop | undefined
    }
  | { readonly result: ProbeFacts; readonly isLast: boolean; readonly loop?: EndlessLoop | undefined }
  | { readonly refusal: string; readonly facts?: Omit<Refusal, 'why'> }
  | { readonly usage: UsageFacts }

/** Describes the first failure of a run that is still in progress, or says what it waits for from now on. */
export type Notice = { readonly failure: string } | { readonly wait: RunWait | undefined }

/** Whether the process exits after this response. */
export function isLast(response: Response): boolean {
  return 'isLast' in response ? response.isLast : 'refusal' in response || 'usage' in response
}

const headerBytes = 4

export function frameOf(message: Request | Response | Notice): Uint8Array {
  const body = serialize(message)
  const header = Buffer.alloc(headerBytes)
  header.writeUInt32BE(body.length)
  return Buffer.concat([header, body])
}

/** Returns a function that takes the chunks of a stream, and returns the messages that each one completes. */
export function frameReader<Message>(): (chunk: Uint8Array) => Message[] {
  let chunks: Uint8Array[] = []
  let bytes = 0
  return (chunk) => {
    chunks.push(chunk)
    bytes += chunk.length
    const messages: Message[] = []
    while (bytes >= headerBytes) {
      const end = headerBytes + Buffer.concat(chunks, headerBytes).readUInt32BE()
      if (bytes < end) break
      const all = Buffer.concat(chunks)
      messages.push(deserialize(all.subarray(headerBytes, end)))
      chunks = [Buffer.from(all.subarray(end))]
      bytes -= end
    }
    return messages
  }
}
