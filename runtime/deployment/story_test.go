// The stories run whole deployments in memory and in virtual time, see package fixture.

package deployment_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/target/fake"
)

const (
	deployScript   = "graph/Server/scripts/deploy.sh"
	startScript    = "graph/Server/scripts/start.sh"
	stopScript     = "graph/Server/scripts/stop.sh"
	undeployScript = "graph/Server/scripts/undeploy.sh"
	serverRecipe   = "graph/Server/recipe.properties"

	oneServer  = "instance of VM { name: vm; instance of Server { name: server; } }\n"
	twoServers = oneServer + "instance of VM { name: vm2; instance of Server { name: server; } }\n"
)

func sh(lines ...string) string { return "#!/bin/sh\n" + strings.Join(lines, "\n") + "\n" }

// story is a deployment with the checks that stories share.
type story struct {
	*fixture.Deployment
	t *testing.T
}

// shop prepares an application whose scripts run.
func shop(t *testing.T, files fixture.Files) story {
	return story{fixture.Scripted(t, fixture.App(t, "shop", files)), t}
}

// sample prepares a sample with simulated recipes.
func sample(t *testing.T, name string) story {
	return story{fixture.New(t, deploymenttest.Sample(t, name)), t}
}

// inEnvironment makes the deployment that of an environment whose target has these keys and values.
func (s story) inEnvironment(pairs ...string) {
	s.Options.Environment = "prod"
	s.Options.Target = targetWith(pairs...)
	s.Write(fixture.Files{".roboconf/environments/prod.properties": "target = here\n"})
}

func targetWith(pairs ...string) map[string]string {
	all := map[string]string{"handler": fake.Name}
	for pair := range slices.Chunk(pairs, 2) {
		all[pair[0]] = pair[1]
	}
	return all
}

// outcome is what an update showed, and how it ended.
type outcome struct {
	plan     deployment.Plan
	lines    string // of the plan
	progress string
	err      error
}

type updateOptions = release.Wanted

// update applies the files, and waits until everything is started or nothing happens any more.
func (s story) update(o updateOptions) (out outcome) {
	show := func(p deployment.Plan) error {
		out.plan, out.lines = p, strings.Join(planline.Strings(p.Lines()), "\n")
		return nil
	}

	ctx := deploymenttest.Context(s.t)
	out.err = s.Update(ctx, o, show, func(p api.ApplyPart) { out.progress += p.Text.String() + "\n" })
	if out.err == nil {
		out.err = s.Started(ctx)
	}

	return out
}

// succeed is an update after which a number of instances are started, and there are no others.
func (s story) succeed(o updateOptions, instances int) outcome {
	s.t.Helper()
	out := s.update(o)
	s.Must(out.err)
	s.wantStarted(instances, instances)
	return out
}

func (s story) wantStarted(started, all int) {
	s.t.Helper()
	if n, of := s.Status().Started(); n != started || of != all {
		s.t.Fatalf("%d of %d started, want %d of %d; %s", n, of, started, all, deploymenttest.States(s.Statuses()))
	}
}

func (s story) plan(o updateOptions) deployment.Plan {
	s.t.Helper()
	p, err := s.Propose(s.t.Context(), o)
	s.Must(err)
	return p
}

func (s story) planLines() string {
	return strings.Join(planline.Strings(s.plan(updateOptions{}).Lines()), "\n")
}

// log returns the selected lines of a log, each as "PATH OP | TEXT".
func (s story) log(q api.LogQuery) (text string) {
	s.t.Helper()
	synctest.Wait()
	s.Must(s.ReadLog(s.t.Context(), q, func(l api.LogLine) error {
		text += fmt.Sprintf("%s %s | %s\n", l.Path, l.Op, l.Text)
		return nil
	}))
	return text
}

// output returns what the recipes at a path and below it printed.
func (s story) output(path string) string { return s.log(api.LogQuery{Path: path}) }

func (s story) awaitOutput(path, pattern string) {
	s.t.Helper()
	s.Events.Await(s.t, "the output "+pattern, func(managerd.App) bool { return matches(s.output(path), pattern) })
}

func (s story) awaitText(text string) {
	s.t.Helper()
	s.Events.For(s.t, 0, text, func(e feedtest.Event) bool { return strings.Contains(e.Text.String(), text) })
}

func (s story) status(path string) manager.Status {
	app, _ := s.Manager().App(s.Name)
	st, _ := app.Status(path)
	return st
}

// manage runs Manage in the background. Its result is sent to the channel.
func (s story) manage() <-chan error {
	ended := make(chan error, 1)
	done := make(chan struct{})
	running := s.Release()
	go func() {
		defer close(done)
		ended <- running.Manage(s.t.Context())
	}()

	s.t.Cleanup(func() { <-done })

	return ended
}

func (s story) wantRemoved() {
	s.t.Helper()
	if list, err := s.Host().List(); err != nil || len(list) > 0 || len(s.Infra.Left()) > 0 {
		s.t.Errorf("%d deployments and the machines %q are left: %v", len(list), s.Infra.Left(), err)
	}
}

func matches(text, pattern string) bool {
	return regexp.MustCompile("(?m)" + pattern).MatchString(text)
}

func wantedState(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, p := range patterns {
		if !matches(text, p) {
			t.Errorf("no match for %q in:\n%s", p, text)
		}
	}
}

func wantNot(t *testing.T, text, pattern string) {
	t.Helper()
	if matches(text, pattern) {
		t.Errorf("unexpected match for %q in:\n%s", pattern, text)
	}
}

func wantError(t *testing.T, err error, pattern string) {
	t.Helper()
	if err == nil || !matches(err.Error(), pattern) {
		t.Errorf("got the error %v, want %q", err, pattern)
	}
}

func wantIs(t *testing.T, err, target error) {
	t.Helper()
	if !errors.Is(err, target) {
		t.Errorf("got the error %v, want %v", err, target)
	}
}
