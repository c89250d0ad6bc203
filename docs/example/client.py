"""A client of store.py for faultline: python3 client.py 127.0.0.1:8001"""

import http.client
import json
import sys

node = http.client.HTTPConnection(sys.argv[1])
for line in sys.stdin:
    op = json.loads(line)
    if op["f"] == "read":
        node.request("GET", "/" + op["key"])
    else:
        node.request("PUT", "/" + op["key"], json.dumps({"value": op["value"]}))
    response = node.getresponse()
    result = "fail" if response.status == 409 else "ok"
    print(json.dumps({"type": result, "responded": True, **json.load(response)}), flush=True)
