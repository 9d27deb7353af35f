//go:build unix

package managerd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/rpc"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/broker"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/bus/reconnect"
	"github.com/roboconf/workbench/runtime/eventloop"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// outside is everything that exists longer than a manager: a broker with its accounts, and an infrastructure whose
// machines are agents. The process of the manager calls it over a socket.
type outside struct {
	broker  *broker.Broker
	serving sync.WaitGroup
	address string // of the broker
	calls   net.Listener

	mu       sync.Mutex
	machines map[target.Key]*machineOf
	made     map[target.Key]int
	runs     map[string]int // recipes, as "start /app/tomcat of machine 1"
	users    map[string]bool
	errs     []error
}

const (
	managerName = "manager"
	managerPass = "of the manager"
	beatEvery   = 100 * time.Millisecond
)

func newOutside(t *testing.T) *outside {
	t.Helper()

	b, err := broker.Open(broker.Config{
		Dir:   filepath.Join(t.TempDir(), "broker"),
		Users: []broker.User{{Name: managerName, Password: managerPass, Configure: ".*", Write: ".*", Read: ".*"}},
	})
	if err != nil {
		t.Fatal(err)
	}

	o := &outside{
		broker:   b,
		machines: map[target.Key]*machineOf{},
		made:     map[target.Key]int{},
		runs:     map[string]int{},
		users:    map[string]bool{},
	}

	listener := listen(t)
	o.address = listener.Addr().String()
	o.serving.Go(func() { _ = b.Serve(listener) }) // ends with the broker
	o.calls = listen(t)

	server := rpc.NewServer()
	if err := server.RegisterName("Outside", &calls{o}); err != nil {
		t.Fatal(err)
	}

	o.serving.Go(func() {
		for {
			c, err := o.calls.Accept()
			if err != nil {
				return
			}
			o.serving.Go(func() { server.ServeConn(c) }) // ends with the process that is connected
		}
	})

	return o
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// close ends everything. No process of a manager may be running.
func (o *outside) close(t *testing.T) {
	t.Helper()

	for _, m := range o.living() {
		o.end(m)
	}

	if err := errors.Join(o.calls.Close(), o.broker.Close()); err != nil {
		t.Error(err)
	}

	o.serving.Wait()
}

// living returns the keys of the machines that exist.
func (o *outside) living() []target.Key {
	o.mu.Lock()
	defer o.mu.Unlock()

	var list []target.Key
	for k := range o.machines {
		list = append(list, k)
	}

	slices.SortFunc(list, func(a, b target.Key) int { return strings.Compare(a.String(), b.String()) })
	return list
}

func (o *outside) end(k target.Key) {
	o.mu.Lock()
	m := o.machines[k]
	delete(o.machines, k)
	o.mu.Unlock()

	if m != nil {
		m.end()
	}
}

// calls are the functions that the process of a manager calls: those of a target, and those for the accounts of the
// broker. They return after the work is done.
type calls struct{ o *outside }

func seenOf(k target.Key, p target.Phase) target.Machine {
	return target.Machine{Key: k, ID: k.Name(40), Phase: p, Address: "127.0.0.1"}
}

func (c *calls) Create(s target.Spec, seen *target.Machine) error {
	o := c.o

	o.mu.Lock()
	defer o.mu.Unlock()

	*seen = seenOf(s.Key, target.Running)

	if o.machines[s.Key] != nil {
		return nil
	}

	o.made[s.Key]++

	m, err := o.boot(s)
	if err != nil {
		o.errs = append(o.errs, err)
		return err
	}

	o.machines[s.Key] = m
	return nil
}

func (c *calls) Observe(s target.Spec, seen *target.Machine) error {
	c.o.mu.Lock()
	defer c.o.mu.Unlock()

	*seen = seenOf(s.Key, target.Running)
	if c.o.machines[s.Key] == nil {
		*seen = seenOf(s.Key, target.Absent)
	}

	return nil
}

func (c *calls) Destroy(s target.Spec, _ *struct{}) error {
	c.o.end(s.Key)
	return nil
}

func (c *calls) List(_ string, list *[]target.Machine) error {
	for _, k := range c.o.living() {
		*list = append(*list, seenOf(k, target.Running))
	}
	return nil
}

func (c *calls) Ensure(a bus.Account, _ *struct{}) error {
	c.o.mu.Lock()
	c.o.users[a.Name] = true
	c.o.mu.Unlock()
	return c.o.broker.Ensure(context.Background(), broker.User(a))
}

func (c *calls) Remove(name string, _ *struct{}) error {
	c.o.mu.Lock()
	delete(c.o.users, name)
	c.o.mu.Unlock()
	return c.o.broker.Remove(context.Background(), name)
}

// machineOf is a machine: an agent that pretends to run its recipes, for as long as the machine exists.
type machineOf struct {
	o    *outside
	key  target.Key
	loop *eventloop.Loop
	bus  bus.Bus
	stop context.CancelFunc
	work sync.WaitGroup

	mu   sync.Mutex
	acks map[*message.Envelope]func()
}

// boot starts the agent of a machine with its user data. The caller holds the lock of outside.
func (o *outside) boot(s target.Spec) (*machineOf, error) {
	d, err := userdata.Parse(s.UserData, nil)
	if err != nil {
		return nil, fmt.Errorf("the user data of %s: %w", s.Key, err)
	}
	if d.App != s.Key.App || d.Scope != s.Key.Scope || d.Broker.User == managerName {
		return nil, fmt.Errorf("the machine %s is told to be %s %s, as %s", s.Key, d.App, d.Scope, d.Broker.User)
	}

	m := &machineOf{o: o, key: s.Key, acks: map[*message.Envelope]func(){}}

	core := agent.New(agent.Config{
		Domain:      d.Domain,
		App:         d.App,
		Scope:       d.Scope,
		Address:     "127.0.0.1",
		Epoch:       randomUUID(),
		BootID:      "b",
		Heartbeat:   beatEvery,
		AnswerEvery: -1,
	}, nil)

	m.loop = eventloop.New(core, m, eventloop.Options{Start: core.Start})

	m.bus, err = amqp.Open(wired(d.Broker), bus.Identity{
		Domain: d.Domain,
		App:    d.App,
		Scope:  d.Scope,
	}, m)
	if err != nil {
		return nil, err
	}

	ctx, stop := context.WithCancel(context.Background()) // it ends with the machine
	m.stop = stop
	m.work.Go(func() { _ = m.loop.Run(ctx) }) // Record has no error

	return m, nil
}

// wired returns the settings of a bus with short pauses between attempts to connect.
func wired(s bus.Settings) amqp.Config {
	return amqp.Config{
		Settings: s, Retry: 100 * time.Millisecond,
		Pace: reconnect.Backoff{
			First:   5 * time.Millisecond,
			Longest: 50 * time.Millisecond,
			Failing: 100 * time.Millisecond,
		},
	}
}

// end stops the machine as a power failure does.
func (m *machineOf) end() {
	m.stop()
	m.work.Wait()
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = m.bus.Close(ctx) // messages in the outbox are lost with the machine
}

func (m *machineOf) Record(steps []eventloop.Step) error {
	for _, s := range steps {
		if d, ok := s.Event.(fsm.Delivered); ok {
			m.mu.Lock()
			ack := m.acks[d.Msg]
			delete(m.acks, d.Msg)
			m.mu.Unlock()
			ack()
		}
	}

	return nil
}

func (m *machineOf) Do(_ context.Context, e fsm.Effect) {
	switch e := e.(type) {
	case fsm.Publish:
		_ = m.bus.Publish(e.To, e.Msg) // the outbox has room for all messages of the story
	case fsm.Bind:
		m.bus.Bind(e.To)
	case fsm.Unbind:
		m.bus.Unbind(e.To)
	case agent.Run:
		m.o.mu.Lock()
		m.o.runs[fmt.Sprintf("%s %s of machine %d", e.Op, e.View.Path, m.key.Gen)]++
		m.o.mu.Unlock()
		m.loop.Post(agent.Ended{ID: e.ID})
	}
}

func (m *machineOf) Connected() { m.loop.Post(fsm.Connected{}) }
func (m *machineOf) Lost(error) { m.loop.Post(fsm.Lost{}) }
func (m *machineOf) Delivered(d bus.Delivery) {
	m.mu.Lock()
	m.acks[d.Msg] = d.Ack
	m.mu.Unlock()
	m.loop.Post(fsm.Delivered{Msg: d.Msg})
}
func (m *machineOf) Confirmed(*message.Envelope)                {}
func (m *machineOf) Returned(message.Target, *message.Envelope) {}
func (m *machineOf) Blocked(string)                             {}
func (m *machineOf) Failed(error)                               {}
