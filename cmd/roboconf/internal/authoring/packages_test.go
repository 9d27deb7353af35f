package authoring

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
)

func TestShowPackageRefusesAMissingSite(t *testing.T) {
	site := filepath.Join(t.TempDir(), "missing")
	cmd := showPackageCommand(cli.Streams{Out: io.Discard, Err: io.Discard})
	cmd.SetArgs([]string{"redis", "--site", site})
	cmd.SilenceErrors = true
	cmd.SilenceUsage = true

	if err := cmd.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), site) {
		t.Errorf("got %v", err)
	}
}
