package platformtest_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/bustest/local"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/platformtest"
)

// memory is a broker in memory, with its driver and its client.
type memory struct {
	brokers.Client
	broker *local.Broker
}

type noAccounts struct{}

func (noAccounts) Ensure(context.Context, bus.Account) error { return nil }
func (noAccounts) Remove(context.Context, string) error      { return nil }

func (m memory) Opener(brokers.Connection) bus.Opener           { return m.broker.Opener(local.Config{}) }
func (memory) Remove(context.Context, brokers.Deployment) error { return nil }

func (memory) Start(context.Context, brokers.Spec) (*brokers.Process, error) {
	return &brokers.Process{
		Settings: bus.Settings{Addresses: []string{"memory:1"}, User: "manager", Password: "any"}, Users: noAccounts{},
		Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported },
		Stop: func(context.Context) error { return nil },
	}, nil
}

// A new kind of machines needs one package and one line of a registry.
func TestDeploymentOnANewPlatform(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		broker := memory{broker: local.New()}
		machines := platformtest.New(t, platformtest.Options{
			Bus: func(bus.Settings) bus.Opener { return broker.Opener(brokers.Connection{}) },
		})
		s, err := deployment.Open(ctx, deployment.Options{
			Root: t.TempDir(), Source: deploymenttest.Sample(t, "lamp"),
			Platforms: platform.Registry{machines.Platform()},
			Brokers: brokers.Drivers{
				Own:    map[brokers.Choice]brokers.Driver{brokers.Embedded: broker},
				Client: broker,
			},
		})
		if err != nil {
			t.Fatal(err)
		}

		plan, err := s.Plan(ctx)
		if err == nil {
			err = errors.Join(s.Apply(ctx, plan), s.Started(ctx))
		}

		if started, all := s.Status().Started(); err != nil || started != all || s.Machines != platformtest.Kind {
			t.Errorf("%d of %d instances started on %s: %v", started, all, s.Machines, err)
		}

		var out strings.Builder
		_, err = deployment.Shell(ctx, s.Current(), "/back/mysql", platform.Terminal{Out: &out}, "true")
		if err != nil || out.String() != "/back [true]\n" {
			t.Errorf("the shell printed %q: %v", out.String(), err)
		}

		if err := s.Down(ctx, time.Minute, func(api.Report) {}); err != nil || len(machines.Left()) > 0 {
			t.Errorf("%q are left: %v", machines.Left(), err)
		}
	})
}
