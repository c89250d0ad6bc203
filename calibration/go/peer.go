package main

import (
	"net"
	"net/rpc"
	"time"
)

const (
	rpcTimeout      = time.Second
	snapshotTimeout = 3 * time.Second
)

// peer calls another node. A connection carries one call at a time, and is closed after an error.
type peer struct {
	address string
	idle    chan *rpc.Client
}

func newPeer(address string) *peer {
	return &peer{address, make(chan *rpc.Client, 1)}
}

func (p *peer) call(method string, args, reply any, timeout time.Duration) error {
	client, err := p.connect()
	if err != nil {
		return err
	}
	timer := time.AfterFunc(timeout, func() { client.Close() })
	err = client.Call(method, args, reply)
	if timer.Stop() && err == nil {
		select {
		case p.idle <- client:
			return nil
		default:
		}
	}
	client.Close()
	return err
}

func (p *peer) connect() (*rpc.Client, error) {
	select {
	case client := <-p.idle:
		return client, nil
	default:
	}
	conn, err := net.DialTimeout("tcp", p.address, rpcTimeout)
	if err != nil {
		return nil, err
	}
	return rpc.NewClient(conn), nil
}
