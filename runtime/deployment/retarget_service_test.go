package deployment

import (
	"testing"

	"github.com/roboconf/workbench/internal/config/targetkeys"
)

// Otherwise a port would stay public after the target has stopped saying so.
func TestAnotherServiceTypeReachesExistingMachines(t *testing.T) {
	var f Record
	f.Target = map[string]string{"handler": "kubernetes", targetkeys.ServiceType: "NodePort"}

	same := f.needsRelabel(f.Target)
	other := f.needsRelabel(map[string]string{"handler": "kubernetes"})
	if same ||
		!other {
		t.Errorf("machines change with the same type: %t, with another: %t", same, other)
	}
}
