/** After a gap in the trace, finds what a process has opened that syncs without a traced call. */
import { constants, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import type { FileEvent } from './strace.ts'

export function unseenSyncs(pid: number): FileEvent[] {
  return unlessGone(() => {
    const hasAsynchronousIo = readFileSync(`/proc/${pid}/maps`, 'latin1').includes('/[aio]')
    if (hasAsynchronousIo) return [{ type: 'untraceable', why: 'asynchronous I/O during a gap in the trace' }]
    return readdirSync(`/proc/${pid}/fd`).flatMap((fd) => unlessGone(() => eventsOf(pid, fd)))
  })
}

function eventsOf(pid: number, fd: string): FileEvent[] {
  const path = readlinkSync(`/proc/${pid}/fd/${fd}`)
  if (path.includes('[io_uring]')) return [{ type: 'untraceable', why: 'the program uses io_uring' }]
  if (!path.startsWith('/')) return []
  const [, flags = ''] = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/fdinfo/${fd}`, 'latin1')) ?? []
  // O_SYNC includes the bit of O_DSYNC.
  return Number.parseInt(flags, 8) & constants.O_DSYNC ? [{ type: 'always-synced', path }] : []
}

/** Skips a descriptor that was closed while it was read: its syncs ended before tracing resumed. */
function unlessGone(read: () => FileEvent[]): FileEvent[] {
  try {
    return read()
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ESRCH') return []
    return [{ type: 'untraceable', why: 'the open files of the node could not be read' }]
  }
}
