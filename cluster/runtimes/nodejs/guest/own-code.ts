/** Tells the code of the simulator from that of the programs. */
import { fileURLToPath } from 'node:url'

/** This file is in `cluster/runtimes/nodejs/guest`, or in a chunk of the bundle. */
const root = import.meta.dirname.replace(/\/cluster\/runtimes\/nodejs\/guest$|\/dist\/chunks$/, '')

/** A pattern for a path, also as part of a URL. */
export function patternOf(path: string): string {
  return `(${[path, encodeURI(path)].map((each) => each.replace(/[^\w/]/g, '\\$&')).join('|')})`
}

export const ownCode = new RegExp(`${patternOf(root)}/(dist|cluster/(base|faults|runtimes/(nodejs|sim)))/`)

export function isInPackage(file: string): boolean {
  return file.includes('/node_modules/')
}

/** The files and lines of the current callback, innermost first, without those of the simulator. */
export function frames(): string[] {
  const { prepareStackTrace, stackTraceLimit } = Error
  Object.assign(Error, { prepareStackTrace: undefined, stackTraceLimit: 200 })
  const { stack = '' } = new Error()
  Object.assign(Error, { prepareStackTrace, stackTraceLimit })
  const [callback = ''] = stack.split(/^ +at (?:Process\.)?#run /m)
  return Array.from(callback.matchAll(/^ +at (?:.*? \()?((?:node:|file:|\/).*?):(\d+):\d+\)?$/gm))
    .map(([, file = '', line]) => `${file.startsWith('file:') ? fileURLToPath(file) : file}:${line}`)
    .filter((frame) => !ownCode.test(frame))
}

/** The frames without those of Node.js. */
export function callers(): string[] {
  return frames().filter((frame) => !frame.startsWith('node:'))
}

/** The end of a sentence, which says where the program is now. Empty if its code is not on the stack. */
export function place(): string {
  const all = callers()
  const [first] = all
  const own = all.find((frame) => !isInPackage(frame)) ?? first
  if (first === undefined) return ''
  return own === first ? ` at ${first}` : ` at ${first}, called from ${own}`
}
