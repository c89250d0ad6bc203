package main

import (
	"bytes"
	"encoding/json"
	"log"
	"os"
	"path/filepath"
)

// record is one line of the file. Its entries replace the log from the index From on.
type record struct {
	Term     int
	VotedFor string
	From     int
	Entries  []entry
}

// load reads the file and replaces it, because a power cut may have torn its last line.
func (n *node) load(dir string) {
	path := filepath.Join(dir, "raft.jsonl")
	content, err := os.ReadFile(path)
	if !os.IsNotExist(err) {
		check(err)
	}
	for line := range bytes.Lines(content) {
		var r record
		if json.Unmarshal(line, &r) != nil {
			break
		}
		n.term, n.votedFor, n.log = r.Term, r.VotedFor, append(n.log[:r.From], r.Entries...)
	}

	n.file, err = os.Create(path + ".new")
	check(err)
	n.save(1)
	check(os.Rename(path+".new", path))
	parent, err := os.Open(dir)
	check(err)
	defer parent.Close()
	check(parent.Sync())
}

// save stores the term, the vote, and the entries from an index on.
func (n *node) save(from int) {
	check(json.NewEncoder(n.file).Encode(record{n.term, n.votedFor, from, n.log[from:]}))
	check(n.file.Sync())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
