package server

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// query has the kinds of fields that parameters have.
type query struct {
	N     int      `json:"n,omitempty"`
	Text  string   `json:"text,omitempty"`
	Yes   bool     `json:"yes,omitempty"`
	Names []string `json:"names,omitempty"`
}

// testRoute returns a route that the table does not have.
func testRoute[Q, V any](request string) api.Route[Q, V] {
	method, path, _ := strings.Cut(request, " ")
	return api.Route[Q, V]{Endpoint: api.Endpoint{Method: method, Path: path}}
}

// call sends a request to a socket. take may be nil.
func call(ctx context.Context, socket, request string, parameters any, take client.Take) error {
	if take == nil {
		take = func(json.RawMessage) error { return nil }
	}
	c := &client.Client{Transport: client.Socket(socket)}
	return client.Stream(ctx, c, testRoute[any, json.RawMessage](request), parameters, take)
}

// plainClient returns a client of net/http for a socket.
func plainClient(t testing.TB, socket string) *http.Client {
	c := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", socket)
	}}}
	t.Cleanup(c.CloseIdleConnections)
	return c
}

// serve answers count, echo, unread and wait.
func serve(t testing.TB) string {
	t.Helper()

	dir, err := os.MkdirTemp("", "api") // short: the name of a socket has about 100 bytes
	if err != nil {
		t.Fatal(err)
	}

	path := filepath.Join(dir, "s")
	routes := router{}
	addStream(routes, testRoute[query, int]("GET /v1/count"), func(
		_ context.Context, q query, send func(int) error,
	) error {
		for i := range q.N {
			if err := send(i); err != nil {
				return err
			}
		}

		if q.Text != "" {
			return errors.New(q.Text)
		}

		return nil
	})

	echo := func(_ context.Context, q query) (query, error) { return q, nil }
	addReply(routes, testRoute[query, query]("GET /v1/echo"), echo)
	addReply(routes, testRoute[query, query]("POST /v1/echo"), echo)
	unread := testRoute[api.Contents, api.None]("POST /v1/unread")
	addAction(routes, unread, func(context.Context, api.Contents) error { return nil })

	wait := testRoute[api.None, string]("POST /v1/wait")
	addStream(routes, wait, func(ctx context.Context, _ api.None, send func(string) error) error {
		if err := send("waiting"); err != nil {
			return err
		}
		<-ctx.Done()
		return nil
	})

	s, err := listenUnix(path, routes)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		s.Close()
		if left, _ := os.ReadDir(dir); len(left) != 0 {
			t.Errorf("left: %v", left)
		}
		_ = os.Remove(dir)
	})

	return path
}

func TestCall(t *testing.T) {
	path := serve(t)
	var got []string
	take := func(part json.RawMessage) error {
		got = append(got, string(part))
		return nil
	}

	err := call(t.Context(), path, "GET /v1/count", query{N: 3}, take)
	if err != nil || strings.Join(got, " ") != "0 1 2" {
		t.Errorf("count: %v, %v", got, err)
	}

	got = nil
	err = call(t.Context(), path, "GET /v1/count", query{N: 1, Text: "two\nlines"}, take)
	if err == nil || err.Error() != "two\nlines" || len(got) != 1 {
		t.Errorf("an error after the first value: %q, %v", got, err)
	}

	enough := errors.New("enough")
	err = call(t.Context(), path, "GET /v1/count", query{N: 5}, func(json.RawMessage) error { return enough })
	if !errors.Is(err, enough) {
		t.Errorf("a client that has enough: %v", err)
	}

	for route, want := range map[string]string{
		"GET /v1/dance":   `does not know "GET /v1/dance"`,
		"DELETE /v1/echo": `does not know`,
		"GET /v1/wait":    `does not know`,
	} {
		err := call(t.Context(), path, route, nil, nil)
		if !errors.Is(err, api.ErrOldManager) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", route, err)
		}
	}

	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the socket: %v, %v", info.Mode(), err)
	}

	if err := client.Ping(api.WithTimeout(t.Context(), time.Hour), path); err != nil {
		t.Errorf("the ping of a program that reacts ends with %v", err)
	}
}

func TestParameters(t *testing.T) {
	path := serve(t)
	for _, route := range []string{"GET /v1/echo", "POST /v1/echo"} {
		for _, q := range []query{
			{},
			{N: -7, Text: "a b&c=d\n\"é\"", Yes: true, Names: []string{"one", "two, three"}},
			{Text: "true", Names: []string{"1"}},
		} {
			var got query
			err := call(t.Context(), path, route, q, func(part json.RawMessage) error {
				return json.Unmarshal(part, &got)
			})
			if err != nil || !reflect.DeepEqual(got, q) {
				t.Errorf("%s %+v arrives as %+v, %v", route, q, got, err)
			}
		}

		for wrong, want := range map[string]string{`{"n":"many"}`: "n", `{"more":5}`: "more"} {
			err := call(t.Context(), path, route, json.RawMessage(wrong), nil)
			if !errors.Is(err, api.ErrBadRequest) || !strings.Contains(err.Error(), "read the parameter") ||
				!strings.Contains(err.Error(), want) {
				t.Errorf("%s %s: %v", route, wrong, err)
			}
		}
	}
}

// Programs such as curl see the kind of error in the status, unless a part of the response was sent.
func TestStatus(t *testing.T) {
	path := serve(t)
	client := plainClient(t, path)
	for url, want := range map[string]int{
		"count?n=1": 200, "count?text=no": 409, "count?n=1&text=no": 200, "count?n=x": 400, "nothing": 404, "wait": 405,
	} {
		res, err := client.Get("http://roboconf/v1/" + url)
		if err != nil {
			t.Fatal(err)
		}

		_ = res.Body.Close()

		if res.StatusCode != want {
			t.Errorf("%s: %s", url, res.Status)
		}
	}
}

