package deployment

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/eventloop"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/platform/process"
	"github.com/roboconf/workbench/runtime/platform/ssh"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure"
	"github.com/roboconf/workbench/runtime/target/ec2"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// TestMain runs tests, or, as the program of a machine, an agent that pretends its recipes and keeps nothing.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "pretending-agent" {
		if err := runAgent(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}

	dir, err := os.MkdirTemp("", "secrets")
	if err == nil {
		defer os.RemoveAll(dir)
		err = storeSecret(dir)
	}

	if err != nil {
		panic(err)
	}

	m.Run()
}

// storeSecret gives the user of the tests a store of secrets with the password of the clouds.
func storeSecret(dir string) error {
	if err := errors.Join(os.Setenv("XDG_CONFIG_HOME", dir), os.Setenv("XDG_STATE_HOME", dir)); err != nil {
		return err
	}

	store, err := secret.Own(os.Getenv)
	if err != nil {
		return err
	}

	return store.Set("cloud", "known")
}

// testPlatforms returns the real platforms, with the clouds of the tests.
func testPlatforms() platform.Registry {
	return platform.Registry{
		ssh.Platform(), container.Platform(), process.Platform(), cloud.Platform(cloud.Handlers{
			ec2.Name:   func() target.Handler { return testClouds{Handler: newFakeHandler()} },
			azure.Name: newFakeHandler,
		}),
	}
}

// damagedJournal is a file in the folder of a machine with which its agent ends at its start.
const damagedJournal = "damaged"

type testAgent struct {
	loop *eventloop.Loop
	bus  bus.Bus
}

func runAgent() error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()

	if _, err := os.Stat(damagedJournal); err == nil {
		return errors.New("the journal is damaged")
	}

	at, err := url.Parse(os.Getenv("ROBOCONF_AGENT_PARAMETERS"))
	if err != nil {
		return err
	}

	text, err := os.ReadFile(at.Path)
	if err != nil {
		return err
	}

	d, err := userdata.Parse(string(text), nil)
	if err != nil {
		return err
	}

	core := agent.New(agent.Config{
		Domain: d.Domain, App: d.App, Scope: d.Scope, Address: os.Getenv("ROBOCONF_AGENT_IP_ADDRESS_OF_THE_AGENT"),
		Epoch: fmt.Sprint(os.Getpid(), time.Now()), BootID: "b", Heartbeat: time.Second,
	}, nil)

	a := &testAgent{}
	a.loop = eventloop.New(core, a, eventloop.Options{Start: core.Start})
	a.bus, err = amqp.Open(amqp.Config{Settings: d.Broker}, bus.Identity{
		Domain: d.Domain,
		App:    d.App,
		Scope:  d.Scope,
	}, a)
	if err != nil {
		return err
	}

	return a.loop.Run(ctx)
}

func (a *testAgent) Record([]eventloop.Step) error { return nil }

func (a *testAgent) Do(_ context.Context, e fsm.Effect) {
	switch e := e.(type) {
	case fsm.Publish:
		_ = a.bus.Publish(e.To, e.Msg)
	case fsm.Bind:
		a.bus.Bind(e.To)
	case fsm.Unbind:
		a.bus.Unbind(e.To)
	case agent.Run:
		a.loop.Post(agent.Ended{ID: e.ID})
		if e.Op == lifecycle.Start && e.View.Policy.Service() {
			a.loop.Post(agent.ServiceChanged{Path: e.View.Path, State: agent.ServiceReady})
		}
	}
}

func (a *testAgent) Connected() { a.loop.Post(fsm.Connected{}) }
func (a *testAgent) Lost(err error) {
	fmt.Fprintln(os.Stderr, "lost:", err)
	a.loop.Post(fsm.Lost{})
}

func (a *testAgent) Delivered(d bus.Delivery) {
	a.loop.Post(fsm.Delivered{Msg: d.Msg})
	d.Ack()
}
func (a *testAgent) Confirmed(*message.Envelope)                {}
func (a *testAgent) Returned(message.Target, *message.Envelope) {}
func (a *testAgent) Blocked(string)                             {}
func (a *testAgent) Failed(err error)                           { fmt.Fprintln(os.Stderr, "failed:", err) }
