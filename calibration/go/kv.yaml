# A Raft store in Go. `--set bug=NAME` switches on one of the bugs in bugs.go.
ports: { http: clients, raft: peers }
parallel: true
options: { bug: none, snapshotEvery: 100 }
vary:
  # All usual faults but clock:fast and clock:slow, because a lease needs clocks that run at about the same speed.
  faults: [partition, kill, pause, power, weather, disk, crash-point, disk-step, restart, hold, 'clock:ahead', 'clock:back']
  options: { snapshotEvery: [10, 100] }
start: go run . -id {id} -http {listen.http} -raft {listen.raft} -peers={others.shown.raft} -dir {dir} -bug {options.bug} -snapshot-every {options.snapshotEvery}
operations:
  read: { request: POST /kv, body: { op: read, key: '{key}' }, value: value }
  write: { request: POST /kv, body: { op: write, key: '{key}', value: '{value}' } }
  cas: { request: POST /kv, body: { op: cas, key: '{key}', from: '{from}', value: '{to}' }, value: swapped }
  delete: { request: POST /kv, body: { op: delete, key: '{key}' } }
  append: { request: POST /kv, body: { op: append, key: '{key}', value: '{value}' } }
surelyFailed: [409]
leads: { request: GET /status, value: leads, term: term }
applied: { request: GET /status, value: applied }
logEvents:
  leader-elected: 'leads term (?<term>\d+)'
  leader-deposed: stepped down
  snapshot-taken: 'took snapshot (?<index>\d+)'
  snapshot-installed: installed snapshot
protocol: raft
promises: { catchesUpIdle: true, syncsDirectories: true }
