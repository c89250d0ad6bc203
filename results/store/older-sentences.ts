/** Adds the fields of an outcome that releases up to 0.6.0 kept only in sentences. Fields that are present stay. */
import type { Anomaly, Outcome, Problem } from './outcome.ts'

export function withFieldsOfSentences(outcome: Outcome): Outcome {
  const { anomaly, examinations: livenessResults, problems, recovery } = outcome
  return {
    ...outcome,
    ...(anomaly && { anomaly: withDescription(anomaly) }),
    problems: problems.map(withParts),
    ...(recovery && { recovery: withLagging(recovery) }),
    ...(livenessResults && {
      examinations: livenessResults.map((each) => (each.idle ? { ...each, idle: withLagging(each.idle) } : each)),
    }),
  }
}

export function withDescription(anomaly: Anomaly): Anomaly {
  const [start, sentence] = [`${anomaly.class}: `, String(anomaly.sentence)]
  return sentence.startsWith(start) ? { description: sentence.slice(start.length), ...anomaly } : anomaly
}

function withParts(problem: Problem): Problem {
  if (problem.anomaly) return { ...problem, anomaly: withDescription(problem.anomaly) }
  const [, what, node = '', logEnd = ''] = /^([^\n]*)\. The log of (\S+) ends with:\n(.*)/s.exec(problem.cause) ?? []
  return what === undefined ? problem : { quote: { what, node, logEnd }, ...problem }
}

function withLagging<Wait extends { readonly behind: readonly string[] }>(wait: Wait): Wait {
  const lagging = wait.behind.flatMap((line) => /^(\S+): /.exec(line)?.[1] ?? [])
  return lagging.length === 0 ? wait : { lagging, ...wait }
}
