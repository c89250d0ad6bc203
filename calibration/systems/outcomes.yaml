# The store in outcomes.mjs.
nodes: 1
ports: { http: clients }
options: { bug: none }
start: node outcomes.mjs {port.http} {dir} {options.bug}
operations:
  read: { request: POST /read, body: { key: '{key}' }, value: value }
  write: { request: POST /append, body: { key: '{key}', value: '{value}' } }
  cas: { request: POST /cas, body: { key: '{key}', from: '{from}', value: '{to}' }, value: value }
  send: { request: POST /append, body: { key: '{key}', value: '{value}' }, value: value }
  poll: { request: POST /poll, body: { key: '{key}', from: '{value}' }, value: value }
surelyFailed: [409]
leads: { request: POST /status, body: {}, value: leads, term: term }
protocol: raft
promises: { progress: false }
