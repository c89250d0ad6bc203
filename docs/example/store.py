"""A small replicated key-value store in memory. The first node is the primary: it takes all writes, and sends them to
the others in the background. Every node serves reads, which is not linearizable. `--reads primary` fixes that.

python3 store.py --port 8001 --nodes 127.0.0.1:8001,127.0.0.1:8002 --index 0
"""

import argparse
import http.client
import json
import queue
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

parser = argparse.ArgumentParser()
parser.add_argument("--port", type=int, required=True)
parser.add_argument("--nodes", required=True, help="the addresses of all nodes, the primary first")
parser.add_argument("--index", type=int, required=True, help="which of them this node is")
parser.add_argument("--reads", choices=["any", "primary"], default="any", help="which nodes serve reads")
args = parser.parse_args()

data = {}
lock = threading.Lock()
replicas = [queue.Queue() for _ in args.nodes.split(",")[1:]] if args.index == 0 else []


def replicate(address, changes):
    """Sends each change to one replica, again and again until it arrives."""
    while True:
        change = changes.get()
        while True:
            try:
                connection = http.client.HTTPConnection(address, timeout=1)
                connection.request("POST", "/replicate", json.dumps(change))
                connection.getresponse().read()
                connection.close()
                break
            except OSError:
                pass


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def respond(self, status, body):
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        if args.index > 0 and args.reads == "primary":
            return self.respond(409, {"error": "not the primary"})
        with lock:
            self.respond(200, {"value": data.get(self.path)})

    def do_PUT(self):
        change = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if args.index > 0:
            return self.respond(409, {"error": "not the primary"})
        with lock:
            data[self.path] = change["value"]
            for changes in replicas:
                changes.put([self.path, change["value"]])
        self.respond(200, {})

    def do_POST(self):
        key, value = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        with lock:
            data[key] = value
        self.respond(200, {})

    def handle(self):
        try:
            super().handle()
        except ConnectionError:
            pass  # The client has hung up.

    def log_message(self, *_):
        pass


for number, changes in enumerate(replicas):
    address = args.nodes.split(",")[number + 1]
    threading.Thread(target=replicate, args=(address, changes), daemon=True).start()
ThreadingHTTPServer(("127.0.0.1", args.port), Handler).serve_forever()
