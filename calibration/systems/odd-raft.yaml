# A correct Raft store with unusual habits. odd-raft-node.js lists them, and its bugs.
ports: { http: clients, raft: peers }
parallel: true
options: { habits: none, bug: none }
start: node odd-raft-node.js {options.habits} {options.bug} {number} {listen.http} {listen.raft} {all.shown.raft}
operations:
  read: { request: POST /op, body: { f: read, key: '{key}' }, value: value }
  write: { request: POST /op, body: { f: write, key: '{key}', value: '{value}' } }
surelyFailed: [409]
leads: { request: POST /status, body: {}, value: leads, term: term }
protocol: raft
messages: { proto: odd-raft.proto }
defaults: { workloadOptions: { rate: 3 } }
vary:
  options:
    habits:
      - none
      - zero+regrant+prevote
      - zero+lengths+blind+proto
      - pings+compact+everywhere+rpc
      - prevote+unmarked+termless+learner
      - blind+everywhere+regrant+termless+rpc+proto
