/**
 * Do not read this file if you tune the suite.
 * Each bug adapts the mechanism in a public report, and contains no code of that project.
 */
import type { Edit } from '../edits.ts'
import type { Bug, BugSet } from './bug-set.ts'

/** A temporary file is never reused. The start removes those that the last process has left. */
const exclusiveTemporaryFiles: readonly Edit[] = [
  {
    file: 'storage.go',
    from: `	path := filepath.Join(s.dir, name)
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
}`,
    to: `	file, err := s.prepare(name, content)
	check(err)
	s.publish(file, name)
	return file
}

// prepare writes the temporary file of a name. An error leaves the file with that name intact.
func (s *storage) prepare(name string, content []byte) (*os.File, error) {
	file, err := os.OpenFile(filepath.Join(s.dir, name+".tmp"), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return nil, err
	}
	if _, err = file.Write(content); err == nil {
		err = file.Sync()
	}
	if err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

func (s *storage) publish(file *os.File, name string) {
	check(os.Rename(file.Name(), filepath.Join(s.dir, name)))
	s.syncDir()
}

// discard removes the temporary file of a name.
func (s *storage) discard(name string) {
	if err := os.Remove(filepath.Join(s.dir, name+".tmp")); !errors.Is(err, fs.ErrNotExist) {
		check(err)
	}
}`,
  },
  {
    file: 'storage.go',
    from: '\tsnapshot := Snapshot{Data:',
    to: '\ts.discard(walName)\n\ts.discard(snapshotName)\n\tsnapshot := Snapshot{Data:',
  },
]

/** A node that cannot write its compacted log keeps the longer file, and goes on. */
const survivesFailedCompaction: Edit = {
  file: 'snapshot.go',
  from: `	n.storage.rewrite(record{n.term, n.votedFor, n.log})
	log.Printf("took snapshot %d", snapshot.Index)
}`,
  to: `	log.Printf("took snapshot %d", snapshot.Index)
	content := encodeRecord(record{n.term, n.votedFor, n.log, snapshot.Index})
	file, err := n.storage.prepare(walName, content)
	if err != nil {
		n.abandonCompaction(err)
		return
	}
	n.storage.publish(file, walName)
	check(n.storage.wal.Close())
	n.storage.wal = file
}

// abandonCompaction is called with mu held.
func (n *Node) abandonCompaction(err error) {
	log.Printf("cannot compact the log: %v", err)
	n.storage.discard(walName)
}`,
}

/** The first record of the log names the snapshot after which the log was written. */
const logNamesSnapshot: readonly Edit[] = [
  {
    file: 'storage.go',
    from: '`json:",omitempty"`\n',
    to: '`json:",omitempty"`\n\tSnapshotIndex int `json:",omitempty"`\n',
  },
  {
    file: 'storage.go',
    from: '\t\tif offset > 0 {\n',
    to: '\t\tif offset > 0 {\n\t\t\tnext.SnapshotIndex = whole.SnapshotIndex\n',
  },
  { file: 'node.go', from: 'record{n.term, n.votedFor, entries}', to: 'record{n.term, n.votedFor, entries, 0}' },
  {
    file: 'snapshot.go',
    from: 'record{n.term, n.votedFor, n.log}',
    to: 'record{n.term, n.votedFor, n.log, snapshot.Index}',
  },
]

const bugs: readonly Bug[] = [
  {
    name: 'leftover-snapshot-fatal',
    mistake: 'the start does not remove the temporary file of an interrupted snapshot',
    harm: 'the next snapshot cannot create that file, so the node exits, and does so again after each restart',
    source: 'yugabyte/yugabyte-db#4352, tikv/tikv#1197',
    edits: [
      {
        file: 'storage.go',
        from: '\ts.discard(snapshotName)\n',
        to: '\tif planted != "leftover-snapshot-fatal" {\n\t\ts.discard(snapshotName)\n\t}\n',
      },
    ],
  },
  {
    name: 'replay-overlaps-snapshot',
    mistake: 'recovery loads the newest snapshot, but replays the log from the snapshot that the log names',
    harm: 'after a death between a snapshot and the compaction, appends are applied twice, as reads show once the node leads',
    source: 'RayforceDB/rayforce#420 (the log of a database, not of a Raft library)',
    edits: [
      {
        file: 'node.go',
        from: '\tn.restore(snapshot)\n',
        to: `	n.restore(snapshot)
	if planted == "replay-overlaps-snapshot" {
		n.lastApplied = max(saved.SnapshotIndex, n.log.first().Index)
	}
`,
      },
    ],
  },
  {
    name: 'cleanup-locks-again',
    mistake: "the cleanup after a failed compaction takes the node's lock, which its caller holds",
    harm: 'the node runs on after the repair, but responds to no request',
    source: 'openbao/openbao#2166 (there, after a failed write of a namespace)',
    edits: [
      {
        file: 'snapshot.go',
        from: '\tn.storage.discard(walName)\n',
        to: `	if planted == "cleanup-locks-again" {
		n.mu.Lock()
		defer n.mu.Unlock()
	}
	n.storage.discard(walName)
`,
      },
    ],
  },
  {
    name: 'compaction-misses-appends',
    mistake:
      'the compacted log is written without the lock, so the rename drops the records that were appended meanwhile',
    harm: 'until the next compaction, the file lacks acknowledged entries, and a restart loses them or fails at the gap',
    source: 'TopGunBuild/topgun#50 (the log of a database, not of a Raft library)',
    edits: [
      {
        file: 'snapshot.go',
        from: '\tfile, err := n.storage.prepare(walName, content)\n',
        to: `	if planted == "compaction-misses-appends" {
		n.mu.Unlock()
	}
	file, err := n.storage.prepare(walName, content)
	if planted == "compaction-misses-appends" {
		n.mu.Lock()
	}
`,
      },
    ],
  },
  {
    name: 'late-reply-asserts-leader',
    mistake: 'a node asserts that it leads when a reply to an append has its current term',
    harm: 'a deposed leader panics at the refusal of an append from its old term, if it already knows the new term',
    source: 'allengeorge/libraft#41',
    edits: [
      {
        file: 'leader.go',
        from: '\tn.observeTerm(reply.Term)\n',
        to: `	if planted == "late-reply-asserts-leader" && reply.Term == n.term && n.leadership == nil {
		panic("a reply to an append has reached a node that does not lead")
	}
	n.observeTerm(reply.Term)
`,
      },
    ],
  },
]

export const go: BugSet = {
  original: 'go',
  design: [...exclusiveTemporaryFiles, survivesFailedCompaction, ...logNamesSnapshot],
  declaration: (name) => ({ file: 'bugs.go', from: 'var bugs = []bug{', to: `var bugs = []bug{\n\t"${name}",` }),
  bugs,
}
