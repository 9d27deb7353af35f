//go:build e2e

package deployment_test

import (
	"fmt"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

// recounted prepares the deployment of a sample whose recipes only record their runs.
func recounted(t *testing.T, sample string, broker brokers.Choice) *story {
	t.Helper()
	s := newStory(t, deploymenttest.Sample(t, sample))
	s.options.Broker, s.options.Recipes, s.recipes = broker, deployment.Run, fixture.Record(t, s.options.Source)
	return s
}

// find gives the runs of one recipe with their places among all.
func find(list []fixture.Recipe, action, path string) (at []int) {
	for i, r := range list {
		if r.Op == action && r.Path == path {
			at = append(at, i)
		}
	}
	return at
}

// awaitRuns waits until the recipes that ran satisfy a condition, and returns them.
func (s *story) awaitRuns(t *testing.T, what string, holds func([]fixture.Recipe) bool) (list []fixture.Recipe) {
	t.Helper()

	check := func() error {
		list = s.recipes.Runs()
		if !holds(list) {
			return fmt.Errorf("these recipes ran: %v", list)
		}
		return nil
	}

	if s.isOpen {
		s.events.Until(t, 0, what, check)
	} else {
		wait.Until(t, what, check)
	}

	return list
}
