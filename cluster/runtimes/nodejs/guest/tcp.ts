/** Replaces the handles below `node:net`. Sockets, `node:http`, `fetch` and `ws` run unchanged above them. */
import { AsyncResource } from 'node:async_hooks'
import { FileError, SocketFile } from '../machine/files.ts'
import type { Address, Binding } from '../machine/listeners.ts'
import type { Socket } from '../machine/socket.ts'
import { dial, noteRead, send } from './connections.ts'
import { create, pathOf, remove } from './file-names.ts'
import { binding, builtin, errno, type Request, unload } from './internals.ts'
import { exited, Process, type Resource } from './process.ts'
import { refuse } from './refusals.ts'
import { refuseStrayCall } from './replace.ts'

/** Native streams pass the results of reads and writes in a shared array. */
interface StreamBinding {
  readonly streamBaseState: Int32Array
  readonly kReadBytesOrError: number
  readonly kArrayBufferOffset: number
  readonly kBytesWritten: number
  readonly kLastWriteWasAsync: number
}

/** `UV_TCP_IPV6ONLY` */
const ipv6OnlyFlag = 1

let streams: StreamBinding

export function simulateSockets(): void {
  const loaded: string[] = Reflect.get(process, 'moduleLoadList')
  if (loaded.includes('NativeModule _http_agent')) throw new Error('node:http was loaded before the simulation')
  unload('net') // The module keeps the classes of its handles.
  streams = binding('stream_wrap')
  for (const [name, type, Simulated] of [
    ['tcp_wrap', 'TCP', TcpHandle] as const,
    ['pipe_wrap', 'Pipe', PipeHandle] as const,
  ]) {
    const handles = binding<Record<typeof type, new () => object>>(name)
    const Real = handles[type]
    function Handle(...given: unknown[]): object {
      if (Process.current) return new Simulated(Process.current)
      refuseStrayCall()
      return Reflect.construct(Real, given)
    }
    const isHandle = (handle: object | undefined) => handle?.constructor === Simulated || handle instanceof Real
    Reflect.set(handles, type, Object.defineProperty(Handle, Symbol.hasInstance, { value: isHandle }))
  }
}

/** The methods are those of libuv's streams. Most return 0, or the number of an error. */
class TcpHandle implements Resource {
  /** Set by `node:net`. With a buffer of the program, it returns the next one. */
  declare onread: (bytes?: ArrayBufferLike) => Uint8Array | undefined
  declare onconnection: (error: number, client: TcpHandle) => void
  bytesRead = 0
  bytesWritten = 0
  readonly writeQueueSize = 0
  protected readonly owner: Process
  readonly #context = new AsyncResource('SimulatedSocket')
  #local: Binding | undefined
  /** A server on `::` shows the addresses of IPv4 connections as `::ffff:127.0.0.1`. */
  #mapsAddresses = false
  #socket: Socket | undefined
  #stopListening: (() => void) | undefined
  #userBuffer: Uint8Array | undefined
  #hasRef = true
  #isConnecting = false
  #isReading = false
  #isReadPlanned = false
  #isClosed = false

  constructor(owner: Process) {
    this.owner = owner
    owner.resources.add(this)
  }

