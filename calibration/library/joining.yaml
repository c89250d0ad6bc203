# The store of members.yaml, whose nodes join by themselves. A removed node returns while it runs, and a promotion takes 3 s.
ports: { http: both }
parallel: true
options: { bug: none, joinedBug: none } # The second one is that of nodes which have joined.
lists: { peers: '{id}@{shown.http}' }
start: node store/launch.js id={id} joins=itself listen={listen.http} peers={others.peers} dir={dir} bug={options.bug} reads=index relay=false snapshotEvery=30 chunks=1 rpcMs=2000
operations:
  read: { request: POST /kv, body: { f: read, key: '{key}' }, value: value }
  write: { request: POST /kv, body: { f: write, key: '{key}', value: '{value}', client: '{clientId}', serial: '{serial}' } }
surelyFailed: [409]
follow: { leader: '{id}' }
leads: { request: GET /status, value: leads, term: term }
applied: { request: GET /status, value: applied }
members:
  list: { request: GET /members, value: members, id: id, node: node, isLearner: isLearner }
  remove: { request: POST /members/remove, body: { id: '{member}' } }
  start: node store/launch.js id={id}.{generation} joins=itself listen={listen.http} peers={others.peers} dir={dir} bug={options.joinedBug} reads=index relay=false snapshotEvery=30 chunks=1 rpcMs=2000
protocol: raft
