// A small Raft store with one bug, for docs/go-simulation.md. It has no code for faultline.
package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"log"
	"net/http"
	"strings"
	"time"
)

func main() {
	id := flag.String("id", "", "the name of this node")
	listen := flag.String("listen", "", "the address for clients and other nodes")
	peers := flag.String("peers", "", "the addresses of the other nodes, separated by commas")
	dir := flag.String("dir", ".", "the directory of the log")
	flag.Parse()

	n := startNode(*id, strings.Split(*peers, ","), *dir)
	http.Handle("POST /vote", procedure(n.requestVote))
	http.Handle("POST /append", procedure(n.appendEntries))
	http.HandleFunc("GET /status", n.serveStatus)
	http.HandleFunc("/kv/{key}", n.serveKey)
	log.Fatal(http.ListenAndServe(*listen, nil))
}

func (n *node) serveStatus(w http.ResponseWriter, _ *http.Request) {
	n.mu.Lock()
	status := map[string]any{"leads": n.role == leader, "term": n.term}
	n.mu.Unlock()
	json.NewEncoder(w).Encode(status)
}

// serveKey puts reads into the log too, so that they cannot be stale.
func (n *node) serveKey(w http.ResponseWriter, r *http.Request) {
	var body struct{ Value any }
	isWrite := r.Method == http.MethodPut
	if isWrite && json.NewDecoder(r.Body).Decode(&body) != nil {
		http.Error(w, "the body is not JSON", http.StatusBadRequest)
		return
	}
	applied := make(chan entry)
	term, isLeader := n.propose(entry{IsWrite: isWrite, Key: r.PathValue("key"), Value: body.Value}, applied)
	if !isLeader {
		http.Error(w, "not the leader", http.StatusConflict)
		return
	}
	select {
	case e := <-applied:
		if e.Term != term {
			http.Error(w, "another leader has replaced the entry", http.StatusConflict)
			return
		}
		json.NewEncoder(w).Encode(map[string]any{"value": e.Value})
	case <-time.After(time.Second):
		http.Error(w, "the entry was not committed in time", http.StatusServiceUnavailable)
	}
}

var client = &http.Client{Timeout: time.Second}

// call sends a request to another node, and reports whether it has replied.
func call(url string, request, reply any) bool {
	body, err := json.Marshal(request)
	check(err)
	response, err := client.Post(url, "application/json", bytes.NewReader(body))
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return json.NewDecoder(response.Body).Decode(reply) == nil
}

// procedure serves the calls of other nodes.
func procedure[Request, Reply any](handle func(Request) Reply) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var request Request
		if json.NewDecoder(r.Body).Decode(&request) != nil {
			http.Error(w, "the body is not JSON", http.StatusBadRequest)
			return
		}
		json.NewEncoder(w).Encode(handle(request))
	}
}
