package setup_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/target"
)

type anyCluster struct{}

func (anyCluster) Propose(context.Context, target.Answers) (target.Proposal, error) {
	return target.Proposal{}, nil
}

func TestAClusterForImages(t *testing.T) {
	u := newUser(t)
	u.Dir = t.TempDir()
	u.Open = func(string) target.Proposer { return anyCluster{} }
	if err := os.CopyFS(u.Dir, fstest.MapFS{
		"descriptor/application.properties": {Data: []byte("name = a\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = a.graph\ninstance-entry-point = a.instances\n")},
		"graph/a.graph": {Data: []byte("VM {\ninstaller: target;\nchildren: Web;\n}\n" +
			"Web {\ninstaller: script;\n}\n")},
		"graph/Web/recipe.properties": {Data: []byte("build = .\n")},
		"instances/a.instances": {
			Data: []byte("instance of VM {\nname: vm;\ninstance of Web {\nname: web;\n}\n}\n"),
		},
	}); err != nil {
		t.Fatal(err)
	}

	kind, _ := setup.FindKind("kubernetes")
	with := func(registry string) setup.Draft {
		return u.Propose(t.Context(), setup.Draft{Kind: kind}, target.Answers{setup.TopicRegistry: registry})
	}
	contains(t, strings.Join(with("").Summary, "\n"), "without a registry")
	for _, wrong := range []string{"https://example.org", "example.org/Team", "example.org/a:1", "me:pw@example.org"} {
		if m, ok := errors.AsType[*setup.Mistake](with(wrong).Err); !ok || m.Topic != setup.TopicRegistry {
			t.Errorf("%s is accepted", wrong)
		}
	}

	if _, err := u.Write(with("example.org:5000/team")); err != nil {
		t.Fatal(err)
	}

	e, err := environment.Read(u.Dir, "staging")
	if err != nil || !e.CopiesMounts() || e.Target["engine.registry"] != "example.org:5000/team" ||
		e.Target["engine.ports"] != "web" {
		t.Errorf("%v, %v", e, err)
	}
}
