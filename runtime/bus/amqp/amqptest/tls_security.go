package amqptest

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"log/slog"
	"math/big"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/broker/brokertest"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/bus/bustest"
	"github.com/roboconf/workbench/runtime/message"
)

// authority signs the certificates of a test.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	pem  string
}

// newAuthority generates a key and a self-signed CA certificate, which is valid from two days ago until tomorrow.
func newAuthority(t *testing.T) *authority {
	t.Helper()

	a := &authority{key: newKey(t)}

	template := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: "authority of a test"},
		NotBefore:             time.Now().Add(-48 * time.Hour),
		NotAfter:              time.Now().Add(24 * time.Hour),
		IsCA:                  true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign,
	}

	der, err := x509.CreateCertificate(rand.Reader, template, template, &a.key.PublicKey, a.key)
	if err != nil {
		t.Fatal(err)
	}

	a.cert, err = x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}

	a.pem = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	return a
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// issue signs a certificate for a name, valid until a time, for servers and clients.
func (a *authority) issue(t *testing.T, name string, until time.Time) (cert, key string) {
	t.Helper()

	own := newKey(t)

	serial, err := rand.Int(rand.Reader, big.NewInt(1<<62))
	if err != nil {
		t.Fatal(err)
	}

	template := &x509.Certificate{
		SerialNumber: serial,
		Subject:      pkix.Name{CommonName: name},
		NotBefore:    time.Now().Add(-24 * time.Hour),
		NotAfter:     until,
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		IPAddresses:  []net.IP{net.IPv4(127, 0, 0, 1)},
	}

	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, &own.PublicKey, a.key)
	if err != nil {
		t.Fatal(err)
	}

	secret, err := x509.MarshalPKCS8PrivateKey(own)
	if err != nil {
		t.Fatal(err)
	}

	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}))
}

// StartTLS starts a broker with these certificates for one test.
type StartTLS func(*testing.T, brokertest.Certificates) *Server

// startSecureBroker starts a broker whose certificate is valid until the given time.
func startSecureBroker(t *testing.T, start StartTLS, ca *authority, until time.Time) *Server {
	t.Helper()

	c := brokertest.Certificates{CA: ca.pem}
	c.Cert, c.Key = ca.issue(t, "the broker", until)
	s := start(t, c)
	s.Settings.TLS = true
	s.Settings.CA = ca.pem

	return s
}

// tryConnect opens a client, waits until it is connected or reports a failure, and returns that failure, if any.
func tryConnect(t *testing.T, s bus.Settings, id bus.Identity) (*amqp.Client, error) {
	t.Helper()

	listener := bustest.NewRecorder(t)
	c, err := amqp.Open(amqp.Config{Settings: s, Pace: fastBackoff, DialTimeout: 10 * time.Second}, id, listener)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { closeWithTimeout(t, c) })

	listener.Wait("the connection or a failure", func(h *bustest.Heard) bool {
		return h.Connected > 0 || len(h.Failed) > 0
	})

	if h := listener.Heard(); h.Connected == 0 {
		return c, h.Failed[0]
	}

	return c, nil
}

// TLS tests that the client verifies the identity of the broker, and that its errors distinguish the causes and say
// what to do.
func TLS(t *testing.T, start StartTLS) {
	ca := newAuthority(t)
	s := startSecureBroker(t, start, ca, time.Now().Add(time.Hour))
	domain := "tls-" + strings.ToLower(rand.Text()[:8])
	id := bus.Identity{Domain: domain}
	t.Run("the right authority", func(t *testing.T) {
		c, listener := openConnected(t, s.Settings, id)
		ids := message.NewIDs("tls", 1)
		msg := &message.Envelope{
			ID:     ids.Next(),
			Type:   "ping",
			Time:   time.Now(),
			Domain: domain,
			From:   message.From{Kind: message.FromManager, Epoch: "e", Seq: 1},
			Body:   &message.Ping{Text: "over TLS", Nonce: "n"},
		}

		if err := c.Publish(message.Manager(""), msg); err != nil {
			t.Fatal(err)
		}

		listener.Wait("its own message", func(h *bustest.Heard) bool { return len(h.Delivered) == 1 })
	})

	for _, c := range []struct {
		what  string
		set   func(*bus.Settings)
		wants []string
	}{
		{
			"a wrong authority",
			func(s *bus.Settings) { s.CA = newAuthority(t).pem },
			[]string{"verify the certificate of the broker", "unknown authority", "check the certificate authority"},
		},
		{
			"the roots of the system",
			func(s *bus.Settings) { s.CA = "" },
			[]string{"verify the certificate of the broker", "unknown authority"},
		},
		{
			"a wrong name",
			func(s *bus.Settings) { s.ServerName = "broker.example.com" },
			[]string{"verify the certificate of the broker", "broker.example.com"},
		},
		{
			"a wrong password",
			func(s *bus.Settings) { s.Password = "wrong" },
			[]string{"log in", s.Settings.User, "check the name and the password"},
		},
		{"a client's certificate of a stranger", func(x *bus.Settings) {
			x.User = ""
			x.Password = ""
			x.Cert, x.Key = newAuthority(t).issue(t, s.Settings.User, time.Now().Add(time.Hour))
		}, []string{"unknown certificate authority", "check the certificate of the client"}},
		{"an expired certificate of the client", func(x *bus.Settings) {
			x.User = ""
			x.Password = ""
			x.Cert, x.Key = ca.issue(t, s.Settings.User, time.Now().Add(-time.Hour))
		}, []string{"expired certificate", "check the certificate of the client"}},
	} {
		t.Run(c.what, func(t *testing.T) {
			t.Parallel() // a broker may delay the answer to wrong credentials

			settings := s.Settings
			c.set(&settings)

			client, err := tryConnect(t, settings, id)
			if err == nil {
				t.Fatal("it is let in")
			}

			for _, want := range append(c.wants, s.Settings.Addresses[0]) {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("%q does not speak of %q", err, want)
				}
			}

			if st := client.State(); st.Status == bus.Ready ||
				strings.Contains(err.Error()+st.Reason, s.Settings.Password) {
				t.Errorf("the client is %v: %s", st.Status, st.Reason)
			}
		})
	}

	t.Run("a client's certificate is a user (EXTERNAL)", func(t *testing.T) {
		t.Parallel()
		testCertificateLogin(t, s, ca, domain)
	})

	t.Run("TLS 1.1 is refused", func(t *testing.T) { testOldTLSVersions(t, s) })
	t.Run("insecure is warned of", func(t *testing.T) { testInsecureClient(t, s, id) })
}

