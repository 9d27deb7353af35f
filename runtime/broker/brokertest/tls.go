package brokertest

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

// tlsBench is a broker with TLS and the certificate authority that it trusts.
type tlsBench struct {
	Secured
	ca *authority
}

// runTLS runs the checks that need a broker with TLS.
func runTLS(t *testing.T, b *bench) {
	ca := newAuthority(t, "authority of a test")
	cert, key := ca.issue(t, "localhost", time.Now().Add(time.Hour))
	s := &tlsBench{b.TLS(t, Certificates{CA: string(ca.pem), Cert: string(cert), Key: string(key)}), ca}
	for _, c := range []struct {
		name string
		run  func(*testing.T, *tlsBench)
	}{
		{"the right authority, the right name (15.6)", checkTLSValidCertificate},
		{"a wrong authority, a wrong name, an expired certificate are told apart (15.6)", checkTLSInvalidCertificate},
		{"a client without TLS is refused (15.6)", checkTLSRequired},
		{"versions before 1.2 are refused (15.6)", checkTLSOldVersions},
		{"a wrong password is told as such", checkTLSWrongPassword},
		{"EXTERNAL: the name in a client's certificate is its user (15.6)", checkTLSExternalLogin},
		{"EXTERNAL: certificates of strangers, expired ones, none at all are refused (15.6)", checkTLSUntrustedClients},
	} {
		t.Run(c.name, func(t *testing.T) { c.run(t, s) })
	}
}

// dial connects with the settings of a client, which change can modify.
func (s *tlsBench) dial(t *testing.T, auth amqp.Authentication, change func(*tls.Config)) (*amqp.Connection, error) {
	t.Helper()

	config, err := clientTLS(s.ca.pem, "localhost")
	if err != nil {
		t.Fatal(err)
	}

	if change != nil {
		change(config)
	}
	if auth == nil {
		auth = &amqp.PlainAuth{Username: s.User, Password: s.Password}
	}

	conn, err := amqp.DialConfig("amqps://"+s.Address+"/", amqp.Config{
		SASL:            []amqp.Authentication{auth},
		TLSClientConfig: config,
		Heartbeat:       10 * time.Second,
		Dial:            amqp.DefaultDial(replyTimeout),
	})

	if err == nil {
		t.Cleanup(func() { conn.Close() })
	}

	return conn, err
}

func checkTLSValidCertificate(t *testing.T, s *tlsBench) {
	for _, name := range []string{"localhost", "127.0.0.1"} {
		conn, err := s.dial(t, nil, func(c *tls.Config) { c.ServerName = name })
		if err != nil {
			t.Fatal(err)
		}

		ch := plainChannel(t, conn)
		if err := roundTrip(replyContext(t).Done(), ch, "amq.direct", uniqueName(t)); err != nil {
			t.Error(err)
		}

		if conn.ConnectionState().Version < tls.VersionTLS12 {
			t.Errorf("agreed on %x", conn.ConnectionState().Version)
		}
	}
}

// checkTLSInvalidCertificate verifies that a client refuses the broker's certificate if it trusts another authority,
// expects another name, or finds the certificate expired.
func checkTLSInvalidCertificate(t *testing.T, s *tlsBench) {
	_, err := s.dial(t, nil, func(c *tls.Config) {
		other, err := certPool(newAuthority(t, "somebody else").pem)
		if err != nil {
			t.Fatal(err)
		}
		c.RootCAs = other
	})

	if unknown := (x509.UnknownAuthorityError{}); !errors.As(err, &unknown) {
		t.Errorf("a wrong authority: %v", err)
	}

	_, err = s.dial(t, nil, func(c *tls.Config) { c.ServerName = "broker.example.com" })
	if name := (x509.HostnameError{}); !errors.As(err, &name) {
		t.Errorf("a wrong name: %v", err)
	}

	_, err = s.dial(t, nil, func(c *tls.Config) { c.Time = func() time.Time { return time.Now().Add(2 * time.Hour) } })
	if expired := (x509.CertificateInvalidError{}); !errors.As(err, &expired) || expired.Reason != x509.Expired {
		t.Errorf("an expired certificate: %v", err)
	}
}

