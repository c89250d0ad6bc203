/** Tries belong to the code that ran: the count, the bound, and what `verify` says about edits. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { seededRandom } from '../../../cluster/base/random.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { codeFingerprintOf } from '../../run/code-fingerprint.ts'
import type { Try } from '../ledger/try.ts'
import { type FakeOutcome, fakeSystem } from './fake-system.fixture.ts'
import { type Evidence, next, stateOf } from './next.ts'
import type { Reproducer } from './reproducer.ts'
import { openingText, verificationText } from './text.ts'
import { verify } from './verify.ts'

const named = 'store/stuck'

/** `F` failed, `p` passed, and `r` passed with another form of the bug. */
function triesOf(letters: string, call: string, codeFingerprint?: string): Try[] {
  return [...letters].map((letter) => ({
    type: 'try',
    code: call === 'stored' ? 'old' : 'current',
    codeFingerprint,
    reproducer: 'given',
    seed: '',
    call,
    purpose: call === 'stored' ? 'measure' : 'test',
    result: letter === 'F' ? 'failed' : 'passed',
    failures: letter === 'F' ? [{ signature: named }] : [],
    ...(letter === 'r' && { isRelated: true }),
  }))
}

function evidenceOf(tries: readonly Try[], call: string, codeFingerprint?: string): Evidence {
  const candidates = [{ id: 'given', passMs: 1 }] as const
  return { named, mode: 'real', runsPerFailure: 1, candidates, events: tries, call, codeFingerprint }
}

test('the example at the head of comparison.ts', () => {
  const calls = [triesOf('ppppppppp', '1', 'A'), triesOf('p', '2', 'B'), triesOf('F', '3', 'B')]
  const after = (count: number, code: string) =>
    stateOf(evidenceOf([...triesOf('FFFpp', 'stored'), ...calls.slice(0, count).flat()], 'next', code))
  expect([after(1, 'A'), after(2, 'B'), after(3, 'B')]).toMatchObject([
    { passes: 9, needed: 10, attempt: 1 },
    { passes: 1, needed: 10, attempt: 1 },
    { passes: 0, needed: 34, attempt: 2, rate: { hits: 4, tries: 16 } },
  ])
})

test('an edit does not restore the rate that another form of the bug has narrowed', () => {
  const after = (letters: string) =>
    stateOf(evidenceOf([...triesOf('FFrrpp', 'stored'), ...triesOf(letters, '1', 'A')], '2', 'B')).rate.hits
  expect([after('p'), after('r')]).toEqual([4, 2])
})

test.for<[string, (call: number) => string | undefined, string | undefined]>([
  ['an edit', () => 'restored', 'fixed'],
  ['an edit before each call', (call) => `edit ${call}`, 'fixed'],
  ['unknown code', () => undefined, undefined],
  ['the passes of an older release', () => 'restored', undefined],
])(
  'a bug that is restored one pass before the answer is rarely called fixed: %s',
  { tags: ['slow'] },
  ([, codeOf, fixed]) => {
    const random = seededRandom('restored')
    const isCalledFixed = (rate: number): boolean => {
      const drawn = (): string => (random.chance(rate) ? 'F' : 'p')
      const tries = triesOf(Array.from({ length: 5 }, drawn).join(''), 'stored')
      const { needed } = stateOf(evidenceOf(tries, 'first'))
      if (needed > 12) return false
      tries.push(...triesOf('p'.repeat(needed - 1), 'first', fixed))
      for (let at = 0; at < 4; at++) {
        const evidence = evidenceOf(tries, String(at), codeOf(at))
        for (let left = 12; typeof next(evidence, left) !== 'string'; left--)
          tries.push(...triesOf(drawn(), evidence.call, evidence.codeFingerprint))
        if (next(evidence, 0) === 'fixed') return true
      }
      return false
    }
    for (const rate of [0.3, 0.6]) {
      const wrong = Array.from({ length: 300 }, () => isCalledFixed(rate)).filter(Boolean)
      expect(wrong.length / 300).toBeLessThanOrEqual(0.05)
    }
  },
)

let root = ''
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const stuck: FakeOutcome = { outcome: 'stuck' }

function edit(source: string): void {
  writeFileSync(join(root, 'store.js'), source)
}

