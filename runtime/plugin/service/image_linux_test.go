package service

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/environ"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

func TestTemplatesAndChecksOfAnImage(t *testing.T) {
	m := newMachine(t, model.Policy{Image: true, Run: model.RunImage},
		map[string]string{"templates/conf": "{{ROBOCONF_COMPONENT_NAME}} {{SERVER}}"})
	uid := cmp.Or(os.Getuid(), 65532)
	encoded, err := program.Encode(program.Program{User: strconv.Itoa(uid), Env: []string{"SERVER=own"}})
	m.must(err)
	m.options.Programs = map[string]string{program.Variable("App"): encoded}
	m.run(lifecycle.Deploy)

	spec, r := m.renderConfig(&m.call)
	if r.Failed() {
		t.Fatal(r)
	}

	file := filepath.Join(m.call.ConfigDir, "conf")
	if text, err := os.ReadFile(file); string(text) != "App own" {
		t.Errorf("got %q, %v", text, err)
	}

	if !isOwnedBy(file, uid) || !isOwnedBy(m.call.ConfigDir, uid) {
		t.Error("the user of the image cannot read its configuration")
	}

	m.must(spec.runExecCheck(t.Context(), `test "$ROBOCONF_COMPONENT_NAME $SERVER" = "App own"`))
	if _, ok := (environ.Environ{Vars: spec.Env}).Lookup("ROBOCONF_COMPONENT_NAME"); ok {
		t.Error("the program gets a variable that it has not named")
	}
}

func TestAWebProgramMustAnswerThePageOfItsEnvironment(t *testing.T) {
	for name, ownPath := range map[string]string{"without a path of its own": "/", "with one": "/healthz"} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t, model.Policy{Image: true, Run: model.RunImage}, nil)
			port := m.freePort()

			encoded, err := program.Encode(program.Program{
				Args: []string{os.Args[0], "shop"},
				Env:  []string{"port=" + strconv.Itoa(port)},
				User: strconv.Itoa(os.Getuid()),
				Web:  &program.Web{Port: uint16(port), Path: ownPath, Host: "localhost"},
			})

			m.must(err)
			m.options.Programs = map[string]string{program.Variable("App"): encoded}
			m.options.Environ = []string{
				program.PageVariable + "=" + program.Page{Host: "shop.test", Path: "/orders"}.String(),
			}

			m.run(lifecycle.Deploy)
			m.run(lifecycle.Start)

			want := "it answers GET /orders with 500; " + pageAdvice.String()
			if got := m.next(agent.ServiceUnready).Error.String(); got != want {
				t.Errorf("the error is %q, want %q", got, want)
			}
		})
	}
}

func TestOnlyAReadyImageIsAnnounced(t *testing.T) {
	for name, c := range map[string]struct {
		args          []string
		isWeb         bool
		state         agent.ServiceState
		announcements int32
	}{
		"a web program":   {[]string{os.Args[0], "shop"}, true, agent.ServiceReady, 1},
		"another program": {[]string{os.Args[0], "shop"}, false, agent.ServiceReady, 1},
		"it exits":        {[]string{"/bin/false"}, true, agent.ServiceExited, 0},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t, model.Policy{Image: true, Run: model.RunImage}, nil)
			port := m.freePort()

			p := program.Program{
				Args: c.args, Env: []string{"port=" + strconv.Itoa(port)}, User: strconv.Itoa(os.Getuid()),
			}
			if c.isWeb {
				p.Web = &program.Web{Port: uint16(port), Path: "/", Host: "localhost"}
			} else {
				p.Ports = []uint16{uint16(port)}
			}

			encoded, err := program.Encode(p)
			m.must(err)

			var announcements atomic.Int32
			m.options.Programs = map[string]string{program.Variable("App"): encoded}
			m.options.BeforeReady = func(context.Context) { announcements.Add(1) }

			m.run(lifecycle.Deploy)
			m.run(lifecycle.Start)
			m.next(c.state)

			if got := announcements.Load(); got != c.announcements {
				t.Errorf("it was announced %d times, want %d", got, c.announcements)
			}
		})
	}
}
