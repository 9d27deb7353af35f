package ssh

import (
	"bytes"
	"crypto/ed25519"
	"io"
	"net"
	"runtime"
	"sync/atomic"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/internal/testing/wait"
)

// bufferedPipe is net.Pipe with a buffer in one direction, because both sides of SSH begin by writing.
func bufferedPipe() (net.Conn, net.Conn) {
	client, near := net.Pipe()
	far, server := net.Pipe()

	relay := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // it ends with the test
		_ = to.Close()
	}

	go relay(near, far)
	go relay(far, near)
	return client, server
}

// Agents go on connecting while their manager sleeps. Their connections must not keep its tunnel from ending.
func TestAForwardClosesWhileConnectionsWait(t *testing.T) {
	key, err := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		t.Fatal(err)
	}

	config := &ssh.ServerConfig{NoClientAuth: true}
	config.AddHostKey(key)

	near, far := bufferedPipe()
	servers := make(chan *ssh.ServerConn, 1)
	go func() {
		server, _, requests, err := ssh.NewServerConn(far, config)
		servers <- server
		if err == nil {
			for r := range requests {
				_ = r.Reply(true, nil) // the client reports a lost answer
			}
		}
	}()

	trust := &ssh.ClientConfig{HostKeyCallback: ssh.FixedHostKey(key.PublicKey())}
	conn, channels, requests, err := ssh.NewClientConn(near, "host", trust)
	if err != nil {
		t.Fatal(err)
	}

	client := ssh.NewClient(conn, channels, requests)
	server := <-servers

	l, err := listenOn(client, "127.0.0.1:1")
	if err != nil {
		t.Fatal(err)
	}

	type origin struct { // RFC 4254, 7.2
		To       string
		ToPort   uint32
		From     string
		FromPort uint32
	}

	for range 3 {
		go func() {
			_, _, _ = server.OpenChannel("forwarded-tcpip", ssh.Marshal(origin{"127.0.0.1", 1, "127.0.0.1", 2}))
		}()
	}

	wait.True(t, "connections that wait", func() bool {
		stacks := make([]byte, 1<<20)
		return bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte("(*forwardList).forward("))
	})

	_ = server.Close() // the machine is gone
	var closed atomic.Bool
	go func() {
		_ = l.Close() // the server is gone
		closed.Store(true)
	}()

	wait.True(t, "the end of the forward", closed.Load)
}
