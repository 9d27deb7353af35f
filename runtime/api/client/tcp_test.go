package client

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
)

func FuzzParseAddress(f *testing.F) {
	for address, valid := range map[string]bool{
		"https://example.org:8443/":    true,
		"http://[::1]:80":              true,
		"http://localhost":             true,
		"http://example.org":           false,
		"http://localhost.example.org": false,
		"https://ci:token@example.org": false,
		"example.org:8443":             false,
		"https://example.org/v1":       false,
		"https://example.org/#link=x":  false,
		"https://:1":                   false,
		"":                             false,
	} {
		if _, err := ParseAddress(address); (err == nil) != valid {
			f.Errorf("%q: %v", address, err)
		}
		f.Add(address)
	}

	f.Fuzz(func(t *testing.T, address string) {
		u, err := ParseAddress(address)
		if err == nil && u.Scheme != "https" && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback() {
			t.Errorf("%q would get a token unencrypted", address)
		}
	})
}

// pingWith sends a request with a login.
func pingWith(t *testing.T, l Login, caller api.Caller) error {
	transport, disconnect, err := TCP(l)
	if err != nil {
		return err
	}
	defer disconnect()

	return Post(t.Context(), &Client{Transport: transport, Caller: caller}, api.GetPing, api.None{})
}

func TestTheTokenOnlyReachesTheRightServer(t *testing.T) {
	t.Parallel()

	var tokens atomic.Int32
	manager := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set(api.HeaderRequest, "1")
		if req.Header.Get("Authorization") == "Bearer t" {
			tokens.Add(1)
		}
	}))

	manager.Config.ErrorLog = log.New(io.Discard, "", 0)
	manager.StartTLS()
	defer manager.Close()

	other := httptest.NewServer(http.RedirectHandler(manager.URL, http.StatusTemporaryRedirect))
	defer other.Close()

	fingerprint := fmt.Sprintf("sha256:%x", sha256.Sum256(manager.Certificate().Raw))
	patient := api.Caller{Timeout: api.Never}
	for want, l := range map[string]Login{
		"is not trusted":                     {manager.URL, "t", ""},
		"has the fingerprint " + fingerprint: {manager.URL, "t", "sha256:" + strings.Repeat("0", 64)},
		"64 hexadecimal digits":              {manager.URL, "t", "sha256:00"},
		"that is no token":                   {manager.URL, "t\nt", fingerprint},
		"try https":                          {strings.Replace(manager.URL, "https", "http", 1), "t", ""},
		"does not use TLS":                   {strings.Replace(other.URL, "http", "https", 1), "t", ""},
		"has no certificate":                 {other.URL, "t", fingerprint},
		"307, is not that of a manager":      {other.URL, "t", ""},
	} {
		if err := pingWith(t, l, patient); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", l, err, want)
		}
	}

	if err := pingWith(t, Login{manager.URL, "t", fingerprint}, patient); err != nil || tokens.Load() != 1 {
		t.Errorf("the manager got the token %d times: %v", tokens.Load(), err)
	}
}

func TestASilentPortIsGivenUp(t *testing.T) {
	t.Parallel()

	silent := httptest.NewUnstartedServer(nil)
	defer silent.Close()

	address := "http://" + silent.Listener.Addr().String()
	err := pingWith(t, Login{Address: address, Token: "t"}, api.Caller{Timeout: pingInterval})
	if !errors.Is(err, api.ErrUnresponsive) || !strings.Contains(err.Error(), address) {
		t.Error(err)
	}
}
