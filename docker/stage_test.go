package docker

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/volume"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/runtime/target"
)

func databaseIn(state container.ContainerState) machineContainer {
	m := machineContainer{key: target.Key{Domain: "d", App: "shop", Scope: "/db", Gen: 2}}
	m.State = &container.State{Status: state}
	return m
}

func TestABackupHasFilesBesideDumps(t *testing.T) {
	m := databaseIn(container.StateRunning)
	var volumes []Volume
	for _, name := range []string{"data", "dumps"} {
		m.Mounts = append(m.Mounts, container.MountPoint{Type: mount.TypeVolume, Name: name, RW: true})
		volumes = append(volumes, Volume{Name: name, Path: "/db"})
	}

	if plan := collectVolumes(volumes, []machineContainer{m}); len(plan.mounts) != 2 || len(plan.writers) != 1 {
		t.Errorf("%+v", plan)
	}
}

func TestABackupHasDataThatWait(t *testing.T) {
	h := new(Handler).WithSharedDir(t.TempDir())
	k := databaseIn("").key
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	err := errors.Join(w.WriteHeader(&tar.Header{Name: dataFolder[1:] + "/file"}), w.Close(),
		h.KeepData(k), h.KeepData(target.Key{Domain: "d", App: "blog", Scope: "/db"}),
		os.WriteFile(h.keptFile(k, dataSuffix), archive.Bytes(), 0o600),
		os.WriteFile(h.keptFile(k, volumesSuffix), []byte(`{"/srv":"v"}`), 0o600))
	if err != nil {
		t.Fatal(err)
	}

	for state, want := range map[container.ContainerState]int{
		"":                     1,
		container.StateCreated: 1,
		container.StateExited:  0,
	} {
		var plan backupPlan
		var machines []machineContainer
		if state != "" {
			machines = append(machines, databaseIn(state))
		}

		err := plan.addWaiting(h, target.Key{Domain: "d", App: "shop"}, machines)
		if err != nil || len(plan.parts) != 2*want || len(plan.mounts) != want || len(plan.waiting) != want {
			t.Errorf("%q: %+v, %v", state, plan, err)
		}

		for _, p := range plan.waiting {
			archive.Reset()
			err := p.writeArchive(&archive)
			if head, _ := tar.NewReader(&archive).Next(); err != nil || head.Name != "data/file" || p.Path != "/db" {
				t.Errorf("%+v has %+v, %v", p, head, err)
			}
		}
	}
}

func TestDataOfRedisAreCopiedOrNamed(t *testing.T) {
	m := databaseIn(container.StateRunning)
	m.HostConfig = &container.HostConfig{Tmpfs: map[string]string{"/data/tmp": ""}}
	m.Mounts = []container.MountPoint{{Type: mount.TypeVolume, Destination: "/data"}}

	type counts struct{ layers, unsaved, omitted int }
	for s, want := range map[execwire.Flushed]counts{
		{Dir: "/data/a"}: {}, {Dir: "/data", Failure: "why"}: {unsaved: 1}, {Dir: "/app"}: {omitted: 1},
		{Dir: "/data2", Dedicated: true}: {layers: 1}, {Dir: "/data/tmp", Dedicated: true}: {omitted: 1},
		{Dir: "/data", Volatile: true}: {omitted: 1},
	} {
		var plan backupPlan
		plan.addFlushed(m, s)
		if want != (counts{len(plan.layers), len(plan.Unsaved), len(plan.Omitted)}) {
			t.Errorf("%+v: %+v", s, plan)
		}
	}
}

// A restore that cannot remove the written files of one machine has failed, so it leaves those of the others alone.
func TestAFailedRestoreRemovesNoMoreVolumes(t *testing.T) {
	var volumes []volume.Volume
	for _, path := range []string{"/a", "/b"} {
		volumes = append(volumes, volume.Volume{
			Name:   writtenVolume.volumeName(target.Key{Domain: "d", App: "shop", Scope: path}),
			Labels: map[string]string{labelData: "d", LabelApp: "shop", LabelScope: path},
		})
	}

	var removals atomic.Int32
	e := engineThat(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodDelete:
			removals.Add(1)
			w.WriteHeader(http.StatusConflict)
			_, _ = io.WriteString(w, `{"message":"volume is in use"}`)
		case strings.HasSuffix(r.URL.Path, "/containers/json"):
			_, _ = io.WriteString(w, "[]")
		case strings.HasSuffix(r.URL.Path, "/volumes"):
			_ = json.NewEncoder(w).Encode(map[string]any{"Volumes": volumes})
		default:
			_ = json.NewEncoder(w).Encode(volumes[0])
		}
	})

	s := &stage{buildContainer: &buildContainer{engine: e}, app: target.Key{Domain: "d", App: "shop"}}
	if err := s.Install(t.Context(), nil); err == nil || removals.Load() != 1 {
		t.Errorf("%d removals, %v", removals.Load(), err)
	}
}
