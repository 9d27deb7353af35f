package agentd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/agentd/agentdtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin/mounts"
)

func TestNoRecipeRunsWithoutItsVolume(t *testing.T) {
	b, c := site(t)
	dir := t.TempDir()
	mark := filepath.Join(dir, "mark")
	noDevice := t.TempDir()
	c.Setup.Volumes = []mounts.Volume{{Name: "data", Folder: filepath.Join(dir, "data"), Devices: []string{noDevice}}}
	started(t, b, c)

	files := []message.File{b.File("scripts/deploy.sh", sh("touch %s", mark))}
	for range 2 {
		r := b.Result(b.Send("/vm", &message.InstanceRequest{
			Path: "/vm/server", Status: lifecycle.DeployedStarted, Files: files,
		}))
		if r.Outcome != message.Failed || !strings.Contains(r.Reason, "mount the volume data at ") {
			t.Errorf("the request ended %+v", r)
		}
	}

	if _, err := os.Stat(mark); err == nil {
		t.Error("a recipe has run")
	}
}

func TestWhatAHostDoesNotAllowIsAWarning(t *testing.T) {
	b, c := site(t)
	folder := filepath.Join(t.TempDir(), "srv", "data")
	c.SharedHost = true
	c.Setup.Packages = []string{"no-such-package"}
	c.Setup.Folders = []string{filepath.Join(os.DevNull, "data"), folder}
	started(t, b, c)

	r := b.Result(b.Send("/vm", &message.InstanceRequest{
		Path: "/vm/server", Status: lifecycle.DeployedStopped,
		Files: []message.File{b.File("scripts/deploy.sh", sh("test -d %s", folder))},
	}))

	if r.Outcome != message.Done {
		t.Errorf("the request ended %+v", r)
	}

	for _, want := range []string{"no-such-package", "warning: create the folder of a volume"} {
		agentdtest.Message(b, want, func(_ *message.Envelope, o *message.RecipeOutput) bool {
			return strings.Contains(o.Text, want)
		})
	}
}
