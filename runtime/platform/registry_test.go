package platform

import (
	"strings"
	"testing"
)

// A deployment that another program made is neither started nor forgotten.
func TestUnknownKindFails(t *testing.T) {
	t.Parallel()

	p := Registry{}.Find("pods").Open(Deployment{})
	_, prepared := p.Prepare(t.Context())
	_, listed := p.Handler().List(t.Context(), p.Targets()[0], "")
	for _, err := range []error{prepared, listed, p.Remove(t.Context())} {
		if err == nil || !strings.Contains(err.Error(), `"pods"`) {
			t.Error(err)
		}
	}
}
