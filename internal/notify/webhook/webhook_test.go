package webhook

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// The receiver refuses unknown fields, as Google Chat does.
func TestSend(t *testing.T) {
	got := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Text string }
		d := json.NewDecoder(r.Body)
		d.DisallowUnknownFields()
		if d.Decode(&body) != nil || !strings.HasPrefix(r.Header.Get("Content-Type"), "application/json") {
			w.WriteHeader(http.StatusBadRequest)
		}

		got <- r.Method + " " + r.Header.Get("Roboconf-Application") + " " + body.Text
	}))

	defer server.Close()

	for _, c := range []struct {
		escape     bool
		text, want string
	}{
		{true, "<!channel> & \"é\"\n\x1b", "&lt;!channel&gt; &amp; \"é\"\n\x1b"},
		{false, "a < b", "a < b"},
		{false, strings.Repeat("€", maxTextBytes), strings.Repeat("€", maxTextBytes/3) + "…"},
	} {
		h := Hook{URL: server.URL + "\n", Escape: c.escape}
		if err := h.Send(t.Context(), Message{ID: "1", App: "my shop", Text: c.text}); err != nil {
			t.Fatal(err)
		}

		if text := <-got; text != "POST my%20shop "+c.want {
			t.Errorf("got %.80q", text)
		}
	}
}

func TestUnknownCertificate(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()

	err := Hook{URL: server.URL}.Send(t.Context(), Message{})
	if fmt.Sprint(err) != "the certificate of the server is not valid on this host" {
		t.Error(err)
	}
}

// script is a transport that gives its answers in turn, then repeats the last one.
type script struct {
	answers []string // a status and its Retry-After, or a kind of failure
	began   time.Time
	asked   []string
}

func (s *script) RoundTrip(r *http.Request) (*http.Response, error) {
	status, delay, _ := strings.Cut(s.answers[min(len(s.asked), len(s.answers)-1)], " ")
	s.asked = append(s.asked, fmt.Sprint(r.Header.Get("Roboconf-Id"), time.Since(s.began).Seconds()))
	switch status {
	case "hangs":
		<-r.Context().Done()
		return nil, r.Context().Err()
	case "unknown":
		return nil, &net.DNSError{Name: r.Host}
	case "refused":
		return nil, &net.OpError{Op: "dial " + r.Host, Err: syscall.ECONNREFUSED}
	}

	code, _ := strconv.Atoi(status)
	return &http.Response{
		StatusCode: code, Header: http.Header{"Retry-After": {delay}, "Location": {"/elsewhere"}},
		Body: io.NopCloser(strings.NewReader(r.URL.String())),
	}, nil
}

func TestAttempts(t *testing.T) {
	for answers, want := range map[string]string{
		"503|500|204":                           "[m0 m1 m3] <nil>",
		"429 7|200":                             "[m0 m7] <nil>",
		"429 Sat, 01 Jan 2000 00:00:09 GMT|200": "[m0 m9] <nil>",
		"429 99999999999999999999":              "[m0] the server answers 429 Too Many Requests",
		"502 soon":                              "[m0 m1 m3 m7] the server answers 502 Bad Gateway (4 attempts)",
		"404":                                   "[m0] the server answers 404 Not Found",
		"302":                                   "[m0] the server answers 302 Found; redirects are not followed",
		"hangs":                                 "[m0 m11 m23] the server does not answer in time (3 attempts)",
		"unknown":                               "[m0 m1 m3 m7] the name of the server cannot be resolved (4 attempts)",
		"refused":                               "[m0 m1 m3 m7] connection refused (4 attempts)",
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &script{answers: strings.Split(answers, "|"), began: time.Now()}
			err := Hook{URL: "https://secret.invalid/secret", transport: s}.Send(t.Context(), Message{ID: "m"})
			if got := fmt.Sprint(s.asked, err); got != want {
				t.Errorf("%s: got %s", answers, got)
			}
		})
	}
}

func TestInvalidURLIsNotShown(t *testing.T) {
	for _, text := range []string{"", "secret", "ftp://secret.invalid", "https:///secret", "http://a.invalid/%secret"} {
		err := Hook{URL: text, transport: &script{}}.Send(t.Context(), Message{})
		if err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", text, err)
		}
	}
}
