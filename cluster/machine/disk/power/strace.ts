/** Starts a program under `strace`, and turns the lines of `strace` into events about the program's files. */
import { execaSync } from '../../../base/lazy-packages.ts'
import { descriptorsIn, stringsIn } from '../tracer/calls.ts'
import { callsOf, outputOptions, streams, tapeOptions, withoutIoUring } from '../tracer/options.ts'
import type { CallEnd } from './appends.ts'

/** A `path` is absolute, as the kernel knows it. `from` and `to` are as the program gave them, so they may be relative. */
export type FileEvent =
  /** Without a path, all files were synced. `whyAssumed` exists if some of their data may not have been. */
  | { readonly type: 'synced'; readonly path?: string; readonly whyAssumed?: string }
  /** The file or folder that had the name `from` may have the name `to` now. */
  | { readonly type: 'renamed'; readonly from: string; readonly to: string }
  /** The file is mapped into memory, so `msync` can sync it. */
  | { readonly type: 'mapped'; readonly path: string }
  /** `msync` has synced some mapped file. It names only an address in memory. */
  | { readonly type: 'mapping-synced' }
  /** The node has run without a complete trace until now. `whyUntraced` exists if that lasted until its death. */
  | { readonly type: 'gap'; readonly whyUntraced?: string }
  /** From now on, the trace may miss syncs of this file; without a path, of any file. */
  | { readonly type: 'untraceable'; readonly path?: string; readonly why: string }

/** `?`: the call does not exist on every kind of processor. `sync_file_range` is absent, as it promises no durability. */
const syncing = [
  ...['fsync', 'fdatasync', 'syncfs', 'sync', 'mmap', 'msync', 'pwritev2', 'io_submit', 'io_uring_setup'],
  ...['?rename', '?renameat', 'renameat2', '?link', 'linkat'],
]

/** For `descriptors.ts`. */
const opening = [...callsOf.open, '?openat2', 'open_by_handle_at', 'dup', '?dup2', 'dup3', 'fcntl']

/** For `appends.ts`. */
const resizing = [...callsOf.write, ...streams, ...callsOf.truncate, ...callsOf.remove, 'fallocate', 'lseek']

export const calls = [...new Set([...syncing, ...opening, ...resizing])]

/** The words before a command. With `--seccomp-bpf`, `strace` would miss the calls that the filter of a confined node stops. */
export const tracer = [
  ...['strace', '-e', `trace=${calls.join()}`, ...outputOptions, ...tapeOptions, ...withoutIoUring],
  // The standard error of `strace` goes to the tester, and that of the program to its log.
  ...['sh', '-c', 'exec "$@" 2>&1', 'sh'],
]

interface OpenCall {
  /** Its first half. */
  readonly text: string
  readonly end: CallEnd
}

/**
 * Reads the output of one `strace`. It prints a call's arguments before the kernel runs the call, and the result before the
 * program sees it. If another thread makes a call in between, the two halves are on separate lines.
 */
export class TraceReader {
  readonly #emit: (event: FileEvent) => void
  readonly #begin: (call: string, thread: string) => CallEnd
  /** Each call that has not returned, by thread. */
  readonly #unfinished = new Map<string, OpenCall>()

  /** `begin` gets the first half of each call. */
  constructor(
    emit: (event: FileEvent) => void,
    begin: (call: string, thread: string) => CallEnd = () => () => undefined,
  ) {
    this.#emit = emit
    this.#begin = begin
  }

  /** Returns false if the line is an error message. */
  read(line: string): boolean {
    const [, thread = '', resumed, text = ''] = /^(?:\[pid +(\d+)\] )?(?:<\.\.\. (\w+) resumed>)?(.*)/.exec(line) ?? []
    if (resumed === undefined && !/^\w+\(/.test(text)) return false
    if (text.includes('strace: ')) {
      this.#emit(unreadable)
      return false
    }
    if (resumed !== undefined) this.#resume(thread, resumed, text)
    else if (/ = /.test(text)) this.#report({ text, end: this.#begin(text, thread) })
    else {
      const earlier = this.#unfinished.get(thread)
      if (earlier) this.#report(earlier)
      this.#unfinished.set(thread, { text, end: this.#begin(text, thread) })
    }
    return true
  }

  /**
   * Must be called after the last line. Reports the calls that have not returned. If the program has outlived the tracer,
   * its syncs may have succeeded since.
   */
  end({ isAlive = false } = {}): void {
    for (const call of this.#unfinished.values()) {
      this.#report(call, isAlive && /^(\w*sync\w*|pwritev2)\(/.test(call.text) ? ') = 0' : '')
    }
    this.#unfinished.clear()
  }

  /** Lines have no thread number while the program has only one thread, which can change during a call. */
  #resume(thread: string, name: string, rest: string): void {
    const candidates = [...this.#unfinished].filter(
      ([each, { text }]) => text.startsWith(`${name}(`) && (each === thread || each === '' || thread === ''),
    )
    if (candidates.length === 0 && !/ = \?/.test(rest)) this.#emit(unreadable)
    for (const [each, call] of candidates) {
      this.#unfinished.delete(each)
      this.#report(call, rest)
    }
  }

