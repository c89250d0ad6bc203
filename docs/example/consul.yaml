# Consul servers, tested through the KV API. They contact no other machine.
install: micromamba install -c conda-forge consul
version: consul version
ports: { http: 8500, rpc: 8300, serf: 8301 }
parallel: true
options: { reads: consistent } # or default, or stale
lists: { quoted: '"{host}"' }
files:
  consul.json: |
    {
      "server": true, "bootstrap_expect": {all.length}, "node_name": "{id}-{generation}", "data_dir": "data",
      "bind_addr": "{host}", "client_addr": "{host}", "ports": { "dns": -1, "serf_wan": -1, "grpc": -1 },
      "retry_join": [{others.quoted}], "retry_interval": "1s",
      "disable_update_check": true, "disable_anonymous_signature": true,
      "performance": { "raft_multiplier": 1 },
      "autopilot": { "cleanup_dead_servers": false, "server_stabilization_time": "1s" }
    }
start: env CHECKPOINT_DISABLE=1 consul agent -config-file consul.json
operations:
  read: { request: 'GET /v1/kv/{key}?{options.reads}', value: 0.Value|unbase64|unjson, version: 0.ModifyIndex }
  write: { request: 'PUT /v1/kv/{key}', body: '{value}' }
  cas: { request: 'PUT /v1/kv/{key}?cas={version}', body: '{to}', value: $body }
  delete: { request: 'DELETE /v1/kv/{key}' }
leads: { request: GET /v1/agent/self, when: { Stats.raft.state: Leader }, term: Stats.raft.term }
applied: { request: GET /v1/agent/self, value: Stats.raft.applied_index|unjson }
members:
  beforeList: { request: PUT /v1/kv/members, body: '{requestId}' }
  list: { request: GET /v1/operator/raft/configuration, value: Servers, id: ID, node: Address, isLearner: Voter|not }
  remove: { request: 'DELETE /v1/operator/raft/peer?id={member}' }
protocol: raft
defaults: { faultLengthMs: 8000, calmMs: 4000, recoveryMs: 24000, timeLimitS: 48 }
