# Tests the containers of compose.yaml. Run faultline on the same Linux machine.
# Run `docker pull nicolaka/netshoot` first. A command has only 20 s, which is too short for a download.
nodes: { a: '10.77.0.11:2379', b: '10.77.0.12:2379', c: '10.77.0.13:2379' }
kill: docker kill {id}
restart: docker start {id}
pause: docker pause {id}
# `docker unpause` fails if the container is not paused, but a repair must succeed then.
resume: >-
  sh -c 'docker unpause {id} || test "$(docker inspect --format "{{ .State.Paused }}" {id})" = false'
# A second container joins the network of the node, and runs `iptables` there.
cut: >-
  docker run --rm --network container:{id} --cap-add NET_ADMIN nicolaka/netshoot
  iptables -w -I INPUT -s {other.host} -j DROP
# `iptables -S` comes first, so that a missing permission is not mistaken for a missing rule.
heal: >-
  sh -c 'test "$(docker inspect --format "{{ .State.Running }}" {id})" = false ||
  docker run --rm --network container:{id} --cap-add NET_ADMIN nicolaka/netshoot sh -c
  "iptables -w -S INPUT && while iptables -w -C INPUT -s {other.host} -j DROP;
  do iptables -w -D INPUT -s {other.host} -j DROP || exit; done"'
logs: docker logs --since {start} {id}
operations:
  read:
    request: POST /v3/kv/range
    body: { key: '{key|base64}' }
    value: kvs.0.value|unbase64|unjson
  write:
    request: POST /v3/kv/put
    body: { key: '{key|base64}', value: '{value|json|base64}' }
