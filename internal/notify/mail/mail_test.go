package mail

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http/httptest"
	"net/mail"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
)

// mailbox is an SMTP server that keeps what it accepts.
type mailbox struct {
	mechanisms []string // none: no password is needed

	mu   sync.Mutex
	to   []string
	text []byte
	user string

	greetings []string
	busy      map[string]int // how often a recipient, or DATA, still gets a temporary refusal
}

// NewSession demands a full name or an address, as Postfix does with reject_non_fqdn_helo_hostname.
func (b *mailbox) NewSession(c *smtp.Conn) (smtp.Session, error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.greetings = append(b.greetings, c.Hostname())

	if !strings.Contains(c.Hostname(), ".") {
		return nil, &smtp.SMTPError{Code: 504, Message: "need a full name"}
	}

	return &session{mailbox: b}, nil
}

func (b *mailbox) deferral(of string) error {
	if b.busy[of] == 0 {
		return nil
	}
	b.busy[of]--
	return &smtp.SMTPError{Code: 451, Message: "later"}
}

type session struct {
	*mailbox
	allowed    bool
	recipients []string
}

func (s *session) AuthMechanisms() []string { return s.mechanisms }

func (s *session) Auth(mechanism string) (sasl.Server, error) {
	if mechanism == sasl.Login {
		return &login{check: s.check}, nil
	}
	return sasl.NewPlainServer(s.check), nil
}

func (s *session) check(_, user, password string) error {
	if user != "robo" || password != "secret" {
		return smtp.ErrAuthFailed
	}

	s.allowed = true
	s.user = user
	return nil
}

// login is the server of the mechanism LOGIN.
type login struct {
	user  string
	check func(_, user, password string) error
}

func (l *login) Next(response []byte) (challenge []byte, done bool, err error) {
	if l.user == "" {
		l.user = string(response)
		return []byte("Password:"), false, nil
	}
	return nil, true, l.check("", l.user, string(response))
}

func (s *session) Mail(string, *smtp.MailOptions) error {
	if len(s.mechanisms) > 0 && !s.allowed {
		return smtp.ErrAuthRequired
	}
	return nil
}

func (s *session) Rcpt(to string, _ *smtp.RcptOptions) error {
	if strings.HasPrefix(to, "nobody@") {
		return &smtp.SMTPError{Code: 550, Message: "no such user " + to}
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if err := s.deferral(to); err != nil {
		return err
	}

	s.recipients = append(s.recipients, to)
	return nil
}

func (s *session) Data(r io.Reader) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if err := s.deferral("DATA"); err != nil {
		return err
	}

	s.to = append(s.to, s.recipients...)
	s.text, err = io.ReadAll(r)
	return err
}

func (*session) Reset()        {}
func (*session) Logout() error { return nil }

// serve starts the server on a port of this host, with a certificate that nobody knows.
func (b *mailbox) serve(t *testing.T, e Encryption) SMTP {
	t.Helper()

	certificates := httptest.NewTLSServer(nil)
	certificates.Close()
	config := &tls.Config{Certificates: certificates.TLS.Certificates}
	server := smtp.NewServer(b)
	server.AllowInsecureAuth = true
	server.ErrorLog = log.New(io.Discard, "", 0)

	if e == StartTLS {
		server.TLSConfig = config
	}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	host, port, _ := net.SplitHostPort(l.Addr().String())

	if e == TLS {
		l = tls.NewListener(l, config)
	}

	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = server.Serve(l)
	}()

	t.Cleanup(func() {
		_ = server.Close()
		<-served
	})

	return SMTP{Host: host, Port: port, Encryption: e, AnyCertificate: true, Timeout: 10 * time.Second}
}

var message = Message{
	ID: "run-1", At: time.Date(2027, 3, 5, 20, 0, 0, 0, time.UTC), From: "rbc@localhost",
	To:   []string{"ops@example.org", "Léa <lea@example.org>", "OPS@example.org"},
	Text: "Subject: Échelle\nUne machine a été ajoutée.\n.\nFin",
}

