/** Tells the code of the simulator from that of the programs. */
import { fileURLToPath } from 'node:url'
import { type SourceLine, sourceText } from '../../../interfaces/stacks.ts'

/** This file is in `cluster/runtimes/nodejs/guest`, or in a chunk of the bundle. */
const root = import.meta.dirname.replace(/\/cluster\/runtimes\/nodejs\/guest$|\/dist\/chunks$/, '')

/** The directory in which the user has started faultline. A simulated process has its own. */
const project = process.cwd()

/** A pattern for a path, also as part of a URL. */
function patternOf(path: string): string {
  return `(${[path, encodeURI(path)].map(RegExp.escape).join('|')})`
}

export const ownCode = new RegExp(
  `${patternOf(root)}/(dist/|cluster/(base/|messages/|machine/(disk|processes)/|runtimes/(nodejs/|sim/|node-clock)))`,
)

export function isInPackage(file: string): boolean {
  return file.includes('/node_modules/')
}

export type Frame = SourceLine

/** The frames of the current callback, innermost first. Source maps apply if the program has them. */
export function allFrames(): (Frame & { readonly column: number })[] {
  const { prepareStackTrace, stackTraceLimit } = Error
  Object.assign(Error, { prepareStackTrace: undefined, stackTraceLimit: 200 })
  let { stack = '' } = new Error()
  // Node.js does not find the files behind names such as `webpack://`, so those frames must keep their places in the bundle.
  if (/[ (](?!file:)[\w-]+:\/\//.test(stack)) {
    Error.prepareStackTrace = (_error, sites) => sites.map((site) => `    at ${site}`).join('\n')
    stack = new Error().stack ?? ''
  }
  Object.assign(Error, { prepareStackTrace, stackTraceLimit })
  const [callback = ''] = stack.split(/^ +at (?:Process\.)?#run /m)
  return positionsIn(callback)
}

/** The frames in the text of a stack trace. */
export function positionsIn(trace: string): (Frame & { readonly column: number })[] {
  const pattern = /^ +at (?:async )?(?:(.*?) \()?((?:node:|file:|\/).*?):(\d+):(\d+)\)?$/gm
  return Array.from(trace.matchAll(pattern), ([, name, file = '', line, column]) => ({
    name: functionName(name),
    file: pathOfUrl(file),
    line: Number(line),
    column: Number(column),
  }))
}

/** V8 adds the receiver and the property under which a function was called. Those of Node.js say nothing about the program. */
export function functionName(shown = ''): string | undefined {
  const name = shown.replace(/^(Timeout|Immediate|Object)\.| \[as .*\]$/g, '')
  return /^$|<anonymous>|^_on(Timeout|Immediate)$/.test(name) ? undefined : name
}

export function pathOfUrl(url: string): string {
  return url.startsWith('file:') ? fileURLToPath(url) : url
}

/** The files and lines of the current callback, without those of the simulator. */
export function frames(): string[] {
  return allFrames()
    .filter(({ file }) => !ownCode.test(file))
    .map(({ file, line }) => `${file}:${line}`)
}

/** `save (src/store.js:12)`. */
export function frameText(frame: Frame): string {
  return sourceText({ ...frame, file: shownPath(frame.file) })
}

export function shownPath(file: string): string {
  return file.startsWith(`${project}/`) ? file.slice(project.length + 1) : file
}

/** The end of a sentence, which says where the program is now. Empty if its code is not on the stack. */
export function place(): string {
  const all = frames().filter((frame) => !frame.startsWith('node:'))
  const [first] = all
  const own = all.find((frame) => !isInPackage(frame)) ?? first
  if (first === undefined) return ''
  return own === first ? ` at ${first}` : ` at ${first}, called from ${own}`
}
