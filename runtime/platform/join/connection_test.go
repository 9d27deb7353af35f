package join

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/roboconf/workbench/runtime/platform"
)

func TestAgentsOfOtherProcessors(t *testing.T) {
	t.Parallel()
	other := "arm64"
	if runtime.GOARCH == other {
		other = "amd64"
	}
	d := platform.Deployment{Dir: filepath.Join(t.TempDir(), "sites", "any")}
	file := d.AgentFile(other)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte("other"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if all := agents(d, []byte("own")); string(all[other]) != "other" || string(all[runtime.GOARCH]) != "own" {
		t.Errorf("machines get %q", all)
	}
}