// The message arrives complete, once for each recipient, with and without encryption and password.
func TestSMTP(t *testing.T) {
	for _, test := range []struct {
		name       string
		encryption Encryption
		mechanisms []string
	}{
		{"STARTTLS and a password", StartTLS, []string{sasl.Plain}},
		{"TLS and an old way to log in", TLS, []string{sasl.Login}},
		{"plain text", Plain, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			b := &mailbox{mechanisms: test.mechanisms}
			s := b.serve(t, test.encryption)
			if test.mechanisms != nil {
				s.User = "robo"
				s.Password = "secret"
			}

			if err := s.Send(t.Context(), message); err != nil {
				t.Fatal(err)
			}

			b.mu.Lock()
			defer b.mu.Unlock()

			if want := []string{"ops@example.org", "lea@example.org"}; !slices.Equal(b.to, want) || b.user != s.User {
				t.Errorf("%q got it, from the user %q", b.to, b.user)
			}

			compare(t, b.text)
		})
	}
}

// compare reads a message as a mail program does.
func compare(t *testing.T, text []byte) {
	t.Helper()

	m, err := mail.ReadMessage(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}

	for key, want := range map[string]string{
		"From":                      "<rbc@localhost>",
		"To":                        "<ops@example.org>, =?utf-8?q?L=C3=A9a?= <lea@example.org>",
		"Subject":                   "=?utf-8?q?=C3=89chelle?=",
		"Date":                      "Fri, 05 Mar 2027 20:00:00 +0000",
		"Message-Id":                "<run-1@localhost>",
		"Content-Transfer-Encoding": "quoted-printable",
	} {
		if got := m.Header.Get(key); got != want {
			t.Errorf("%s: got %s, want %s", key, got, want)
		}
	}

	body, _ := io.ReadAll(m.Body)
	if want := "Une machine a =C3=A9t=C3=A9 ajout=C3=A9e.\r\n.\r\nFin"; strings.TrimSpace(string(body)) != want {
		t.Errorf("got the text %q", body)
	}
}

func TestSMTPErrors(t *testing.T) {
	open := &mailbox{}
	closed := &mailbox{mechanisms: []string{sasl.Plain}}
	plain := open.serve(t, Plain)
	encrypted := open.serve(t, StartTLS)
	guarded := closed.serve(t, Plain)

	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()

	_, silentPort, _ := net.SplitHostPort(silent.Addr().String())

	with := func(s SMTP, change func(*SMTP)) SMTP {
		change(&s)
		return s
	}

	for _, test := range []struct {
		name   string
		server SMTP
		to     string
		want   string
	}{
		{"no STARTTLS", with(plain, func(s *SMTP) { s.Encryption = StartTLS }), "a@b.org", "doesn't support STARTTLS"},
		{
			"an unknown certificate",
			with(encrypted, func(s *SMTP) { s.AnyCertificate = false }),
			"a@b.org",
			"certificate",
		},
		{"no password", guarded, "a@b.org", "authenticate"},
		{
			"a wrong password",
			with(guarded, func(s *SMTP) {
				s.User = "robo"
				s.Password = "wrong"
			}),
			"a@b.org",
			"log in as robo",
		},
		{
			"a password that nobody asks for",
			with(plain, func(s *SMTP) { s.User = "robo" }),
			"a@b.org",
			"accepts no password",
		},
		{"an unknown recipient", plain, "nobody@b.org", "no such user nobody@b.org"},
		{
			"silence",
			with(plain, func(s *SMTP) {
				s.Port = silentPort
				s.Timeout = 50 * time.Millisecond
			}),
			"a@b.org",
			"does not answer within 50ms",
		},
		{"a line break in an address", plain, "a@b.org\r\nRCPT TO:<c@d.org>", "is not an e-mail address"},
		{"a command in an address", plain, `"a> NOTIFY=NEVER"@b.org`, "is not an e-mail address"},
		{"no recipient", plain, "", "is not an e-mail address"},
	} {
		m := message
		m.To = []string{test.to}
		if err := test.server.Send(t.Context(), m); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want %s", test.name, err, test.want)
		}
	}

	if open.text != nil {
		t.Errorf("the server accepted %q", open.text)
	}
}

