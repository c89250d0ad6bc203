/** Locks between the processes of one machine. */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'

/**
 * A lock is an abstract Unix socket. Only one process can listen on it, it needs no file, and the kernel frees it when
 * the process exits, even if that is killed. It does not work between machines or network namespaces. Only Linux has such
 * sockets; elsewhere every process gets the lock. Returns a function that releases it, or `undefined` if it is taken.
 */
export function tryLock(name: string): (() => void) | undefined {
  if (process.platform !== 'linux') return () => undefined
  const server = createServer((socket) => socket.destroy())
  server.on('error', () => undefined).unref() // The lock does not keep the process running.
  // A local socket listens at once or never; the event comes later.
  return server.listen({ path: `\0faultline-${name}` }).listening ? () => void server.close() : undefined
}

/** The names with this prefix that any process has locked. Only names of letters, digits and dashes are found. */
export function heldLocks(prefix: string): string[] {
  try {
    // The list is no snapshot: a socket that closes meanwhile can hide another from one reading.
    const sockets = [1, 2].map(() => readFileSync('/proc/net/unix', 'latin1')).join('')
    return [...new Set(sockets.match(/(?<= @faultline-)[\w-]+/g))].filter((name) => name.startsWith(prefix))
  } catch {
    return [] // Only Linux has the list.
  }
}
