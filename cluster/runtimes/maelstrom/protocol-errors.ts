/** Output that breaks Maelstrom's protocol. Maelstrom fails such a program; faultline continues, and reports it. */
import type { ProtocolError } from '../../interfaces/system-event.ts'
import type { Body } from './services.ts'

const commonFields = ['type', 'msg_id', 'in_reply_to']

/** The further fields that Maelstrom's schemas allow in each reply to a client. */
const replyFields: Readonly<Record<string, readonly string[]>> = {
  add_ok: [],
  broadcast_ok: [],
  cas_ok: [],
  commit_offsets_ok: [],
  topology_ok: [],
  write_ok: [],
  echo_ok: ['echo'],
  generate_ok: ['id'],
  read_ok: ['value', 'messages'],
  txn_ok: ['txn'],
  send_ok: ['offset'],
  poll_ok: ['msgs'],
  list_committed_offsets_ok: ['offsets'],
}

/** Returns the first field of a reply to a client that Maelstrom does not allow. */
export function extraField(reply: Body): string | undefined {
  const { type = '' } = reply
  const allowed = Object.hasOwn(replyFields, type) ? replyFields[type] : undefined
  return allowed && Object.keys(reply).find((field) => !commonFields.includes(field) && !allowed.includes(field))
}

/** Says what a node did, and what follows from it. */
export function protocolErrorText({ detail, kind, node }: ProtocolError): string {
  switch (kind) {
    case 'unknown destination': {
      const advice = detail === 'n0' ? `. Maelstrom names its nodes from n0; for that, add ${maelstromNamesFlag}` : ''
      return `${node} sent messages to ${detail}, which does not exist, so they were dropped${advice}`
    }
    case 'malformed line':
      return `${node} printed a line that is not a message (${detail}). Maelstrom fails such a program; log to standard error instead`
    case 'extra field':
      return `${node} sent a reply with an unknown field (${detail}). Maelstrom fails such a program`
    default:
      return kind satisfies never
  }
}

const maelstromNamesFlag = '--set maelstromNames=true'