  #report({ text, end }: OpenCall, rest = ''): void {
    end(text + rest)
    for (const event of eventsOf(text + rest)) this.#emit(event)
  }
}

const unreadable: FileEvent = { type: 'untraceable', why: 'a line of strace could not be read' }

function eventsOf(call: string): FileEvent[] {
  const name = call.slice(0, call.indexOf('('))
  // Other faults add their own calls to the trace.
  if (/ = -1 /.test(call) || !(syncing.includes(name) || syncing.includes(`?${name}`))) return []
  // These calls may have had their effect even if they never returned.
  if (/^(rename|link)/.test(name)) return nameEvents(name, call)
  if (name === 'io_submit') return asynchronousEvents(call)
  if (name === 'mmap') return call.includes('MAP_SHARED') ? pathsIn(call).map((path) => ({ type: 'mapped', path })) : []
  // A program cannot rely on any other call before it has returned.
  if (!/ = \d/.test(call)) return []
  if (name === 'io_uring_setup') return [{ type: 'untraceable', why: 'the program uses io_uring' }]
  if (name === 'msync') return call.includes('MS_SYNC') ? [{ type: 'mapping-synced' }] : []
  if (name === 'pwritev2' && !/\bRWF_D?SYNC\b/.test(call)) return []
  const [path] = name === 'syncfs' ? [] : pathsIn(call)
  if (path === undefined) return [{ type: 'synced' }]
  return [{ type: 'synced', path, ...(name === 'pwritev2' && { whyAssumed: 'up to its last write with RWF_DSYNC' }) }]
}

function nameEvents(name: string, call: string): FileEvent[] {
  const [from, to] = stringsIn(call)
  // The last line may end within the arguments. The kernel has not run that call.
  if (from === undefined || to === undefined) return call.includes(' = ') ? [unreadable] : []
  if (/AT_SYMLINK_FOLLOW|AT_EMPTY_PATH/.test(call))
    return [{ type: 'untraceable', path: to, why: 'linked to a file of unknown name' }]
  const forward: FileEvent = { type: 'renamed', from, to }
  const isMutual = name.startsWith('link') || call.includes('RENAME_EXCHANGE')
  return isMutual ? [forward, { type: 'renamed', from: to, to: from }] : [forward]
}

/** Asynchronous writes and syncs complete at some time after their line. */
function asynchronousEvents(call: string): FileEvent[] {
  const why = 'written with asynchronous I/O'
  const requests = call.split('aio_lio_opcode=').slice(1)
  return requests
    .filter((request) => !/^IOCB_CMD_(PREAD|POLL)/.test(request))
    .map((request) => {
      const [path] = pathsIn(request)
      return path === undefined ? { type: 'untraceable', why } : { type: 'untraceable', path, why }
    })
}

function pathsIn(text: string): string[] {
  return descriptorsIn(text).map(({ path, isDeleted }) => (isDeleted ? `${path} (deleted)` : path))
}

let trial: { readonly problem: string | undefined } | undefined

/** Returns why the tester cannot see what programs sync on this machine; `undefined` if it can. */
export function whyNoPower(): string | undefined {
  trial ??= { problem: tryTracer() }
  return trial.problem
}

function tryTracer(): string | undefined {
  const [file = '', ...words] = tracer
  const { failed, stderr, shortMessage } = execaSync(file, [...words, 'true'], { reject: false })
  return failed ? `strace cannot start programs (${stderr || shortMessage}); apt-get install strace` : undefined
}
