# The store with election timeouts of 1 to 2 s, and the definition that an owner would write first. See README.md.
ports: { http: both }
parallel: true
options: { bug: none, reads: lease, snapshotEvery: 1000 }
lists: { peers: '{id}@{shown.http}' }
start: node store/launch.js id={id} listen={listen.http} peers={others.peers} dir={dir} bug={options.bug} reads={options.reads} snapshotEvery={options.snapshotEvery} electionMs=1000 relay=false chunks=1 rpcMs=2000
operations:
  read: { request: POST /kv, body: { f: read, key: '{key}' }, value: value }
  write: { request: POST /kv, body: { f: write, key: '{key}', value: '{value}', client: '{clientId}', serial: '{serial}' } }
  cas: { request: POST /kv, body: { f: cas, key: '{key}', from: '{from}', value: '{to}', client: '{clientId}', serial: '{serial}' }, value: swapped }
  append: { request: POST /kv, body: { f: append, key: '{key}', value: '{value}', client: '{clientId}', serial: '{serial}' } }
surelyFailed: [409]
follow: { leader: '{id}' }
leads: { request: GET /status, value: leads, term: term }
applied: { request: GET /status, value: applied }
protocol: raft
