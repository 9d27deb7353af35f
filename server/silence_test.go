//go:build unported

package server

import (
	"context"
	"encoding/json"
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
)

// pipes is a listener whose connections work in virtual time.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if conn, open := <-p; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) Close() error   { close(p); return nil }
func (p pipes) Addr() net.Addr { return &net.UnixAddr{} }

// request returns the body of a response that arrives through a pipe.
func request(t *testing.T, routes *Routes, method string) io.Reader {
	t.Helper()
	listener, server := make(pipes, 1), &http.Server{Handler: routes}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	near, far := net.Pipe()
	listener <- far
	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return near, nil }}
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
			var routes Routes
			Handle(&routes, method+" /v1/it", func(_ context.Context, _ struct{}, send func(any) error) error {
				for n := range 2 {
					if err := send(n); err != nil {
						return err
					}
					time.Sleep(time.Hour)
				}
				return nil
			})
			count := 0
			err := values(request(t, &routes, method), func(json.RawMessage) error { count++; return nil })
			if err != nil || count != 2 {
				t.Errorf("%s: %d values, %v", method, count, err)
			}
		})
	}
}

func TestOnlyChangesGiveUpOnAReaderThatPauses(t *testing.T) {
	for method, want := range map[string]error{http.MethodGet: nil, http.MethodPost: ErrEnded} {
		synctest.Test(t, func(t *testing.T) {
			var routes Routes
			Handle(&routes, method+" /v1/it", func(_ context.Context, _ struct{}, send func(any) error) (err error) {
				for n := 0; n < 100 && err == nil; n++ {
					err = send(strings.Repeat("x", 1000))
				}
				return err
			})
			body := request(t, &routes, method)
			time.Sleep(time.Hour)
			if err := values(body, nil); !errors.Is(err, want) {
				t.Errorf("%s: %v", method, err)
			}
		})
	}
}

func TestWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		suspended := time.Now().Add(time.Hour)
		err := watch(t.Context(), DefaultTimeout, func(ctx context.Context) {
			if !time.Now().Before(suspended) {
				<-ctx.Done()
			}
		})
		if late := time.Since(suspended); !errors.Is(err, ErrUnresponsive) || late < time.Second || late > DefaultTimeout {
			t.Errorf("%v after %s", err, late)
		}
	})
}

func TestProgramThatDoesNotReact(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", path) // the system accepts connections for it
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := Call(WithTimeout(t.Context(), pingEvery), path, "GET /v1/status", nil, nil); !errors.Is(err, ErrUnresponsive) {
		t.Errorf("the call ends with %v", err)
	}
	if err := Ping(WithTimeout(t.Context(), pingEvery), path); !errors.Is(err, ErrUnresponsive) {
		t.Errorf("the ping ends with %v", err)
	}
	if err := Ping(WithTimeout(t.Context(), time.Hour), serve(t)); err != nil {
		t.Errorf("the ping of a program that reacts ends with %v", err)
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
		var routes Routes
		executed := false
		Handle(&routes, "POST /v1/it", func(context.Context, struct{}, func(any) error) error { executed = true; return nil })
		ctx := context.WithValue(t.Context(), connKey{}, conn)
		routes.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodPost, "/v1/it", nil))
		if executed == gone {
			t.Errorf("the client is gone: %t, executed: %t", gone, executed)
		}
	}
}

func TestEveryRefusalHasAnErrorLine(t *testing.T) {
	var inner, routes Routes
	Handle(&inner, "POST /v1/it", func(context.Context, query, func(any) error) error { return nil })
	routes.Nest("/v1/", func(string) (*Routes, error) { return &inner, nil })
	for line, want := range map[string]int{"GET /v1/it": 405, "GET /v1/other": 404, "GET /v2/it": 404, "POST /v1/it?n=1": 400} {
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
	var routes Routes
	Handle(&routes, "GET /v1/it", func(context.Context, struct{}, func(any) error) error { return nil })
	s, err := Listen(path, &routes)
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
	if err := Call(t.Context(), path, "GET /v1/it", nil, nil); err != nil {
		t.Error(err)
	}
}
