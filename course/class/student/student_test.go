package student

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/course/class"
	"github.com/roboconf/workbench/course/class/trainer"
)

// school is a trainer and students on a network in memory. Without a trainer, a call hangs as behind a firewall.
type school struct {
	*testing.T
	dir    string
	calls  chan net.Conn
	server *trainer.Server
	code   class.Code
	mu     sync.Mutex
	sent   []string
}

type listener struct {
	net.Listener
	calls  chan net.Conn
	closed chan struct{}
}

func (l listener) Close() error {
	close(l.closed)
	return nil
}

func (l listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.calls:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

type tapped struct {
	net.Conn
	s *school
}

func (c tapped) Write(p []byte) (int, error) {
	c.s.mu.Lock()
	c.s.sent = append(c.s.sent, string(p))
	c.s.mu.Unlock()
	return c.Conn.Write(p)
}

func (s *school) takeSent() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer func() { s.sent = nil }()
	return strings.Join(s.sent, "")
}

func (s *school) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case s.calls <- far:
		return tapped{near, s}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func inSchool(t *testing.T, story func(*school)) {
	synctest.Test(t, func(t *testing.T) {
		s := &school{T: t, dir: t.TempDir(), calls: make(chan net.Conn)}
		s.open(trainer.Options{})
		t.Cleanup(s.close)
		story(s)
	})
}

func (s *school) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *school) options(o trainer.Options) trainer.Options {
	o.File = filepath.Join(s.dir, "room")
	o.Exercises = []string{"a", "b"}
	o.Interfaces = []class.Interface{{Name: "lo", Address: netip.MustParseAddr("127.0.0.1")}}
	o.Listen = func(_, _ string) (net.Listener, error) { return listener{nil, s.calls, make(chan struct{})}, nil }
	return o
}

func (s *school) open(o trainer.Options) {
	server, err := trainer.Open(s.options(o))
	s.must(err)
	room, _ := server.Room()
	s.server = server
	s.code = room.Code
}

func (s *school) close() { s.must(s.server.Close()) }

func (s *school) terminal(home string, earlier ...class.Result) (c *Client, stop func()) {
	c = New(Options{File: filepath.Join(s.dir, home), Exercises: []string{"a", "b"}, Earlier: earlier, Dial: s.dial})
	stop = sync.OnceFunc(c.Start(s.Context()))
	s.Cleanup(stop)
	synctest.Wait()
	return c, stop
}

// shows checks the stored table, two heartbeats later.
func (s *school) shows(want ...string) {
	s.Helper()
	time.Sleep(2*class.Heartbeat + 700*time.Millisecond)

	room, err := trainer.Read(filepath.Join(s.dir, "room"))
	var got []string
	for _, r := range room.Rows(time.Now(), class.ByName) {
		got = append(got, fmt.Sprintf("%s %s %s%d solved=%d hints=%d",
			r.Name, r.State, r.At.Exercise, r.At.Step, r.Solved, r.Hints))
	}

	if fmt.Sprint(got) != fmt.Sprint(want) || err != nil {
		s.Fatalf("%q, %v", got, err)
	}
}

func step(c *Client, exercise string, step, hints int) {
	c.Note(class.Result{Exercise: exercise, Hints: hints}, class.Position{Exercise: exercise, Step: step, Steps: 3})
	synctest.Wait()
}

func TestOnlyNameAndProgressAreSentAndOnlyByMembers(t *testing.T) {
	inSchool(t, func(s *school) {
		ann, _ := s.terminal("ann", class.Result{Exercise: "a", Solved: true})
		step(ann, "b", 2, 1)
		s.must(ann.Join(s.Context(), s.code, "Ann"))

		_, err := ann.Leave(s.Context())
		s.must(err)
		step(ann, "b", 3, 1)
		s.shows()

		const want = `{"version":1,"kind":"join",…,"name":"Ann","results":[{"exercise":"a","solved":true},` +
			`{"exercise":"b","hints":1}],"at":{"exercise":"b","step":2,"steps":3}}` + "\n" +
			`{"version":1,"kind":"leave",…}` + "\n"
		random := regexp.MustCompile(`"secret":\d+,"token":"[0-9a-f]{32}"`)
		if got := random.ReplaceAllString(s.takeSent(), "…"); got != want {
			s.Error(got)
		}
	})
}

