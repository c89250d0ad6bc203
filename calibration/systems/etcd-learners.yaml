# etcd, whose new members join as learners and have to be promoted. Its compare-and-set compares revisions.
ports: { client: clients, peer: peers }
lists: { peers: '{id}=http://{shown.peer}' }
start: >
  etcd --name {id} --initial-cluster {all.peers} --strict-reconfig-check=false
  --listen-client-urls http://{listen.client} --advertise-client-urls http://{listen.client}
  --listen-peer-urls http://{listen.peer} --initial-advertise-peer-urls http://{shown.peer}
ready: { http: client, path: /health }
operations:
  read: { request: POST /v3/kv/range, body: { key: '{key|base64}' }, value: kvs.0.value|unbase64|unjson, version: kvs.0.mod_revision }
  write: { request: POST /v3/kv/put, body: { key: '{key|base64}', value: '{value|json|base64}' } }
  cas:
    request: POST /v3/kv/txn
    body:
      compare: [{ key: '{key|base64}', target: MOD, mod_revision: '{version}' }]
      success: [{ request_put: { key: '{key|base64}', value: '{to|json|base64}' } }]
    ok: { succeeded: true }
    mismatch: { succeeded: null }
members:
  beforeList: { request: POST /v3/kv/range, body: { key: AA== } }
  list: { request: POST /v3/cluster/member/list, body: {}, value: members, id: ID, node: peerURLs.0, isLearner: isLearner }
  add: { request: POST /v3/cluster/member/add, body: { peerURLs: ['http://{other.shown.peer}'], isLearner: true } }
  promote: { request: POST /v3/cluster/member/promote, body: { ID: '{member}' } }
  remove: { request: POST /v3/cluster/member/remove, body: { ID: '{member}' } }
  start: >
    etcd --name {id} --initial-cluster {members.peers} --initial-cluster-state existing --strict-reconfig-check=false
    --listen-client-urls http://{listen.client} --advertise-client-urls http://{listen.client}
    --listen-peer-urls http://{listen.peer} --initial-advertise-peer-urls http://{shown.peer}
install: apt-get install etcd-server
