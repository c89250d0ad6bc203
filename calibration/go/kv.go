package main

import (
	"cmp"
	"strings"
)

// absent is the value of a key that does not exist.
const absent = "null"

// Command changes one key. Value and From are JSON.
type Command struct {
	Op, Key     string
	Value, From string `json:",omitempty"`
}

func (c Command) size() int {
	return len(c.Key) + len(c.Value) + len(c.From)
}

type result struct {
	Swapped bool `json:"swapped"`
}

// keyValues is the state machine. Its values are JSON.
type keyValues map[string]string

func (kv keyValues) get(key string) string {
	return cmp.Or(kv[key], absent)
}

func (kv keyValues) apply(c Command) result {
	switch c.Op {
	case "write":
		kv[c.Key] = c.Value
	case "delete":
		delete(kv, c.Key)
	case "append":
		kv[c.Key] = `"` + withoutQuotes(kv[c.Key]) + withoutQuotes(c.Value) + `"`
	case "cas":
		if kv.get(c.Key) == c.From {
			kv[c.Key] = c.Value
			return result{Swapped: true}
		}
	}
	return result{}
}

// withoutQuotes returns the inside of a JSON string, or the digits of a number.
func withoutQuotes(value string) string {
	return strings.TrimSuffix(strings.TrimPrefix(value, `"`), `"`)
}
