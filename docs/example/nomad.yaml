# Nomad servers, tested through the Variables API. They contact no other machine.
# Never enable the client or -dev here, because these probe the metadata addresses of clouds.
install: micromamba install -c conda-forge nomad
version: env CHECKPOINT_DISABLE=1 nomad version
ports: { http: 4646, rpc: 4647, serf: 4648 }
parallel: true
options: { reads: default } # or stale
lists: { quoted: '"{host}"' }
files:
  nomad.hcl: |
    name = "{id}-{generation}" # Under its old name, a wiped node joins only after up to a minute.
    data_dir = "{dir}/data"
    bind_addr = "{host}"
    advertise { http = "{host}", rpc = "{host}", serf = "{host}" }
    disable_update_check = true
    disable_anonymous_signature = true
    client { enabled = false }
    consul { server_auto_join = false, client_auto_join = false, auto_advertise = false }
    vault { enabled = false }
    autopilot { cleanup_dead_servers = false, server_stabilization_time = "1s" }
    server {
      enabled = true
      bootstrap_expect = {all.length}
      server_join { retry_join = [{others.quoted}], retry_interval = "1s" }
    }
start: env CHECKPOINT_DISABLE=1 AWS_EC2_METADATA_DISABLED=true nomad agent -config nomad.hcl
operations:
  read: { request: 'GET /v1/var/{key}?{options.reads}', value: Items.value|unjson, version: ModifyIndex }
  write: { request: 'PUT /v1/var/{key}', body: { Items: { value: '{value|json}' } } }
  cas:
    request: PUT /v1/var/{key}?cas={version}
    body: { Items: { value: '{to|json}' } }
    ok: { $status: 200 }
    mismatch: { $status: 409 }
  delete: { request: 'DELETE /v1/var/{key}' }
leads: { request: GET /v1/agent/self, when: { stats.raft.state: Leader }, term: stats.raft.term }
applied: { request: GET /v1/agent/self, value: stats.raft.applied_index|unjson }
members:
  beforeList: { request: PUT /v1/var/members, body: { Items: { id: '{requestId|json}' } } }
  list: { request: GET /v1/operator/raft/configuration, value: Servers, id: ID, node: Address, isLearner: Voter|not }
  remove: { request: 'DELETE /v1/operator/raft/peer?id={member}' }
protocol: raft
defaults: { faultLengthMs: 8000, calmMs: 4000, recoveryMs: 24000, timeLimitS: 48 }
