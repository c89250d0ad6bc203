// Command kv is a key-value store on Raft, with HTTP for clients and net/rpc between nodes.
// It is correct unless -bug names one of the bugs in bugs.go.
package main

import (
	"flag"
	"log"
	"net"
	"net/http"
	"net/rpc"
	"slices"
	"strings"
)

func main() {
	id := flag.String("id", "", "the name of this node")
	httpAddress := flag.String("http", "", "the address for clients")
	raftAddress := flag.String("raft", "", "the address for other nodes")
	peerList := flag.String("peers", "", "the addresses of the other nodes, separated by commas")
	dir := flag.String("dir", ".", "the directory of the log and the snapshot")
	snapshotEvery := flag.Int("snapshot-every", 100, "the number of entries between two snapshots")
	bugName := flag.String("bug", string(noBug), "one of the bugs in bugs.go")
	flag.Parse()
	log.SetFlags(log.Ltime | log.Lmicroseconds)

	planted = bug(*bugName)
	if planted != noBug && !slices.Contains(bugs, planted) {
		log.Fatalf("%s is not a bug in bugs.go", planted)
	}
	var peers []*peer
	for address := range strings.FieldsFuncSeq(*peerList, func(r rune) bool { return r == ',' }) {
		peers = append(peers, newPeer(address))
	}

	node := startNode(*id, peers, &storage{dir: *dir}, *snapshotEvery)
	check(rpc.RegisterName("Raft", node))
	listener, err := net.Listen("tcp", *raftAddress)
	check(err)
	go func() {
		rpc.Accept(listener)
		log.Fatal("cannot accept other nodes")
	}()
	log.Fatal(http.ListenAndServe(*httpAddress, node.handler()))
}

// check ends the process after an error. A node whose disk has failed does not know what its files contain.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
