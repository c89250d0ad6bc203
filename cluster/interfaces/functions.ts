/** Which of the user's functions have run in a simulation. */

export interface CoveredFunction {
  /** Absent if it is anonymous. */
  readonly name?: string
  readonly line: number
  readonly column: number
  readonly endLine: number
  readonly hasRun: boolean
}

/** A source file that a node has loaded. It lacks the functions within a function that has not run. */
export interface CoveredFile {
  readonly file: string
  /** The file that was loaded, such as a bundle. */
  readonly compiled: string
  /** The lengths of that file. There are several if it was edited meanwhile, which may have moved its functions. */
  readonly lengths: readonly number[]
  readonly functions: readonly CoveredFunction[]
}
