/** With the argument `joins=itself`, a node keeps asking to be a voter, as gossip would. So a removed node returns. */
import { call } from './http.ts'
import { me, peers } from './settings.ts'

const askEveryMs = 3000

export function askToJoin(): NodeJS.Timeout {
  return setInterval(() => {
    for (const peer of peers.keys())
      for (const route of ['/members/promote', '/members/add'] as const) void call(peer, route, { id: me })
  }, askEveryMs)
}
