//go:build e2e

package e2e

import (
	"errors"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"testing"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

// compatibilityPage returns docs/compatibility.md, for a test that needs the whole history.
func compatibilityPage(t *testing.T) string {
	History.Require(t)
	if shallow, _ := exec.Command("git", "rev-parse", "--is-shallow-repository").Output(); string(shallow) == "true\n" {
		testenv.Missing(t, History.Name, errors.New("this clone is shallow (git fetch --unshallow)"))
	}
	page, err := os.ReadFile(testenv.Path(t, "docs", "compatibility.md"))
	if err != nil {
		t.Fatal(err)
	}

	return string(page)
}

// Commits name the versions in docs/compatibility.md, so a clone must have each of them. A commit that was rebased
// may still exist in this clone, which is why the test asks for ancestors.
func TestCommitsOfCompatibilityAreInTheHistory(t *testing.T) {
	commits := regexp.MustCompile(`\b[0-9a-f]{7,40}\b`).FindAllString(compatibilityPage(t), -1)
	if !slices.Contains(commits, Released) {
		t.Fatalf("the page names %q, but not the released commit %s", commits, Released)
	}

	slices.Sort(commits)
	for _, commit := range slices.Compact(commits) {
		if output, err := exec.Command("git", "merge-base", "--is-ancestor", commit, "HEAD").
			CombinedOutput(); err != nil {
			t.Errorf("%s is not in the history: %v\n%s", commit, err, output)
		}
	}
}
