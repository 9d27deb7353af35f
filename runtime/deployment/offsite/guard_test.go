package offsite

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/target"
)

// fakeEngine creates the volumes of machines as a container engine does: a temporary copy mounts those of its original.
type fakeEngine struct {
	target.Handler
	target.BackupHandler
	volumes []target.NamedVolume
}

func (e *fakeEngine) Create(_ context.Context, spec target.Spec) (target.Machine, error) {
	wanted := NamedVolumes(cmp.Or(spec.SurgeOf, spec.Key.Scope), spec.Properties)
	e.volumes = append(e.volumes, Without(wanted, e.volumes)...)
	return target.Machine{Key: spec.Key, ID: "id"}, nil
}

func (e *fakeEngine) NamedVolumes(context.Context, target.Key) ([]target.NamedVolume, error) {
	return e.volumes, nil
}

func TestGuardExpectsNoDataOfATemporaryCopy(t *testing.T) {
	engine := &fakeEngine{}
	data := Data{Store: Store(filepath.Join(t.TempDir(), "data.json"))}
	guard := Guard{Handler: engine, Volumes: engine, DataOf: func(string) Data { return data }}

	properties := map[string]string{model.DockerVolumes: "uploads:/srv/uploads"}
	original := target.Spec{Key: target.Key{Scope: "/web"}, Properties: properties}
	temporary := target.Spec{Key: target.Key{Scope: "/web-surge"}, Properties: properties, SurgeOf: "/web"}

	for n, spec := range []target.Spec{original, temporary, original, temporary, original} {
		if _, err := guard.Create(t.Context(), spec); err != nil {
			t.Fatalf("machine %d, %s: %v", n+1, spec.Key.Scope, err)
		}
	}

	st, err := data.Store.Read()
	if want := []target.NamedVolume{{Path: "/web", Name: "uploads"}}; err != nil || !slices.Equal(st.Volumes, want) {
		t.Errorf("recorded %v, %v; want %v", st.Volumes, err, want)
	}

	engine.volumes = nil
	if _, err := guard.Create(t.Context(), original); err == nil {
		t.Error("the original was created although its volume is gone")
	}
}
