/** Asks `/proc` about syncs that the trace does not show. */
import { readdirSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { openFileOf, pathOfDescriptor } from '../tracer/proc-files.ts'

/** Returns why a process may sync any file without a traced call; `undefined` if it cannot. */
export function whyUntraceable(pid: number): string | undefined {
  try {
    if (readFileSync(`/proc/${pid}/maps`, 'latin1').includes('/[aio]'))
      return 'asynchronous I/O during a gap in the trace'
    const hasRing = readdirSync(`/proc/${pid}/fd`).some((fd) =>
      pathOfDescriptor(pid, Number(fd)).includes('[io_uring]'),
    )
    return hasRing ? 'the program uses io_uring' : undefined
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    return code === 'ENOENT' || code === 'ESRCH' ? undefined : 'the open files of the node could not be read'
  }
}

/** Whether any process has this descriptor with `O_SYNC` or `O_DSYNC`, for a file with the same last component. */
export function hasSynchronousDescriptor(fd: number, path: string): boolean {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger)
  return pids.some(
    (pid) => basename(pathOfDescriptor(pid, fd)) === basename(path) && openFileOf(pid, fd)?.isSynchronous,
  )
}
