package release

import (
	"errors"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
)

func TestBackAfterARollbackNamesTheEarlierRelease(t *testing.T) {
	var list List
	for i, folder := range []string{"first", "second", "typo", "second"} {
		var r Release
		r.Number = i + 1
		r.Result = api.ReleaseGood
		r.Folder = folder
		list = append(list, r)
	}

	list[2].Result = api.ReleaseFailed

	if err := list.noVersionError(); !errors.Is(err, api.ErrNoVersion) ||
		!strings.HasSuffix(err.Error(), "--release 1") {
		t.Errorf("got %v", err)
	}

	if err := list[1:].noVersionError(); err != api.ErrNoVersion {
		t.Errorf("without other good files: %v", err)
	}
}
