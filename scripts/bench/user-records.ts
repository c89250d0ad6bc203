/** Writes histories of registers as users record them: one flat record for each operation. */
import { closeSync, openSync, writeSync } from 'node:fs'
import { randomFrom } from './histories.ts'

export interface RecordsShape {
  readonly operations: number
  readonly keys: number
  /** Whether one read, after 90 % of the history, returns the first value of its key. */
  readonly hasStaleRead?: boolean
}

const linesPerWrite = 10_000

/** Half of the operations are writes, of which 1 % time out. About four operations overlap at a time. */
export function writeRecords(path: string, format: 'jsonl' | 'csv', shape: RecordsShape): void {
  const { below } = randomFrom(1)
  const file = openSync(path, 'w')
  const values = new Map<string, number>()
  const firstValues = new Map<string, number>()
  let isStaleDue = shape.hasStaleRead === true
  let lines = format === 'csv' ? ['client,op,key,value,start,end,status'] : []
  for (let id = 0; id < shape.operations; id++) {
    const key = `k${below(shape.keys)}`
    const op = below(2) === 0 ? 'put' : 'get'
    const status = op === 'put' && below(100) === 0 ? 'timeout' : 'ok'
    if (op === 'put') values.set(key, id)
    if (op === 'put' && status === 'ok' && !firstValues.has(key)) firstValues.set(key, id)
    const isStale = isStaleDue && op === 'get' && id > 0.9 * shape.operations
    if (isStale) isStaleDue = false
    const value = (isStale ? firstValues : values).get(key) ?? null
    const effect = 1000 + 10 * id
    const record = { client: id % 10, op, key, value, start: effect - below(40), end: effect + below(40), status }
    lines.push(format === 'csv' ? Object.values(record).join() : JSON.stringify(record))
    if (lines.length < linesPerWrite && id < shape.operations - 1) continue
    writeSync(file, `${lines.join('\n')}\n`)
    lines = []
  }
  closeSync(file)
}
