/**
 * Releases up to 0.10.0 stored a crash, a failed recovery and a data race only in sentences. They kept the broken rules, and
 * all that explained the first failure, at the top of the outcome. This gives each failure its id and its own fields.
 */
import type { StoredOutcome, StoredProblem } from './outcome.ts'

type Explained = StoredOutcome &
  Partial<Record<'isCircumstantial' | 'circumstances' | 'explained' | 'payloadNeed' | 'diskNeed' | 'origin', unknown>>

const types: Readonly<Partial<Record<string, string>>> = {
  illegal: 'anomaly',
  invariant: 'rule',
  'node-crash': 'crash',
  runaway: 'crash',
  stuck: 'recovery',
  'data-race': 'race',
}

export function withFailures(stored: Explained): StoredOutcome {
  if (stored.origin || stored.problems?.some(({ id }) => id !== undefined)) return stored
  const { title, invariants, payloadNeed, diskNeed, ...outcome } = stored
  const { why, isCircumstantial, circumstances, traits, explained, clues } = stored
  const storedExplanation = { why, isCircumstantial, circumstances, traits, explained }
  const problems = (stored.problems?.length ? stored.problems : problemsAtTop(stored)).map((problem) =>
    withFacts(problem, stored),
  )
  const [first, ...others] = problems
  if (first?.outcome === stored.outcome) {
    const needs = { ...(payloadNeed !== undefined && { payloadNeed }), ...(diskNeed !== undefined && { diskNeed }) }
    const deciding = { ...first, ...needs, storedExplanation }
    return { ...outcome, problems: [deciding, ...others] }
  }
  // Of a cluster that never served, only the clues were stored.
  const origin = clues && { origin: { kind: 'unknown', facts: [], clues } }
  return { ...outcome, ...(title && { title }), ...origin, ...(why && { storedExplanation }), problems }
}

/** Releases up to 0.2.0 had no list, and neither had an outcome that was written on a full disk. */
function problemsAtTop({ anomaly, cause, invariant, outcome, title }: StoredOutcome): StoredProblem[] {
  const once = (timesUs: number[]) => ({ cause, count: 1, timesUs })
  const shown = anomaly?.core.filter((_op, at) => anomaly.mentioned?.includes(at) ?? true) ?? []
  const lastUs = shown
    .map(({ callUs, returnUs = callUs }) => returnUs)
    .sort((a, b) => b - a)
    .slice(0, 1)
  const known: StoredProblem[] = [
    ...(anomaly
      ? [
          {
            type: 'anomaly',
            outcome: 'illegal',
            name: anomaly.class ?? 'anomaly',
            anomaly,
            ...once(lastUs),
            ...(outcome !== 'illegal' && { cause: anomaly.sentence }),
          },
        ]
      : []),
    ...(invariant ? [{ type: 'rule', outcome: 'invariant', name: invariant.name, ...once([invariant.timeUs]) }] : []),
  ]
  const type = types[outcome]
  if (type === undefined || known[0]?.outcome === outcome) return known
  return [{ type, outcome, name: outcome, ...(title && { title }), ...once([]) }, ...known]
}

function withFacts(
  { title, ...stored }: StoredProblem,
  { invariant: first, invariants }: StoredOutcome,
): StoredProblem {
  const { quote: _quote, ...problem }: typeof stored & { quote?: unknown } = stored
  const { anomaly, cause, name, rule, type } = problem
  const id = name
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-|-$/g, '')
  const invariant = (invariants ?? [first]).find((each) => each?.name === name && each.rule === (rule ?? each.rule))
  const [, what = cause, node, logEnd] = /^([^\n]*)\. The log of (\S+) ends with:\n(.*)/s.exec(cause) ?? []
  const words = { title, cause: what, ...(node && { log: { node, logEnd } }) }
  return {
    ...problem,
    id,
    ...(type === 'rule' && invariant ? { invariant } : cause !== anomaly?.sentence && { words }),
  }
}
