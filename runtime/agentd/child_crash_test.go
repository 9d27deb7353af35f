//go:build unix

package agentd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"runtime/debug"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/agentd/journal"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/bus/reconnect"
	"github.com/roboconf/workbench/runtime/eventloop"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/mock"
)

// The moments at which the process of an agent is killed. Record ends with the fsync and the acknowledgement of the
// messages.
const (
	beforeRecord = "before a record"
	afterRecord  = "after a record"
	beforeEffect = "before an effect"
	afterEffect  = "after an effect"
	beforeAck    = "before an acknowledgement"
	afterAck     = "after an acknowledgement"
	beforeRecipe = "before a recipe begins"
	inRecipe     = "while a recipe runs"
)

// childEnv is the variable with the orders for a process, as JSON.
const childEnv = "ROBOCONF_TEST_AGENT"

// orders are the parameters of a process.
type orders struct {
	Dir, Broker, Marks string // its folder, the address of the broker, the file that recipes write to
	Kind               string // kind of the moment at which it is killed; "" for none
	N                  int
}

// reaper kills its own process at a given moment.
type reaper struct {
	orders
	mu    sync.Mutex
	count map[string]int
}

func (r *reaper) at(kind string) (count int) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.count[kind]++
	if kind == r.Kind && r.count[kind] == r.N {
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {} // block forever, with the lock held
	}

	return r.count[kind]
}

func TestMain(m *testing.M) {
	text := os.Getenv(childEnv)
	if text == "" {
		os.Exit(m.Run())
	}

	if err := runChild(text); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// runChild is the process that the tests kill.
func runChild(text string) error {
	time.AfterFunc(wait.Limit, func() { panic("the agent does not end") })
	debug.SetTraceback("all")

	r := &reaper{count: map[string]int{}}
	if err := json.Unmarshal([]byte(text), &r.orders); err != nil {
		return err
	}

	ctx, stop := context.WithCancel(context.Background())
	go func() { // the parent process closes stdin to end it, or has ended itself
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()

	opener := amqp.Opener(wired(r.Broker))
	c := Config{
		App:       "app",
		Scope:     "/vm",
		Address:   "10.0.0.7",
		Dir:       r.Dir,
		BootID:    "b",
		Heartbeat: time.Hour,
		Environ:   []string{},
		Plugins:   plugin.NewRegistry(mock.New("script", mock.Options{Ran: r.ran})),
		Log:       slog.New(slog.NewTextHandler(os.Stderr, nil)),
		Bus: func(id bus.Identity, l bus.Listener) (bus.Bus, error) {
			return opener(id, crashListener{l, r})
		},
	}

	if err := c.applyDefaults(); err != nil {
		return err
	}

	h, left, err := openHandler(c)
	if err != nil {
		return err
	}

	h.loop = eventloop.New(h.machine, mortal{h, r}, eventloop.Options{Start: h.machine.agent.Start})
	return h.serve(ctx, left)
}

// ran writes a line at the beginning of each recipe.
func (r *reaper) ran(c *plugin.Call) {
	r.at(beforeRecipe)
	f, err := os.OpenFile(r.Marks, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err == nil {
		_, err = fmt.Fprintln(f, c.Op, c.View.Path, c.Who.Request)
	}
	if err == nil {
		err = f.Close()
	}

	if err != nil {
		panic(err)
	}

	r.at(inRecipe)
}

// wired is a bus that reconnects quickly.
func wired(address string) amqp.Config {
	return amqp.Config{
		Settings: bus.Settings{Addresses: []string{address}, User: "u", Password: "p"}, Retry: 50 * time.Millisecond,
		Pace: reconnect.Backoff{
			First:   5 * time.Millisecond,
			Longest: 50 * time.Millisecond,
			Failing: 100 * time.Millisecond,
		},
	}
}

// mortal is an effect handler that may kill the process at each call. Sometimes it writes a new image.
type mortal struct {
	h *effectHandler
	r *reaper
}

func (m mortal) Record(steps []eventloop.Step) error {
	m.r.at(beforeRecord)

	if err := m.h.Record(steps); err != nil {
		return err
	}

	if m.r.at(afterRecord)%5 == 4 && !m.h.markImageRequested() {
		m.h.loop.Post(journal.TakeImage{})
	}

	return nil
}

func (m mortal) Do(ctx context.Context, e fsm.Effect) {
	m.r.at(beforeEffect)
	m.h.Do(ctx, e)
	m.r.at(afterEffect)
}

type crashListener struct {
	bus.Listener
	r *reaper
}

func (e crashListener) Delivered(d bus.Delivery) {
	ack := d.Ack
	d.Ack = func() {
		e.r.at(beforeAck)
		ack()
		e.r.at(afterAck)
	}
	e.Listener.Delivered(d)
}
