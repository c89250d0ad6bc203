# Vault with its integrated Raft storage, tested through KV version 2. The nodes contact no other machine.
# A library within Vault would probe the metadata addresses of clouds without the two variables.
install: micromamba install -c conda-forge vault
version: sh -c 'SNOWFLAKE_DISABLE_PLATFORM_DETECTION=true AWS_EC2_METADATA_DISABLED=true vault version | cut -d, -f1'
ports: { http: 8200, cluster: 8201 }
parallel: true
options: { unsealsOnce: true } # false repeats the key until the node is unsealed
files:
  vault.hcl: |
    disable_mlock = true
    api_addr = "http://{listen.http}"
    cluster_addr = "https://{listen.cluster}"
    listener "tcp" { address = "{listen.http}", tls_disable = true }
    storage "raft" {
      path = ".", node_id = "{id}-{generation}", performance_multiplier = 1
      autopilot_reconcile_interval = "1s", autopilot_update_interval = "1s"
      {others.join}
    }
lists: { join: 'retry_join { leader_api_addr = "http://{listen.http}" }' }
start: env SNOWFLAKE_DISABLE_PLATFORM_DETECTION=true AWS_EC2_METADATA_DISABLED=true vault server -config vault.hcl
ready: { port: http }
steps:
  init: { once: true, request: PUT /v1/sys/init, body: { secret_shares: 1, secret_threshold: 1 } }
  unseal: { request: PUT /v1/sys/unseal, body: { key: '{steps.init.keys.0}' }, ok: { sealed: [false, '{options.unsealsOnce}'] } }
  autopilot: { once: true, request: POST /v1/sys/storage/raft/autopilot/configuration, body: { server_stabilization_time: 1s } }
  mount: { once: true, request: POST /v1/sys/mounts/kv, body: { type: kv-v2 } }
headers: { X-Vault-Token: '{steps.init.root_token}' }
# There is no delete, because a key would then begin its versions again.
operations:
  read: { request: 'GET /v1/kv/data/{key}', value: data.data.value, version: data.metadata.version }
  write: { request: 'POST /v1/kv/data/{key}', body: { data: { value: '{value}' } } }
  cas:
    request: POST /v1/kv/data/{key}
    body: { data: { value: '{to}' }, options: { cas: '{version}' } }
    ok: { $status: 200 }
    mismatch: { $status: 400, errors.0: /did not match the current version/ }
leads: { request: GET /v1/sys/leader, value: is_self }
applied: { request: GET /v1/sys/leader, value: raft_applied_index }
logEvents: { leader-elected: 'election won: term=(?<term>\d+)', leader-deposed: entering follower state }
members:
  beforeList: { request: POST /v1/kv/data/members, body: { data: {} } }
  list: { request: GET /v1/sys/storage/raft/configuration, value: data.config.servers, id: node_id, node: address, isLearner: voter|not }
  remove: { request: POST /v1/sys/storage/raft/remove-peer, body: { server_id: '{member}' } }
protocol: raft
# The nodes use TLS between them, so their messages can be neither read nor held.
audit: false
recordMessages: false
defaults: { faultLengthMs: 8000, calmMs: 4000, recoveryMs: 24000, timeLimitS: 48, prefersLeader: true }