func TestEverythingCatchesUp(t *testing.T) {
	inSchool(t, func(s *school) {
		ann, quit := s.terminal("ann")
		bob, _ := s.terminal("bob", class.Result{Exercise: "a", Solved: true})
		code := s.code
		s.must(ann.Join(s.Context(), code, "Ann"))
		s.close()
		s.must(bob.Join(s.Context(), code, "Bob"))

		if m, _ := bob.Membership(); !m.Silent {
			s.Error(m.Words())
		}

		begun := time.Now()
		step(ann, "a", 1, 2)
		step(ann, "b", 2, 1)
		quit()

		if time.Since(begun) > finalReportTimeout {
			s.Error("the student has waited for", time.Since(begun))
		}

		time.Sleep(class.AwayAfter)
		s.open(trainer.Options{})

		if s.code != code || s.server.Moved {
			s.Error("the code has changed")
		}

		s.shows("Ann away 0 solved=0 hints=0", "Bob idle 0 solved=1 hints=0")
		s.terminal("ann")
		s.shows("Ann working b2 solved=0 hints=3", "Bob idle 0 solved=1 hints=0")
	})
}

func TestTwoTerminalsAreOneStudent(t *testing.T) {
	inSchool(t, func(s *school) {
		left, _ := s.terminal("ann")
		right, _ := s.terminal("ann")
		s.must(left.Join(s.Context(), s.code, "Ann"))
		step(left, "a", 1, 1)
		step(right, "b", 2, 2)
		s.shows("Ann working b2 solved=0 hints=3")

		room, _ := s.server.Room()
		if got := room.Students[0].Seconds; got != 10 {
			s.Error(got, "seconds")
		}

		s.must(s.server.Remove(room.Students[0].ID))
		s.shows()
		if m, _ := right.Membership(); m.Joined() || m.Reply.Verdict != class.Removed {
			s.Error(m)
		}

		s.must(right.Join(s.Context(), s.code, "Anne"))
		s.shows("Anne working b2 solved=0 hints=3")
	})
}

func TestCodesChange(t *testing.T) {
	inSchool(t, func(s *school) {
		ann, _ := s.terminal("ann")
		s.must(ann.Join(s.Context(), s.code, "Ann"))
		s.close()
		s.open(trainer.Options{Port: 20000})

		if !s.server.Moved {
			s.Error("the trainer is not told")
		}

		s.must(ann.Join(s.Context(), s.code, "Ann"))
		s.shows("Ann idle 0 solved=0 hints=0")

		old := s.code
		s.close()
		s.open(trainer.Options{New: true})
		s.shows()
		s.must(ann.Join(s.Context(), s.code, "Ann"))

		err := ann.Join(s.Context(), old, "Ann")
		if m, _ := ann.Membership(); err == nil || m.Code != s.code {
			s.Error(m, err)
		}

		if previous, err := trainer.Read(filepath.Join(s.dir, "room.previous")); len(previous.Students) != 1 {
			s.Error(previous, err)
		}
	})
}

func TestSilentConnectionsAreLimitedAndEnd(t *testing.T) {
	inSchool(t, func(s *school) {
		var last net.Conn
		for range 100 {
			last, _ = s.dial(s.Context(), "", "")
		}

		begun := time.Now()
		_, _ = io.ReadAll(last)
		if time.Since(begun) > 0 {
			s.Error("one host may have 100 connections")
		}

		ann, _ := s.terminal("ann")
		s.must(ann.Join(s.Context(), s.code, "Ann"))
		s.shows("Ann idle 0 solved=0 hints=0")
	})
}

func TestFilesOfOthersStay(t *testing.T) {
	inSchool(t, func(s *school) {
		o := s.options(trainer.Options{})
		if _, err := trainer.Open(o); err == nil {
			s.Error("the class is open twice")
		}

		const newer = `{"version":2}`
		o.File = filepath.Join(s.dir, "newer")
		s.must(os.WriteFile(o.File, []byte(newer), 0o600))

		_, opened := trainer.Open(o)
		c, _ := s.terminal("newer")
		joined := c.Join(s.Context(), s.code, "Ann")
		if text, _ := os.ReadFile(o.File); opened == nil || joined == nil || string(text) != newer {
			s.Error(opened, joined, string(text))
		}
	})
}
