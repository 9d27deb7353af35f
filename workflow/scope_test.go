package workflow

import (
	"path/filepath"
	"testing"
)

func TestFilesOfEnvironmentsDoNotWakeTheLab(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "roboconf")
	scope, _ := new(Watcher).scope(t.Context(), dir)
	for name, want := range map[string]bool{
		"graph/main.graph": true, ".roboconf": true, ".roboconf/lab.properties": true, ".roboconf/targets": false,
		".roboconf/environments/staging.properties": false,
	} {
		if got := scope.InModel(filepath.Join(dir, name), false); got != want {
			t.Errorf("%s counts: %v", name, got)
		}
	}
}
