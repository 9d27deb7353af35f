//go:build e2e

package deployment_test

import (
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// The broker may be a RabbitMQ in a container: machines find it at the same address after a restart, nothing of it is
// left at the end.
func TestWithRabbitMQInAContainer(t *testing.T) {
	t.Parallel()

	e2e.Docker.Require(t)
	e2e.RabbitMQ.Require(t)
	s := newStory(t, deploymenttest.Sample(t, "hello"))
	s.options.Broker = brokers.Container
	s.up(t)
	at := s.Address

	if err := client.Post(testCtx(t), s.Current().Manager(), api.PostFault,
		api.FaultRequest{Fault: (fault.RestartBroker{}).Fault()}); err != nil {
		t.Fatal(err)
	}

	s.do(t, manager.Request{Path: "/vm/server", State: lifecycle.DeployedStopped})
	s.reach(t, lifecycle.DeployedStopped, "/vm/server")
	s.leave(t)
	s.up(t)
	if s.Address != at {
		t.Errorf("the broker moved from %s to %s", at, s.Address)
	}

	s.down(t)

	engine, err := docker.Connect(t.Context(), docker.HostDiscovery(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()

	if left, err := engine.ListLeftovers(t.Context(), s.Domain); err != nil || len(left) > 0 {
		t.Errorf("%q is left: %v", left, err)
	}
}
