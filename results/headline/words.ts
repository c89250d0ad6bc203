/** Says what happened in a failure, from its facts. `why.ts` says what led to it. */
import { crashText } from '../../cluster/interfaces/crashes.ts'
import { stackText } from '../../cluster/interfaces/stacks.ts'
import type { HungNodes } from '../../nemesis/plan/plan.ts'
import { refusalsText } from '../../nemesis/recovery/refusals.ts'
import { count, plural, shortenedAtWord } from '../format/figures.ts'
import { failureIn, isMembershipRule } from '../store/failure.ts'
import type {
  Anomaly,
  Crash,
  DataRace,
  FailedRecovery,
  Failure,
  Outcome,
  OutcomeName,
  Words,
} from '../store/outcome.ts'
import { stillServedText } from './facts.ts'

/** The titles of outcomes about which nothing more is known. */
export const outcomeTitles: Readonly<Record<OutcomeName, string>> = {
  valid: 'No anomaly found',
  illegal: 'Anomaly',
  stuck: 'No recovery',
  invariant: 'Broken Raft invariant',
  'node-crash': 'Node crash',
  runaway: 'Runaway node',
  'data-race': 'Data race',
  unknown: 'No verdict',
  vacuous: 'Inconclusive',
  harness: 'The test could not be completed',
}

/** The field `cause` of the JSON formats: what happened, in one sentence. Further lines are the output of a program. */
export function summaryText(subject: Outcome | Failure): string {
  const { cause, log } = wordsOf(subject)
  return log ? `${cause}. ${logHeading(log.node)}\n${log.logEnd}` : cause
}

/** The words of a run are those of the failure that decides it, if there is one. An anomaly gets its title from `anomalyTitle`. */
export function wordsOf(subject: Outcome | Failure): Words {
  if ('failures' in subject) {
    const failure = failureIn(subject)
    return failure ? wordsOf(failure) : { cause: '', ...subject }
  }
  if (subject.words) return subject.words
  switch (subject.type) {
    case 'anomaly':
      return { cause: namedSentence(subject.anomaly) }
    case 'rule':
      return { title: ruleTitle(subject.name), cause: subject.invariant.sentence }
    case 'crash':
      return crashWords(subject)
    case 'recovery':
      return recoveryWords(subject)
    case 'race':
      return { title: `${outcomeTitles['data-race']}: ${subject.name}`, cause: raceText(subject.race) }
  }
}

export function logHeading(node: string): string {
  return `The log of ${node} ends with:`
}

/** The sentences of an anomaly, for places without a title. Those of the checker's models begin with their name. */
export function namedSentence({ class: kind, damage, sentence, description = sentence }: Anomaly): string {
  return damage === undefined ? sentence : `${kind}, ${damage}: ${description}`
}

/** `Broken Raft invariant: election safety`, `Broken membership invariant: member vanished`. */
export function ruleTitle(name: string): string {
  return `${isMembershipRule(name) ? 'Broken membership invariant' : outcomeTitles.invariant}: ${name.replaceAll('-', ' ')}`
}

function crashWords({ activeFaults = [], count: all, death, name, nodes, outcome }: Failure & Crash): Words {
  const { error, logEnd, node, what } = death
  const log = logEnd !== undefined && { log: { node, logEnd } }
  const [named, withName] = [`${outcomeTitles[outcome]}: ${nodes.join(', ')}`, ` with ${shortenedAtWord(name, 80)}`]
  if (outcome === 'runaway') {
    const faults = new Set(activeFaults.map(({ fault, target }) => (target ? `${fault} (${target})` : fault)))
    const active = faults.size === 0 ? 'no fault was active' : `these faults were active: ${[...faults].join('; ')}`
    return { title: named + withName, cause: `${node} ${what} When ${node} was stopped, ${active}`, ...log }
  }
  const isRepeated = all > nodes.length
  return {
    title: `${named}${isRepeated ? ` (${count(all)} crashes)` : ''}${error === undefined ? '' : withName}`,
    cause: `${nodes.join(', ')} exited unexpectedly${isRepeated ? `, ${count(all)} times in all` : ''} (${crashText(death)})`,
    ...log,
  }
}

function recoveryWords({ hadFault, name, unread, wait }: FailedRecovery): Words {
  const { absent, behind, boundMs, hung, stillServed } = wait
  const [bound, after] = [`${boundMs / 1000} s`, waitText(boundMs, hadFault)]
  const stuck = (detail: string, cause: string): Words => ({ title: `${outcomeTitles.stuck}: ${detail}`, cause })
  if (name === 'no leader') {
    const cause = 'the nodes kept asking for votes after their start, and none sent an append or a heartbeat'
    return { title: noElectionTitle(boundMs), cause }
  }
  if (name === 'hung node' && hung)
    return stuck(`${hung.nodes.join(', ')} stopped ${hung.refusals ? 'serving' : 'responding'}`, hungText(hung))
  if (name === 'node did not come back' && absent) {
    const nodes = absent.nodes.join(', ')
    return stuck(`${nodes} did not come back`, `${after}, ${nodes} had not come back`)
  }
  if (unread) {
    const [keys, more] = [plural(unread.count, 'key'), unread.count > unread.keys.length ? ' …' : '']
    return stuck(
      `${keys} unreadable`,
      `after the recovery, ${keys} could not be read (${unread.keys.join(', ')}${more})`,
    )
  }
  if (name === 'nodes still behind')
    return stuck(`${name} after ${bound}`, `${after}, some nodes had not caught up (${behind.join('; ')})`)
  const others = stillServed ? `. ${stillServedText(stillServed)}` : ''
  return stuck(`no ${stillServed ? 'full ' : ''}service within ${bound}`, `${after}, ${behind.join('; ')}${others}`)
}

export function noElectionTitle(limitMs: number): string {
  return `No election succeeded in ${limitMs / 1000} s`
}

/** The end of the time for the recovery. That wait may begin long after the last fault. */
export function waitText(boundMs: number, hadFault: boolean): string {
  return `after ${hadFault ? 'the last fault' : 'a main phase without faults'} and a wait of ${boundMs / 1000} s`
}

export function hungText({ forMs, nodes, refusals }: HungNodes): string {
  const when = `for ${forMs / 1000} s at the end of the run`
  if (refusals === undefined) return `${nodes.join(', ')} had responded earlier, but let every request time out ${when}`
  return `${nodes.join(', ')} had worked earlier, but failed every request ${when}. The last errors were ${refusalsText(refusals)}`
}

function raceText({ accesses, node }: DataRace): string {
  const [later, earlier] = accesses.map(({ kind, stack }) => `${kind} at ${stackText(stack) || 'an unknown place'}`)
  const other = earlier === undefined ? 'an earlier access' : `the earlier ${earlier}`
  return `Go's race detector reported that in ${node}, the ${later} was not synchronized with ${other}`
}
