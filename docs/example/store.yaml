# How faultline starts store.py, and how its clients read and write.
nodes: 3
ports: { http: both }
options: { reads: any }
start: python3 store.py --port {port.http} --nodes {all.shown.http} --index {index} --reads {options.reads}
operations:
  read:
    request: GET /{key}
    value: value
  write:
    request: PUT /{key}
    body: { value: '{value}' }
surelyFailed: [409]
promises: { progress: false }
vary: { faults: [partition, pause] }
