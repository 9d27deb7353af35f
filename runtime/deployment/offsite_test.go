package deployment

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
)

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

// The files of a restore wait beside the store, so they must not be removed with the folder of the deployment.
func TestDataStoreIsOutsideOfTheDeployment(t *testing.T) {
	t.Parallel()

	var f Handle
	f.Name = "shop"
	f.Dir = filepath.Join(t.TempDir(), "sites", "shop")

	if data := f.Data(); isBelow(string(data.Store), f.Dir) || !isBelow(data.KeptDir, f.Dir) {
		t.Errorf("the deployment in %s has the store %s, and keeps files in %s", f.Dir, data.Store, data.KeptDir)
	}
}
