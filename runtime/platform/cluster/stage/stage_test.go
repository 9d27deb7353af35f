package stage

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

var place = &target.Spec{Properties: map[string]string{}}

func volumeNamed(id string, allNodes bool) volume {
	identity := target.NamedVolume{Path: "/", Name: id}
	return volume{cluster.DataVolume{NamedVolume: identity, ID: id, AllNodes: allNodes}, place}
}

func machineOn(path, node string, volumes ...string) machine {
	m := machine{cluster.DataMachine{Key: target.Key{Scope: path}, Node: node, Runs: true}, place}
	for _, id := range volumes {
		m.Mounts = append(m.Mounts, cluster.DataMount{VolumeID: id, Folder: "/" + id})
	}
	return m
}

func TestVolumesAreReadOnTheNodesOfTheirUsers(t *testing.T) {
	blank := volumeNamed("blank", false)
	blank.IsBlank = true
	inv := inventory{
		volumes: []volume{
			volumeNamed("a", false), volumeNamed("b", false), volumeNamed("c", false),
			volumeNamed("idle", false), volumeNamed("idle2", false), blank,
		},
		machines: []machine{machineOn("/1", "n1", "a"), machineOn("/2", "n1", "b"), machineOn("/3", "n2", "c")},
	}

	copiers, transfers, err := inv.planReading(inv.volumes)

	var nodes []string
	for _, c := range copiers {
		nodes = append(nodes, c.spec.Node)
	}
	if err != nil || len(transfers) != 5 || !slices.Equal(nodes, []string{"n1", "n2", "", ""}) {
		t.Errorf("%d transfers on %q, %v", len(transfers), nodes, err)
	}
}

func TestALostNodeOnlyStopsTheBackupOfItsOwnVolumes(t *testing.T) {
	for allNodes, succeeds := range map[bool]bool{true: true, false: false} {
		lost := machineOn("/1", "lost", "a")
		lost.Runs = false
		lost.Unreachable = "away"
		inv := inventory{[]volume{volumeNamed("a", allNodes)}, []machine{lost, machineOn("/2", "n2", "a")}}

		copiers, _, err := inv.planReading(inv.volumes)
		if (err == nil) != succeeds || (succeeds && copiers[0].spec.Node != "n2") {
			t.Errorf("all nodes %t: %+v, %v", allNodes, copiers, err)
		}
	}
}

func TestOnlyRunningWritersArePaused(t *testing.T) {
	reader := machineOn("/reader", "n", "a")
	reader.Mounts[0].ReadOnly = true
	stopped := machineOn("/stopped", "n", "a")
	stopped.Runs = false
	inv := inventory{
		[]volume{volumeNamed("a", true), volumeNamed("b", false)},
		[]machine{reader, stopped, machineOn("/plain", "n"), machineOn("/writer", "n", "a", "b")},
	}

	got := inv.writers()
	if len(got) != 1 || got[0].Key.Scope != "/writer" || !slices.Equal(got[0].sharedFolders, []string{"/a"}) {
		t.Errorf("got %+v", got)
	}
}

func TestABackupDoesNotOmitAVolumeThatIsGone(t *testing.T) {
	inv := inventory{[]volume{volumeNamed("a", false)}, []machine{machineOn("/1", "n", "a", "gone")}}
	if inv.checkMounts() == nil {
		t.Error("no error")
	}
}

// fakeEngine creates volumes, of which "uploads" reaches all nodes, and runs a function as each helper.
type fakeEngine struct {
	cluster.DataEngine
	created map[target.NamedVolume]int64
	helper  func(mode execwire.Mode, t cluster.Terminal) error
}

func (e fakeEngine) EnsureVolumes(
	_ context.Context, m target.Spec, minBytes map[target.NamedVolume]int64,
) (list []cluster.DataVolume, _ error) {
	for _, id := range cluster.VolumeIdentities(m) {
		e.created[id] = minBytes[id]
		list = append(list, cluster.DataVolume{NamedVolume: id, ID: id.Name, AllNodes: id.Name == "uploads"})
	}
	return list, nil
}

