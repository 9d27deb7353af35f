//go:build e2e

package saves

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
)

// request returns the status and the text of the first page, such as "200 hello", or an error message.
func (p project) request(via *http.Transport, method string) string {
	r, _ := http.NewRequest(method, fmt.Sprintf("http://127.0.0.1:%d/", p.port), nil) // it is valid
	answer, err := (&http.Client{Transport: via, Timeout: time.Minute}).Do(r)
	if err != nil {
		return err.Error()
	}
	defer answer.Body.Close()

	text, err := io.ReadAll(answer.Body)
	if err != nil {
		return err.Error()
	}

	return fmt.Sprintf("%d %s", answer.StatusCode, text)
}

// checkPage sends one request, and returns an error unless the result begins with a text.
func (p project) checkPage(want string) error {
	if got := p.request(&http.Transport{DisableKeepAlives: true}, http.MethodGet); !strings.HasPrefix(got, want) {
		return fmt.Errorf("the page is %q, want %q", got, want)
	}
	return nil
}

// wantPage checks the page at once, with one request for each of two processes.
func (p project) wantPage(want string) {
	p.t.Helper()
	p.must(errors.Join(p.checkPage(want), p.checkPage(want)))
}

// awaitPage is for a program of which no success was reported.
func (p project) awaitPage(want string) {
	p.t.Helper()
	wait.Until(p.t, "the page", func() error { return p.checkPage(want) })
}

// visitors are a steady load: one client opens a connection for each GET, and one keeps its connection.
type visitors struct {
	pages wait.Log[string]
	stop  func()
}

// visit starts visitors. The second one uses a method; net/http would repeat a GET that fails there, but no POST.
func (p project) visit(method string) *visitors {
	var all sync.WaitGroup
	done := make(chan struct{})
	v := &visitors{stop: sync.OnceFunc(func() {
		close(done)
		all.Wait()
	})}

	p.t.Cleanup(v.stop)

	client := func(via *http.Transport, method string, pause time.Duration) {
		defer via.CloseIdleConnections()

		pace := time.NewTicker(pause)
		for {
			v.pages.Add(p.request(via, method))
			pace.Reset(pause)
			select {
			case <-done:
				return
			case <-pace.C:
			}
		}
	}

	all.Go(func() { client(&http.Transport{DisableKeepAlives: true}, http.MethodGet, 10*time.Millisecond) })
	all.Go(func() { client(&http.Transport{}, method, 25*time.Millisecond) })
	return v
}

// awaitRequests waits for the results of some more requests.
func (v *visitors) awaitRequests(t testing.TB, count int) {
	v.pages.For(t, v.pages.Revision(), "more requests", func(string) bool {
		count--
		return count <= 0
	})
}

// failures ends the load, and returns the results of the requests that have failed.
func (v *visitors) failures() (list []string) {
	v.stop()
	for _, page := range v.pages.Since(0) {
		if !strings.HasPrefix(page, "200 ") {
			list = append(list, page)
		}
	}
	return list
}

func (p project) wantNoFailure(v *visitors) {
	p.t.Helper()
	if failed := v.failures(); len(failed) > 0 {
		p.t.Errorf("%d requests have failed, the first with: %s", len(failed), failed[0])
	}
}
