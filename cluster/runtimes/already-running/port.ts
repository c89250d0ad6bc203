/** Looks whether the client port of a node accepts connections. That of a frozen node does, that of a dead one does not. */
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { DefinedNode } from '../../definitions/definition.ts'

const connectMs = 1000
const pollMs = 100

export async function isOpen({ host, port }: DefinedNode): Promise<boolean> {
  const socket = connect({ host, port: port.client ?? 0, timeout: connectMs })
  try {
    return await new Promise<boolean>((resolve) => {
      socket.on('connect', () => resolve(true))
      // If the tester ran late, the event `connect` may be waiting behind this timer.
      socket.on('timeout', () => setImmediate(resolve, false))
      socket.on('error', () => resolve(false))
    })
  } finally {
    socket.destroy()
  }
}

export async function opensWithin(node: DefinedNode, limitMs: number, signal: AbortSignal): Promise<boolean> {
  const endMs = performance.now() + limitMs
  while (performance.now() < endMs && !signal.aborted) {
    if (await isOpen(node)) return true
    await sleep(pollMs)
  }
  return false
}

/** Whether the port closes while a command runs, or in the few looks after it. */
export async function closesDuring(node: DefinedNode, command: Promise<unknown>): Promise<boolean> {
  let isRunning = true
  const finished = (): void => {
    isRunning = false
  }
  command.then(finished, finished)
  for (let looksAfter = 0; looksAfter < 3; looksAfter += isRunning ? 0 : 1) {
    await sleep(pollMs)
    if (!(await isOpen(node))) return true
  }
  return false
}
