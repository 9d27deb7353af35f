package ssh

import (
	"testing"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
)

// A manager resolves references in properties, so one from a model would run on its host without a permission.
func TestLabelsOfAModelHaveNoReferences(t *testing.T) {
	p := Platform().Open(platform.Deployment{Target: map[string]string{"handler": "embedded"}})
	defer p.Close()

	for labels, want := range map[string]string{"ssd": "ssd", "${exec:touch ran}": ""} {
		m := manager.Machine{Path: "/vm", Properties: map[string]string{labelsKey: labels}}
		if got := p.Properties(m, nil)[labelsKey]; got != want {
			t.Errorf("%s gives the labels %q", labels, got)
		}
	}
}
