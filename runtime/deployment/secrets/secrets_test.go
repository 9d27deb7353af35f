package secrets

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
)

// A second up cannot ask in the terminal of the first one: it says what is missing.
func TestUpdateNamesMissingSecrets(t *testing.T) {
	t.Parallel()
	s := NewResolver("", trust.Store{}, func(name string) (string, error) {
		if name == "there" {
			return "x", nil
		}
		return "", secret.ErrNone
	})
	if err := s.Check([]string{"there"}); err != nil {
		t.Error(err)
	}
	err := s.Check([]string{"db", "there", "web"})
	if err == nil || !strings.HasSuffix(err.Error(), "\n  roboconf secret set db\n  roboconf secret set web") {
		t.Error(err)
	}
}
