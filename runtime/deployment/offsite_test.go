package deployment

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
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

	st := offsite.State{Series: "s"}
	stage := filterStage{filters: map[string]int{}}
	for range 3 {
		m := offsite.Manifest{Series: st.Series, Branch: st.Branch}
		if err := (offsite.Repository{Stage: stage}).Prune(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		Record{}.recordRestore(&st, m, DataRestore{}, time.Time{})
	}

	if len(stage.filters) != 3 || st.Series != "s" {
		t.Errorf("the series %s is pruned with %v", st.Series, stage.filters)
	}
}

func TestNoApplicationJoinsOnOneServer(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]error{"true": api.ErrRefused, "": nil} {
		var f Record
		f.Target = map[string]string{target.ServerPrefix + "one-server": value}
		if err := f.checkJoin("blog"); !errors.Is(err, want) {
			t.Errorf("%q: %v", value, err)
		}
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

	var f Record
	f.Name = "shop"

	f.Dir = filepath.Join(t.TempDir(), "sites", "shop")
	file := filepath.Join(f.keptDir(), "db.tar")
	restore := func(text string) error { return f.installData(t.Context(), fileStage{nil, file, text}, nil, false) }
	err := errors.Join(restore("first"), restore("second"), os.RemoveAll(f.Dir), f.takeRestored())
	if text, _ := os.ReadFile(file); err != nil || string(text) != "second" || !isMissing(f.restoredDir()) {
		t.Errorf("%q, %v", text, err)
	}
}
