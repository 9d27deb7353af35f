package deployment

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ec2"
)

func keptVolume(id, name, environment, path string, day int) target.Volume {
	s := target.Spec{
		Key:    target.Key{Domain: "old", App: "shop", Scope: path},
		Origin: target.Origin{Environment: environment},
	}

	return target.Volume{
		ID:      id,
		Name:    name,
		Kept:    true,
		Labels:  s.Labels(),
		Created: time.Date(2026, 3, day, 8, 30, 0, 0, time.Local),
	}
}

func TestPlanNamesVolumes(t *testing.T) {
	t.Parallel()

	own := keptVolume("v1", "shop-db", "staging", "/db", 1)
	scratch := keptVolume("v5", "shop-logs", "production", "/db", 5)
	scratch.Kept = false
	m := machineVolumes{
		spec: target.Spec{
			Key:    target.Key{Domain: "new", App: "shop", Scope: "/db"},
			Origin: target.Origin{Environment: "staging"},
		},
		VolumePlan: target.VolumePlan{
			Wanted: []target.WantedVolume{{Name: "shop-db", Existing: &own}, {Name: "shop-logs"}},
			Stored: []target.Volume{
				own, own, scratch, keptVolume("v2", "shop-db", "production", "/db", 2),
				keptVolume("v3", "shop-old", "staging", "/old", 3),
				keptVolume("v4", "shop-web", "staging", "/web", 4),
				keptVolume("v6", "shop-old", "production", "/old", 6),
				keptVolume("in-an-engine", "in-an-engine", "", "/db", 7),
			},
		},
	}

	if diff := cmp.Diff([]string{
		"volume shop-db of /db: the one of 2026-03-01 08:30",
		"volume shop-logs of /db: new",
		"not used for /db: the volume shop-db of 2026-03-02 08:30 (v2), made for /db of shop in production",
		"not used for /db: the volume shop-old of 2026-03-03 08:30 (v3), made for /old of shop in staging",
		"not used for /db: the volume in-an-engine of 2026-03-07 08:30, made for /db of shop in old",
	}, i18n.Strings(describeVolumes([]machineVolumes{m},
		func(path string) bool { return path != "/old" }))); diff != "" {
		t.Error(diff)
	}
}

func (testClouds) Volumes(_ context.Context, s target.Spec) (target.VolumePlan, error) {
	if name := s.Properties["ec2.use-block-storage"]; name != "" {
		return target.VolumePlan{Wanted: []target.WantedVolume{{Name: name}}}, nil
	}
	return target.VolumePlan{}, nil
}

// A push ends as soon as a set-up has failed. The status has the reason, and the next push repeats the set-up.
func TestPushAfterFailedSetup(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	close(c.answer)
	c.setupFails.Store(true)
	o.Target["/vm ec2.use-block-storage"] = "data"

	s, err := Open(soon(t), o)
	if err == nil {
		err = s.Update(soon(t), release.Wanted{}, func(Plan) error { return nil }, func(api.ApplyPart) {})
	}

	if err != nil {
		t.Fatal(err)
	}

	failed := func(a managerd.App) bool {
		st, _ := a.Status("/vm")
		return st.SetupFailed
	}

	if err := s.manager.Wait(soon(t), s.Name, failed); err != nil {
		t.Fatal(err)
	}

	if st := s.Status().Instances[0]; st.State != lifecycle.Problem ||
		!strings.Contains(st.Problem.String(), errSetup.Error()) {
		t.Errorf("the machine is %+v", st)
	}

	if err := s.Started(soon(t)); !errors.Is(err, api.ErrStuck) || s.Barrier().State != barrier.Failed {
		t.Errorf("a push would go on waiting: %v", err)
	}

	c.setupFails.Store(false)

	changes, err := s.Plan(soon(t))
	lines := changes.Lines()
	retried := slices.ContainsFunc(planline.Strings(lines), func(line string) bool {
		return strings.HasPrefix(line, "1  start /vm ") && strings.Contains(line, "its set-up failed")
	})
	if err != nil || !retried || !slices.Contains(planline.Strings(lines), "volume data of /vm: new") {
		t.Fatalf("the plan is %q, %v", lines, err)
	}

	if _, err := s.Begin(soon(t), changes, 0, false); err != nil { // the rollout waits for an agent, and there is none
		t.Fatal(err)
	}

	if st := s.Status().Instances[0]; st.State != lifecycle.Deploying || len(c.made.Since(0)) != 1 {
		t.Errorf("the machine is %+v; %d were made", st, len(c.made.Since(0)))
	}

	if err := s.Down(soon(t), time.Second, func(api.Report) {}); err != nil {
		t.Error(err)
	}
}

