package balancer

import (
	"bufio"
	"bytes"
	"net"
)

// maxMethodLength is more than the length of any registered method of HTTP.
const maxMethodLength = 24

// protocol is what the first bytes of a client show.
type protocol uint8

const (
	undecided protocol = iota
	http1
	otherProtocol
)

// classify returns the protocol of a client that has sent some bytes. A request of HTTP/1 begins with a method in
// capitals and a space. HTTP/2 begins with the reserved method PRI
// (RFC 9113, 3.4), and CONNECT asks for a tunnel.
func classify(start []byte) protocol {
	method, _, isComplete := bytes.Cut(start, []byte(" "))
	isCapitals := !bytes.ContainsFunc(method, func(r rune) bool { return (r < 'A' || r > 'Z') && r != '-' })

	switch {
	case !isCapitals || len(method) > maxMethodLength:
		return otherProtocol
	case !isComplete:
		return undecided
	case len(method) == 0 || string(method) == "PRI" || string(method) == "CONNECT":
		return otherProtocol
	}

	return http1
}

// sniff waits for the first bytes of a client, and returns its protocol. It is undecided if the client leaves before.
func sniff(in *bufio.Reader) protocol {
	for n := 1; ; n++ {
		start, err := in.Peek(n)
		if found := classify(start); found != undecided || err != nil {
			return found
		}
	}
}

// bufferedConn is a connection of which some bytes were read ahead.
type bufferedConn struct {
	net.Conn
	in *bufio.Reader
}

func (c bufferedConn) Read(p []byte) (int, error) { return c.in.Read(p) }

// CloseWrite is that of net.TCPConn.
func (c bufferedConn) CloseWrite() error {
	closeWrite(c.Conn)
	return nil
}

// SetLinger is that of net.TCPConn.
func (c bufferedConn) SetLinger(seconds int) error {
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		return tcp.SetLinger(seconds)
	}
	return nil
}
