/** Words liveness checks: what a plan asks for, and what a run has seen. */
import {
  type Absence,
  isFailover,
  type LivenessCheck,
  type LivenessResult,
  type Task,
} from '../../../nemesis/plan/liveness-check.ts'
import { duration, plural } from '../../format/figures.ts'

/** `9 times. A majority served without its leader 3 times, within 1.2 s, and without some followers 4 times.` */
export function livenessText(livenessResults: readonly LivenessResult[]): string {
  const absences = livenessResults.flatMap((each) => each.absences)
  const served = absences.filter(({ servedBy }) => servedBy !== undefined)
  const failovers = served.filter(isFailover)
  const times = ({ length }: readonly unknown[]): string => (length === 1 ? 'once' : plural(length, 'time'))
  const within = (some: readonly Absence[]): string =>
    `${times(some)}, within ${duration(Math.max(...some.map(({ fromUs, toUs }) => toUs - fromUs)))}`
  const others = served.filter((each) => !isFailover(each))
  const unserved = absences.filter((each) => !served.includes(each))
  return [
    `checked ${times(livenessResults)}.`,
    ...(failovers.length > 0 ? [`A majority served without its leader ${within(failovers)}.`] : []),
    ...(others.length > 0
      ? [`A majority served without ${failovers.length > 0 ? 'other' : 'some'} nodes ${within(others)}.`]
      : []),
    ...livenessResults.flatMap(({ pace }) =>
      pace ? `The faults and the run therefore lasted ${pace} times as long as planned.` : [],
    ),
    ...(unserved.length > 0 ? [`${plural(unserved.length, 'wait')} for a majority ended in vain.`] : []),
  ].join(' ')
}

/** The sentences of one step that a person can follow. */
export function livenessCheckStep(livenessCheck: LivenessCheck): string {
  return ['Stop the clients.', ...livenessCheck.map(taskText), 'Let the clients continue.'].join(' ')
}

const verbs: Readonly<Record<string, string>> = {
  partition: 'Isolate',
  kill: 'Kill',
  pause: 'Pause',
  power: 'Cut the power of',
}

function taskText(task: Task): string {
  if (task.task === 'busy') return 'Let the clients send requests for some seconds, and stop them again.'
  if (!('fault' in task))
    return task.task === 'idle'
      ? 'Leave the cluster idle for some seconds.'
      : 'Write once, wait until all nodes have caught up, and read at each.'
  const verb = verbs[task.fault] ?? task.fault
  const followers = task.most === 1 ? 'a follower' : 'the largest minority of followers'
  const awaitWrite = 'until the others serve a write and a read'
  switch (task.task) {
    case 'restart':
      return `${verb} a node that the faults have hit, and restart it.`
    case 'followers-away':
      return `${verb} ${task.nodes?.join(', ') ?? followers} ${awaitWrite}.`
    case 'leader-away':
      return `${verb} ${task.most === 1 ? 'the leader' : 'the largest minority with the leader'} ${awaitWrite}.`
    case 'lead':
      return `${verb} ${followers} ${awaitWrite}, and then the leader instead, so that a node which the faults have hit takes over.`
    case 'bare-restart':
      return `${verb} all nodes, and restart only the smallest majority until it serves a write and a read. Do the same with the nodes that stayed down.`
    default:
      return task satisfies never
  }
}
