nodes: 1
ports: { http: clients }
options: { on: large, effect: crash }
start: node kv.mjs {port.http} {options.on} {options.effect}
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}', body: { value: '{value}' } }
defaults: { faults: [], timeLimitS: 3, workloadOptions: { rate: 5 } }
