package join

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

var web = target.Key{Domain: "d", App: "shop", Scope: "/web", Gen: 1}

// open starts a server whose broker answers every connection with the machine, then what it gets.
func open(t *testing.T, dir string, change ...func(*Config)) *Server {
	t.Helper()

	free, err := freeport.Listen("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}

	at := free.Addr().String()
	_ = free.Close()
	c := Config{
		Dir:      dir,
		Listen:   at,
		Address:  at,
		Agents:   agentOf("#!/bin/sh\necho \"started $*\"\n"),
		Log:      slog.New(slog.DiscardHandler),
		Settings: func(_ context.Context, machine string) (string, error) { return "of " + machine, nil },
		Awaits:   func(machine string) (bool, error) { return machine == web.Token(), nil },
		Report:   func(string, error) {},
		Dial: func(_ context.Context, machine string) (net.Conn, error) {
			here, there := net.Pipe()
			go func() {
				_, _ = io.WriteString(there, machine+"\n")
				_, _ = io.Copy(there, there)
			}()
			return here, nil
		},
	}

	for _, f := range change {
		f(&c)
	}

	s, err := Start(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)

	return s
}

func trusting(t *testing.T, ca, name string) *tls.Config {
	t.Helper()
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM([]byte(ca)) {
		t.Fatal("no certificate authority")
	}
	return &tls.Config{RootCAs: pool, ServerName: name, MinVersion: tls.VersionTLS13}
}

// ask joins with a token and a secret.
func ask(t *testing.T, j userdata.Join, token, secret string) (int, string) {
	t.Helper()

	client := &http.Client{Transport: &http.Transport{TLSClientConfig: trusting(t, j.CA, "")}}
	defer client.CloseIdleConnections()

	answer, err := client.PostForm(j.URL+"/join", url.Values{"token": {token}, "secret": {secret}})
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()

	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}

	return answer.StatusCode, strings.TrimSpace(string(text))
}

// Only the first machine that uses a token gets the settings, also after a restart of the manager.
func TestJoin(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	j := s.Invite(web)
	want := "of " + web.Token()
	for _, c := range []struct {
		token, secret string
		code          int
		text          string
	}{
		{j.Token, "mine", 200, want},
		{j.Token, "mine", 200, want},
		{j.Token, "other", 403, errTokenUsed.Error()},
		{j.Token + "0", "mine", 403, errInvalidToken.Error()},
		{"", "", 403, errInvalidToken.Error()},
		{s.issueToken("other", time.Now().Add(-time.Hour)), "x", 403, errExpired.Error()},
	} {
		if code, text := ask(t, j, c.token, c.secret); code != c.code || text != c.text {
			t.Errorf("%q, %q: %d %s", c.token, c.secret, code, text)
		}
	}

	s.Close()

	again := open(t, dir)
	old := j
	j = again.Invite(web)
	if code, text := ask(t, j, old.Token, "mine"); code != 200 || text != want || j.CA != old.CA {
		t.Errorf("after a restart: %d %s", code, text)
	}

	if code, _ := ask(t, j, old.Token, "other"); code != 403 {
		t.Errorf("after a restart, another machine gets %d", code)
	}
}

// A machine has the key of an earlier one if its application was removed and deployed again. It can join nevertheless.
func TestJoinAgain(t *testing.T) {
	s := open(t, t.TempDir())
	now := time.Now()
	for n, token := range []string{s.issueToken(web.Token(), now), s.issueToken(web.Token(), now.Add(time.Minute))} {
		secret := fmt.Sprint("of machine ", n)
		if err := admit(s, token, secret, now); err != nil {
			t.Errorf("machine %d: %v", n, err)
		}

		if err := admit(s, token, "another", now); !errors.Is(err, errTokenUsed) {
			t.Errorf("after machine %d: %v", n, err)
		}
	}
}

func admit(s *Server, token, secret string, now time.Time) error {
	i, err := s.verifyToken(token)
	if err != nil {
		return err
	}
	return s.redeemToken(i, secret, now)
}

func TestTokenHoldsWhileTheManagerWaits(t *testing.T) {
	starting := true
	s := open(t, t.TempDir(), func(c *Config) {
		known := c.Awaits
		c.Awaits = func(machine string) (bool, error) {
			if starting {
				return false, errStarting
			}
			return known(machine)
		}
	})

	now := time.Now()
	issued := func(machine string, hours time.Duration) string {
		return s.issueToken(machine, now.Add(-hours*time.Hour))
	}
	if err := admit(s, issued(web.Token(), 3), "mine", now); !errors.Is(err, errStarting) {
		t.Errorf("before the manager knows its machines: %v", err)
	}

	starting = false

	for _, c := range []struct {
		what, token string
		want        error
	}{
		{"a slow machine", issued(web.Token(), 3), nil},
		{"a slow machine of the next deployment", issued(web.Token(), 1), nil},
		{"a machine of a deployment between them", issued(web.Token(), 2), errExpired},
		{"a machine that was undeployed", issued("gone", 1), errExpired},
	} {
		if err := admit(s, c.token, "mine", now); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.what, err, c.want)
		}
	}
}

