# Tests a systemd service `etcd` on three machines, where `ssh` and `sudo` must work without a password.
# Set `BatchMode yes` and `ConnectTimeout 5` in ~/.ssh/config, so that no command waits for a password or a dead machine.
nodes: { a: '10.0.0.1:2379', b: '10.0.0.2:2379', c: '10.0.0.3:2379' }
# `systemctl stop` keeps systemd from restarting the killed service.
kill: ssh {host} "sudo systemctl kill --signal=KILL etcd; sudo systemctl stop etcd"
# Without `--no-block`, a unit with `Type=notify` waits for a quorum.
restart: ssh {host} sudo systemctl start --no-block etcd
pause: ssh {host} sudo systemctl kill --signal=STOP etcd
resume: ssh {host} 'sudo systemctl kill --signal=CONT etcd || ! systemctl is-active etcd'
cut: ssh {host} sudo iptables -w -I INPUT -s {other.host} -j DROP
# A rule is deleted only while it exists, so this also succeeds if there is nothing to repair.
heal: >-
  ssh {host} 'sudo iptables -w -S INPUT && while sudo iptables -w -C INPUT -s {other.host} -j DROP;
  do sudo iptables -w -D INPUT -s {other.host} -j DROP || exit; done'
logs: ssh {host} "journalctl --unit=etcd --since=@$(date -d {start} +%s)"
client: ./my-client
operations: [read, write]
