# A Raft store whose ports on localhost are in its source. It does not tell who leads.
ports: { http: [8001, 8002, 8003], raft: [9001, 9002, 9003] }
options: { host: 127.0.0.1, electionMs: 500, bug: none }
start: node raft-node.js {number} {options.host} {options.electionMs} {options.bug}
operations:
  read: { request: POST /op, body: { f: read, key: '{key}' }, value: value }
  write: { request: POST /op, body: { f: write, key: '{key}', value: '{value}' } }
surelyFailed: [409]
defaults: { faults: [partition, pause] }
vary: { faults: [partition, pause] }
