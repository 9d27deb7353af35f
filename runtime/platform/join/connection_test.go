package join

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/internal/testing/elftest"
	"github.com/roboconf/workbench/runtime/platform"
)

func TestAgentsOfOtherProcessors(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	d := platform.Deployment{
		Programs: linuxbin.Finder{Own: []string{filepath.Join(dir, "roboconf")}, Store: t.TempDir()},
	}
	own := elftest.Write(t, filepath.Join(dir, "roboconf-agent"), "arm64")
	if all := readAgents(d); len(all) != 1 {
		t.Errorf("one agent serves %d processors", len(all))
	}

	other := elftest.Write(t, d.Programs.UserFile(linuxbin.Agent, "amd64"), "amd64")
	if all := readAgents(d); !bytes.Equal(all["amd64"], other) || !bytes.Equal(all["arm64"], own) {
		t.Errorf("machines get %q", all)
	}
}