func TestAClientThatGoesEndsTheResponse(t *testing.T) {
	path := serve(t)
	ctx, cancel := context.WithCancel(t.Context())
	err := call(ctx, path, "POST /v1/wait", nil, func(json.RawMessage) error {
		cancel()
		return nil
	})

	if !errors.Is(err, context.Canceled) {
		t.Errorf("ended with %v", err)
	} // Close, in the cleanup, would wait for ever for a response that goes on
}

func TestCloseEndsResponses(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")

	routes := router{}
	begun := make(chan struct{})
	addAction(routes, testRoute[api.None, api.None]("POST /v1/wait"), func(ctx context.Context, _ api.None) error {
		close(begun)
		<-ctx.Done()
		return nil
	})

	s, err := listenUnix(path, routes)
	if err != nil {
		t.Fatal(err)
	}

	ended := make(chan error)
	go func() { ended <- call(t.Context(), path, "POST /v1/wait", nil, nil) }()
	<-begun
	s.Close()
	if err := <-ended; err != nil {
		t.Errorf("the client gets %v", err)
	}
}

func TestSocketsOfTheDead(t *testing.T) {
	path := serve(t)
	if _, err := listenUnix(path, router{}); err == nil || !strings.Contains(err.Error(), "another program listens") {
		t.Errorf("a second server: %v", err)
	}

	dead := filepath.Join(filepath.Dir(path), "dead")
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: dead, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}

	l.SetUnlinkOnClose(false)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}

	if err := call(t.Context(), dead, "GET /v1/status", nil, nil); !errors.Is(err, api.ErrNoManager) {
		t.Errorf("calling the dead: %v", err)
	}

	s, err := listenUnix(dead, router{})
	if err != nil {
		t.Fatal(err)
	}

	s.Close()
}

// A program of 8edc737 is told why it gets no answer.
func TestReleasedClient(t *testing.T) {
	conn, err := net.Dial("unix", serve(t))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	if _, err := conn.Write([]byte(`{"do":"status"}` + "\n")); err != nil {
		t.Fatal(err)
	}

	line, _ := bufio.NewReader(conn).ReadString('\n')
	if !strings.Contains(line, `"end":true`) || !strings.Contains(line, "a newer version") {
		t.Errorf("it gets %q", line)
	}
}

func FuzzParameters(f *testing.F) {
	path := serve(f)

	for _, text := range []string{`{"n":2}`, `{`, ``, `null`, `{"names":5}`, "\x00\xff"} {
		f.Add(text)
	}

	client := plainClient(f, path)
	f.Fuzz(func(t *testing.T, text string) {
		res, err := client.Post("http://roboconf/v1/echo", "application/json", strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()

		var answer map[string]any
		if err := json.NewDecoder(res.Body).Decode(&answer); err != nil ||
			(res.StatusCode != 200) != (answer["error"] != nil) {
			t.Errorf("%q is answered by %s %v, %v", text, res.Status, answer, err)
		}
	})
}

// Progress comes from timers and workers, and may still come when the handler has returned.
func TestValuesFromOtherGoroutines(t *testing.T) {
	const workers = 8
	var late func(int) error
	r := router{}
	addStream(r, testRoute[api.None, int]("GET /n"), func(_ context.Context, _ api.None, send func(int) error) error {
		var work sync.WaitGroup
		for range workers {
			work.Go(func() { _ = send(1) }) // the body shows an error
		}

		work.Wait()
		late = send
		return nil
	})

	w := httptest.NewRecorder()
	r.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/n", nil))
	if err := late(2); err == nil || w.Body.String() != strings.Repeat("1\n", workers) {
		t.Errorf("the body is %q, and a late value returns %v", w.Body, err)
	}
}

func TestDocumentsArriveAsTheyAreOrFail(t *testing.T) {
	const text = "{\"error\":\x00\xff"
	route := testRoute[query, api.Bytes]("GET /v1/document")

	routes := router{}
	route.Media = "text/plain"
	addStream(routes, route, func(_ context.Context, q query, send func(api.Bytes) error) (err error) {
		for range q.N {
			err = send(api.Bytes(text))
		}

		if q.Yes {
			return api.ErrBlocked
		}

		return err
	})

	near, far := net.Pipe()
	defer near.Close()

	go serveHTTP2(far, routes)
	c := &client.Client{Transport: client.Over(near)}
	for want, q := range map[error]query{nil: {N: 2}, api.ErrBlocked: {Yes: true}, api.ErrEnded: {N: 1, Yes: true}} {
		var got strings.Builder
		if err := client.Copy(t.Context(), c, route, q, &got); !errors.Is(err, want) {
			t.Errorf("%+v: got %v, want %v", q, err, want)
		} else if err == nil && got.String() != text+text {
			t.Errorf("got %q", got.String())
		}
	}

	w := httptest.NewRecorder()
	routes.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/v1/document?n=1", nil))
	if got := w.Header().Get("Content-Type"); got != route.Media {
		t.Errorf("the media type is %q", got)
	}
}

// The reader of an archive stops before the end of the body, and a client with a token reuses connections.
func TestNoRequestFollowsAStreamedBodyOnItsConnection(t *testing.T) {
	c := plainClient(t, serve(t))
	for path, closes := range map[string]bool{"/v1/unread": true, "/v1/echo": false} {
		res, err := c.Post("http://roboconf"+path, "application/json", strings.NewReader("{}"))
		if err != nil {
			t.Fatal(err)
		}

		_ = res.Body.Close()

		if res.StatusCode != http.StatusOK || res.Close != closes {
			t.Errorf("%s: status %d, closes %t; want 200, %t", path, res.StatusCode, res.Close, closes)
		}
	}
}
