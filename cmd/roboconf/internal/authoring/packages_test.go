package authoring

import (
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue/edit"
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

// The order stays, because a package can only be removed after the packages that need it.
func TestRepeatedPackageNamesCountOnce(t *testing.T) {
	var got []string
	change := forEachPackage([]string{"redis", "mariadb", "redis", "Redis"}, func(_ *edit.Draft, name string) error {
		got = append(got, name)
		return nil
	})

	if err := change(nil); err != nil || !slices.Equal(got, []string{"redis", "mariadb"}) {
		t.Errorf("%q, %v", got, err)
	}
}
