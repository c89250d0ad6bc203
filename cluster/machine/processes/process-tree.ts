/** Finds the processes that belong to a program: wrappers, workers and daemons included. */
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'

/** The environment variable of a node's processes that holds the directory of the node. */
export const nodeVariable = 'FAULTLINE_NODE'

/** The tracers that the tester has attached to nodes. They work in the directory of a node, but are no part of it. */
export const tracerPids = new Set<number>()

/**
 * Returns the roots and all their descendants that are alive. Each root leads its own session, so a process is found
 * even after its parent has ended. With the directory of a node, this also finds the daemons of that node, which have
 * left both parent and session, but have inherited its environment or work in this directory: Redis overwrites the
 * environment. Only processes that were started after this one are found.
 */
export function processTree(roots: readonly number[], nodeDirectory?: string): number[] {
  const all = youngerProcesses()
  const isRoot = ({ pid, session }: Process): boolean =>
    roots.includes(pid) || roots.includes(session) || (nodeDirectory !== undefined && isOfNode(pid, nodeDirectory))
  const found = new Set(all.filter(isRoot).map(pidOf))
  for (let size = -1; size !== found.size;) {
    size = found.size
    for (const { pid, parent } of all) if (found.has(parent)) found.add(pid)
  }
  return [...found]
}

/** Whether a process is stopped by SIGSTOP. While strace is attached, its state has another letter, see `proc(5)`. */
export function isStopped(pid: number): boolean {
  const [state] = fieldsOf(pid) ?? []
  return state === 'T' || state === 't'
}

/** The processes whose parent is not among them. */
export function topmost(pids: readonly number[]): number[] {
  return pids.filter((pid) => !pids.includes(parentOf(pid) ?? pid))
}

export function parentOf(pid: number): number | undefined {
  return processOf(pid)?.parent
}

/** The signals by which a node can be asked to shut down. */
export const stopSignals = ['SIGTERM', 'SIGINT', 'SIGQUIT', 'SIGHUP', 'SIGUSR1', 'SIGUSR2'] as const

export type StopSignal = (typeof stopSignals)[number]

export function signalTo(pid: number, name: `SIG${string}`): void {
  try {
    process.kill(pid, name)
  } catch {
    // The process has already ended.
  }
}

interface Process {
  readonly pid: number
  readonly parent: number
  readonly session: number
  /** In ticks since the machine was booted. */
  readonly started: number
}

/** The processes that are older than this one, with the inode of their folder in `/proc`. A reused id has another inode. */
const older = new Map<number, number>()

/** Most processes of a machine are old, and reading them takes several times as long as recognizing them. */
function youngerProcesses(): Process[] {
  const since = processOf(process.pid)?.started ?? 0
  return readdirSync('/proc').flatMap((name) => {
    const pid = Number(name)
    const inode = pid > 0 ? inodeOf(pid) : undefined
    const found = inode === undefined || older.get(pid) === inode ? undefined : processOf(pid)
    if (inode === undefined || found === undefined) return []
    if (found.started < since) older.set(pid, inode)
    return found.started < since ? [] : found
  })
}

const pidOf = ({ pid }: Process): number => pid

/** Returns `undefined` for a process that has ended, even if it is still in the table of processes (a zombie). */
function processOf(pid: number): Process | undefined {
  const { 0: state, 1: parent, 3: session, 19: started } = fieldsOf(pid) ?? []
  if (state === undefined || state === 'Z') return undefined
  return { pid, parent: Number(parent), session: Number(session), started: Number(started) }
}

function inodeOf(pid: number): number | undefined {
  try {
    return statSync(`/proc/${pid}`).ino
  } catch {
    return undefined // The process has ended, or is hidden from this user.
  }
}

function isOfNode(pid: number, directory: string): boolean {
  if (tracerPids.has(pid)) return false
  try {
    const environment = `\0${readFileSync(`/proc/${pid}/environ`, 'utf8')}`
    if (environment.includes(`\0${nodeVariable}=${directory}\0`)) return true
    return `${readlinkSync(`/proc/${pid}/cwd`)}/`.startsWith(`${directory}/`)
  } catch {
    return false // The process has ended, or belongs to another user.
  }
}

/** The fields of `/proc/PID/stat` from the third on: state, parent, process group, session … */
export function fieldsOf(pid: number): string[] | undefined {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'latin1')
    return text.slice(text.lastIndexOf(')') + 2).split(' ') // The name in brackets may itself contain brackets.
  } catch {
    return undefined
  }
}
