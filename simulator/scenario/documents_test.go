package scenario

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/codec/phrase"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/operation"
)

// docs/reference/operations.md has the tables that lines are read with. make generate writes it again.
func TestFreshOperations(t *testing.T) {
	var b strings.Builder
	b.WriteString("# Operations, faults, scenarios\n\nGenerated from the program by `make generate`: do not edit.\n\n" +
		"Each line below is a step of a [scenario](simulator.md#scenarios). " +
		"Arguments are in capitals, optional ones in brackets.\n")
	table := func(title, text string, of *phrase.Table) {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n| Line | Effect |\n| --- | --- |\n", title, text)
		for _, r := range of.Rows() {
			fmt.Fprintf(&b, "| `%s` | %s |\n", r[0], r[1])
		}
	}

	table("Operations",
		"What a manager can be asked for. `roboconf do` sends one to a deployment on this host.", operation.Table())
	table("Faults", "`roboconf fault` injects one into a deployment on this host. MACHINE is the path of its "+
		"instance; its link is the connection between "+
		"its agent and the broker.", fault.Table())
	table("Time and expectations", "For scenarios only.", stepTable())

	var states []string
	for _, s := range lifecycle.States() {
		states = append(states, "`"+operation.StateWord(s)+"`")
	}

	b.WriteString("\nA [duration](values.md) is written like `300ms`, `40s` or `5m`. States are " +
		strings.Join(states, ", ") + ", or their formal names.\n")
	golden.Equal(t, "../../../docs/reference/operations.md", []byte(b.String()))
}