func TestRefusalsAreReported(t *testing.T) {
	reports := make(chan string, 1)
	failures := make(chan error, 1)
	s := open(t, t.TempDir(), func(c *Config) {
		c.Report = func(machine string, problem error) { reports <- fmt.Sprint(machine, " ", problem) }
		c.Settings = func(context.Context, string) (string, error) { return "", <-failures }
	})

	j := s.Invite(web)
	for _, c := range []struct {
		secret   string
		settings error
		code     int
		want     string
	}{
		{"mine", errors.New("no address"), 503, "its agent cannot join: no address"},
		{"mine", nil, 200, "<nil>"},
		{"other", nil, 403, "its agent cannot join: " + errTokenUsed.Error()},
	} {
		failures <- c.settings
		code, _ := ask(t, j, j.Token, c.secret)
		if got := <-reports; code != c.code || got != web.Token()+" "+c.want {
			t.Errorf("%+v: %d, %s", c, code, got)
		}
	}
}

// A machine whose first request takes long asks again meanwhile. It is no other one.
func TestImpatientMachine(t *testing.T) {
	s := open(t, t.TempDir())

	now := time.Now()
	token := s.issueToken(web.Token(), now)
	results := make(chan error)
	const requests = 20
	for range requests {
		go func() {
			results <- admit(s, token, "mine", now)
		}()
	}

	for range requests {
		if err := <-results; err != nil {
			t.Error(err)
		}
	}
}

// The same port leads to the broker.
func TestBroker(t *testing.T) {
	s := open(t, t.TempDir())
	to := s.Route(web, bus.Settings{})
	c, err := tls.Dial("tcp", to.Addresses[0], trusting(t, to.CA, to.ServerName))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	if _, err := io.WriteString(c, "AMQP hello"); err != nil {
		t.Fatal(err)
	}

	want := web.Token() + "\nAMQP hello"
	got := make([]byte, len(want))
	if _, err := io.ReadFull(c, got); err != nil || string(got) != want {
		t.Errorf("%q, %v", got, err)
	}
}

// Clients that say nothing, or never end their request, keep no machine away.
func TestSilentClients(t *testing.T) {
	t.Parallel()

	s := open(t, t.TempDir(), func(c *Config) {
		c.Patience = time.Second
		c.Unknown = 4
	})

	j := s.Invite(web)
	for n := range 2 * s.Unknown {
		c, err := net.Dial("tcp", s.Address)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()

		if n%2 == 0 {
			continue
		}

		go func() { // it ends with the connection
			_, _ = io.WriteString(tls.Client(c, trusting(t, j.CA, "127.0.0.1")),
				"POST /join HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 100\r\n\r\nt")
		}()
	}

	if code, text := ask(t, j, j.Token, "mine"); code != http.StatusOK {
		t.Errorf("%d %s", code, text)
	}

	wait.Until(t, "the end of the silent connections", func() error {
		if n := len(s.unknownSlots); n > 1 { // the server waits for the next one
			return fmt.Errorf("%d connections stay", n)
		}
		return nil
	})
}

// A machine with a slow network gets its agent nevertheless.
func TestSlowDownload(t *testing.T) {
	t.Parallel()

	program := bytes.Repeat([]byte("agent"), 4<<20)
	s := open(t, t.TempDir(), func(c *Config) {
		c.Patience = time.Second
		c.Agents = agentOf(string(program))
	})

	j := s.Invite(web)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: trusting(t, j.CA, "")}}
	defer client.CloseIdleConnections()

	answer, err := client.Get(j.URL + "/agents/" + digest(program))
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()

	var got bytes.Buffer
	began := time.Now()
	wait.True(t, "a slow download that outlasts the time limit of requests", func() bool {
		if _, err := io.CopyN(&got, answer.Body, 1000); err != nil {
			t.Fatal(err)
		}
		return time.Since(began) >= 3*s.Patience
	})

	if _, err := io.Copy(&got, answer.Body); err != nil || !bytes.Equal(got.Bytes(), program) {
		t.Errorf("%d of %d bytes, %v", got.Len(), len(program), err)
	}
}

func agentOf(program string) func() map[string][]byte {
	return func() map[string][]byte { return map[string][]byte{runtime.GOARCH: []byte(program)} }
}
