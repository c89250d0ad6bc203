/** Finds the steps of a node's disk work among its system calls. */
import { type FileCall, fileBelow } from '../../../interfaces/disk-steps.ts'
import { type Call, filesOf } from './calls.ts'
import { stepCalls } from './options.ts'

const kinds = new Map(
  stepCalls.flatMap(({ kind, names }) => names.map((name) => [name.replace('?', ''), kind] as const)),
)

/** `directories` are the paths of the node's directory. `pid` is the process of a call without a thread. */
export function stepOf(call: Call, directories: readonly string[], pid: number | undefined): FileCall | undefined {
  const kind = kinds.get(call.name)
  if (kind === undefined || (kind === 'open' && !/\bO_(CREAT|TRUNC)\b/.test(call.text))) return undefined
  const [path = ''] = filesOf(call, pid)
  const [file] = directories.flatMap((directory) => fileBelow(directory, path) ?? [])
  return file === undefined ? undefined : { kind, file }
}
