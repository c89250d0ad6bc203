# A single node. `--set bug=NAME` switches on one of the bugs in store.mjs.
ports: { http: clients }
options: { bug: none }
vary: { nodes: [1] }
start: node store.mjs {listen.http} {dir} {options.bug}
operations:
  read: { request: POST /, body: { key: '{key}' }, value: value }
  write: { request: POST /, body: { key: '{key}', value: '{value}' } }
