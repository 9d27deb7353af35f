package deployment_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// twoApplications starts an application that exports One, and one that waits for it, in one deployment.
func twoApplications(t *testing.T) (one, two story) {
	one = story{fixture.Scripted(t, fixture.App(t, "one", fixture.Files{startScript: sh("echo I am the first")})), t}
	one.Edit(fixture.Descriptor, "version", "exports-prefix = One\nexports = Server.ip as ip\nversion")
	one.Options.Domain = "demo"
	one.Up()

	two = one.join(fixture.App(t, "two", fixture.Files{
		startScript: sh("echo I got $One_0_ip"),
		fixture.Graph: `
			VM { installer: target; children: Server; }
			Server { installer: script; exports: ip; imports: external One.ip; }`,
	}))

	wantIs(t, two.update(forward).err, api.ErrStuck)
	two.wantStarted(1, 2)
	return one, two
}

// join adds an application, whose name is that of its folder.
func (s story) join(source string) story {
	s.t.Helper()

	s.Must(s.Join(source))
	other := *s.Deployment
	running, err := s.Of(filepath.Base(source))
	s.Must(err)
	other.Running = running
	other.Options.Source = source
	other.Events = deploymenttest.Observe(s.t, s.Manager(), running.Name)

	return story{&other, s.t}
}

func (s story) wantExternal(bound, others string) {
	s.t.Helper()
	if got := fmt.Sprint(s.Externals()); got != fmt.Sprintf("[{One [%s] [%s]}]", bound, others) {
		s.t.Errorf("its imports are %s, want bound to %q with the others %q", got, bound, others)
	}
}

var bindOne = manager.Bind{Prefix: "One", Apps: []string{"one"}}

func TestApplicationsAreBound(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		one, two := twoApplications(t)
		wantedState(t, fmt.Sprint(two.Status().Instances[1].Advice), "roboconf bind two One")
		two.wantExternal("", "one")
		two.Send(bindOne)
		two.Reach(lifecycle.DeployedStarted)
		two.wantExternal("one", "")
		wantedState(t, two.output(""), `\A.*I got `+one.status("/vm").Address+`\n\z`)
		wantedState(t, one.output(""), `\A.*I am the first\n\z`)
	})
}

func TestApplicationsDoNotAffectEachOther(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		one, two := twoApplications(t)
		two.Send(bindOne)
		two.Reach(lifecycle.DeployedStarted)
		two.Expect("/vm")
		two.Must(two.Inject("kill /vm"))
		if len(one.Faults()) != 0 || len(two.Faults()) != 1 {
			t.Errorf("the faults are %v and %v", one.Faults(), two.Faults())
		}

		two.Reach(lifecycle.Problem, "/vm")
		two.Must(two.Inject("heal"))
		two.Reach(lifecycle.DeployedStarted)
		two.Set("/vm/server", lifecycle.DeployedStopped)
		one.wantStarted(2, 2)
	})
}

func TestApplicationThatCannotJoin(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		one, _ := twoApplications(t)
		wantError(t, one.Join(fixture.App(t, "one", nil)), "has another application one already")
		elsewhere := one.Options
		elsewhere.Domain = "elsewhere"
		_, err := deployment.Open(t.Context(), elsewhere)
		wantError(t, err, "it runs in the deployment demo-.*; roboconf down first")
	})
}

func TestApplicationIsRemovedAlone(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		one, two := twoApplications(t)
		two.Send(bindOne)
		two.Reach(lifecycle.DeployedStarted)

		var progress wait.Log[string]
		one.Must(one.RequestDown(t.Context(), func(r api.Report) { progress.Add(r.Text.String()) }))
		wantedState(t, strings.Join(progress.Since(0), "\n"),
			`^two uses one and loses its variables One; when one runs again, bind it with roboconf bind two One$`)
		two.Reach(lifecycle.Unresolved, "/vm/server")
		two.wantExternal("", "")
		if list, err := one.Host().List(); err != nil || len(list) != 1 || list[0].Name != "two" {
			t.Errorf("%d applications are left: %v", len(list), err)
		}

		again := two.join(one.Options.Source)
		again.succeed(forward, 2)
		wantedState(t, fmt.Sprint(two.Status().Instances[1].Advice), `\[roboconf bind two One\]`)
		one.Close()
		_, err := one.Host().Down(t.Context(), "two", one.Options.Log, func(api.Report) {})
		wantIs(t, err, deployment.ErrShared)
	})
}
