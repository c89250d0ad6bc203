package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"log"
	"os"
	"path/filepath"
)

const (
	walName      = "wal"
	snapshotName = "snapshot"
)

// storage has the two files of a node. Each write is synced before its method returns, and each error is fatal.
type storage struct {
	dir string
	wal *os.File
}

// record is one line of the write-ahead log, after its checksum. The first record has the whole log. The entries of a
// later one replace the log from their first index on.
type record struct {
	Term     int
	VotedFor string
	Entries  []Entry `json:",omitempty"`
}

// load returns the snapshot, and all records as one. The caller must rewrite the log before it appends to it, which
// removes a torn record, and stores data that has only reached the page cache.
func (s *storage) load() (Snapshot, record) {
	s.syncDir() // The last process may have died after it renamed a snapshot.
	snapshot := Snapshot{Data: []byte("{}")}
	if content, ok := s.read(snapshotName); ok {
		if err := json.Unmarshal(content, &snapshot); err != nil {
			log.Fatalf("the snapshot is damaged: %v", err)
		}
	}

	whole := record{Entries: raftLog{{}}}
	content, _ := s.read(walName)
	offset := 0
	for line := range bytes.Lines(content) {
		next, ok := decodeRecord(line)
		if !ok {
			isLast := offset+len(line) == len(content)
			if isLast && planted != tornRecordFatal {
				break
			}
			log.Fatalf("the log is damaged at byte %d", offset)
		}
		if offset > 0 {
			next.Entries = raftLog(whole.Entries).with(next.Entries)
		}
		whole = next
		offset += len(line)
	}
	if first := whole.Entries[0].Index; first > snapshot.Index {
		log.Fatalf("the log begins at %d, but the snapshot ends at %d", first, snapshot.Index)
	}
	return snapshot, whole
}

func (s *storage) append(r record) {
	_, err := s.wal.Write(encodeRecord(r))
	check(err)
	check(s.wal.Sync())
}

// rewrite replaces the write-ahead log by one record.
func (s *storage) rewrite(whole record) {
	if s.wal != nil {
		check(s.wal.Close())
	}
	s.wal = s.replace(walName, encodeRecord(whole))
}

func (s *storage) saveSnapshot(snapshot Snapshot) {
	content, err := json.Marshal(snapshot)
	check(err)
	check(s.replace(snapshotName, content).Close())
}

// replace changes the content of a file atomically, and returns the open file.
func (s *storage) replace(name string, content []byte) *os.File {
	path := filepath.Join(s.dir, name)
	file, err := os.Create(path + ".tmp")
	check(err)
	_, err = file.Write(content)
	check(err)
	if planted != snapshotNotSynced || name != snapshotName {
		check(file.Sync())
	}
	check(os.Rename(file.Name(), path))
	s.syncDir()
	return file
}

func (s *storage) syncDir() {
	dir, err := os.Open(s.dir)
	check(err)
	check(dir.Sync())
	check(dir.Close())
}

func (s *storage) read(name string) (content []byte, exists bool) {
	content, err := os.ReadFile(filepath.Join(s.dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false
	}
	check(err)
	return content, true
}

func encodeRecord(r record) []byte {
	body, err := json.Marshal(r)
	check(err)
	return withChecksum(body)
}

func decodeRecord(line []byte) (r record, ok bool) {
	_, body, _ := bytes.Cut(bytes.TrimSuffix(line, []byte("\n")), []byte(" "))
	ok = bytes.Equal(line, withChecksum(body)) && json.Unmarshal(body, &r) == nil
	return r, ok
}

func withChecksum(body []byte) []byte {
	return fmt.Appendf(nil, "%08x %s\n", crc32.ChecksumIEEE(body), body)
}
