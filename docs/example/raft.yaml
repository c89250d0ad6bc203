# The store of docs/reproducing.md.
ports: { http: both }
start: node raft.mjs {id} {listen.http} {others.shown.http} {dir}
operations:
  read: { request: POST /kv, body: { f: read, key: '{key}' }, value: value }
  write: { request: POST /kv, body: { f: write, key: '{key}', value: '{value}' } }
surelyFailed: [409]
leads: { request: GET /status, value: leads, term: term }
protocol: raft