// No text can add a header.
func TestHeaderInjection(t *testing.T) {
	m := message
	m.Text = "Subject: a\rBcc: x@y.org\x00\nBcc: z@y.org"

	written, err := m.encode()
	if err != nil {
		t.Fatal(err)
	}

	read, err := mail.ReadMessage(bytes.NewReader(written.text))
	if err != nil {
		t.Fatal(err)
	}

	if bcc, ok := read.Header["Bcc"]; ok || read.Header.Get("Subject") != "a Bcc: x@y.org" {
		t.Errorf("bcc %q, subject %q", bcc, read.Header.Get("Subject"))
	}

	if body, _ := io.ReadAll(read.Body); !strings.HasPrefix(string(body), "Bcc: z@y.org") {
		t.Errorf("the text became %q", body)
	}
}

// AU-55: the subject is the first line, if it says so.
func TestSubject(t *testing.T) {
	for text, want := range map[string][2]string{
		"It is done.":                   {DefaultSubject, "It is done."},
		"Subject: Done\nIt is.\nReally": {"Done", "It is.\nReally"},
		"Subject: Done":                 {"Done", ""},
		"Hello\nSubject: x":             {DefaultSubject, "Hello\nSubject: x"},
	} {
		if subject, body := (Message{Text: text}).splitSubject(); subject != want[0] || body != want[1] {
			t.Errorf("%q: got %q and %q", text, subject, body)
		}
	}
}

func TestFolder(t *testing.T) {
	dir := t.TempDir()
	by := Folder{Dir: dir, Name: "output/mail"}
	if err := by.Send(t.Context(), message); err != nil {
		t.Fatal(err)
	}

	text, err := os.ReadFile(filepath.Join(dir, "output", "mail", "run-1.eml"))
	if err != nil {
		t.Fatal(err)
	}

	compare(t, text)
	if err := by.Send(t.Context(), Message{From: "a@b.org"}); err == nil {
		t.Error("a message without recipient was written")
	}

	if err := os.Symlink(t.TempDir(), filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}

	if err := (Folder{Dir: dir, Name: "link"}).Send(t.Context(), message); err == nil {
		t.Error("a link leads out of the folder")
	}
}

// CMD-65: each recipient that the server accepts gets the message once, and the error names the others.
func TestRefusals(t *testing.T) {
	b := &mailbox{busy: map[string]int{"DATA": 1, "grey@b.org": 2, "full@b.org": 9}}
	s := b.serve(t, Plain)
	m := message
	s.retryDelay = time.Nanosecond
	m.To = []string{"nobody@b.org", "grey@b.org", "a@b.org", "full@b.org"}

	err := s.Send(t.Context(), m)
	const want = ": the recipient nobody@b.org: SMTP error 550: no such user nobody@b.org; " +
		"the recipient full@b.org: SMTP error 451: later (4 attempts); the other recipients got it"
	if !errors.Is(err, ErrPartial) || !strings.HasSuffix(err.Error(), s.Port+want) {
		t.Error(err)
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	if !slices.Equal(b.to, []string{"a@b.org", "grey@b.org"}) {
		t.Errorf("%q got it", b.to)
	}
}

// CMD-65: the greetings before and after STARTTLS have a full name.
func TestGreeting(t *testing.T) {
	for want, of := range map[string][3]string{
		"a.example.org":  {"", "a.example.org", "192.0.2.1"},
		"[192.0.2.1]":    {"", "laptop", "192.0.2.1"},
		"[IPv6:fe80::1]": {"", "localhost.localdomain", "fe80::1%eth0"},
		"[192.0.2.2]":    {"192.0.2.2", "a.example.org", "192.0.2.1"},
	} {
		if got := clientName(of[0], of[1], of[2]); got != want {
			t.Errorf("%q: got %s", of, got)
		}
	}

	b := &mailbox{}
	s := b.serve(t, StartTLS)
	s.LocalName = "manager.example.org"
	err := s.Send(t.Context(), message)

	b.mu.Lock()
	defer b.mu.Unlock()

	if err != nil || !slices.Equal(b.greetings, []string{s.LocalName, s.LocalName}) {
		t.Errorf("%q, %v", b.greetings, err)
	}
}
