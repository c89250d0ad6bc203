/** The results that reads may have. The messages name the workloads that would fit another form. */
import { type Json, OtherWorkload } from '../definition/api.ts'

const workloadsByForm = { list: ['g-set', 'broadcast'], number: ['counter', 'pn-counter'] }

/** A stored value; `null` for an absent key. */
export function stored(given: unknown): string | number | null {
  return given === null || isScalar(given) ? given : refuse(given, 'a string, a number or null')
}

export function count(given: unknown): number | null {
  return given === null || typeof given === 'number' ? given : refuse(given, 'a number or null')
}

export function elements(given: unknown): readonly Json[] | null {
  const isList = Array.isArray(given) && given.every(isScalar)
  return given === null || isList ? given : refuse(given, 'a list of strings and numbers, or null')
}

function isScalar(given: unknown): given is string | number {
  return typeof given === 'string' || typeof given === 'number'
}

function refuse(given: unknown, expected: string): never {
  const others =
    Array.isArray(given) && given.every(isScalar)
      ? workloadsByForm.list
      : typeof given === 'number'
        ? workloadsByForm.number
        : []
  const [workload] = others
  if (workload === undefined) throw new Error(`expected ${expected}`)
  const advice = `Is it \`workload: ${others.join('` or `workload: ')}\`?`
  throw new OtherWorkload(`expected ${expected}. ${advice}`, { workload })
}