func checkTLSRequired(t *testing.T, s *tlsBench) {
	plain := &bench{Server: Server{Address: s.Address}}
	if conn, err := plain.dialAs(s.User, s.Password); err == nil {
		conn.Close()
		t.Error("it is let in")
	}
}

func checkTLSOldVersions(t *testing.T, s *tlsBench) {
	if _, err := s.dial(t, nil,
		func(c *tls.Config) {
			c.MinVersion = tls.VersionTLS10
			c.MaxVersion = tls.VersionTLS11
		}); err == nil {
		t.Error("TLS 1.1 is let in")
	}
}

func checkTLSWrongPassword(t *testing.T, s *tlsBench) {
	if _, err := s.dial(t, &amqp.PlainAuth{
		Username: s.User,
		Password: "wrong",
	}, nil); !errors.Is(err, amqp.ErrCredentials) {
		t.Errorf("got %v", err)
	}
}

// createCertificateUser creates an account without a password, which can log in only with a certificate.
func (s *tlsBench) createCertificateUser(t *testing.T) string {
	t.Helper()

	name := uniqueName(t)
	if err := s.Users.Ensure(replyContext(t), Account{
		Name:      name,
		Configure: "amq\\.gen-.*",
		Write:     ".*",
		Read:      ".*",
	}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Users.Remove(cleanupContext(t), name); err != nil {
			t.Error(err)
		}
	})

	return name
}

// checkTLSExternalLogin verifies that the EXTERNAL mechanism logs a client in as the user that its certificate names,
// with the permissions of that user. A certificate must neither replace the password of a PLAIN login nor prevent such
// a login.
func checkTLSExternalLogin(t *testing.T, s *tlsBench) {
	name := s.createCertificateUser(t)
	show := func(c *tls.Config) {
		c.Certificates = []tls.Certificate{s.ca.clientCertificate(t, name, time.Now().Add(time.Hour))}
	}
	conn, err := s.dial(t, &amqp.ExternalAuth{}, show)
	if err != nil {
		t.Fatal(err)
	}

	ch := confirmChannel(t, conn)
	q, err := ch.QueueDeclare("", false, true, true, false, nil)
	if err != nil {
		t.Fatal(err)
	}

	if !publishConfirmed(t, ch, "", q.Name, amqp.Publishing{UserId: name}) {
		t.Error("it is not the user of the certificate's name")
	}

	_, err = plainChannel(t, conn).QueueDeclare(uniqueName(t), false, true, true, false, nil)
	expectReplyCode(t, "what its user may not", err, amqp.AccessRefused)

	// A certificate does not permit a login as another user.
	if _, err := s.dial(t, &amqp.PlainAuth{Username: name, Password: ""}, show); !errors.Is(err, amqp.ErrCredentials) {
		t.Errorf("an empty password: %v", err)
	}

	// A client with a certificate can also log in with a password.
	if _, err := s.dial(t, nil, show); err != nil {
		t.Errorf("by password: %v", err)
	}
}

// checkTLSUntrustedClients verifies that the broker refuses an EXTERNAL login without a certificate, or with one that
// is expired, comes from another authority or names an unknown user.
func checkTLSUntrustedClients(t *testing.T, s *tlsBench) {
	name := s.createCertificateUser(t)
	for what, cert := range map[string]tls.Certificate{
		"of a stranger": newAuthority(t, "authority of a test").clientCertificate(t,
			name, time.Now().Add(time.Hour)),
		"expired":            s.ca.clientCertificate(t, name, time.Now().Add(-time.Hour)),
		"of an unknown user": s.ca.clientCertificate(t, uniqueName(t), time.Now().Add(time.Hour)),
	} {
		// The library must send the certificate even if the server prefers another one.
		_, err := s.dial(t, &amqp.ExternalAuth{}, func(c *tls.Config) {
			c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &cert, nil }
		})
		if err == nil {
			t.Errorf("a certificate %s is let in", what)
		}
	}

	if _, err := s.dial(t, &amqp.ExternalAuth{}, nil); err == nil {
		t.Error("EXTERNAL without a certificate is let in")
	}
}
