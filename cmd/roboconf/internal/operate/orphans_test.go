package operate

import (
	"errors"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/runtime/api"
)

// An incomplete list is printed, and never called empty.
func TestIncompleteListOfOrphans(t *testing.T) {
	found := []api.Orphan{{Kind: "machine", ID: "a", Path: "/db", Certain: true}}
	for _, tt := range []struct {
		format  string
		list    []api.Orphan
		listErr error
		want    string
		wantErr error
	}{
		{"text", found, api.ErrIncomplete, "machine a of /db\n", nil},
		{"text", nil, api.ErrIncomplete, "", nil},
		{"json", nil, api.ErrIncomplete, "[]\n", nil},
		{"json", nil, api.ErrNoDeployment, "", api.ErrNoDeployment},
	} {
		var said strings.Builder
		err := writeOrphans(cli.Streams{Out: &said, Err: &said}, tt.format, tt.list, tt.listErr)
		if said.String() != tt.want || !errors.Is(err, tt.wantErr) {
			t.Errorf("%+v: %q, %v", tt, said.String(), err)
		}
	}
}
