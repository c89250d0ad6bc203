// Connects your Raft library to the host. docs/raft-library.md of faultline has complete examples.
import { serve } from './raft-host.mts'

// Replace `unknown` with the type of your messages.
await serve<unknown>(async (host) => {
  // Create one node with `host.id` and `host.peers`, and give it these functions:
  //   host.send(to, message)               for one-way messages, or
  //   host.call(to, message)               for requests with replies
  //   host.apply(command)                  for each committed command, in order, and again after a restart
  //   host.saveLog(entries, state)         and host.loadLog(), unless it keeps its own files in `host.dir`
  //   host.snapshot(), host.restore(data)  if it compacts its log
  fillIn('how to create a node', host.id, host.peers)

  return {
    // For a call, return the reply.
    receive: (message, from) => fillIn('how to deliver a message', message, from),
    // The command is a string.
    submit: (command) => fillIn('how to submit a command', command),
    status: () => ({ isLeader: fillIn('whether the node leads'), term: fillIn('its current term') }),
    // For a core without timers:
    // tick: () => node.tick(),
    // tickMs: 10,
    // For its own reads, such as ReadIndex or a lease. Otherwise reads go through the log:
    // read: (key) => node.readIndex().then(() => host.get(key)),
    // For changes of members, together with `members` in my-raft.yaml:
    // members: { voters: () => node.voters, add: (id) => node.add(id), remove: (id) => node.remove(id) },
  }
})

function fillIn<Result>(what: string, ..._given: unknown[]): Result {
  console.error(`Fill in ${what}, in my-raft.mts.`)
  process.exit(1)
}
