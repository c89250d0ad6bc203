/** Releases up to 0.7.0 have hashed only a program and its imports, so the same code had another fingerprint. */

/** Begins each fingerprint that covers a whole project. */
export const projectMark = 'p'

/** Whether a difference between two fingerprints proves an edit. */
export function areComparable(one: string, other: string): boolean {
  return one.startsWith(projectMark) === other.startsWith(projectMark)
}