  bind(address: string, port: Address['port'], flags = 0): number {
    if (this.owner.machine.network.route('clients', { address, port }) === undefined) return errno('EADDRNOTAVAIL')
    this.#local = {
      address,
      port: port || this.owner.machine.network.ephemeralPort(),
      isIpv6Only: (flags & ipv6OnlyFlag) !== 0,
    }
    return 0
  }

  listen(): number {
    if (this.owner.isDead) throw exited
    const { id, network } = this.owner.machine
    this.#stopListening = network.listen(id, this.#local ?? { address: '::', port: 0 }, (socket) =>
      this.#accept(socket),
    )
    return this.#stopListening ? 0 : errno('EADDRINUSE')
  }

  /** The kernel accepts connections also while the process is paused. */
  #accept(socket: Socket): void {
    const client = new (this instanceof PipeHandle ? PipeHandle : TcpHandle)(this.owner)
    client.#mapsAddresses = this.#local?.address === '::'
    client.#attach(socket)
    this.#post(() => (this.#isClosed ? client.reset() : this.onconnection(0, client)))
  }

  connect(request: Request, address: string, port: Address['port']): number {
    const complete = (isAccepted: boolean): void => {
      this.#isConnecting = false
      const status = this.#isClosed ? errno('ECANCELED') : isAccepted ? 0 : errno('ECONNREFUSED')
      request.oncomplete(status, this, request, isAccepted, isAccepted)
    }
    dial(
      this.owner,
      { address, port },
      {
        attach: (socket) => this.#attach(socket),
        complete: (isAccepted) => this.#context.runInAsyncScope(complete, undefined, isAccepted),
      },
    )
    this.#isConnecting = true
    return 0
  }

  #attach(socket: Socket): void {
    this.#socket = socket
    this.#local = socket.local
    socket.onReadable = () => this.#planRead()
  }

  readStart(): number {
    this.#isReading = true
    this.#planRead()
    return 0
  }

  readStop(): number {
    this.#isReading = false
    return 0
  }

  useUserBuffer(buffer: Uint8Array): void {
    this.#userBuffer = buffer
  }

  #planRead(): void {
    if (this.#isReadPlanned || !this.#isReading || !this.#socket?.isReadable) return
    this.#isReadPlanned = true
    this.#post(() => {
      this.#isReadPlanned = false
      const segment = this.#isReading ? this.#socket?.read() : undefined
      if (typeof segment === 'string') this.#isReading = false
      this.#planRead()
      if (typeof segment === 'string') this.#emitRead(errno(segment === 'end' ? 'EOF' : 'ECONNRESET'))
      else if (segment) this.#emitBytes(segment)
    })
  }

  #emitBytes(bytes: Buffer): void {
    this.bytesRead += bytes.length
    if (this.#socket) noteRead(this.owner, this.#socket, bytes)
    if (this.#userBuffer === undefined) return this.#emitRead(bytes.length, bytes)
    for (let at = 0; at < bytes.length && !this.#isClosed;) {
      const length = bytes.copy(this.#userBuffer, 0, at)
      at += length
      this.#emitRead(length)
    }
  }

  #emitRead(lengthOrError: number, bytes?: Buffer): void {
    streams.streamBaseState[streams.kReadBytesOrError] = lengthOrError
    streams.streamBaseState[streams.kArrayBufferOffset] = 0
    // As in Node.js, each read has its own memory. Programs rely on that when they use `chunk.buffer`.
    this.#userBuffer = this.onread(bytes && new Uint8Array(bytes).buffer) ?? this.#userBuffer
  }

  writeBuffer(_request: Request, bytes: Uint8Array): number {
    return this.#send(Buffer.from(bytes))
  }

  writeUtf8String(_request: Request, text: string): number {
    return this.#send(Buffer.from(text))
  }

  writeLatin1String(_request: Request, text: string): number {
    return this.#send(Buffer.from(text, 'latin1'))
  }

  writeAsciiString(request: Request, text: string): number {
    return this.writeLatin1String(request, text)
  }

  writeUcs2String(_request: Request, text: string): number {
    return this.#send(Buffer.from(text, 'ucs2'))
  }

  /** Unless all chunks are buffers, each is followed by its encoding. */
  writev(_request: Request, chunks: readonly (string | Uint8Array)[], areBuffers: boolean): number {
    const parts: Uint8Array[] = []
    for (let at = 0; at < chunks.length; at += areBuffers ? 1 : 2) {
      const chunk = chunks[at] ?? ''
      parts.push(typeof chunk === 'string' ? Buffer.from(chunk, chunks[at + 1] as BufferEncoding) : chunk)
    }
    return this.#send(Buffer.concat(parts))
  }

  /** The buffer of the kernel is never full, so each write completes at once. */
  #send(bytes: Buffer): number {
    const socket = this.#socket
    if (socket === undefined) return errno('EPIPE')
    // A socket that still reads gets the reset from its next read.
    if (socket.writeError && !this.#isReading) return errno(socket.writeError)
    send(this.owner, this, socket, bytes)
    this.bytesWritten += bytes.length
    streams.streamBaseState[streams.kBytesWritten] = bytes.length
    streams.streamBaseState[streams.kLastWriteWasAsync] = 0
    return 0
  }

  shutdown(request: Request): number {
    this.owner.act(() => this.#socket?.end())
    this.#post(() => request.oncomplete(0))
    return 0
  }

  close(done?: () => void): void {
    this.#isClosed = true
    this.#isReading = false
    this.#stopListening?.()
    this.#stopListening = undefined
    this.owner.act(() => {
      this.release()
      this.owner.resources.delete(this)
    })
    if (done) this.owner.immediate(() => this.#context.runInAsyncScope(done))
  }

  reset(done?: () => void): number {
    this.owner.act(() => this.#socket?.close(true))
    this.close(done)
    return 0
  }

  release(): void {
    this.#stopListening?.()
    this.#socket?.close()
    // Not at once, because the process may have died within a callback of the parser.
    if (this.owner.isDead) this.owner.machine.clock.after(0, () => freeHttpParser(this))
  }

  getsockname(out: object): number {
    return this.#describe(this.#local, out)
  }

  getpeername(out: object): number {
    return this.#describe(this.#socket?.remote, out)
  }

  #describe(given: Address | undefined, out: object): number {
    if (given === undefined) return errno('ENOTCONN')
    const address = this.#mapsAddresses && !given.address.includes(':') ? `::ffff:${given.address}` : given.address
    Object.assign(out, { address, family: address.includes(':') ? 'IPv6' : 'IPv4', port: given.port })
    return 0
  }

  hasRef(): boolean {
    return this.#hasRef && (this.#isReading || this.#isConnecting || this.#stopListening !== undefined)
  }

  ref(): void {
    this.#hasRef = true
  }

  unref(): void {
    this.#hasRef = false
  }

  open(): never {
    return refuse(this.owner, 'opens a socket from a file descriptor')
  }

  getAsyncId(): number {
    return this.#context.asyncId()
  }

  #post(run: () => void): void {
    this.owner.post(() => this.#context.runInAsyncScope(run))
  }
}

// Without `setTypeOfService` and `getTypeOfService`, `node:net` keeps that value itself.
const ignored = ['setNoDelay', 'setKeepAlive', 'setBlocking', 'fchmod']
Object.assign(TcpHandle.prototype, Object.fromEntries(ignored.map((name) => [name, () => 0])), {
  bind6: TcpHandle.prototype.bind,
  connect6: TcpHandle.prototype.connect,
})

/** A Unix socket is a port that is named after its file. An abstract name begins with a zero, and has no file. */
class PipeHandle extends TcpHandle {
  #path: string | undefined

  override bind(name: string): number {
    if (name.startsWith('\0')) return super.bind('', name)
    try {
      const { number } = create(this.owner, name, new SocketFile())
      this.#path = pathOf(this.owner, name)
      return super.bind('', `inode ${number}`)
    } catch (error) {
      if (!(error instanceof FileError)) throw error
      return errno({ EEXIST: 'EADDRINUSE', ENOENT: 'EACCES' }[error.code] ?? error.code)
    }
  }

  override connect(request: Request, name: string): number {
    if (name.startsWith('\0')) return super.connect(request, '', name)
    const file = this.owner.machine.files.find(pathOf(this.owner, name))
    if (file) return super.connect(request, '', `inode ${file.number}`)
    this.owner.inPool(() => request.oncomplete(errno('ENOENT'), this, request, false, false), 0)
    return 0
  }

  /** A process that is killed leaves the file behind. */
  override close(done?: () => void): void {
    if (this.#path && !this.owner.isDead && this.owner.machine.files.find(this.#path)) remove(this.owner, this.#path)
    this.#path = undefined
    super.close(done)
  }
}

Object.assign(PipeHandle.prototype, { getsockname: undefined, getpeername: undefined })

/** Native code holds a parser until its socket is closed. The parser would keep all modules of a dead process in memory. */
function freeHttpParser(handle: TcpHandle): void {
  const { parser } = Reflect.get(handle, binding<{ owner_symbol: symbol }>('symbols').owner_symbol) ?? {}
  if (parser) builtin<{ freeParser(parser: object): void }>('_http_common').freeParser(parser)
}
