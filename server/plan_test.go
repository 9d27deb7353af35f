package server

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
)

// addMachine adds a machine to the files in a folder.
func addMachine(t *testing.T, dir, name string) {
	const first = "instance of"
	deploymenttest.Edit(t, filepath.Join(dir, fixture.Instances), first, "instance of VM {\nname: "+name+";\n}\n"+first)
}

// gatewayPlan returns the plan of a gateway.
func (d *served) gatewayPlan(q api.PlanQuery) api.Plan {
	d.t.Helper()
	p, err := client.Get(soon(d.t), d.client(), api.GetPlan, q)
	d.Must(err)
	return p
}

// ownPlan returns the plan of the manager.
func (d *served) ownPlan() deployment.Plan {
	d.t.Helper()
	c, err := d.Plan(soon(d.t))
	d.Must(err)
	return c
}

func (d *served) applyDigest(digest string) error {
	q := api.ApplyRequest{Approval: api.Approval{Digest: digest}, Started: true}
	_, err := d.client().Apply(soon(d.t), q, func(i18n.Text) {})
	return err
}

// A gateway returns the plan that the next up applies: for a new deployment, with a manager, and without one.
func TestPlanOfAGateway(t *testing.T) {
	t.Parallel()

	d := prepare(t, onThisHost)
	d.Options.Recipes = "" // a gateway takes it from the request

	p := d.gatewayPlan(api.PlanQuery{})
	if _, err := os.Stat(d.Options.Root); !p.New || !errors.Is(err, os.ErrNotExist) {
		t.Errorf("before the first up: %+v; the folder of deployments: %v", p, err)
	}

	if c := d.listen().ownPlan(); c.Diff.Digest() != p.Digest {
		t.Errorf("up applies %s, not the plan %s:\n%s", c.Diff.Digest(), p.Digest, c.Diff)
	}

	d.Up()
	addMachine(t, d.Source, "more")

	p = d.gatewayPlan(api.PlanQuery{})
	if c := d.ownPlan(); c.Diff.Digest() != p.Digest || p.New || p.Empty {
		t.Errorf("while up runs: %+v, not %s", p, c.Diff.Digest())
	}

	d.Close()
	if left := d.gatewayPlan(api.PlanQuery{}); left.Digest != p.Digest {
		t.Errorf("without up: %+v, not %s", left, p.Digest)
	}

	if c := d.listen().ownPlan(); c.Diff.Digest() != p.Digest {
		t.Errorf("up applies %s, not the plan %s:\n%s", c.Diff.Digest(), p.Digest, c.Diff)
	}
}

// running returns a started deployment whose manager has a socket.
func running(t *testing.T) *served {
	d := prepare(t, onThisHost).listen()
	d.Up()
	return d
}

// Of two users who confirm the same plan at the same time, one applies it. The other one gets an error.
func TestTwoUsersApplyOnePlan(t *testing.T) {
	t.Parallel()

	d := running(t)
	addMachine(t, d.Source, "one")

	seen := d.gatewayPlan(api.PlanQuery{})
	results := make(chan error)
	for range 2 {
		go func() { results <- d.applyDigest(seen.Digest) }()
	}

	first := <-results
	second := <-results
	refused := errors.Is(errors.Join(first, second), api.ErrOtherPlan)
	if (first == nil) == (second == nil) || !refused || len(d.Statuses()) != 3 {
		t.Errorf("%v and %v; there are %v", first, second, d.Statuses())
	}
}

// When files change while a user reads the plan, the user gets the new one.
func TestPlanChangesWhileTheUserReads(t *testing.T) {
	t.Parallel()

	d := running(t)
	addMachine(t, d.Source, "one")

	seen := d.gatewayPlan(api.PlanQuery{})
	d.Edit(fixture.Instances, "name: one", "name: other")
	if err := d.applyDigest(seen.Digest); !errors.Is(err, api.ErrOtherPlan) || len(d.Statuses()) != 2 {
		t.Errorf("the old plan: %v, there are %v", err, d.Statuses())
	}

	now := d.gatewayPlan(api.PlanQuery{})
	if !strings.Contains(strings.Join(planline.Strings(now.Lines), "\n"), "/other") {
		t.Errorf("the new plan is %q", now.Lines)
	}

	if err := d.applyDigest(now.Digest); err != nil || len(d.Statuses()) != 3 {
		t.Errorf("the new plan: %v, there are %v", err, d.Statuses())
	}
}

