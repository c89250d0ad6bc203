// Checks histories with Porcupine: main MODEL FILE...
// The step functions are those of ../own-models.ts, and each model has a Hash.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"log"
	"math"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/anishathalye/porcupine"
)

// numbers is null, a number or a list of numbers.
type numbers []int

func (n *numbers) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return nil
	}
	for _, field := range strings.FieldsFunc(string(text), func(r rune) bool { return strings.ContainsRune("[], ", r) }) {
		number, err := strconv.Atoi(field)
		if field == "null" {
			number, err = absent, nil
		}
		if err != nil {
			return err
		}
		*n = append(*n, number)
	}
	return nil
}

const absent = math.MinInt32

func (n numbers) first() int {
	if len(n) == 0 {
		return absent
	}
	return n[0]
}

type input struct {
	F, Key string
	Value  numbers
	text   string
}

// A nil *output stands for a lost response.
type output struct {
	Value       numbers
	Swapped, Ok bool
	text        string
}

func byKey(history []porcupine.Operation) (partitions [][]porcupine.Operation) {
	places := map[string]int{}
	for _, operation := range history {
		key := operation.Input.(*input).Key
		if _, isKnown := places[key]; !isKnown {
			places[key] = len(partitions)
			partitions = append(partitions, nil)
		}
		partitions[places[key]] = append(partitions[places[key]], operation)
	}
	return partitions
}

func equalLists(a, b any) bool {
	x, y := a.(numbers), b.(numbers)
	if len(x) != len(y) {
		return false
	}
	for i := range x {
		if x[i] != y[i] {
			return false
		}
	}
	return true
}

func hashList(state any) (hash uint64) {
	for _, number := range state.(numbers) {
		hash = (hash ^ uint64(number)) * 0x9e3779b97f4a7c15
		hash ^= hash >> 32
	}
	return hash
}

var register = porcupine.Model{
	Partition: byKey,
	Init:      func() any { return absent },
	Hash:      func(state any) uint64 { return uint64(state.(int)) * 0x9e3779b97f4a7c15 },
	Step: func(state, i, o any) (bool, any) {
		in, out := i.(*input), o.(*output)
		switch in.F {
		case "read":
			return out == nil || out.Value.first() == state.(int), state
		case "write":
			return true, in.Value[0]
		}
		if in.Value[0] == state.(int) {
			return out == nil || out.Swapped, in.Value[1]
		}
		return out == nil || !out.Swapped, state
	},
}

var seed = maphash.MakeSeed()

var kv = porcupine.Model{
	Partition: byKey,
	Init:      func() any { return "" },
	Hash:      func(state any) uint64 { return maphash.String(seed, state.(string)) },
	Step: func(state, i, o any) (bool, any) {
		in, out := i.(*input), o.(*output)
		switch in.F {
		case "get":
			return out == nil || out.text == state.(string), state
		case "put":
			return true, in.text
		}
		return true, state.(string) + in.text
	},
}

var bank = porcupine.Model{
	Init:  func() any { return numbers{100, 100, 100, 100, 100} },
	Equal: equalLists,
	Hash:  hashList,
	Step: func(state, i, o any) (bool, any) {
		balances, in, out := state.(numbers), i.(*input), o.(*output)
		if in.F == "read" {
			return out == nil || equalLists(state, out.Value), state
		}
		from, to, amount := in.Value[0], in.Value[1], in.Value[2]
		ok := balances[from] >= amount
		if out != nil && out.Ok != ok {
			return false, state
		}
		if !ok {
			return true, state
		}
		next := append(numbers{}, balances...)
		next[from] -= amount
		next[to] += amount
		return true, next
	},
}

var queue = porcupine.Model{
	Init:  func() any { return numbers{} },
	Equal: equalLists,
	Hash:  hashList,
	Step: func(state, i, o any) (bool, any) {
		items, in, out := state.(numbers), i.(*input), o.(*output)
		if in.F == "enqueue" {
			return true, append(items[:len(items):len(items)], in.Value[0])
		}
		isAccepted := out == nil || out.Value.first() == items.first()
		if !isAccepted || len(items) == 0 {
			return isAccepted, state
		}
		return true, items[1:]
	},
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// operationsOf reads one operation from each line.
func operationsOf(lines *bufio.Scanner) (history []porcupine.Operation) {
	for lines.Scan() {
		line := struct {
			Process      int
			Input        *input
			Output       *output
			Call, Return int64
		}{Return: math.MaxInt64}
		must(json.Unmarshal(lines.Bytes(), &line))
		history = append(history, porcupine.Operation{
			ClientId: line.Process, Input: line.Input, Output: line.Output, Call: line.Call, Return: line.Return,
		})
	}
	return history
}

// eventsOf reads one event from each line. The pattern captures the process, type, function, key and value.
func eventsOf(lines *bufio.Scanner, pattern *regexp.Regexp) (history []porcupine.Operation) {
	running := map[string]int{}
	for at := int64(0); lines.Scan(); at++ {
		found := pattern.FindStringSubmatch(lines.Text())
		if found == nil || found[2] == "info" || found[5] == ":timed-out" {
			continue
		}
		process, kind, text := found[1], found[2], strings.Trim(found[5], `"`)
		var value numbers
		if text == found[5] && text != "nil" {
			must(value.UnmarshalJSON([]byte(text)))
		}
		if kind == "invoke" {
			running[process] = len(history)
			in := &input{F: found[3], Key: found[4], Value: value, text: text}
			history = append(history, porcupine.Operation{Input: in, Output: (*output)(nil), Call: at, Return: math.MaxInt64})
		} else {
			history[running[process]].Output = &output{Value: value, Swapped: kind == "ok", text: text}
			history[running[process]].Return = at
		}
	}
	return history
}

// withoutLostReads removes the reads without a response. They show nothing and would only slow Porcupine down.
func withoutLostReads(history []porcupine.Operation) []porcupine.Operation {
	kept := history[:0]
	for _, operation := range history {
		if f := operation.Input.(*input).F; operation.Output.(*output) != nil || (f != "read" && f != "get") {
			kept = append(kept, operation)
		}
	}
	return kept
}

var models = map[string]porcupine.Model{"register": register, "etcd": register, "kv": kv, "bank": bank, "queue": queue}

var patterns = map[string]string{
	"etcd": `- +(\d+)\s+:(\w+)\s+:(\w+)\s+()(.*)`,
	"kv":   `:process (\d+), :type :(\w+), :f :(\w+), :key "(.*)", :value (.*)\}`,
}

func main() {
	name := os.Args[1]
	read := operationsOf
	if text, isLog := patterns[name]; isLog {
		pattern := regexp.MustCompile(text)
		read = func(lines *bufio.Scanner) []porcupine.Operation { return eventsOf(lines, pattern) }
	}
	for _, path := range os.Args[2:] {
		file, err := os.Open(path)
		must(err)
		lines := bufio.NewScanner(file)
		history := withoutLostReads(read(lines))
		must(lines.Err())
		must(file.Close())
		verdict := "illegal"
		if porcupine.CheckOperations(models[name], history) {
			verdict = "valid"
		}
		fmt.Printf("%s: %s\n", path, verdict)
	}
}
