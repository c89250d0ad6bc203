/** Errors in the code of users: their definitions, workloads and faults. */
import { fileURLToPath } from 'node:url'

/** Frames of Node.js and of installed packages do not show where a mistake is. */
const foreignFrame = /node:|[/\\]node_modules[/\\]|<anonymous>\)?$/

/** `TypeError: x is not a function (/project/bank.ts:12)`. */
export function describeThrown(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const frame = (error.stack ?? '').split('\n').find((line) => /^\s+at /.test(line) && !foreignFrame.test(line))
  const place = /([^\s(]+):(\d+):\d+\)?$/.exec(frame ?? '')
  if (place === null) return `${error.name}: ${error.message}`
  const [, file = '', line] = place
  return `${error.name}: ${error.message} (${file.startsWith('file:') ? fileURLToPath(file) : file}:${line})`
}
