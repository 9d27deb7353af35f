package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
)

// Mistakes in the arguments are told before anything is looked for.
func TestWrongArgumentsOfCloudCommands(t *testing.T) {
	for _, tt := range []struct{ args, want string }{
		{"orphans --format xml", "unknown format"}, {"drift --format xml", "unknown format"}, {"doctor shop", "roboconf doctor shop --at NAME"},
	} {
		var said strings.Builder
		if code := run(strings.Fields(tt.args), streams{in: strings.NewReader(""), out: &said, err: &said}); code != 2 || !strings.Contains(said.String(), tt.want) {
			t.Errorf("%s: %d %s", tt.args, code, said.String())
		}
	}
}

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
		err := writeOrphans(streams{out: &said, err: &said}, tt.format, tt.list, tt.listErr)
		if said.String() != tt.want || !errors.Is(err, tt.wantErr) {
			t.Errorf("%+v: %q, %v", tt, said.String(), err)
		}
	}
}
