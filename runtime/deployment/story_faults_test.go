package deployment_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/platform"
)

// Each fault of a machine is felt, is listed while it holds, and ends by the line that the list gives.
func TestFaultsOfAMachine(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := sample(t, "hello")
		s.Up()
		s.Expect("/vm")

		for _, line := range []string{"partition /vm", "pause /vm", "kill /vm", "halt /vm", "crash /vm"} {
			s.Must(s.Inject(line))

			held := s.Status().Faults
			if len(held) != 1 || held[0].Fault != line {
				t.Fatalf("%s is listed as %+v", line, held)
			}

			s.Reach(lifecycle.Problem, "/vm")
			s.Must(s.Inject(held[0].Ends))
			s.Reach(lifecycle.DeployedStarted)
			if held := s.Faults(); len(held) != 0 {
				t.Errorf("after %s: %+v", line, held)
			}
		}

		s.Must(s.Inject("destroy /vm"))
		s.Reach(lifecycle.NotDeployed, "/vm")
		s.Send(manager.DeployAndStart{})
		s.Reach(lifecycle.DeployedStarted)
		s.Must(errors.Join(s.Inject("pause /vm"), s.Inject("partition /vm")))
		s.Remove()
	})
}

func TestRefusedFaults(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := sample(t, "hello")
		s.Up()
		for line, reason := range map[string]string{
			"kill /nobody":            "no machine at /nobody",
			"slow /vm/server x2":      "whole machine",
			"fail start /vm/server 1": "only be injected in a simulation",
			"duplicate /vm 10%":       "reset breaks",
			"broker start":            "the broker runs already",
		} {
			wantError(t, s.Inject(line), `\A`+line+": .*"+reason)
		}
	})
}

// What is requested while the broker is stopped waits, and is done once.
func TestStoppedBroker(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, fixture.Files{stopScript: sh("echo stops")})
		s.Up()
		s.Must(s.Inject("broker stop"))
		if held := s.Faults(); len(held) != 1 || held[0].Fault != "broker stop" || held[0].Ends != "broker start" {
			t.Errorf("the faults are %+v", held)
		}

		wantError(t, s.Inject("broker restart"), "broker restart: the broker is stopped already")
		s.Send(manager.Request{Path: "/vm/server", State: lifecycle.DeployedStopped})
		time.Sleep(time.Minute)
		s.Reach(lifecycle.DeployedStarted)
		s.Must(s.Inject("heal"))
		s.awaitText("the broker runs again")
		s.Reach(lifecycle.DeployedStopped, "/vm/server")
		wantedState(t, s.output(""), `\A.*stops\n\z`)
		s.Must(s.Inject("broker stop"))
		wantedState(t, strings.Join(s.Remove(), "\n"), "starting the broker, which was stopped on purpose")
	})
}

func TestBrokerThatEndsIsStartedAgain(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := sample(t, "hello")
		s.Up()
		for range 5 { // a stable broker is restarted any number of times
			time.Sleep(2 * time.Minute)
			s.Memory.Crash(brokers.Embedded)
			s.Set("/vm/server", lifecycle.DeployedStopped)
			s.Set("/vm/server", lifecycle.DeployedStarted)
		}

		s.awaitText("the broker exited unexpectedly; starting it again")
		select {
		case <-s.Brokers().Gone():
			t.Error("the broker counts as gone")
		default:
		}

		s.Remove()
	})
}

func TestBrokerThatKeepsEndingEndsTheManager(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := sample(t, "hello")
		s.Up()
		ended := s.manage()

		for range 3 {
			s.Memory.Crash(brokers.Embedded)
			synctest.Wait()
		}

		wantError(t, <-ended, "the broker stopped unexpectedly")
	})
}

// A user who presses Ctrl-C when the broker is gone waits for what can still be done, not for the broker.
func TestDownWithoutABroker(t *testing.T) {
	t.Parallel()

	for _, recipes := range []string{platform.Simulated, platform.Run} {
		t.Run(recipes, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				s := shop(t, nil)
				s.Options.Recipes = recipes
				s.Options.Grace = time.Hour
				s.Up()
				s.Memory.Starting = func(brokers.Choice) error { return errors.New("it is broken") }
				s.Memory.Crash(brokers.Embedded)
				<-s.Brokers().Gone()
				s.awaitText("the broker cannot be started again: it is broken")

				began := time.Now()
				s.Remove()
				if time.Since(began) > 5*time.Second {
					t.Errorf("it took %s", time.Since(began))
				}
			})
		})
	}
}

func TestBrokerThatCannotStartIsNotKept(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := sample(t, "hello")
		failing := s.Options
		failing.Broker = "amqp://me:$%7Bsecret:missing%7D@broker.invalid"
		failing.Secret = func(name string) (string, error) { return "", errors.New("no secret " + name) }

		_, err := deployment.Open(t.Context(), failing)
		wantError(t, err, "no secret missing")
		s.wantRemoved()
		s.Up()
		s.wantBroker(brokers.Embedded)
	})
}

