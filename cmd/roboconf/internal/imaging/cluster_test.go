package imaging

import (
	"context"
	"strings"
	"testing"
)

type builtFor string

func (b builtFor) Find(_ context.Context, _, platform string) (string, error) {
	return map[string]string{string(b): "sha256:1"}[platform], nil
}

func TestAnImageThatNoNodeRunsIsNotPushed(t *testing.T) {
	for nodes, refused := range map[string]bool{"": false, "arm64": false, "amd64 arm64": false, "amd64": true} {
		err := checkProcessor(t.Context(), builtFor("linux/arm64"), "web:1", strings.Fields(nodes))
		if (err != nil) != refused || (refused && !strings.HasSuffix(err.Error(), "platform = linux/amd64")) {
			t.Errorf("nodes with %q: %v", nodes, err)
		}
	}
}
