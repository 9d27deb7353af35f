package deployment

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
)

// ReadPlan returns the plan that the next up applies: for a new deployment, for one that an up looks after, and for one
// that was left.
func TestReadPlan(t *testing.T) {
	t.Parallel()
	o := ground(t, "hello")
	defer clean(t, o)
	foreseen := func() api.Plan {
		t.Helper()
		p, err := ReadPlan(soon(t), o)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	p := foreseen()
	if _, err := os.Stat(o.Root); !p.New || !errors.Is(err, os.ErrNotExist) {
		t.Errorf("before the first up: %+v; the folder of deployments: %v", p, err)
	}
	s, c := up(t, o)
	if c.Diff.Digest() != p.Digest {
		t.Errorf("up applies %s, not the plan %s:\n%s", c.Diff.Digest(), p.Digest, c.Diff)
	}
	script := filepath.Join(o.Source, "instances", "model.instances")
	edit(t, script, "instance of", "instance of VM {\n\tname: more;\n}\n\ninstance of")
	p = foreseen()
	c, err := s.Plan(soon(t))
	if err != nil || c.Diff.Digest() != p.Digest || p.New || p.Empty {
		t.Errorf("while up runs: %+v, not %s, %v", p, c.Diff.Digest(), err)
	}
	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}
	if left := foreseen(); left.Digest != p.Digest {
		t.Errorf("without up: %+v, not %s", left, p.Digest)
	}
	s, c = up(t, o)
	if c.Diff.Digest() != p.Digest {
		t.Errorf("up applies %s, not the plan %s:\n%s", c.Diff.Digest(), p.Digest, c.Diff)
	}
	if err := s.Down(soon(t), 10*time.Second, func(string) {}); err != nil {
		t.Fatal(err)
	}
}

// Of two users who confirm the same plan at the same time, one applies it. The other one is told that it is no longer the plan.
func TestTwoUsersApplyOnePlan(t *testing.T) {
	t.Parallel()
	o := ground(t, "hello")
	defer clean(t, o)
	s, _ := up(t, o)
	edit(t, filepath.Join(o.Source, "instances", "model.instances"), "instance of", "instance of VM {\n\tname: one;\n}\n\ninstance of")
	seen, err := Propose(soon(t), s.Current(), false)
	if err != nil {
		t.Fatal(err)
	}
	results := make(chan error)
	for range 2 {
		go func() {
			results <- Update(soon(t), s.Current(), UpdateQuery{Digest: seen.Digest}, func(api.Plan) {}, func(string) {})
		}()
	}
	first, second := <-results, <-results
	if (first == nil) == (second == nil) || !errors.Is(errors.Join(first, second), api.ErrOtherPlan) || len(s.Statuses()) != 3 {
		t.Errorf("%v and %v; there are %v", first, second, s.Statuses())
	}
	if err := s.Down(soon(t), 10*time.Second, func(string) {}); err != nil {
		t.Fatal(err)
	}
}

// When files change while a user reads the plan, the user gets the new one.
func TestPlanChangesWhileTheUserReads(t *testing.T) {
	t.Parallel()
	o := ground(t, "hello")
	defer clean(t, o)
	s, _ := up(t, o)
	file := filepath.Join(o.Source, "instances", "model.instances")
	edit(t, file, "instance of", "instance of VM {\n\tname: one;\n}\n\ninstance of")
	seen, err := Propose(soon(t), s.Current(), false)
	if err != nil {
		t.Fatal(err)
	}
	edit(t, file, "name: one", "name: other")
	apply := func(digest string) error {
		return Update(soon(t), s.Current(), UpdateQuery{Digest: digest}, func(api.Plan) {}, func(string) {})
	}
	if err := apply(seen.Digest); !errors.Is(err, api.ErrOtherPlan) || len(s.Statuses()) != 2 {
		t.Errorf("the old plan: %v, there are %v", err, s.Statuses())
	}
	now, err := Propose(soon(t), s.Current(), false)
	if err != nil || !strings.Contains(strings.Join(now.Lines, "\n"), "/other") {
		t.Errorf("the new plan is %q, %v", now.Lines, err)
	}
	if err := apply(now.Digest); err != nil {
		t.Error(err)
	}
	if _, there := s.Manager().App(s.Name); !there || len(s.Statuses()) != 3 {
		t.Errorf("there are %v", s.Statuses())
	}
	if err := s.Down(soon(t), 10*time.Second, func(string) {}); err != nil {
		t.Fatal(err)
	}
}