func (s story) wantBroker(c brokers.Choice) {
	s.t.Helper()
	if f := s.Current(); f.Broker != c || f.Next != nil {
		s.t.Errorf("it uses %s, then %v; want %s", f.Broker, f.Next, c)
	}
}

// switching starts the lamp. unchanged checks that no agent started again, no recipe ran, and messages go round.
func switching(t *testing.T) (s story, unchanged func()) {
	s = sample(t, "lamp")
	ran := s.RecordRecipes()
	s.Up()
	time.Sleep(time.Second) // updates follow the starts

	starts := s.Infra.Starts()
	runs := ran.Counts()
	return s, func() {
		t.Helper()

		s.Events.Await(t, "the end of the switch", func(managerd.App) bool { return s.Current().Next == nil })
		s.Reach(lifecycle.DeployedStarted)
		if s.Infra.Starts() != starts || !maps.Equal(ran.Counts(), runs) {
			t.Errorf("%d starts of agents, before %d; recipes: %v, before %v",
				s.Infra.Starts(), starts, ran.Counts(), runs)
		}

		s.Set("/back/mysql", lifecycle.DeployedStopped)
		s.Reach(lifecycle.Unresolved, "/app1/tomcat/guestbook", "/app2/tomcat/guestbook")
		s.Set("/back/mysql", lifecycle.DeployedStarted)
		s.Reach(lifecycle.DeployedStarted)
		time.Sleep(time.Second) // HAProxy has started with one guest book, and is updated with the other
		runs = ran.Counts()
	}
}

// MS-90: on request, then by the next manager, a deployment goes to another broker and back while it works.
func TestSwitchOfBrokers(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s, unchanged := switching(t)
		var progress string
		s.Must(s.Brokers().Switch(t.Context(), brokers.RabbitMQ, func(text i18n.Text) {
			progress += text.String() + "\n"
		}))
		wantedState(t, progress, "4 of 4 agents", "all agents use the broker rabbitmq")
		if s.Memory.Exists(brokers.Embedded) {
			t.Error("the embedded broker is not removed")
		}

		unchanged()
		s.Close()
		s.Options.Broker = brokers.Embedded
		s.Open()
		unchanged()
		s.wantBroker(brokers.Embedded)
		s.Remove()
	})
}

func TestSwitchToABrokerThatDoesNotWork(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s, unchanged := switching(t)
		s.Memory.Starting = func(brokers.Choice) error { return errors.New("it is broken") }
		for _, choice := range []brokers.Choice{brokers.RabbitMQ, "amqp://me:hunter2@away.invalid"} {
			err := s.Brokers().Switch(t.Context(), choice, func(i18n.Text) {})
			wantError(t, err, "the deployment stays with embedded")
			wantNot(t, fmt.Sprint(err), "hunter2")
			s.wantBroker(brokers.Embedded)
		}

		unchanged()
	})
}

// An agent that is away delays the end of a switch. The next manager runs both brokers and ends it.
func TestSwitchWaitsForAnAgent(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s, _ := switching(t)
		s.Expect("/app1")

		plug := s.Infra.Unplug("/app1")
		s.Must(s.Brokers().Switch(t.Context(), brokers.RabbitMQ, func(i18n.Text) {}))
		if b := s.Status().Broker; b.Kind != "embedded" || b.Next != "rabbitmq" {
			t.Errorf("the status says %+v", b)
		}

		const busy = "agents are still going from"
		wantError(t, s.Brokers().Switch(t.Context(), brokers.Container, func(i18n.Text) {}), busy)
		wantError(t, s.Inject("broker stop"), busy)
		s.Close()
		plug()
		s.Open()
		s.Events.Await(t, "the end of the switch", func(managerd.App) bool { return s.Current().Next == nil })
		s.wantBroker(brokers.RabbitMQ)
		s.Set("/app1/tomcat", lifecycle.DeployedStopped)
		s.Remove()
	})
}

// The credentials of an existing broker are kept for the next manager, and appear in no status, record or log.
func TestCredentialsOfAnExistingBroker(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := sample(t, "hello")
		var log bytes.Buffer
		s.Options.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		s.Options.Broker = "amqp://me:hunter2@shared.invalid"
		s.Memory.At("shared.invalid:5672").SetAway(false)
		s.Up()
		wantError(t, s.Inject("broker stop"), "it is stopped and started where it runs")
		s.Close()
		s.Options.Broker = ""
		s.Open()
		s.Set("/vm/server", lifecycle.DeployedStopped)

		record, err := os.ReadFile(filepath.Join(s.Dir, "site.json"))
		s.Must(err)
		status := fmt.Sprintf("%+v", s.Status())
		s.Remove()
		wantedState(t, status, "shared.invalid")
		wantNot(t, status+string(record)+log.String(), "hunter2")
	})
}
