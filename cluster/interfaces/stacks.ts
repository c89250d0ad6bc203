/** Where the user's code was when a simulated node sent, wrote or died. Times are on the simulation's clock. */
import type { DiskHit } from './disk.ts'

export interface SourceLine {
  /** The name of the line's function. Absent if the function is anonymous. */
  readonly name?: string | undefined
  readonly file: string
  readonly line: number
}

/** The innermost frames of the user's own files, through source maps. It is never empty. */
export type Stack = readonly SourceLine[]

export interface Stacks {
  /** Must be called while the wire reports this message as sent. `order` is that of the program's call on the tape. */
  ofMessage(id: number): { readonly stack: Stack | undefined; readonly order: number } | undefined
  /** The response of a node that reached a client at this time. */
  ofResponse(node: string, timeUs: number): Stack | undefined
  ofDeath(node: string, timeUs: number): LastWork | undefined
  ofHit(hit: DiskHit & { readonly node: string; readonly timeUs: number }): StruckCall | undefined
}

/** A disk call that a fault has struck, and what its process did about that. Each part is absent if it is not known. */
export interface StruckCall {
  /** Its place among the instants of the tape. */
  readonly order: number
  readonly stack?: Stack | undefined
  /** The program got the error as an exception, and not from a promise, a callback or a result. */
  readonly isThrown?: true
  /** The `catch` that got the error, or the `await` or `.catch` at which its rejection stopped. */
  readonly caught?: SourceLine
  /**
   * What became of the bytes that a short write left out. `failed`: the attempt to write them got the error that the other
   * fields describe. `truncated`: the process removed the part that was written.
   */
  readonly rest?: 'omitted' | 'written' | 'failed' | 'truncated'
}

/** An action of a node that the tester has seen. */
export type Act = { readonly node: string; readonly timeUs: number } & (
  | { readonly type: 'message'; readonly to: string }
  /** A response has the time at which it reached its client. */
  | { readonly type: 'response' | 'crash' }
)

/** One callback of a node's event loop. Several may run at the same time, such as after a pause. */
export interface Callback {
  readonly timeUs: number
  /** Counted within its process. */
  readonly number: number
}

/** What a node was doing when it died. Each part is absent if it is not known. */
export interface LastWork {
  /** Where its uncaught error was made, or where it exited. */
  readonly crash?: Stack | undefined
  readonly input?: Input | undefined
  /** The disk call at which a fault has killed it. */
  readonly call?: Stack | undefined
}

/** The bytes that the crashing callback had read, or the callback that began its work. */
export interface Input {
  /** The messages of another node that they completed. */
  readonly messageIds: readonly number[]
  /** The method and path of a client's request over HTTP. */
  readonly request?: string | undefined
}

/** `save (src/store.js:12)`. */
export function sourceText({ name, file, line }: SourceLine): string {
  return name === undefined ? `${file}:${line}` : `${name} (${file}:${line})`
}

/** `reply (src/http.js:8) ← onRead (src/store.js:40)`. Each function was called by the next. */
export function stackText(stack: Stack): string {
  return stack.map(sourceText).join(' ← ')
}
