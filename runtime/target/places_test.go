package target

import (
	"maps"
	"testing"
)

func TestPlaces(t *testing.T) {
	environment := map[string]string{Budget: "10", ManagerAddress: "host:1"}
	Put(environment, "", map[string]string{"handler": "general"})
	Put(environment, "@VM", map[string]string{"handler": "of VM"})
	Put(environment, "/back end (1)", map[string]string{"handler": "own"})

	for _, tt := range []struct{ path, component, want string }{
		{"/a", "Other", "general"},
		{"/a", "VM", "of VM"},
		{"/back end (1)", "VM", "own"},
	} {
		if got := For(environment, tt.path, tt.component); !maps.Equal(got, map[string]string{"handler": tt.want}) {
			t.Errorf("%+v: %q", tt, got)
		}
	}
}
