/** The responses to requests about members and leadership. */
import type { ApiAnswer } from '../../interfaces/program/program-api.ts'
import type { ChangeRefusal, TransferRefusal } from '../raft/leadership.ts'
import type { Configuration, MemberId } from '../raft/message.ts'

export function membersAnswer({ members, removed }: Configuration): ApiAnswer {
  return { status: 200, body: { members, removed } }
}

/** Why the leader has refused a request about the member `id`. A 503 may pass with time, a 4xx does not. */
export function refusalAnswer(
  reason: ChangeRefusal | TransferRefusal,
  id: MemberId,
  current: Configuration,
): ApiAnswer {
  const invalid = (status: number, message: string): ApiAnswer => ({ status, body: { error: reason, message } })
  const later = (why: string): ApiAnswer => ({
    status: 503,
    body: { error: 'not_done', reason, message: `${why}; try again` },
  })
  const { members } = current
  switch (reason) {
    case 'no_such_member':
      return invalid(404, `${id} is not a member; the members are ${members.map((member) => member.id).join(', ')}`)
    case 'already_member':
      return invalid(409, `${id} is already a member`)
    case 'already_removed':
      return invalid(410, `${id} was removed; a node that joins again needs a new id and an empty data directory`)
    case 'node_in_use':
      return invalid(409, `another member has the node or the address of ${id}; remove that member first`)
    case 'last_voter':
      return invalid(409, `${id} is the only voter; add another member first, and wait until it is a voter`)
    case 'is_learner':
      return invalid(409, `${id} is a learner and cannot lead; wait until it has caught up`)
    case 'change_in_progress':
      return later('the previous change of the members is not committed yet')
    case 'leader_not_ready':
      return later('the leader has not committed an entry of its term yet')
    case 'transfer_in_progress':
      return later('the leader is handing over its leadership')
    default:
      return reason satisfies never
  }
}
