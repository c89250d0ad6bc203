# `--set bug=NAME` makes a node run wild, and `--set habit=NAME` makes it wasteful. store.mjs has the names.
ports: { http: both }
options: { bug: none, habit: none }
start: node store.mjs {index} {listen.http} {all.shown.http} {options.bug} {options.habit}
operations:
  read: { request: POST /read, body: { key: '{key}' }, value: value }
  write: { request: POST /write, body: { key: '{key}', value: '{value}' } }
