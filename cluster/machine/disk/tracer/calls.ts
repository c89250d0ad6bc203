/** Reads the calls of a node from the output of `strace`, as soon as they begin. */
import { resolve } from 'node:path'
import { fileAtAddress, workingDirectoryOf } from './proc-files.ts'

export interface Call {
  readonly name: string
  /** Empty while the node has only one thread. */
  readonly thread: string
  /** The arguments, as `strace` has printed them. */
  readonly text: string
}

/** A call on a file, with its thread also if the node has only one. */
export interface FileUse {
  readonly call: Call
  readonly thread: string
  /** See `DiskHit`. */
  readonly file: string
}

export interface CallEvents {
  /** The kernel has not run the call yet, if `strace` delays it. */
  began(call: Call): void
  returned(call: Call, hasFailed: boolean): void
  /** Called for each line, also for an incomplete last one. */
  line(line: string): void
}

/**
 * The calls that `strace` may hold back, each as far as its files and bytes are named. The line of such a call stays open
 * during the delay. All other calls are read at the end of their line.
 */
const heldForms = [
  /^(f(data)?sync|ftruncate|fallocate|sync_file_range)\(\d+<.*>/,
  /^msync\(\w+, /,
  /^sendfile\(.*>.*>/,
  /^(splice|copy_file_range)\(.*>.*>.*, \d+, /,
  /^writev?\(.*, \d+/,
  /^pwrite\w+\(.*, \d+, -?\d+/,
  /^(truncate|unlink|unlinkat|rmdir)\(.*".*"/,
  /^rename\w*\(.*".*".*".*"/,
]

/** `strace` prints the arguments when a call begins, word by word, and ends the line only when it has more to say. */
export class CallReader {
  readonly #events: CallEvents
  /** The calls that have not returned, by thread. */
  readonly #running = new Map<string, Call>()
  #line = ''
  /** Whether the call of `#line` was reported. */
  #hasBegun = false

  constructor(events: CallEvents) {
    this.#events = events
  }

  read(chunk: string): void {
    const parts = chunk.split('\n')
    for (const [at, part] of parts.entries()) {
      const isWhole = at < parts.length - 1
      this.#line += part
      if (!this.#hasBegun) this.#begin(isWhole)
      if (isWhole) this.end()
    }
  }

  /** Ends the current line. */
  end(): void {
    const line = this.#line
    this.#line = ''
    this.#hasBegun = false
    if (line === '') return
    this.#events.line(line)
    const [, thread = '', result] = /^(?:\[pid +(\d+)\] )?.* = (-?\d)/.exec(line) ?? []
    if (result === undefined) return
    // The number of threads can change during a call.
    const call = this.#running.get(thread) ?? (thread === '' ? [...this.#running.values()][0] : this.#running.get(''))
    if (call === undefined) return
    this.#running.delete(call.thread)
    this.#events.returned(call, result.startsWith('-'))
  }

  #begin(isWhole: boolean): void {
    const [, thread = '', name, text = ''] = /^(?:\[pid +(\d+)\] )?(?:[\d.]+ )?(\w+)\((.*)/.exec(this.#line) ?? []
    if (name === undefined || !(isWhole || heldForms.some((form) => form.test(`${name}(${text}`)))) return
    this.#hasBegun = true
    const call = { name, thread, text }
    this.#running.set(thread, call)
    this.#events.began(call)
  }
}

/**
 * The absolute paths of the files that a call opens, changes or syncs. `/` stands for anything else, such as a socket. `pid`
 * is the process of a call without a thread.
 */
export function filesOf({ name, text, thread }: Call, pid: number | undefined): string[] {
  const caller = Number(thread || pid)
  if (name === 'msync') return [fileAtAddress(caller, Number.parseInt(text, 16)) ?? '/']
  if (!/^(rename|open|unlink|rmdir|truncate)/.test(name)) {
    const path = targetOf(`${name}(${text}`)?.path
    return [path?.startsWith('/') ? path : '/']
  }
  return Array.from(text.matchAll(/(?:<((?:\\x..)+)>, )?"((?:\\x..)*)"/g), ([, folder, hex = '']) => {
    const path = decode(hex)
    // A thread without a working directory has exited, so its relative paths are unknown.
    const start = folder === undefined ? workingDirectoryOf(caller) : decode(folder)
    return start === undefined && !path.startsWith('/') ? '/' : resolve(start ?? '/', path)
  })
}

export interface Write {
  readonly fd: number
  readonly bytes: number
  /** Absent if the call writes at the position of its descriptor. */
  readonly offset?: number
}

/** Reads the arguments of `write(3<…>, ""..., 20` and its variants. Returns `undefined` if they are incomplete. */
export function writeOf(call: string): Write | undefined {
  const [, fd, data = '', count, offset] = /^\w+\((\d+)[^,]*, ("[^"]*"\.*|\[.*\]), (\d+)(?:, (\d+))?/.exec(call) ?? []
  if (fd === undefined || data.includes('...]')) return undefined
  const lengths = data.startsWith('[') ? Array.from(data.matchAll(/iov_len=(\d+)/g), ([, each]) => each) : [count]
  const bytes = lengths.reduce((sum, length) => sum + Number(length), 0)
  return { fd: Number(fd), bytes, ...(offset !== undefined && { offset: Number(offset) }) }
}

/** A descriptor as `strace` prints it: `3<\x2f\x61>`. */
export interface Descriptor {
  readonly fd: number
  readonly path: string
  /** Whether the file has lost this name. */
  readonly isDeleted: boolean
}

export function descriptorsIn(text: string): Descriptor[] {
  return Array.from(text.matchAll(/(\d+)<((?:\\x..)+)(>\(deleted\))?/g), ([, fd, hex = '', deleted]) => ({
    fd: Number(fd),
    path: decode(hex),
    isDeleted: deleted !== undefined,
  }))
}

/** The descriptor to which a call writes. */
export function targetOf(call: string): Descriptor | undefined {
  return descriptorsIn(call)[/^(splice|copy_file_range)\(/.test(call) ? 1 : 0]
}

/** The strings among the arguments of a call, such as the names in a rename. */
export function stringsIn(call: string): string[] {
  return Array.from(call.matchAll(/"((?:\\x..)*)"/g), ([, hex = '']) => decode(hex))
}

/** The bytes of a write, as far as `strace` has printed them without a hole. */
export function bytesIn(call: string): Buffer {
  const [printed = ''] = call.split('"...', 1)
  const strings = printed.split('"').filter((_part, at) => at % 2 === 1)
  return Buffer.from(strings.join('').replaceAll('\\x', ''), 'hex')
}

/** Decodes `\x2f\x61`. */
export function decode(hex: string): string {
  return Buffer.from(hex.replaceAll('\\x', ''), 'hex').toString()
}
