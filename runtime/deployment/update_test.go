package deployment

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/secret"
)

// A second up cannot ask in the terminal of the first one: it says what is missing.
func TestUpdateNamesMissingSecrets(t *testing.T) {
	t.Parallel()
	s := madeUp("", Stored{})
	s.opt.Secret = func(name string) (string, error) {
		if name == "there" {
			return "x", nil
		}
		return "", secret.ErrNone
	}
	if err := s.checkSecrets([]string{"there"}); err != nil {
		t.Error(err)
	}
	if err := s.checkSecrets([]string{"db", "there", "web"}); err == nil || !strings.HasSuffix(err.Error(), "\n  roboconf secret set db\n  roboconf secret set web") {
		t.Error(err)
	}
}
