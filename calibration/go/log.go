package main

import "slices"

// Entry is one command in the log. The first entry of a leader has an empty command.
type Entry struct {
	Index, Term int
	Command     Command `json:",omitzero"`
}

// raftLog is never empty. A snapshot covers its first entry, of which only the index and the term count.
type raftLog []Entry

func (l raftLog) first() Entry { return l[0] }
func (l raftLog) last() Entry  { return l[len(l)-1] }

func (l raftLog) at(index int) Entry {
	return l[index-l.first().Index]
}

func (l raftLog) has(index, term int) bool {
	return index >= l.first().Index && index <= l.last().Index && l.at(index).Term == term
}

// after returns the entries that follow an index. They share their array with the log.
func (l raftLog) after(index int) []Entry {
	return l[index+1-l.first().Index:]
}

// with replaces the log from the first index of the entries on.
func (l raftLog) with(entries []Entry) raftLog {
	if len(entries) == 0 {
		return l
	}
	return append(l[:entries[0].Index-l.first().Index], entries...)
}

// from removes the entries before an index.
func (l raftLog) from(index int) raftLog {
	return slices.Delete(l, 0, max(0, index-l.first().Index))
}
