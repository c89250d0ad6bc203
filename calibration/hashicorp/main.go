// A key-value store on the unchanged hashicorp/raft and Bolt. Each operation goes through the log.
// Usage: store ID HTTP RAFT ADVERTISED ID=ADDRESS,… DIRECTORY
package main

import (
	"encoding/json"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
)

type command struct {
	F, Key string
	Value  json.RawMessage
}

type store struct {
	sync.Mutex
	data map[string]json.RawMessage
}

func (s *store) do(c command) any {
	s.Lock()
	defer s.Unlock()
	if c.F == "write" {
		s.data[c.Key] = c.Value
	}
	if value, ok := s.data[c.Key]; ok {
		return value
	}
	return nil
}

func (s *store) Apply(entry *raft.Log) any {
	var c command
	must(json.Unmarshal(entry.Data, &c))
	return s.do(c)
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	s.Lock()
	defer s.Unlock()
	bytes, err := json.Marshal(s.data)
	return snapshot(bytes), err
}

func (s *store) Restore(from io.ReadCloser) error {
	s.Lock()
	defer s.Unlock()
	s.data = map[string]json.RawMessage{}
	return json.NewDecoder(from).Decode(&s.data)
}

type snapshot []byte

func (snapshot) Release() {}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	id, api, listen, shown, members, dir := os.Args[1], os.Args[2], os.Args[3], os.Args[4], os.Args[5], os.Args[6]
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(id)
	config.SnapshotThreshold, config.TrailingLogs, config.SnapshotInterval = 200, 100, time.Second
	advertised, err := net.ResolveTCPAddr("tcp", shown)
	must(err)
	transport, err := raft.NewTCPTransport(listen, advertised, 3, 10*time.Second, os.Stderr)
	must(err)
	snapshots, err := raft.NewFileSnapshotStore(dir, 2, os.Stderr)
	must(err)
	bolt, err := raftboltdb.NewBoltStore(dir + "/raft.db")
	must(err)
	var cluster raft.Configuration
	for _, member := range strings.Split(members, ",") {
		name, address, _ := strings.Cut(member, "=")
		cluster.Servers = append(cluster.Servers, raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(address)})
	}
	kv := &store{data: map[string]json.RawMessage{}}
	node, err := raft.NewRaft(config, kv, bolt, bolt, snapshots, transport)
	must(err)
	node.BootstrapCluster(cluster)

	log.Fatal(http.ListenAndServe(api, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		leads := node.State() == raft.Leader
		if r.URL.Path == "/status" {
			json.NewEncoder(w).Encode(map[string]bool{"leader": leads})
			return
		}
		var c command
		body, _ := io.ReadAll(r.Body)
		if !leads || json.Unmarshal(body, &c) != nil {
			w.WriteHeader(http.StatusConflict)
			return
		}
		applied := node.Apply(body, time.Second)
		if err := applied.Error(); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		json.NewEncoder(w).Encode(map[string]any{"value": applied.Response()})
	})))
}
