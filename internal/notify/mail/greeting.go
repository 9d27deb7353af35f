package mail

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"net/textproto"
	"os"
	"strings"

	"github.com/emersion/go-smtp"
)

// greet starts the SMTP session, and sets up the encryption that s asks for.
func (s SMTP) greet(conn net.Conn) (*smtp.Client, error) {
	// Without a host name, the address is used.
	host, _ := os.Hostname()
	local, _, _ := net.SplitHostPort(conn.LocalAddr().String())
	name := clientName(s.LocalName, host, local)

	config := &tls.Config{ServerName: s.Host, InsecureSkipVerify: s.AnyCertificate}
	if s.Encryption == TLS {
		conn = tls.Client(conn, config)
	}

	c, err := sendHello(conn, name)
	if err != nil || s.Encryption != StartTLS {
		return c, err
	}

	if has, _ := c.Extension("STARTTLS"); !has {
		return nil, errors.New("it doesn't support STARTTLS")
	}

	if conn, err = startTLS(conn, config); err != nil {
		return nil, fmt.Errorf("STARTTLS: %w", err)
	}

	return sendHello(conn, name)
}

// sendHello creates a client on a connection, and greets the server with name.
func sendHello(conn net.Conn, name string) (*smtp.Client, error) {
	c := smtp.NewClient(conn)
	if err := c.Hello(name); err != nil {
		return nil, fmt.Errorf("greet it as %s: %w", name, err)
	}
	return c, nil
}

// clientName returns the argument of EHLO: a full domain name, otherwise an address literal (RFC 5321, section 2.3.5).
func clientName(configured, host, address string) string {
	if !strings.Contains(strings.Trim(host, "."), ".") || strings.HasPrefix(host, "localhost.") {
		host = address
	}

	name := cmp.Or(configured, host)
	switch ip, err := netip.ParseAddr(name); {
	case err != nil:
		return name
	case ip.Is4():
		return "[" + name + "]"
	default:
		return "[IPv6:" + ip.WithZone("").String() + "]"
	}
}

// startTLS runs the STARTTLS command and returns the encrypted connection. smtp.NewClientStartTLS cannot be used,
// because it greets as localhost.
func startTLS(conn net.Conn, config *tls.Config) (net.Conn, error) {
	const longestReply = 4096
	text := textproto.NewConn(connWithReader{conn, io.LimitReader(conn, longestReply)})
	if err := text.PrintfLine("STARTTLS"); err != nil {
		return nil, err
	}

	if code, reply, err := text.ReadResponse(0); err != nil {
		return nil, err
	} else if code != 220 {
		return nil, &smtp.SMTPError{Code: code, Message: reply}
	}

	encrypted := tls.Client(conn, config)

	// A new client waits for a banner, which servers do not repeat.
	return connWithReader{
		encrypted, io.MultiReader(strings.NewReader("220 ready\r\n"), encrypted),
	}, encrypted.Handshake()
}

// connWithReader is a connection that reads its input from a different reader.
type connWithReader struct {
	net.Conn
	input io.Reader
}

func (c connWithReader) Read(p []byte) (int, error) { return c.input.Read(p) }
