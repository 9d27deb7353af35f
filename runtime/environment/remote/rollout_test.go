package remote

import (
	"os"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/runtime/environment"
)

func TestOnlyItsOwnRolloutFileGoesToTheManager(t *testing.T) {
	r := &Application{env: environment.Environment{Name: "prod"}}
	to := t.TempDir()

	r.Dir = t.TempDir()
	err := os.CopyFS(r.Dir, fstest.MapFS{
		".rbcignore":                             {Data: []byte(".roboconf\n")},
		config.Path(config.Environments, "prod"): {},
		config.RolloutPath("prod"):               {Data: []byte("at least 2 Web\n")},
		config.RolloutPath("test"):               {},
	})

	if err == nil {
		err = r.copyTo(t.Context(), to)
	}

	if err != nil {
		t.Fatal(err)
	}

	c, err := environment.ReadChanges(to, "prod")
	files := config.Rollouts(os.DirFS(to), "")
	if err != nil || c.Rollout.Text != "at least 2 Web\n" || slices.Contains(files, config.RolloutPath("test")) {
		t.Errorf("%v, %v, %v", c, files, err)
	}
}
