/** A socket of TCP, or a Unix socket, on the simulated network. */
import type { Stack } from '../../../../interfaces/stacks.ts'
import { dial, noteRead, send } from '../../guest/connections.ts'
import type { Address, Binding } from '../../machine/listeners.ts'
import type { Socket } from '../../machine/socket.ts'
import { again, Channel, failure, type Kernel } from './kernel.ts'

/** The buffers of both ends together, at which Linux blocks a writer on a fast link. */
const bufferBytes = 4 << 20
const noBytes = Buffer.alloc(0)

export class Stream extends Channel {
  readonly family: number
  local: Binding | undefined
  /** The name to which a Unix socket is bound. */
  path = ''
  isIpv6Only = false
  /** With a linger time of 0, closing resets the connection. */
  resetsAtClose = false
  /** The error number of a connection that has failed to open. */
  error = 0
  bytesWritten = 0
  readonly #kernel: Kernel
  #socket: Socket | undefined
  #isConnected = false
  /** The connections that the kernel has accepted, and the program has not. */
  readonly #backlog: Stream[] = []
  #stopListening: (() => void) | undefined
  /** The rest of a segment. */
  #unread: Buffer = noBytes
  #canRead = true
  #canWrite = true
  #isFull = false

  constructor(kernel: Kernel, family: number) {
    super()
    this.#kernel = kernel
    this.family = family
  }

  get remote(): Address | undefined {
    return this.#isConnected ? this.#socket?.remote : undefined
  }

  get responder(): Stack | undefined {
    return this.#kernel.responders.get(this.#kernel.caller)
  }

  listen(binding: Binding): number {
    const { id, network } = this.#kernel.self.machine
    this.#stopListening ??= network.listen(id, binding, (socket) => {
      const accepted = new Stream(this.#kernel, this.family)
      accepted.#attach(socket)
      accepted.#isConnected = true
      accepted.path = this.path
      this.#backlog.push(accepted)
      this.#kernel.wake(this, 'readable')
    })
    return this.#stopListening ? 0 : failure('EADDRINUSE')
  }

  accept(): Stream | undefined {
    return this.#backlog.shift()
  }

  connect(remote: Address): number {
    dial(this.#kernel.self, remote, {
      attach: (socket) => this.#attach(socket),
      complete: (isAccepted) => {
        this.#isConnected = isAccepted
        this.error = isAccepted ? 0 : -failure('ECONNREFUSED')
        this.#kernel.wake(this, 'writable')
      },
    })
    return failure('EINPROGRESS')
  }

  #attach(socket: Socket): void {
    this.#socket = socket
    this.local = socket.local
    socket.onReadable = () => {
      if (socket.writeError) this.#onRoom()
      this.#kernel.wake(this, 'readable')
    }
    // The other end reads within a callback of another process, so this one goes on in its own event.
    socket.onDrained = () => socket.unreadBytes <= bufferBytes / 2 && this.#onRoom()
  }

  #onRoom(): void {
    if (this.#isFull) this.#kernel.wake(this, 'writable')
    this.#isFull = false
  }

  read(into: Buffer): number {
    this.#kernel.responders.delete(this.#kernel.caller)
    const socket = this.#socket
    if (socket === undefined) return failure('ENOTCONN')
    if (this.#unread.length === 0) {
      const segment = socket.read()
      if (segment === undefined) return this.#canRead ? again : 0
      if (typeof segment === 'string') {
        const wasOpen = this.#canRead
        this.#canRead = false
        return segment === 'reset' && wasOpen ? failure('ECONNRESET') : 0
      }
      noteRead(this.#kernel.self, socket, segment)
      this.#unread = segment
    }
    const count = this.#unread.copy(into)
    this.#unread = count === this.#unread.length ? noBytes : this.#unread.subarray(count)
    return count
  }

  write(bytes: Buffer): number {
    const socket = this.#socket
    if (socket === undefined || !this.#canWrite) return failure('EPIPE')
    if (socket.writeError) {
      // Only the first call after a reset reports it.
      this.#canWrite = false
      return failure(this.#canRead ? socket.writeError : 'EPIPE')
    }
    const room = bufferBytes - socket.unreadBytes
    this.#isFull = room <= 0
    if (this.#isFull) return again
    const sent = bytes.length > room ? bytes.subarray(0, room) : bytes
    send(this.#kernel.self, this, socket, sent)
    this.bytesWritten += sent.length
    return sent.length
  }

  shutDown({ reads, writes }: { readonly reads: boolean; readonly writes: boolean }): number {
    if (!this.#isConnected) return failure('ENOTCONN')
    if (reads) {
      this.#canRead = false
      this.#kernel.wake(this, 'readable')
    }
    if (writes) {
      this.#canWrite = false
      this.#kernel.self.act(() => this.#socket?.end())
    }
    return 0
  }

  close(): void {
    const { caller, cleanups, responders, self } = this.#kernel
    responders.delete(caller)
    this.#stopListening?.()
    this.#stopListening = undefined
    for (const waiting of this.#backlog.splice(0)) waiting.#socket?.close(true)
    const release = (): void => {
      cleanups.delete(release)
      this.#socket?.close(this.resetsAtClose || this.#unread.length > 0 || undefined)
    }
    // The process may be dead, or die before it acts.
    cleanups.add(release)
    self.act(release)
  }
}
