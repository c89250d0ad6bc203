package main

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"
)

const requestTimeout = 5 * time.Second

func (n *Node) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /kv", n.serveOperation)
	mux.HandleFunc("GET /status", n.serveStatus)
	return mux
}

func (n *Node) serveOperation(w http.ResponseWriter, r *http.Request) {
	var request struct {
		Op, Key     string
		Value, From json.RawMessage
	}
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	if request.Op == "read" {
		value, err := n.read(ctx, request.Key)
		respond(w, map[string]any{"value": json.RawMessage(value)}, err)
		return
	}
	result, err := n.write(ctx, Command{request.Op, request.Key, string(request.Value), string(request.From)})
	respond(w, result, err)
}

func (n *Node) serveStatus(w http.ResponseWriter, _ *http.Request) {
	n.mu.Lock()
	status := map[string]any{"leads": n.leadership != nil, "term": n.term, "applied": n.lastApplied}
	n.mu.Unlock()
	respond(w, status, nil)
}

// respond sends the status 409 only if the operation had no effect.
func respond(w http.ResponseWriter, body any, err error) {
	switch {
	case errors.Is(err, errNotLeader):
		http.Error(w, err.Error(), http.StatusConflict)
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	default:
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(body)
	}
}
