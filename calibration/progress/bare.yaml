# The store of kv.yaml, without a way to ask for its leader or its position.
ports: { http: both }
parallel: true
options: { traits: none, electionMs: 1000 }
start: node raft.mjs {id} {listen.http} {others.shown.http} {dir} {options.traits} {options.electionMs}
operations:
  read: { request: POST /kv, body: { f: read, key: '{key}' }, value: value }
  write: { request: POST /kv, body: { f: write, key: '{key}', value: '{value}' } }
surelyFailed: [409]
protocol: raft
