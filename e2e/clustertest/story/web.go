//go:build linux

package story

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/simulator/simulatortest"
)

// sendRequest sends an HTTP request from the outer network and returns the body of the response. Any status other than
// 200 is an error. Each request uses a new connection, because net/http retries a request that fails on a reused
// connection.
func (s *story) sendRequest(ctx context.Context, method, address, body, token string) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, address, strings.NewReader(body))
	if err != nil {
		return nil, err
	}

	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}

	transport := &http.Transport{DialContext: s.Bed.DialContext, DisableKeepAlives: true}
	answer, err := (&http.Client{Transport: transport, Timeout: wait.Limit}).Do(request)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode != http.StatusOK {
		return nil, errors.Join(fmt.Errorf("%s %s: %s", method, address, answer.Status), answer.Body.Close())
	}

	return answer.Body, nil
}

// fetchText sends a request without a token and returns the whole body of the response.
func (s *story) fetchText(ctx context.Context, method, address, body string) (string, error) {
	answer, err := s.sendRequest(ctx, method, address, body, "")
	if err != nil {
		return "", err
	}
	defer answer.Close()

	text, err := io.ReadAll(answer)
	return string(text), err
}

// checkPageContains requests the application's page, and returns an error unless it contains all texts.
func (s *story) checkPageContains(ctx context.Context, texts ...string) error {
	page, err := s.fetchText(ctx, http.MethodGet, s.pageURL, "")
	for _, text := range texts {
		if err == nil && !strings.Contains(page, text) {
			err = fmt.Errorf("the page lacks %q:\n%s", text, page)
		}
	}
	return err
}

// awaitServing waits until each machine has served the page. No request may fail, and every response must contain text.
func (s *story) awaitServing(t *testing.T, text string, machines ...string) {
	t.Helper()

	testenv.NoRetry(t)

	for _, m := range machines {
		wait.True(t, "a page of "+m, func() bool {
			page, err := s.fetchText(t.Context(), http.MethodGet, s.pageURL, "")
			if err != nil || !strings.Contains(page, text) {
				t.Fatalf("want a page with %q: %v\n%s", text, err, page)
			}
			return strings.Contains(page, "Served by "+m+"/")
		})
	}
}

// awaitServingAgain is like awaitServing, but tolerates failed requests. It is used after a fault, when no command has
// reported that the fault is over.
func (s *story) awaitServingAgain(t *testing.T, text string, machines ...string) {
	t.Helper()
	for _, m := range machines {
		wait.Until(t, "a page of "+m, func() error {
			return s.checkPageContains(t.Context(), text, "Served by "+m+"/")
		})
	}
}

// startLoad starts several clients that request the page until stop is called. No request may fail.
func (s *story) startLoad(t *testing.T) (stop func()) {
	testenv.NoRetry(t)

	const clients, pause = 4, 20 * time.Millisecond
	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	var served atomic.Int64
	for range clients {
		all.Go(func() {
			for more := true; more; more = retry.Sleep(ctx, pause) == nil {
				if err := s.checkPageContains(t.Context(), guestBookEntry); err != nil {
					t.Errorf("a request failed: %v", err)
					return
				}
				served.Add(1)
			}
		})
	}

	return func() {
		cancel()
		all.Wait()
		t.Logf("%d requests succeeded", served.Load())
	}
}

// logIn opens the link that roboconf open prints, as a browser would. It returns the address of the web console and the
// token of the session.
func (s *story) logIn(t *testing.T) (address, token string) {
	var lines clitest.Lines
	open := s.command(t.Context(), "open", "--print")
	open.Stdout = &lines
	open.Stderr = &lines
	open.Cancel = func() error { return open.Process.Signal(os.Interrupt) }

	var running sync.WaitGroup
	running.Go(func() { lines.End(errors.Join(errors.New("roboconf open has ended"), open.Run())) })
	t.Cleanup(running.Wait)

	lines.Containing(t, 0, "/#link=")

	link := regexp.MustCompile(`(\S*)/#link=(\w*)`).FindStringSubmatch(strings.Join(lines.Since(0), "\n"))
	if page, err := s.fetchText(t.Context(), http.MethodGet, link[1], ""); err != nil ||
		!strings.Contains(page, "<script") {
		t.Fatalf("the page of the console is %q, %v", page, err)
	}

	var session api.Credential
	output, err := s.fetchText(t.Context(), http.MethodPost, link[1]+"/v1/session", `{"secret": "`+link[2]+`"}`)
	if err := cmp.Or(err, json.Unmarshal([]byte(output), &session)); err != nil {
		t.Fatal(err)
	}

	return link[1], session.Secret
}

// testConsole checks that the web console's event stream has the state changes of the first push in the order that the
// simulator predicts. It also waits for updates with the node of a machine and with the log of an agent.
func (s *story) testConsole(t *testing.T) {
	address, token := s.logIn(t)
	follow := func(query string, done func(line string) bool) {
		stream, err := s.sendRequest(t.Context(), http.MethodGet, address+"/v1/events?"+query, "", token)
		if err != nil {
			t.Fatal(err)
		}
		defer stream.Close()
		for lines := bufio.NewReader(stream); ; {
			if line, err := lines.ReadString('\n'); err != nil {
				t.Fatalf("read the events with %s: %v", query, err)
			} else if done(strings.TrimPrefix(line, "data: ")) {
				return
			}
		}
	}
	var events []feedtest.Event
	last := s.Await(t, "the status", Started).Revision
	follow(fmt.Sprintf("each=true&since=%d", s.startRevision), func(line string) bool {
		events = append(events, decodeJSONLines[feedtest.Event](line)...)
		return len(events) > 0 && events[len(events)-1].Rev >= last
	})
	simulatortest.Simulate(t, "lamp", simulatortest.Start).Check(t, simulatortest.MovesOf(events))

	placed := false
	logged := false
	follow("state=true&machines=true", func(line string) bool {
		for _, u := range decodeJSONLines[api.Update](line) {
			placed = placed || strings.Contains(u.Machines["/back"].Kind.String(), " on "+s.Safe.Name)
			logged = logged || len(u.Agent) > 0
		}
		return placed && logged
	})
}
