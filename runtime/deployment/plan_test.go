package deployment

import (
	"os"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
)

// After a rename of the folder, the first plan names the deployment that exists, and a command that removes it.
func TestPlanOfARenamedFolder(t *testing.T) {
	t.Parallel()

	o := ground(t, "hello")
	o.Environment = "staging"
	first := recorded(t, o.Root, "Hello", o.Source)

	notes := func() string {
		t.Helper()
		p, err := Preview(soon(t), o, release.Wanted{})
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(planline.Strings(p.Notes), "\n")
	}

	recorded(t, o.Root, "another", "/apps/another")

	o.Source += "-new"
	if err := os.Rename(first.Source, o.Source); err != nil {
		t.Fatal(err)
	}

	if got := notes(); got != "" {
		t.Errorf("it is not deployed in this environment, but the plan says %q", got)
	}

	first.Environment = o.Environment

	if err := (Handle{Record: first}).save(); err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{
		"Hello is already deployed from " + first.Source + ";", "move the folder back",
		"roboconf down " + first.Reference(),
	} {
		if got := notes(); !strings.Contains(got, want) {
			t.Errorf("the plan says %q, want %q", got, want)
		}
	}

	if err := os.Mkdir(first.Source, 0o700); err != nil {
		t.Fatal(err)
	}

	if got := notes(); !strings.Contains(got, "a second time") || strings.Contains(got, "does not exist") {
		t.Errorf("the plan of a copy says %q", got)
	}

	if err := down(t, o.Root, first.Reference()); err != nil || notes() != "" {
		t.Errorf("after down: %v, %q", err, notes())
	}
}

// The first plan for a draft does not take its own deployment for another one.
func TestDraftIsNoDuplicate(t *testing.T) {
	deployed := Record{Dir: "/sites/shop", Application: Application{Name: "shop", Source: "/shop"}}
	deployed.Environment = "staging"

	draft := planner{Handle: Handle{Record: deployed}, source: "/draft"}
	if notes := draft.duplicateNotes([]Record{deployed}); notes != nil {
		t.Errorf("%q", notes)
	}
}
