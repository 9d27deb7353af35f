package server

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
)

// pipes is a listener whose connections work in virtual time.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if conn, open := <-p; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) Close() error {
	close(p)
	return nil
}
func (p pipes) Addr() net.Addr { return &net.UnixAddr{} }

// request returns the body of a response that arrives through a pipe.
func request(t *testing.T, routes router, method string) io.Reader {
	t.Helper()

	listener := make(pipes, 1)
	server := &http.Server{Handler: routes}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })

	near, far := net.Pipe()
	listener <- far

	dial := func(context.Context, string, string) (net.Conn, error) { return near, nil }
	transport := &http.Transport{DialContext: dial}
	res, err := transport.RoundTrip(httptest.NewRequest(method, "http://roboconf/v1/it", nil))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = res.Body.Close() })

	return res.Body
}

func TestResponseMayBeSilentBeforeItsEnd(t *testing.T) {
	for _, method := range []string{http.MethodGet, http.MethodPost} {
		synctest.Test(t, func(t *testing.T) {
			routes := router{}
			route := testRoute[api.None, any](method + " /v1/it")
			addStream(routes, route, func(_ context.Context, _ api.None, send func(any) error) error {
				for n := range 2 {
					if err := send(n); err != nil {
						return err
					}
					time.Sleep(time.Hour)
				}
				return nil
			})

			if text, err := io.ReadAll(request(t, routes, method)); err != nil || string(text) != "0\n1\n" {
				t.Errorf("%s: %q, %v", method, text, err)
			}
		})
	}
}

func TestOnlyChangesGiveUpOnAReaderThatPauses(t *testing.T) {
	for method, want := range map[string]error{http.MethodGet: nil, http.MethodPost: io.ErrUnexpectedEOF} {
		synctest.Test(t, func(t *testing.T) {
			routes := router{}
			route := testRoute[api.None, any](method + " /v1/it")
			addStream(routes, route, func(_ context.Context, _ api.None, send func(any) error) (err error) {
				for n := 0; n < 100 && err == nil; n++ {
					err = send(strings.Repeat("x", 1000))
				}
				return err
			})

			body := request(t, routes, method)
			time.Sleep(time.Hour)
			if _, err := io.ReadAll(body); !errors.Is(err, want) {
				t.Errorf("%s: %v", method, err)
			}
		})
	}
}

func TestAbandonedRequestIsNotExecuted(t *testing.T) {
	l, err := net.Listen("unix", filepath.Join(t.TempDir(), "s"))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	for _, gone := range []bool{false, true} {
		client, err := net.Dial("unix", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()

		if gone {
			_ = client.Close()
		}

		conn, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()

		routes := router{}
		executed := false
		addAction(routes, api.PostLeave, func(context.Context, api.None) error {
			executed = true
			return nil
		})

		ctx := context.WithValue(t.Context(), connKey{}, conn)
		routes.ServeHTTP(httptest.NewRecorder(),
			httptest.NewRequestWithContext(ctx, http.MethodPost, api.PostLeave.Path, nil))
		if executed == gone {
			t.Errorf("the client is gone: %t, executed: %t", gone, executed)
		}
	}
}

func TestEveryRefusalHasAnErrorLine(t *testing.T) {
	routes := router{}
	addAction(routes, testRoute[query, api.None]("POST /v1/it"), func(context.Context, query) error { return nil })
	for line, want := range map[string]int{
		"GET /v1/it": 405, "GET /v1/other": 404, "GET /v2/it": 404, "POST /v1/it?n=1": 400,
	} {
		method, path, _ := strings.Cut(line, " ")
		res := httptest.NewRecorder()
		routes.ServeHTTP(res, httptest.NewRequest(method, path, nil))
		if res.Code != want || !strings.HasPrefix(res.Body.String(), `{"error":`) {
			t.Errorf("%s: %d %s", line, res.Code, res.Body)
		}
	}
}

func TestMoveAfterTheSocketWasDeleted(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	routes := router{}
	addAction(routes, api.GetPing, func(context.Context, api.None) error { return nil })

	s, err := listenUnix(path, routes)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	if err := os.Remove(path); err != nil || s.ListensAt(path) {
		t.Fatalf("it listens at a deleted socket, %v", err)
	}

	if err := s.Move(path); err != nil || !s.ListensAt(path) {
		t.Fatal(err)
	}

	if err := call(t.Context(), path, api.GetPing.String(), nil, nil); err != nil {
		t.Error(err)
	}
}
