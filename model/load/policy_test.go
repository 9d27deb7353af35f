package load_test

import (
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
)

// recipe.properties applies to the component of its folder, and to components that extend it and have no folder
// (MOD-55).
func TestPolicies(t *testing.T) {
	fsys := fstest.MapFS{}
	for name, text := range map[string]string{
		"descriptor/application.properties": "name = x\ngraph-entry-point = main.graph\n",
		"graph/main.graph": "VM {\n\tinstaller: target;\n\tchildren: Base, Heir, Other, Plain;\n}\n\nBase {\n\tinstaller: script;\n}\n\n" +
			"Heir {\n\textends: Base;\n}\n\nOther {\n\textends: Base;\n}\n\nPlain {\n\tinstaller: script;\n}\n",
		"graph/Base/recipe.properties": "" +
			"job = true\nrestart = on-failure:2\nrestart.delay = 10\non-lost = keep\ntimeout.start = 90s\n",
		"graph/Base/sub/recipe.properties": "job = false\n",
		"graph/Other/scripts/start.sh":     "#!/bin/sh\n",
		"graph/Plain/recipe.properties": "" +
			"restart = maybe\nrestart.delay = soon\njob = yes\non-lost =\nrestrt = no\ntimeout.start = long\n",
		"graph/Unknown/recipe.properties":   "job = true\n",
		"graph/VM/recipe.properties":        "job = true\n",
		"graph/Plain/scripts/start/x.props": "",
	} {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}

	r := load.Dir(fsys, load.Options{}, nil)
	want := model.Policy{Job: true, Retries: 2, Delay: 10 * time.Second, KeepLost: true}
	for component, want := range map[string]model.Policy{
		"Base":  want,
		"Heir":  want,
		"Other": model.DefaultPolicy,
		"Plain": model.DefaultPolicy,
		"VM":    model.DefaultPolicy,
	} {
		if got := r.App.Graph.Policy(component); got != want {
			t.Errorf("%s has %+v, want %+v", component, got, want)
		}
	}

	fsys["graph/Base/recipe.properties"] = &fstest.MapFile{Data: []byte("restart = no\n")}
	if again := load.Dir(fsys, load.Options{}, r); again.App.Graph.Policy("Heir").Retries != 0 ||
		r.App.Graph.Policy("Heir") != want {
		t.Error("the text of recipe.properties changed, the policy did not")
	}

	delete(fsys, "graph/Base/recipe.properties")
	if again := load.Dir(fsys, load.Options{}, r); again.App.Graph.Policy("Base") != model.DefaultPolicy {
		t.Error("recipe.properties is gone, its policy is not")
	}
}

// The time between two tries doubles, up to a limit.
func TestPolicyWait(t *testing.T) {
	p := model.Policy{Delay: 10 * time.Second}
	for retry, want := range map[int]time.Duration{
		1:       10 * time.Second,
		2:       20 * time.Second,
		4:       80 * time.Second,
		6:       model.MaxDelay,
		1 << 29: model.MaxDelay,
	} {
		if got := p.Wait(retry); got != want {
			t.Errorf("try %d comes after %v, want %v", retry, got, want)
		}
	}
}
