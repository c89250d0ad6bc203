# A store that needs steps, and compares versions by If-Match.
nodes: 1
ports: { http: clients }
options: { bug: none } # or unseal-skips-tail, or compares-early
start: node sealed-store.js {listen.http} {options.bug}
steps:
  init: { once: true, request: POST /init }
  unseal: { request: POST /unseal, body: { key: '{steps.init.key}' } }
headers: { X-Token: '{steps.init.token}' }
operations:
  read: { request: 'GET /kv/{key}', value: value, version: $headers.ETag }
  write: { request: 'PUT /kv/{key}', body: { value: '{value}' } }
  cas:
    request: PUT /kv/{key}
    body: { value: '{to}' }
    headers: { If-Match: '{version}' }
    fromAbsent: { request: 'PUT /kv/{key}', body: { value: '{to}' }, headers: { If-None-Match: '*' } }
    ok: { $status: 200 }
    mismatch: { $status: 412 }
  delete: { request: 'DELETE /kv/{key}' }
