/**
 * Compares the time that checking and explaining a log takes with the time of parsing its file:
 * `log-speed.ts LIBRARY FORMATS FILE`.
 */
import { readFileSync } from 'node:fs'

const [library = '', formats = '', file = ''] = process.argv.slice(2)
const { check, checkInputOf, diagnose }: typeof import('porcupine-ts') = await import(library)
const { readHistory }: typeof import('porcupine-ts/formats') = await import(formats)

/** The whole time from file to explanation may be this multiple of the time of parsing. */
const maxRatio = 3

function seconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

const start = seconds()
const history = readHistory(readFileSync(file, 'utf8'))
const parsed = seconds()
const input = checkInputOf(history)
const { verdict, partitions } = check(input.model, input.operations)
for (const partition of partitions) if (partition.verdict === 'illegal') diagnose(input, partition)
const ratio = (seconds() - start) / (parsed - start)
console.log(`log: ${verdict} (${ratio.toFixed(1)} times the parsing${ratio > maxRatio ? ', too slow' : ''})`)
