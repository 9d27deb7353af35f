package saves

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/build/route"
)

func TestAJobDoesNotRunForItsOwnOutput(t *testing.T) {
	file := filepath.Join(t.TempDir(), "dump.sql")
	saved := time.Now()
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Fatal(err)
	}

	before := saved.Add(-time.Hour)
	after := saved.Add(time.Hour)
	for name, c := range map[string]struct {
		job      Instance
		file     string
		writable bool
		runs     bool
	}{
		"saved after the run":          {Instance{Since: before}, file, true, true},
		"written during the last run":  {Instance{Since: after}, file, true, false},
		"written during this run":      {Instance{Since: before, Starting: true}, file, true, false},
		"deleted, perhaps by the job":  {Instance{Since: before}, file + ".old", true, false},
		"saved in a read-only mount":   {Instance{Since: after}, file, false, true},
		"deleted in a read-only mount": {Instance{Since: after}, file + ".old", false, true},
	} {
		effect := route.Effect{Migrate: true, MayBeOutput: c.writable}
		job := task{Instance: c.job, changes: []change{{Effect: effect, file: c.file}}}

		job.ignoreJobOutput()
		if job.changes[0].Migrate != c.runs {
			t.Errorf("%s: the job runs: %t", name, !c.runs)
		}
	}
}