// TLSOfAnExpiredBroker tests that the client refuses an expired certificate.
func TLSOfAnExpiredBroker(t *testing.T, start StartTLS) {
	ca := newAuthority(t)
	s := startSecureBroker(t, start, ca, time.Now().Add(-time.Hour))
	_, err := tryConnect(t, s.Settings, bus.Identity{Domain: "expired"})
	if err == nil || !strings.Contains(err.Error(), "expired") || !strings.Contains(err.Error(), "the dates") {
		t.Errorf("told %v", err)
	}
}

// testCertificateLogin tests an agent that authenticates with its certificate alone, and has the permissions of an
// agent.
func testCertificateLogin(t *testing.T, s *Server, ca *authority, domain string) {
	id := bus.Identity{Domain: domain, App: "shop", Scope: "/vm 1"}
	account := bus.AgentAccount(id.Domain, id.App, id.Scope)
	settings := s.createAccount(t, account)
	settings.User = ""
	settings.Password = ""
	settings.Cert, settings.Key = ca.issue(t, account.Name, time.Now().Add(time.Hour))
	openConnected(t, settings, id)

	// The certificate is valid for this agent only.
	_, err := tryConnect(t, settings, bus.Identity{Domain: domain, App: "shop", Scope: "/vm 2"})
	if err == nil || !strings.Contains(err.Error(), "does not allow") {
		t.Errorf("as another agent: %v", err)
	}

	settings.Cert, settings.Key = ca.issue(t, "nobody "+rand.Text(), time.Now().Add(time.Hour))

	if _, err := tryConnect(t, settings, id); err == nil {
		t.Error("the certificate of an unknown user is let in")
	}
}

// testOldTLSVersions checks that neither the broker nor the client accepts TLS versions older than 1.2.
func testOldTLSVersions(t *testing.T, s *Server) {
	old := &tls.Config{MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11, InsecureSkipVerify: true}
	if conn, err := tls.Dial("tcp", s.Settings.Addresses[0], old); err == nil {
		conn.Close()
		t.Errorf("the broker agrees on %x", conn.ConnectionState().Version)
	}

	ca := newAuthority(t)
	pair, err := tls.X509KeyPair(bytesOf(ca.issue(t, "an old broker", time.Now().Add(time.Hour))))
	if err != nil {
		t.Fatal(err)
	}

	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		Certificates: []tls.Certificate{pair},
		MinVersion:   tls.VersionTLS10,
		MaxVersion:   tls.VersionTLS11,
	})
	if err != nil {
		t.Fatal(err)
	}

	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_ = conn.(*tls.Conn).Handshake() // the test checks the error of the client
			conn.Close()
		}
	})

	t.Cleanup(func() {
		l.Close()
		serving.Wait()
	})

	settings := bus.Settings{Addresses: []string{l.Addr().String()}, TLS: true, CA: ca.pem}
	if _, err := tryConnect(t, settings, bus.Identity{}); err == nil || !strings.Contains(err.Error(), "version") {
		t.Errorf("the client says of an old broker: %v", err)
	}
}

func bytesOf(cert, key string) ([]byte, []byte) { return []byte(cert), []byte(key) }

// testInsecureClient checks that a client which disables verification can connect, and that a log entry and its state
// warn about that.
func testInsecureClient(t *testing.T, s *Server, id bus.Identity) {
	var log bytes.Buffer
	settings := s.Settings
	settings.CA = ""
	settings.ServerName = "somebody else"
	settings.Insecure = true

	listener := bustest.NewRecorder(t)
	c, err := amqp.Open(amqp.Config{
		Settings:    settings,
		Pace:        fastBackoff,
		DialTimeout: 10 * time.Second,
		Log:         slog.New(slog.NewTextHandler(&log, nil)),
	}, id, listener)
	if err != nil {
		t.Fatal(err)
	}

	warned := strings.Contains(log.String(), "level=WARN") && strings.Contains(log.String(), "not verified")
	t.Cleanup(func() { closeWithTimeout(t, c) })

	listener.Wait("the connection", func(h *bustest.Heard) bool { return h.Connected > 0 })

	if st := c.State(); st.Status != bus.Ready || !warned || !strings.Contains(st.Reason, "not verified") {
		t.Errorf("warned in the log: %v; the state is %+v", warned, st)
	}
}
