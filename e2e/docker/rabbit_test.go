//go:build e2e

package docker_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	amqp091 "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/bus"
)

func TestRabbitMQInAContainer(t *testing.T) {
	t.Parallel()

	e := connect(t)
	e2e.RabbitMQ.Require(t)

	o := docker.RabbitOptions{
		Deployment: fmt.Sprintf("test-%d", os.Getpid()), User: "someone", Password: "a-secret",
		Progress: func(text i18n.Text) { t.Log(text) },
	}

	began := time.Now()

	r, err := e.RunRabbit(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.Destroy(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})

	t.Logf("at %s after %s", r.Address, time.Since(began).Round(time.Millisecond))

	own := docker.LabelDeployment + "=" + o.Deployment
	first := containers(t, e, "label", own)
	same, err := e.RunRabbit(t.Context(), o)
	if err != nil || len(first) != 1 ||
		!slices.Equal(containers(t, e, "label", own), first) || same.Address != r.Address {
		t.Errorf("a second start gives another container: %v", err)
	}

	if err := r.Restart(t.Context()); err != nil {
		t.Error(err)
	}

	other := bus.Account{
		Name:      "agent",
		Password:  "one",
		Configure: "rbc[.]x",
		Write:     "rbc[.].*",
		Read:      "rbc[.]x",
		Topic:     "rbc.x",
		Keys:      "import[.].*",
	}

	for range 2 { // the second call finds the account
		if err := r.Ensure(t.Context(), other); err != nil {
			t.Fatal(err)
		}
		other.Password = "two"
	}

	reaches(t, r.Address, "agent", "two", true)
	reaches(t, r.Address, "agent", "one", false)
	for range 2 {
		if err := r.Remove(t.Context(), "agent"); err != nil {
			t.Error(err)
		}
	}

	reaches(t, r.Address, "agent", "two", false)
	if err := r.Stop(t.Context()); err != nil {
		t.Error(err)
	}

	if same, err = e.RunRabbit(t.Context(), o); err != nil || same.Address != r.Address {
		t.Errorf("after a stop: %v", err)
	}

	reaches(t, r.Address, "someone", "a-secret", true)
	for range 2 {
		if err := e.RemoveRabbit(t.Context(), o.Deployment); err != nil {
			t.Error(err)
		}
	}
}

// reaches logs in, and checks whether the login is accepted or refused.
func reaches(t *testing.T, address, user, password string, want bool) {
	t.Helper()

	conn, err := amqp091.Dial("amqp://" + user + ":" + password + "@" + address + "/")
	if err == nil {
		_ = conn.Close() // only the login is tested
	}
	if (err == nil) != want {
		t.Errorf("%s with the password %s: %v", user, password, err)
	}
}
