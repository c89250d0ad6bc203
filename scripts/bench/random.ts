/**
 * Checks random histories of one register, of all shapes: `random.ts LIBRARY MODELS OPERATIONS COUNT`. Each gets three
 * seconds. Half of them are corrupted, and can then have either verdict.
 */
import { randomHistory, randomShape } from './random-history.ts'

const [library = '', models = '', size, count] = process.argv.slice(2)
const { check }: typeof import('porcupine-ts') = await import(library)
const { casRegister }: typeof import('porcupine-ts/models') = await import(models)

const now = () => {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}
const limits = { timeLimitMs: 3000, now, maxConfigurations: Number.MAX_SAFE_INTEGER }
let decided = 0
for (let seed = 0; seed < Number(count); seed++) {
  const shape = randomShape(Number(size), seed)
  const { verdict } = check(casRegister, randomHistory(shape, seed), limits)
  if (verdict === 'illegal' && shape.corrupted === 0) throw new Error(`the legal history ${seed} was called illegal`)
  if (verdict !== 'unknown') decided++
}
console.log(`${decided} decided`)
