package cluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

type properties = map[string]string

// spy notes what it is asked.
type spy struct {
	Engine
	reviewed []target.Spec
	node     string // "" while it is away
	asked    int
}

func (e *spy) Review(_ context.Context, machines []target.Spec) (cluster.Review, error) {
	e.reviewed = machines
	return cluster.Review{}, errors.New("the engine is away")
}

func (e *spy) Facts(ctx context.Context, _ target.Spec) (cluster.Facts, error) {
	e.asked++

	if e.node == "" {
		<-ctx.Done()
		return cluster.Facts{}, ctx.Err()
	}

	at := cluster.Endpoint{Host: e.node, Port: 8080, Machine: 80, Protocol: "tcp"}
	return cluster.Facts{Kind: "task", Node: e.node, Endpoints: []cluster.Endpoint{at}}, nil
}

func (e *spy) FollowLog(ctx context.Context, _ target.Spec, _ time.Time, take func(time.Time, string)) error {
	take(time.Now(), "cannot fetch the agent")
	<-ctx.Done()
	return ctx.Err()
}

func open(own properties) (*provider, *spy) {
	e := new(spy)
	own["handler"] = "swarm"
	return &provider{Deployment: platform.Deployment{Domain: "d", Target: own, Recipes: platform.Run}, engine: e}, e
}

func TestConsoleIsTheLogSoFar(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, _ := open(properties{})
		if text, err := p.Console(t.Context(), target.Spec{}); text != "cannot fetch the agent\n" || err != nil {
			t.Errorf("got %q, %v", text, err)
		}
	})
}

func TestWhatAModelMaySet(t *testing.T) {
	t.Setenv(cluster.ServiceVariable, "10.0.0.1:28568")

	for _, c := range []struct {
		target, model properties
		key, want     string
	}{
		{properties{}, properties{modelImage: "mine"}, cluster.ImageKey, "mine"},
		{properties{}, properties{modelImage: "mine"}, target.PackagesKey, ""},
		{properties{cluster.ImageKey: "ours"}, properties{modelImage: "mine"}, cluster.ImageKey, "ours"},
		{properties{}, properties{modelImage: "${file:/etc/shadow}"}, cluster.ImageKey, ""},
		{properties{}, properties{modelMemory: "1g"}, cluster.MemoryKey, "1g"},
		{properties{cluster.MemoryKey: "1g"}, properties{cluster.MemoryKey: "2g"}, cluster.MemoryKey, "2g"},
		{properties{}, properties{platform.VariablePrefix + "A": "b"}, cluster.VariablePrefix + "A", "b"},
		{properties{}, properties{cluster.VariablePrefix + "A": "${env:HOME}"}, cluster.VariablePrefix + "A", ""},
		{properties{}, properties{cluster.AgentsKey: "x86_64=00"}, cluster.AgentsKey, ""},
		{properties{}, properties{target.ManagerAddress: "other:1"}, target.ManagerAddress, "10.0.0.1:28568"},
	} {
		p, _ := open(c.target)
		if got := p.Properties(manager.Machine{Path: "/vm", Properties: c.model}, nil)[c.key]; got != c.want {
			t.Errorf("%v with the model %v: %s is %q, want %q", c.target, c.model, c.key, got, c.want)
		}
	}
}

func TestReviewHasTheNewMachines(t *testing.T) {
	vm := &model.Component{Name: "VM", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "VM"}}}
	app := &model.Application{Graph: model.NewGraph([]*model.Component{vm}, nil), Instances: []*model.Instance{
		{Name: "old", Component: "VM"},
		{Name: "db", Component: "VM", Data: properties{"machine.volumes": "data:/srv"}},
		{Name: "web", Component: "VM", Children: []*model.Instance{{Name: "inner", Component: "VM"}}},
	}}

	const text = "handler = docker\ndocker.option.run.privileged = true\ndocker.option.env.A = ${file:/no/such/file}"
	p, e := open(properties{})
	notes, blockers := p.Review(t.Context(), platform.Review{
		App: "shop", Template: &template.Template{App: app, Targets: []template.Target{{Component: "VM", Text: text}}},
		Status: func(path string) manager.Status { return map[string]manager.Status{"/old": {MachineID: "1"}}[path] },
	})

	if len(e.reviewed) != 2 || e.reviewed[0].Key.String() != "d/shop/db#1" {
		t.Errorf("the engine got %v", e.reviewed)
	}
	if len(blockers) != 2 || !strings.HasPrefix(blockers[0].String(), "/web/inner is a machine inside") {
		t.Errorf("the blockers are %q", blockers)
	}

	for _, want := range []string{"moves them: /web;", "after each move: /db", "not use docker.option.run.privileged"} {
		if !strings.Contains(strings.Join(planline.Strings(notes), "\n"), want) {
			t.Errorf("no note has %q: %q", want, notes)
		}
	}
}

func TestEndpointsFollowTheMachineAndOutlastTheEngine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, e := open(properties{})
		for i, c := range []struct {
			after               time.Duration
			node, address, want string
			asked               int
		}{
			{0, "one", "10.0.0.2", "one", 1},
			{time.Second, "one", "10.0.0.2", "one", 1},
			{time.Second, "two", "10.0.0.3", "two", 2},
			{time.Minute, "", "10.0.0.3", "two", 3},
			{time.Second, "", "10.0.0.3", "two", 3},
		} {
			time.Sleep(c.after)
			e.node = c.node
			node, got, _ := p.Locate("shop", manager.Status{Path: "/web", MachineID: "1", Address: c.address}, true)
			if !slices.Equal(got, []string{"http://" + c.want + ":8080/"}) || node != c.want || e.asked != c.asked {
				t.Errorf("step %d: %v after %d questions", i, got, e.asked)
			}
		}
	})
}

func TestAnAgentStaysWhileAMachineNamesIt(t *testing.T) {
	dir := t.TempDir()
	key := target.Key{App: "shop", Scope: "/web", Gen: 1}
	old, err := openAgentStore(dir, map[string][]byte{"amd64": []byte("old")})
	next, failed := openAgentStore(dir, map[string][]byte{"amd64": []byte("next")})
	if err := errors.Join(err, failed, old.retain(key), next.prune([]target.Key{key})); err != nil {
		t.Fatal(err)
	}

	if got, err := os.ReadFile(filepath.Join(dir, old.digests["x86_64"])); string(got) != "old" {
		t.Errorf("the earlier agent is %q, %v", got, err)
	}

	if err := next.prune(nil); err != nil {
		t.Fatal(err)
	}

	if left, _ := os.ReadDir(dir); len(left) != 1 || "x86_64="+left[0].Name() != next.String() {
		t.Errorf("without the machine, there are %v", left)
	}
}

// lagging is an engine that knows the node of a machine only after a time.
type lagging struct {
	*spy
	until time.Time
}

func (e lagging) Facts(ctx context.Context, s target.Spec) (cluster.Facts, error) {
	if time.Now().Before(e.until) {
		return cluster.Facts{Kind: "service"}, nil
	}
	return e.spy.Facts(ctx, s)
}

func TestEndpointsOfAMachineWhoseAgentWasFasterThanTheEngine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, e := open(properties{})
		e.node = "one"
		p.engine = lagging{e, time.Now().Add(time.Second)}

		st := manager.Status{Path: "/web", MachineID: "1", Address: "10.0.0.2", Since: time.Now()}
		if _, got, _ := p.Locate("shop", st, true); len(got) != 1 {
			t.Errorf("the endpoints are %q", got)
		}
	})
}
