package deployment

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/target"
)

func machineWith(path string, plan target.VolumePlan) machineVolumes {
	return machineVolumes{spec: target.Spec{Key: target.Key{App: "shop", Scope: path}}, VolumePlan: plan}
}

func TestOnlyNewVolumesAreOfferedACopy(t *testing.T) {
	t.Parallel()
	previous := func(name string) *target.FormerVolume { return &target.FormerVolume{Name: name, Origin: "of Compose"} }
	rows := target.WantedVolume{Name: "our-rows", Former: previous("shop_rows")}
	files := target.WantedVolume{
		Name:     "our-files",
		Former:   previous("shop_files"),
		Existing: &target.Volume{ID: "our-files"},
	}
	machines := []machineVolumes{
		machineWith("/db", target.VolumePlan{Wanted: []target.WantedVolume{rows}}),
		machineWith("/web", target.VolumePlan{Wanted: []target.WantedVolume{rows, files}}),
	}

	lines := slices.Concat(i18n.Strings(describeVolumes(machines, nil)),
		planline.Strings(new(planner).volumeCopyWarnings(findVolumeCopies(machines))))
	if diff := cmp.Diff([]string{
		"volume our-rows of /db: new",
		"volume our-rows of /web: new",
		"volume our-files of /web: the one of an unknown date",
		"not used for /web: the volume shop_files, of Compose",
		"! /db starts without the data in the volume shop_rows, of Compose",
		"! to start with a copy of this data, use --copy-volumes; after a start without it, " +
			"first run roboconf down, then roboconf volume remove our-rows",
	}, lines); diff != "" {
		t.Error(diff)
	}
}

func TestASecondWriterIsNeverStarted(t *testing.T) {
	t.Parallel()
	writer := target.Writer{Source: "/shop/pgdata", Harmful: true, Text: "Compose writes it"}
	machines := []machineVolumes{machineWith("/db", target.VolumePlan{Writers: []target.Writer{writer}})}
	deployed := func(source string, program lifecycle.State) managerd.App {
		return managerd.App{
			Statuses:  []manager.Status{{Path: "/db", MachineID: "1"}, {Path: "/db/db", State: program}},
			Requested: map[string]map[string]string{"/db": {model.DockerMountPrefix + "/data": source + ":/data"}},
		}
	}

	for name, tt := range map[string]struct {
		now     managerd.App
		refused bool
	}{
		"nothing is deployed":          {managerd.App{}, true},
		"the database is stopped":      {deployed(writer.Source, lifecycle.DeployedStopped), true},
		"it has another folder":        {deployed("/shop/other", lifecycle.DeployedStarted), true},
		"both have been writing there": {deployed(writer.Source, lifecycle.DeployedStarted), false},
	} {
		refusals, warnings := checkVolumeWriters(machines, tt.now)
		if len(refusals)+len(warnings) != 1 || (refusals != nil) != tt.refused {
			t.Errorf("%s: refusals %q, warnings %q", name, refusals, warnings)
		}
	}

	// After a reboot, the last known state is still "started".
	machines[0].Writers[0].SameProgram = true
	if refusals, _ := checkVolumeWriters(machines,
		deployed(writer.Source, lifecycle.DeployedStarted)); len(refusals) != 1 {
		t.Errorf("a second copy of the program has the refusals %q, want one", refusals)
	}
}

func TestCopiedDataKeepTheirPasswords(t *testing.T) {
	t.Parallel()
	root := filepath.Join(t.TempDir(), "sites")
	record := func(domain string) Record {
		f := Record{Stored: Stored{Domain: domain}, root: root}
		f.Name = "shop"
		f.Dir = filepath.Join(root, domain)
		return f
	}
	password := func(f Record) string {
		value, err := f.Generated().Value("shop", model.SecretRef{Path: "/db/db", Name: "password"})
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
	from := target.FormerVolume{Name: "old-rows", Domain: "old", App: "shop"}
	old := password(record("old"))
	own := password(record("started"))

	if _, err := record("moved").takeOverPasswords(from); err != nil || password(record("moved")) != old {
		t.Errorf("the moved project lacks the password: %v", err)
	}
	if _, err := record("started").takeOverPasswords(from); err == nil || password(record("started")) != own {
		t.Errorf("a project with another password got the error %v", err)
	}
}

func TestVolumesOutsideOfTheProjectNeedConsent(t *testing.T) {
	t.Parallel()

	project := t.TempDir()
	for definition, needed := range map[string]bool{
		"option.o=bind, option.device=" + project + "/files":             false,
		"option.o=bind, option.device=" + project + "/..":                true,
		"name=fixed, option.o=bind, option.device=" + project + "/files": true,
		"option.type=nfs, option.device=" + project:                      true,
		"external": true,
	} {
		const key = "docker.volume.rows"
		left := withoutProjectMounts(map[string]string{
			model.DockerMountPrefix + "/data": "rows:/data",
			key:                               definition,
		}, project)

		if (left[key] != "") != needed {
			t.Errorf("%s: %v is left to allow", definition, left)
		}
	}
}
