package suspended

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/status"
)

// recordingManager has one application, and records the operations that it gets.
type recordingManager struct {
	app api.App
	ops []manager.Op
}

func (m *recordingManager) App(string) (api.App, bool) { return m.app, true }
func (m *recordingManager) Sync(context.Context) error { return nil }

func (m *recordingManager) Do(_ context.Context, _ string, op manager.Op) (string, error) {
	m.ops = append(m.ops, op)
	return "", nil
}

func TestOnlyWhatTheRestoreSuspendedResumes(t *testing.T) {
	t.Parallel()

	m := &recordingManager{}
	m.app.Automation.Jobs = []status.JobStatus{{Name: "hourly"}, {Name: "report", Suspended: true}, {Name: "cleanup"}}

	store := NewStore(filepath.Join(t.TempDir(), "held.json"))
	if err := store.RecordRestore(m.app.Automation, true); err != nil {
		t.Fatal(err)
	}
	if err := store.Override(manager.SetJob{Name: "cleanup", Suspend: true}); err != nil {
		t.Fatal(err)
	}
	if err := store.Resume(t.Context(), m, "shop", func(i18n.Text) {}); err != nil {
		t.Fatal(err)
	}

	if diff := cmp.Diff([]manager.Op{manager.SetJob{Name: "hourly"}}, m.ops); diff != "" {
		t.Errorf("operations (-want +got):\n%s", diff)
	}
	if !store.IsEmpty() {
		t.Error("the store is not empty after everything has resumed")
	}
}
