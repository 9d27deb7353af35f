package platform

import (
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

func TestPublicAddress(t *testing.T) {
	t.Parallel()

	for _, tt := range []struct{ address, id, want string }{
		{"203.0.113.7", "i-1", "203.0.113.7"},
		{"10.0.0.7", "i-1", ""},
		{"10.0.0.7", "203.0.113.8:2222", "203.0.113.8"},
		{"", "db.example.org", ""},
	} {
		if got := PublicAddress(target.Machine{Address: tt.address, ID: tt.id}); got != tt.want {
			t.Errorf("%+v: %q", tt, got)
		}
	}
}
