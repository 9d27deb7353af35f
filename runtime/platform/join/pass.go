package join

import (
	"bufio"
	"context"
	"crypto/hmac"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// passWord begins a connection that shows a Pass.
const passWord = "PASS"

// Pass lets a program other than an agent connect to the port of a manager, see Config.Guest. It does not expire.
type Pass struct {
	Address   string `json:"address"`
	Authority string `json:"authority"` // as PEM
	Name      string `json:"name"`
	Signature string `json:"signature"`
}

// PassFor returns the pass for a name. It is the same after a restart.
func (s *Server) PassFor(name string) Pass {
	return Pass{Address: s.Address, Authority: s.authority.pem, Name: name, Signature: s.signPass(name)}
}

// signPass returns a signature that no token of a machine has, because their text contains no space.
func (s *Server) signPass(name string) string { return s.sign(passWord + " " + name) }

// Dial connects to the manager, and shows the pass. A manager that refuses it closes the connection.
func (p Pass) Dial(ctx context.Context) (net.Conn, error) {
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(p.Authority)) {
		return nil, i18n.Errorf("the pass has no valid authority")
	}

	dialer := tls.Dialer{Config: &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots}}
	conn, err := dialer.DialContext(ctx, "tcp", p.Address)
	if err != nil {
		return nil, err
	}

	shown, _ := json.Marshal(Pass{Name: p.Name, Signature: p.Signature}) // Strings can always be encoded.
	if _, err := fmt.Fprintf(conn, "%s%s\n", passWord, shown); err != nil {
		_ = conn.Close() // The first error says more.
		return nil, err
	}

	return conn, nil
}

// serveGuest checks the pass at the beginning of a connection, and hands the connection to Config.Guest.
func (s *Server) serveGuest(conn peekedConn) {
	defer conn.Close()

	_ = conn.SetDeadline(time.Now().Add(s.Patience)) // A broken connection is noticed next.
	name, isValid := s.readPass(conn.reader)
	if !isValid || s.Guest == nil {
		return
	}

	_ = conn.SetDeadline(time.Time{})
	conn.releaseSlot()
	s.Guest(s.ctx, name, conn)
}

// readPass reads the first line of a guest, which is limited by the buffer of the reader.
func (s *Server) readPass(from *bufio.Reader) (name string, isValid bool) {
	line, err := from.ReadSlice('\n')
	if err != nil {
		return "", false
	}

	var shown Pass
	if json.Unmarshal(line[len(passWord):], &shown) != nil {
		return "", false
	}

	return shown.Name, hmac.Equal([]byte(shown.Signature), []byte(s.signPass(shown.Name)))
}
