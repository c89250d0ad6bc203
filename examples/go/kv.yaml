# The store of docs/go-simulation.md.
ports: { http: both }
parallel: true
start: go run . -id {id} -listen {listen.http} -peers {others.shown.http} -dir {dir}
operations:
  read: { request: 'GET /kv/{key}', value: value }
  write: { request: 'PUT /kv/{key}', body: { value: '{value}' } }
surelyFailed: [409]
leads: { request: GET /status, value: leads, term: term }
protocol: raft
