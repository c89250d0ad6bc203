/** The files that a process has opened or mapped, as `/proc` shows them. A process that is gone has none. */
import { constants, readdirSync, readFileSync, readlinkSync, realpathSync } from 'node:fs'
import { unlessGone } from './threads.ts'

const { O_APPEND, O_DIRECT, O_DSYNC, O_RDWR, O_WRONLY } = constants

export interface OpenFile {
  readonly fd: number
  readonly path: string
  readonly position: number
  readonly isWritable: boolean
  readonly isAppending: boolean
  /** Whether it bypasses the page cache. */
  readonly isDirect: boolean
  /** Whether it has `O_SYNC` or `O_DSYNC`. */
  readonly isSynchronous: boolean
}

export interface Mapping {
  readonly from: number
  readonly to: number
  readonly isWritable: boolean
  readonly path: string
}

/** Empty if the descriptor is closed. */
export function pathOfDescriptor(pid: number, fd: number): string {
  return unlessGone(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) ?? ''
}

/** Returns `undefined` for a socket or a pipe. */
export function openFileOf(pid: number, fd: number): OpenFile | undefined {
  const path = pathOfDescriptor(pid, fd)
  const info = path.startsWith('/') ? unlessGone(() => readFileSync(`/proc/${pid}/fdinfo/${fd}`, 'latin1')) : undefined
  const [, position, octalFlags = ''] = /^pos:\s+(\d+)\nflags:\s+(\d+)/.exec(info ?? '') ?? []
  if (position === undefined) return undefined
  const has = (flags: number): boolean => (Number.parseInt(octalFlags, 8) & flags) !== 0
  return {
    fd,
    path,
    position: Number(position),
    isWritable: has(O_WRONLY | O_RDWR),
    isAppending: has(O_APPEND),
    isDirect: has(O_DIRECT),
    // O_SYNC includes the bit of O_DSYNC.
    isSynchronous: has(O_DSYNC),
  }
}

export function writableFilesOf(pid: number): OpenFile[] {
  const descriptors = unlessGone(() => readdirSync(`/proc/${pid}/fd`)) ?? []
  return descriptors.flatMap((fd) => openFileOf(pid, Number(fd)) ?? []).filter(({ isWritable }) => isWritable)
}

/** Whether one of the processes can change a file below the directory through its memory. */
export function mapsFileIn(directory: string, pids: readonly number[]): boolean {
  const prefix = `${unlessGone(() => realpathSync(directory))}/`
  return pids.flatMap(sharedMappingsOf).some(({ isWritable, path }) => isWritable && path.startsWith(prefix))
}

export function fileAtAddress(pid: number, address: number): string | undefined {
  return sharedMappingsOf(pid).find(({ from, to }) => from <= address && address < to)?.path
}

/** Returns `undefined` if the process is gone. */
export function workingDirectoryOf(pid: number): string | undefined {
  return unlessGone(() => readlinkSync(`/proc/${pid}/cwd`))
}

export function sharedMappingsOf(pid: number): Mapping[] {
  const maps = unlessGone(() => readFileSync(`/proc/${pid}/maps`, 'utf8')) ?? ''
  return Array.from(maps.matchAll(/^(\w+)-(\w+) .(.).s [^/\n]+(\/.*)/gm), ([, from, to, access, path = '']) => ({
    from: Number(`0x${from}`),
    to: Number(`0x${to}`),
    isWritable: access === 'w',
    path,
  }))
}
