/** Tells the code of the simulator from that of the programs. */

/** This file is in `cluster/runtimes/nodejs/guest`, or in a chunk of the bundle. */
const root = import.meta.dirname.replace(/\/cluster\/runtimes\/nodejs\/guest$|\/dist\/chunks$/, '')

/** A pattern for a path, also as part of a URL. */
export function patternOf(path: string): string {
  return `(${[path, encodeURI(path)].map((each) => each.replace(/[^\w/]/g, '\\$&')).join('|')})`
}

export const ownCode = new RegExp(`${patternOf(root)}/(dist|cluster/(base|faults|runtimes/(nodejs|sim)))/`)
