/** Standard output and standard error, below `console`: what may pass through them, and when they have been written. */
import { StringDecoder } from 'node:string_decoder'
import { escapeWorkflowCommands } from '../../results/format/html.ts'
import { noteOutput } from './heartbeat.ts'

let isOwnCommand = false

/** Escapes the workflow commands of GitHub Actions in all that is written to `stream`, also by a definition or a thread. */
export function guardStream(stream: Pick<NodeJS.WritableStream, 'write'>): void {
  const { write } = stream
  const decoder = new StringDecoder()
  /** The end of the last chunk, if the next one may complete a command with it. */
  let begun = ''
  stream.write = (chunk: string | Uint8Array, ...others: unknown[]): boolean => {
    noteOutput()
    const text = begun + (typeof chunk === 'string' ? chunk : decoder.write(chunk))
    const escaped = (isOwnCommand ? text : escapeWorkflowCommands(text)).slice(begun.length)
    begun = /(:|##?)$/.exec(text.slice(-2))?.[0] ?? ''
    // The encoding of a buffer does not apply to the string that replaces it.
    const options = typeof chunk === 'string' ? others : others.filter((each) => typeof each === 'function')
    return Reflect.apply(write, stream, [escaped, ...options])
  }
}

/** Prints one of faultline's own workflow commands. `data` must not have line breaks. */
export function printWorkflowCommand(name: string, data: string): void {
  isOwnCommand = true
  try {
    console.log(`::${escapeWorkflowCommands(`${name}::${data}`)}`)
  } finally {
    isOwnCommand = false
  }
}

/** `process.exit` alone would drop the output that a slow reader of a pipe has not taken yet. */
export function exitAfterOutput(code?: number): void {
  const exit = (): never => (code === undefined ? process.exit() : process.exit(code))
  process.stdout.write('', () => process.stderr.write('', exit))
}

/** Makes each write wait for the reader of a pipe, for a process that must be able to exit at once. */
export function blockOnOutput(): void {
  // Node.js has no public setting for this. A file has no handle, and is written synchronously anyway.
  for (const stream of [process.stdout, process.stderr]) Reflect.get(stream, '_handle')?.setBlocking?.(true)
}
