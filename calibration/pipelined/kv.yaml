# A Raft store in the style of hashicorp/raft. `--set bug=NAME` switches on one of the bugs in bugs.ts.
# Its files have no checksums, so it does not survive `disk:flip` or `disk:truncate`.
ports: { http: clients, raft: peers }
parallel: true
options: { bug: none, snapshotEvery: 100, trailingLogs: 50 }
vary:
  options: { snapshotEvery: [10, 100], trailingLogs: [5, 50] }
lists: { peers: '{id}@{shown.raft}' }
start: node store/launch.js id={id} http={listen.http} raft={listen.raft} peers={others.peers} dir={dir} bug={options.bug} snapshotEvery={options.snapshotEvery} trailingLogs={options.trailingLogs}
operations:
  read: { request: POST /kv, body: { f: read, key: '{key}' }, value: value }
  write: { request: POST /kv, body: { f: write, key: '{key}', value: '{value}', client: '{clientId}', serial: '{serial}' } }
  cas: { request: POST /kv, body: { f: cas, key: '{key}', from: '{from}', value: '{to}', client: '{clientId}', serial: '{serial}' }, value: swapped }
  delete: { request: POST /kv, body: { f: delete, key: '{key}', client: '{clientId}', serial: '{serial}' } }
  append: { request: POST /kv, body: { f: append, key: '{key}', value: '{value}', client: '{clientId}', serial: '{serial}' } }
surelyFailed: [409]
leads: { request: GET /status, value: leads, term: term }
applied: { request: GET /status, value: applied }
logEvents: { leader-elected: 'leader of term (?<term>\d+)', leader-deposed: stepped down, snapshot-taken: 'took snapshot (?<index>\d+)', snapshot-installed: installed snapshot }
protocol: raft
promises: { progress: partial-partitions, stableLeader: true, catchesUpIdle: true, syncsDirectories: true, exactlyOnce: true }
