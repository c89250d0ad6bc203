import { expect, test } from 'vitest'
import { type Proof, proveInTurn } from './verify-all.ts'

test.each([
  [{ a: 70, b: 10 }, ['a', 'b', 'a'], ['fixed', 'fixed']],
  [{ a: 500, b: 10 }, ['a', 'b', 'a'], ['undecided', 'fixed']],
  [{ a: 10, b: 500 }, ['a', 'b'], ['fixed', 'undecided']],
])('proofs that need %j of 100 ms run in the order %j', async (needs, order, answers) => {
  const missing = { ...needs }
  const calls: string[] = []
  let leftMs = 100
  async function prove(given: string, share: number): Promise<Proof> {
    const name = given as 'a' | 'b'
    const spentMs = Math.min(missing[name], share * leftMs)
    calls.push(name)
    leftMs -= spentMs
    missing[name] -= spentMs
    return { answer: missing[name] > 0 ? 'undecided' : 'fixed', lacksTime: missing[name] > 0 }
  }
  const { signal } = new AbortController()
  const proofs = await proveInTurn(new Map(['a', 'b'].map((name) => [name, undefined])), {
    prove,
    leftMs: () => leftMs,
    signal,
  })
  expect([calls, [...proofs.values()].map(({ answer }) => answer)]).toEqual([order, answers])
})
