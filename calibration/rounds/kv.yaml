ports: { api: clients, raft: peers }
parallel: true
lists: { peers: '{id}={shown.raft}' }
start: node store.mjs {id} {listen.api} {listen.raft} {others.peers} {dir} {options.bug}
options: { bug: none }
vary: { nodes: [3] }
operations:
  read: { request: POST /kv, body: { f: read, key: '{key}' }, value: value }
  write: { request: POST /kv, body: { f: write, key: '{key}', value: '{value}' } }
surelyFailed: [409]
leads: { request: GET /status, value: leads, term: term }
protocol: raft
