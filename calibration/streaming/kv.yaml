# A Raft store in the style of etcd. `--set bug=NAME` switches on one of the bugs in bugs.ts.
protocol: raft
options: { bug: none }
ports: { http: clients, raft: peers }
lists: { peers: '{id}={shown.raft}' }
start: node store/launch.js --id {id} --dir {dir} --http {listen.http} --raft {listen.raft} --peers {others.peers} --bug {options.bug}
operations:
  read: { request: 'GET /kv/{key}', value: value }
  write: { request: 'PUT /kv/{key}', body: { value: '{value}' } }
  cas: { request: 'PUT /kv/{key}', body: { expected: '{from}', value: '{to}' }, value: isDone }
surelyFailed: [503]
leads: { request: GET /status, value: isLeader, term: term }
applied: { request: GET /status, value: applied }
logEvents:
  leader-elected: 'became leader at term (?<term>\d+)'
  leader-deposed: stepped down
  snapshot-taken: 'took snapshot (?<index>\d+)'
  snapshot-installed: installed snapshot
