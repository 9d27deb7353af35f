package offsite

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

// filterStage counts the first arguments of its scripts.
type filterStage struct {
	target.Stage
	filters map[string]int
}

func (s filterStage) Run(_ context.Context, script target.StageScript) error {
	s.filters[script.Args[0]]++
	return nil
}

func TestBackupsFromBeforeARestoreAreNotPruned(t *testing.T) {
	t.Parallel()

	st := State{Series: "s"}
	stage := filterStage{filters: map[string]int{}}
	for range 3 {
		m := Manifest{Series: st.Series, Branch: st.Branch}
		if err := (Repository{Stage: stage}).Prune(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		Data{}.recordRestore(&st, m, RestoreOptions{}, time.Time{})
	}

	if len(stage.filters) != 3 || st.Series != "s" {
		t.Errorf("the series %s is pruned with %v", st.Series, stage.filters)
	}
}

// fileStage installs one file.
type fileStage struct {
	target.Stage
	file, text string
}

func (s fileStage) Install(context.Context, []target.BackupPart) error {
	return errors.Join(os.MkdirAll(filepath.Dir(s.file), 0o700), os.WriteFile(s.file, []byte(s.text), 0o600))
}

func TestRestoredDataOutliveAnEmptyDeployment(t *testing.T) {
	t.Parallel()

	deploymentDir := filepath.Join(t.TempDir(), "shop")
	d := Data{Store: Store(filepath.Join(t.TempDir(), "shop.json")), KeptDir: filepath.Join(deploymentDir, "kept")}

	file := filepath.Join(d.KeptDir, "db.tar")
	restore := func(text string) error {
		return d.install(t.Context(), fileStage{nil, file, text}, nil, func() bool { return false })
	}

	err := errors.Join(restore("first"), restore("second"), os.RemoveAll(deploymentDir), d.TakeRestored())
	if text, _ := os.ReadFile(file); err != nil || string(text) != "second" || d.HasRestoredAside() {
		t.Errorf("%q, %v", text, err)
	}
}
