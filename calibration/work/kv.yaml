# A store whose bugs need thousands of writes, or a retry. `--set bug=NAME` switches on one of those in store.mjs.
nodes: 1
ports: { http: clients }
options: { bug: none, snapshotEvery: 1000 }
start: node store.mjs {port.http} {options.bug} {options.snapshotEvery}
operations:
  read: { request: POST /, body: { f: read, key: '{key}' }, value: value }
  write: { request: POST /, body: { f: write, key: '{key}', value: '{value}', client: '{clientId}', serial: '{serial}' } }
logEvents: { snapshot-taken: took a snapshot }
promises: { exactlyOnce: true }
