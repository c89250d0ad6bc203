//go:build ignore && go1.25

// The program of the self-test. It uses each part of Go that the overlay changes, and prints one line for each.
package main

import (
	"fmt"
	"io"
	"math/rand"
	"net"
	"os"
	"os/signal"
	"runtime"
	"sync"
	"syscall"
	"time"
)

var garbage []byte

func expect(part string, holds bool, seen ...any) {
	if !holds {
		fmt.Println("Error in its test of", part, seen)
		os.Exit(1)
	}
	fmt.Println(part+":", seen)
}

func main() {
	err := os.WriteFile("file", []byte("data"), 0o644)
	data, _ := os.ReadFile("file")
	expect("files", string(data) == "data" && runtime.GOOS == "linux", err)

	listener, err := net.Listen("tcp", "localhost:0")
	expect("listeners", err == nil, err)
	go func() {
		connection, _ := listener.Accept()
		connection.Write(data)
		connection.Close()
	}()
	connection, err := net.Dial("tcp", listener.Addr().String())
	expect("connections", err == nil, err)
	received, err := io.ReadAll(connection)
	expect("sockets", string(received) == "data", err)

	var mutex sync.Mutex
	var order []int
	done := make(chan bool)
	for worker := range map[int]bool{1: true, 2: true, 3: true, 4: true} {
		go func() {
			garbage = make([]byte, 8<<20)
			mutex.Lock()
			order = append(order, worker, rand.Int())
			mutex.Unlock()
			done <- true
		}()
	}
	for range 4 {
		<-done
	}
	expect("goroutines", len(order) == 8, order)

	start := time.Now()
	time.Sleep(30 * time.Second)
	expect("time", time.Since(start).Round(time.Second) == 30*time.Second, time.Now().UnixNano())

	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	syscall.Kill(os.Getpid(), syscall.SIGTERM)
	expect("signals", <-signals == syscall.SIGTERM)
}
