# The store of fixed-ports.yaml, which here promises to be Raft. Its requests can then be reordered and duplicated.
ports: { http: [8001, 8002, 8003], raft: [9001, 9002, 9003] }
options: { bug: none }
start: node raft-node.js {number} 127.0.0.1 500 {options.bug}
operations:
  read: { request: POST /op, body: { f: read, key: '{key}' }, value: value }
  write: { request: POST /op, body: { f: write, key: '{key}', value: '{value}' } }
surelyFailed: [409]
defaults: { faults: [partition, pause] }
vary: { faults: [partition, pause] }
protocol: raft