var errSetup = errors.New("the snapshot does not exist")

// The plan is made before the user trusts the application, so it resolves no reference of the model.
func TestVolumePropertiesOfContainers(t *testing.T) {
	t.Parallel()

	const variable, reference = "docker.option.env.X", "${secret:cloud}"
	app := &model.Application{Graph: model.NewGraph([]*model.Component{{Name: "VM"}}, nil)}
	files := &template.Template{App: app, Targets: []template.Target{
		{Component: "VM", Text: "handler = docker\ndocker.volumes = data:/srv\ndocker.endpoint = unix:///model\n"},
	}}
	for _, machines := range []platform.Kind{container.Kind, cloud.Kind} {
		f := Record{Stored: Stored{Machines: machines, Recipes: Run, Target: map[string]string{"handler": "docker"}}}
		h := Host{Platforms: testPlatforms()}.Handle(f)
		provider := h.openProvider(nil)
		planning := planner{Handle: h, provider: provider}
		m := manager.Machine{Path: "/vm", Component: "VM", Properties: map[string]string{variable: reference}}

		p, err := planning.volumeProperties(files, m)
		provider.Close()
		if err != nil || p["docker.volumes"] != "data:/srv" ||
			p[variable] != reference || p[platform.EndpointKey] != "" {
			t.Errorf("%s: %v, %v", machines, p, err)
		}
	}
}

// The first plan for an environment asks the engine of that environment for volumes and images.
func TestPlannedEngine(t *testing.T) {
	t.Parallel()

	o := ground(t, "hello")
	o.Machines = container.Kind
	o.Environment = "staging"

	o.Target = map[string]string{
		platform.EndpointKey: "unix:///staging.sock",
	}

	f, err := Planned(soon(t), o, "hello")
	if known := container.Engines(f.ForPlatform()).Known; err != nil || known != o.Target[platform.EndpointKey] {
		t.Errorf("the engine is %q, %v", known, err)
	}
}

func TestThePlanSaysWhetherAFolderOutlivesItsMachine(t *testing.T) {
	t.Parallel()

	m := manager.Machine{Path: "/db", Properties: map[string]string{
		"model.packages": "", "machine.volumes": "data:/srv, logs:/${env:LOGS}",
	}}
	const unused = "warning: for /db, logs:/${env:LOGS} is not used: it has a reference"
	for handler, want := range map[string]string{
		"embedded": "/srv of /db is a folder of its host; it stays there",
		// this one attaches nothing
		ec2.Name: "warning: /srv of /db is on the disk of the machine, and is lost with it",
		"docker": "",
	} {
		f := Record{Stored: Stored{Machines: cloud.Kind, Target: map[string]string{"handler": handler}}}
		h := Host{Platforms: testPlatforms()}.Handle(f)
		provider := h.openProvider(nil)
		planning := planner{Handle: h, provider: provider}

		notes := planning.descriptionNotes(m)
		provider.Close()
		if len(notes) != min(len(want), 2) ||
			(notes != nil &&
				(!strings.HasPrefix(notes[0].String(), unused) || !strings.HasPrefix(notes[1].String(), want))) {
			t.Errorf("%s: got %q", handler, notes)
		}
	}
}
