/** The control that shows each step of a node's disk work to the nemesis, and kills the node at the chosen ones. */
import type { NodeId } from './operation.ts'

/** A call that changes or syncs a file. The node dies before the call, but after an `open` that creates or empties a file. */
export interface FileCall {
  readonly kind: 'open' | 'write' | 'truncate' | 'sync' | 'rename' | 'remove'
  /** Relative to the node's directory, which is `.` itself. For a rename, the old name. */
  readonly file: string
}

/** Returns the name of the step if the node must die there. Its death then has that name as its `crashPoint`. */
export type StepObserver = (call: FileCall) => string | undefined

export interface DiskStepsControl {
  /** The observer also sees the calls of later starts, including their recovery. `undefined` removes it. */
  watch(node: NodeId, observer: StepObserver | undefined): void
}

/** Returns `FileCall.file` for a normalized path, or `undefined` if it is outside the directory. */
export function fileBelow(directory: string, path: string): string | undefined {
  if (path === directory) return '.'
  return path.startsWith(`${directory}/`) ? path.slice(directory.length + 1) : undefined
}
