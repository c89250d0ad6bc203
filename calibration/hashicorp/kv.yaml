# hashicorp/raft and Bolt come from Debian's packages golang-github-hashicorp-raft-dev and …-raft-boltdb-dev.
ports: { api: clients, raft: peers }
parallel: true
lists: { peers: '{id}={shown.raft}' }
start: GO111MODULE=off GOPATH=/usr/share/gocode go run . {id} {listen.api} {listen.raft} {shown.raft} {all.peers} {dir}
operations:
  read: { request: POST /op, body: { F: read, Key: '{key}' }, value: value }
  write: { request: POST /op, body: { F: write, Key: '{key}', Value: '{value}' } }
surelyFailed: [409]
leads: { request: GET /status, value: leader }
protocol: raft
