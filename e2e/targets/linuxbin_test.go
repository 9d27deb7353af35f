//go:build e2e

package targets

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
)

// A missing program is built once for each version, from the commit of this program, whatever the checkout has by now.
func TestLinuxProgramsAreBuiltOnDemand(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	builds := 0

	setup := exec.Command("sh", "-ec", `mkdir -p cmd/roboconf-agent; echo 'module example' >go.mod
		echo 'package main; func main() {}' >cmd/roboconf-agent/main.go
		git init -q; git add .; git -c user.name=a -c user.email=a@example.com commit -qm first
		echo broken | tee roboconf >cmd/roboconf-agent/main.go; git rev-parse HEAD`)

	setup.Dir = dir

	commit, err := setup.Output()
	if err != nil {
		t.Fatal(err)
	}

	f := linuxbin.Finder{
		Own: []string{filepath.Join(dir, "roboconf")}, Store: t.TempDir(), Progress: func(i18n.Text) { builds++ },
		Source: linuxbin.Source{Dir: dir, Commit: strings.TrimSpace(string(commit))},
	}

	for range 2 {
		file, err := f.Find(t.Context(), runtime.GOARCH, linuxbin.Agent)
		if err := errors.Join(err, linuxbin.Check(file, runtime.GOARCH)); err != nil || builds != 1 {
			t.Fatalf("%d builds: %v", builds, err)
		}
	}

	if err := os.Chtimes(f.Own[0], time.Time{}, time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}

	f.Source.Commit = ""

	if _, err := f.Find(t.Context(), runtime.GOARCH, linuxbin.Agent); !strings.Contains(fmt.Sprint(err), "main.go:1") {
		t.Errorf("another version, which does not compile: %v", err)
	}
}
