/** Locks between the processes of one machine. */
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
