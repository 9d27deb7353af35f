package ssh

import (
	"net"
	"time"

	"golang.org/x/crypto/ssh"
)

// drainingListener listens on a port of a remote host, whose connections are forwarded to this process.
type drainingListener struct{ net.Listener }

// listenOn asks a server to forward one of its ports.
func listenOn(client *ssh.Client, address string) (net.Listener, error) {
	l, err := client.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	return drainingListener{l}, nil
}

// Close closes the listener, and refuses the connections that are still waiting. x/crypto/ssh holds the lock that Close
// needs while it hands a connection over (tcpip.go, forwardList.forward), and many connections wait after this host has
// slept.
func (f drainingListener) Close() error {
	closed := make(chan struct{})
	defer close(closed)

	go func() {
		for {
			if conn, err := f.Accept(); err == nil {
				_ = conn.Close() // its agent tries again
			}

			select {
			case <-closed:
				return
			case <-time.After(10 * time.Millisecond): // an error does not say whether more are waiting
			}
		}
	}()

	return f.Listener.Close()
}
