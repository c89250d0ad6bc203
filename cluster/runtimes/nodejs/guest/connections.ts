/** What a program in any language does with a connection, as the budget, the crash points and the tape see it. */
import type { Address } from '../machine/listeners.ts'
import type { Socket } from '../machine/socket.ts'
import type { Process } from './process.ts'
import { refuse } from './refusals.ts'
import { type Handle, StackTaker } from './stack-taker.ts'

export interface Dialer {
  /** Gets the near end, when the connection begins to open. */
  attach(socket: Socket): void
  /** Called as the process. */
  complete(isAccepted: boolean): void
}

export function dial(self: Process, remote: Address, { attach, complete }: Dialer): void {
  const { id: from, network } = self.machine
  const to = network.route(from, remote)
  if (to === undefined) refuse(self, `connects to ${remote.address}:${remote.port}`)
  self.budget?.onConnect(self, { from, to })
  const { causes } = self
  const onReply = (isAccepted: boolean): void =>
    self.post(() => {
      const delayUs = isAccepted ? 0 : self.budget?.failureUs(self, { what: `a refused connection to ${to}`, bytes: 0 })
      if (delayUs) self.inPool(() => complete(isAccepted), delayUs)
      else complete(isAccepted)
    }, causes)
  self.act(() => attach(network.connect({ from, to }, remote, onReply)))
}

/** The caller must not change `bytes` afterwards. */
export function send(self: Process, handle: Handle, socket: Socket, bytes: Buffer): void {
  const { machine } = self
  if (socket.isBetweenNodes) machine.pass('before-send')
  const delayUs = self.isDead ? 0 : self.budget?.onWrite(self, socket, bytes)
  const transmit = (): void => socket.send(bytes, delayUs)
  self.act(StackTaker.active?.sending(self, { handle, socket, bytes: bytes.length }, transmit) ?? transmit)
  if (socket.isBetweenNodes) machine.pass('after-send')
}

/** Must be called when the program gets these bytes. */
export function noteRead(self: Process, socket: Socket, bytes: Buffer): void {
  self.budget?.onRead(self, socket, bytes.length)
  StackTaker.active?.reading(self, socket, bytes)
}
