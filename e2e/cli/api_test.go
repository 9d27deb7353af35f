//go:build e2e

package cli

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

var (
	// example matches the commands of an example, and the response that the page shows below them.
	example = regexp.MustCompile("(?s)```sh\n(.*?)```\n(?:\n```json\n(.*?)```)?")
	// shown matches what a response must have in common with the page: fields, and the names of states and events.
	shown = regexp.MustCompile(`"\w+":(?:"[A-Z_]+")?`)
)

// The commands of the page run as typed, in one shell, and print what it shows.
func TestAPIPage(t *testing.T) {
	parallel(t, busy)

	e2e.Curl.Require(t)

	page, err := os.ReadFile(testenv.Path(t, "docs/reference/api.md"))
	if err != nil {
		t.Fatal(err)
	}

	examples := example.FindAllStringSubmatch(string(page), -1)
	if len(examples) == 0 ||
		2*len(examples)+2*strings.Count(string(page), "```json") != strings.Count(string(page), "```") {
		t.Fatalf("not all blocks of the page are among its %d examples", len(examples))
	}

	const separator = "end-of-example"
	var script strings.Builder
	for _, e := range examples {
		script.WriteString(e[1] + "echo " + separator + "\n")
	}

	u := newUser(t)
	shell := exec.CommandContext(t.Context(), "sh", "-ec", script.String())
	shell.Dir = t.TempDir()
	shell.Env = append(append(os.Environ(), u.env...), "LC_ALL=C.UTF-8", "PATH="+pathWith(t, "roboconf"))

	printed := strings.Split(succeeds(t, separator, shell), separator)
	for n, e := range examples {
		for _, want := range shown.FindAllString(e[2], -1) {
			if !strings.Contains(printed[n], want) {
				t.Errorf("%s is missing in the output of\n%s\n%s", want, e[1], printed[n])
			}
		}

		if !strings.Contains(e[2], `"error"`) && strings.Contains(printed[n], `{"error":`) {
			t.Errorf("%s\nprints %s", e[1], printed[n])
		}
	}

	wait.Until(t, "the end of the deployment", func() error {
		if left, _ := clitest.Host(u.root).List(); len(left) > 0 {
			return os.ErrExist
		}
		return nil
	})
}