/** It needs 5 passes. Its runs are fakes, but its files are real. */
function reproducerOf(start = ['node', 'store.js']): Reproducer {
  const system = join(root, 'store.mjs')
  const fields = `ports: { http: 'clients' }, connect: () => ({}), operations: { read() {}, write() {} }`
  const options = `options: { leaseMs: { summary: 'lease', default: 100 } }`
  writeFileSync(system, `export default { ${fields}, ${options}, start: () => ${JSON.stringify(start)} }`)
  edit('bug()')
  const plan = planOf({ system, seed: 'v6-plain-1', faults: ['kill'], durationMs: 3_000, calmMs: 500 })
  return {
    finding: { signature: named, sightings: [] },
    title: 'Stuck',
    mode: 'real',
    plan,
    keepsSeed: false,
    faults: [],
    rate: { hits: 4, tries: 5 },
    codeFingerprint: codeFingerprintOf(plan.system, 'real'),
  }
}

/** Verifies with time for so many tries. */
async function verified(reproducer: Reproducer, tries: number, outcomeOf = (): FakeOutcome => ({}), set = {}) {
  const { plans, ...system } = fakeSystem(outcomeOf)
  let opening = ''
  const { answer, passes, ...verification } = await verify(reproducer, {
    trials: { root, signal: new AbortController().signal, ...system },
    set,
    forMs: tries * 10_000 + 2_000,
    onBegin(evidence) {
      opening = openingText(reproducer, evidence, 0)
    },
  })
  const text = verificationText(reproducer, { ...verification, answer, passes })
  return { answer, passes, opening, text, tries: plans.length }
}

test('passes add up until the store is edited', async () => {
  const reproducer = reproducerOf()
  edit('fix()')
  await verified(reproducer, 2)
  expect(await verified(reproducer, 2)).toMatchObject({ answer: 'undecided', passes: 4 })
  edit('cleanUp()')
  const { opening, text, ...after } = await verified(reproducer, 2)
  expect(after).toMatchObject({ answer: 'undecided', passes: 2 })
  expect(opening).toMatch(/^store\/stuck: Stuck\. A proof needs 5 passes/)
  expect(text).toMatch(/code +edited after 4 passes, so the count has begun again/)
})

test('an edit within a call begins the count again, and the try that it overlaps is no pass', async () => {
  const reproducer = reproducerOf()
  edit('fix()')
  let tries = 0
  const { text, ...result } = await verified(reproducer, 30, () => {
    if (++tries !== 5) return {}
    edit('cleanUp()')
    return { codeFingerprint: 'one-other' }
  })
  expect(result).toMatchObject({ answer: 'fixed', passes: 5, tries: 10 })
  expect(text).toMatch(/The code changed during the try \(1\)\n +code +edited after 4 passes/)
})

test('with unknown code, only the passes of one call count', async () => {
  const reproducer = reproducerOf(['ssh', 'host', 'store'])
  await verified(reproducer, 4)
  const { opening, text, ...result } = await verified(reproducer, 4)
  expect(result).toMatchObject({ answer: 'undecided', passes: 4 })
  expect(opening).toMatch(/^Edits .* cannot be detected, so only the passes of this call count\.\n/)
  expect(text).toMatch(/^undecided: \S+\n {2}Give it more time with --for\.\n.*code +unknown, /s)
  expect((await verified(reproducer, 5)).answer).toBe('fixed')
})

test('verify says first that the code and the options are those of a failure', async () => {
  const reproducer = reproducerOf()
  const same = /^The code and the options are the same as in the failure\./
  expect(await verified(reproducer, 5)).toMatchObject({
    opening: expect.stringMatching(same),
    text: expect.stringContaining('No edit was detected'),
  })
  expect((await verified(reproducer, 0, undefined, { leaseMs: 50 })).opening).not.toMatch(same)
  edit('falseFix()')
  expect((await verified(reproducer, 1, () => stuck)).opening).not.toMatch(same)
  expect((await verified(reproducer, 0)).opening).toMatch(same)
})

test.each([
  ['fix()', 'for the same code, so its proof was wrong'],
  ['cleanUp()', 'for other code. An edit since then may have brought the failure back'],
])('a failure of %s after the answer fixed says what that means for the proof', async (source, sentence) => {
  const reproducer = reproducerOf()
  edit('fix()')
  expect((await verified(reproducer, 5)).answer).toBe('fixed')
  edit(source)
  expect((await verified(reproducer, 1, () => stuck)).text).toContain(sentence)
  expect((await verified(reproducer, 1, () => stuck)).text).not.toContain('An earlier call')
})