// The plan of a return names the action that applied the good files, not a later one.
func TestPlanOfBackNamesTheVersion(t *testing.T) {
	t.Parallel()

	d := prepare(t, onThisHost).listen()
	var digests []string
	for i, name := range []string{"one", "two", "three"} {
		addMachine(t, d.Source, name)
		digests = append(digests, d.gatewayPlan(api.PlanQuery{}).Digest)
		d.Must(d.applyDigest(digests[i]))
	}

	p := d.gatewayPlan(api.PlanQuery{Back: true})
	if p.Version == nil || p.Version.Plan != digests[1] || p.Version.By == "" {
		t.Fatalf("the version is %+v; the plans were %q", p.Version, digests)
	}

	if first := p.Lines[0]; !strings.Contains(first.String(), p.Version.Time()) ||
		!strings.HasSuffix(first.String(), digests[1]) {
		t.Errorf("the plan begins with %q", first)
	}

	p = d.gatewayPlan(api.PlanQuery{Back: true, Release: 1})
	if p.Version == nil || p.Version.Release != 1 || p.Version.Plan != digests[0] {
		t.Errorf("with a release, the version is %+v; the plans were %q", p.Version, digests)
	}

	d.Close()
	list, err := client.Get(soon(t), d.client(), api.GetReleases, api.None{})
	if err != nil || len(list) != 3 || list[2].Plan != digests[2] || list[2].Result != api.ReleaseGood {
		t.Errorf("without a manager, the releases are %+v: %v", list, err)
	}
}

// The plan for a draft is the one that the manager makes once it has these files. Until then it keeps its own.
func TestPlanOfADraft(t *testing.T) {
	t.Parallel()

	d := running(t)
	d.Options.Draft = filepath.Join(t.TempDir(), "draft")
	d.Must(os.CopyFS(d.Options.Draft, os.DirFS(d.Source)))

	preview := func() api.Plan {
		c, err := deployment.Preview(soon(t), d.Options, release.Wanted{})
		d.Must(err)
		return c.Summary()
	}

	if p := preview(); !p.Empty || p.Settings || p.Retargeted {
		t.Errorf("the same files: %+v", p)
	}

	change := func(dir string) {
		addMachine(t, dir, "more")
		fixture.Write(t, dir, fixture.Files{preferences.File: "# changed\n"})
	}

	change(d.Options.Draft)
	p := preview()
	if p.Empty || !p.Settings {
		t.Errorf("other files: %+v", p)
	}

	change(d.Source)
	if c := d.ownPlan(); c.Diff.Digest() != p.Digest || c.Doable() != p.Doable {
		t.Errorf("the manager plans %s, not %s", c.Diff.Digest(), p.Digest)
	}
}

func TestStoredStatesAreNotKnown(t *testing.T) {
	t.Parallel()

	d := running(t)
	c := d.client()
	if st, err := c.Status(soon(t)); err != nil || !st.Running || st.Pid != os.Getpid() {
		t.Errorf("another terminal sees the process %d, running: %t, %v", st.Pid, st.Running, err)
	}

	d.Close()
	st, err := c.Status(soon(t))
	if err != nil || st.Running || st.Unknown() != 2 || st.Instances[1].State != lifecycle.DeployedStarted ||
		st.Socket != "" {
		t.Errorf("the status: %+v, %v", st, err)
	}

	e, err := client.Get(soon(t), c, api.GetWhy, api.PathQuery{Path: "/vm/server"})
	if word, _ := e.Now(); err != nil || e.Started() || word.String() != api.NotKnown.String() || len(e.Advice) != 1 {
		t.Errorf("why: %+v, %v", e, err)
	}

	if p := d.gatewayPlan(api.PlanQuery{}); !p.Empty || !slices.Equal(p.Unknown, []string{"/vm"}) {
		t.Errorf("the plan: %+v", p)
	}

	d.Open()
	d.Must(c.AwaitAgents(soon(t), func(i18n.Text) {}))
	if started, all := d.Status().Started(); started != all {
		t.Errorf("after its agent was heard: %+v", d.Status())
	}
}