// After a rename of the folder, the first plan names the deployment that exists, and a command that removes it.
func TestPlanOfARenamedFolder(t *testing.T) {
	t.Parallel()
	o := ground(t, "hello")
	o.Environment = "staging"
	first := recorded(t, o.Root, "Hello", o.Source)
	notes := func() string {
		t.Helper()
		p, err := ReadPlan(soon(t), o)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(p.Notes, "\n")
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
	if err := first.save(); err != nil {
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

// The plan of a return names the action that applied the good files, not a later one.
func TestPlanOfBackNamesTheVersion(t *testing.T) {
	t.Parallel()
	o := ground(t, "hello")
	defer clean(t, o)
	s := o.opened(t)
	var digests []string
	for _, name := range []string{"one", "two", "three"} {
		edit(t, filepath.Join(o.Source, "instances", "model.instances"),
			"instance of", "instance of VM {\n\tname: "+name+";\n}\n\ninstance of")
		show := func(p api.Plan) { digests = append(digests, p.Digest) }
		if err := Update(soon(t), s.Current(), UpdateQuery{Started: true}, show, func(string) {}); err != nil {
			t.Fatal(err)
		}
	}
	p, err := Propose(soon(t), s.Current(), true)
	if err != nil || p.Version == nil || p.Version.Plan != digests[1] || p.Version.By == "" {
		t.Fatalf("the version is %+v, %v; the plans were %q", p.Version, err, digests)
	}
	last := p.Lines[len(p.Lines)-1]
	if !strings.Contains(last, p.Version.Time()) || !strings.HasSuffix(last, digests[1]) {
		t.Errorf("the plan ends with %q", last)
	}
	former := time.Date(2026, 3, 2, 8, 30, 5, 0, time.Local) // the actions do not reach back that far
	if err := os.Chtimes(s.version(goodVersion), former, former); err != nil {
		t.Fatal(err)
	}
	p, err = Propose(soon(t), s.Current(), true)
	if err != nil || !slices.Contains(p.Lines, "this returns to the version of 2026-03-02 08:30:05") {
		t.Errorf("without its action: %q, %v", p.Lines, err)
	}
	if err := s.Down(soon(t), 10*time.Second, func(string) {}); err != nil {
		t.Fatal(err)
	}
}

// The plan for a draft is the one that the manager makes once it has these files. Until then it keeps its own.
func TestForecastOfADraft(t *testing.T) {
	t.Parallel()
	o := ground(t, "hello")
	defer clean(t, o)
	s, _ := up(t, o)
	o.Draft = filepath.Join(t.TempDir(), "draft")
	if err := os.CopyFS(o.Draft, os.DirFS(o.Source)); err != nil {
		t.Fatal(err)
	}
	if p, err := ReadPlan(soon(t), o); err != nil || !p.Empty || p.Settings || p.Retargeted {
		t.Errorf("the same files: %+v, %v", p, err)
	}
	change := func(dir string) {
		edit(t, filepath.Join(dir, "instances", "model.instances"), "instance of",
			"instance of VM {\n\tname: more;\n}\n\ninstance of")
		if err := os.MkdirAll(filepath.Join(dir, ".roboconf"), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, preferences.File), []byte("# changed\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	change(o.Draft)
	p, err := ReadPlan(soon(t), o)
	if err != nil || p.Empty || !p.Settings {
		t.Errorf("other files: %+v, %v", p, err)
	}
	change(o.Source)
	if c, err := s.Plan(soon(t)); err != nil || c.Diff.Digest() != p.Digest || c.Doable() != p.Doable {
		t.Errorf("the manager plans %s, not %s: %v", c.Diff.Digest(), p.Digest, err)
	}
	if err := s.Down(soon(t), 10*time.Second, func(string) {}); err != nil {
		t.Fatal(err)
	}
}

// The first plan for a draft does not take its own deployment for another one.
func TestDraftIsNoDuplicate(t *testing.T) {
	deployed := Record{Dir: "/sites/shop", Application: Application{Name: "shop", Source: "/shop"}}
	deployed.Environment = "staging"
	draft := deployed
	draft.Source = "/draft"
	if notes := draft.duplicateNotes([]Record{deployed}); notes != nil {
		t.Errorf("%q", notes)
	}
}