func (e fakeEngine) Shell(_ context.Context, _ target.Spec, t cluster.Terminal, command []string) (int, error) {
	q, _ := execwire.ParseRequest(command[1:])
	return 0, e.helper(q.Mode, t)
}

func TestVolumesThatMustShareANodeShareACopier(t *testing.T) {
	wanted := func(path, volumes, named string) target.Spec {
		properties := map[string]string{target.VolumesKey: volumes, cluster.NamedVolumesKey: named}
		return target.Spec{Key: target.Key{Scope: path}, Properties: properties}
	}
	model := []target.Spec{
		wanted("/web", "uploads:/u, cache:/c, lite:/l", "uploads, lite"),
		wanted("/db", "data:/d, new:/n, uploads:/u", "uploads"),
		wanted("/worker", "spool:/s, lite:/l", "lite"),
	}

	var fillings []filling
	for _, id := range []target.NamedVolume{
		{Path: "/", Name: "uploads"},
		{Path: "/web", Name: "cache"},
		{Path: "/db", Name: "data"},
		{Path: "/worker", Name: "spool"},
		{Path: "/old", Name: "unused"},
	} {
		fillings = append(fillings, filling{target.BackupPart{NamedVolume: id, Folder: "/f"}, 100})
	}

	engine := fakeEngine{created: map[target.NamedVolume]int64{}}
	s := &stage{Handler: Handler{Engine: engine}, places: []target.Spec{*place}}
	copiers, transfers, err := s.planWriting(t.Context(), model, fillings)

	var groups [][]string
	for _, c := range copiers {
		var ids []string
		for _, v := range c.spec.Volumes {
			ids = append(ids, v.ID)
		}
		groups = append(groups, ids)
	}

	want := [][]string{{"uploads", "cache", "spool"}, {"data"}, {"unused"}}
	if err != nil || len(transfers) != len(fillings) || !slices.EqualFunc(groups, want, slices.Equal) {
		t.Errorf("got %q, %v", groups, err)
	}

	// An empty volume that the backup lacks would hide the loss from the next plan.
	if len(engine.created) != len(fillings) || engine.created[fillings[0].NamedVolume] != 150 {
		t.Errorf("created %v", engine.created)
	}
}

func TestACopyOnlyCountsIfThePauseHasLasted(t *testing.T) {
	const ready, exit = execwire.Greeting + "R\x00\x00", "X\x00\x01\x00"
	awaitEnd := func(t cluster.Terminal) {
		for kind, err := execwire.Input, error(nil); err == nil && kind != execwire.InputEnd; {
			kind, _, err = execwire.ReadFrame(t.In)
		}
	}

	for name, c := range map[string]struct {
		start, end      string
		lasts, succeeds bool
		resumes         int32
	}{
		"it lasts":          {start: ready, end: exit, lasts: true, succeeds: true},
		"it times out":      {start: ready, end: "X\x00\x02\x01t"},
		"it was broken":     {start: ready, end: "X\x00\x02\x01b", lasts: true},
		"the helper dies":   {start: ready, resumes: 1},
		"the agent is old":  {start: execwire.Greeting + "X\x00\x02\x00u"},
		"it ends too early": {start: ready, end: exit, resumes: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var resumes atomic.Int32
			helper := func(mode execwire.Mode, t cluster.Terminal) error {
				if mode == execwire.Resume {
					resumes.Add(1)
					return nil
				}

				_, err := io.WriteString(t.Out, c.start)
				if c.lasts {
					awaitEnd(t)
				}
				if err == nil && c.end != "" {
					_, err = io.WriteString(t.Out, c.end)
				}

				return err
			}

			s := &stage{Handler: Handler{Engine: fakeEngine{helper: helper}}}
			options := target.CollectOptions{Pausing: func([]string) func() { return func() {} }}
			err := s.whilePaused(t.Context(), []writer{{machine: machineOn("/db", "n")}}, options, copyForAMinute)

			if (err == nil) != c.succeeds || errors.Is(err, errCopied) || resumes.Load() != c.resumes {
				t.Errorf("%s: %v, after %d calls of resume", name, err, resumes.Load())
			}
		})
	}
}

func copyForAMinute(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(time.Minute):
		return nil
	}
}
