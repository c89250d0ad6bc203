# A Raft store with unusual timing, or with a bug that costs service. raft.mjs lists the traits.
ports: { http: both }
parallel: true
options: { traits: none, electionMs: 1000 }
start: node raft.mjs {id} {listen.http} {others.shown.http} {dir} {options.traits} {options.electionMs}
operations:
  read: { request: POST /kv, body: { f: read, key: '{key}' }, value: value }
  write: { request: POST /kv, body: { f: write, key: '{key}', value: '{value}' } }
surelyFailed: [409]
leads: { request: GET /status, value: leads, term: term }
applied: { request: GET /status, value: applied }
protocol: raft
