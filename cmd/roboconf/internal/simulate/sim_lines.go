package simulate

import (
	"bufio"
	"cmp"
	"fmt"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/trace"
)

// writeTrace prints a trace in the language of the user. The hash of a trace is always computed from its English form.
func writeTrace(s cli.Streams, t *trace.Trace) error {
	if s.Language() == diag.English {
		return t.WriteText(s.Out)
	}

	out := bufio.NewWriter(s.Out)
	for e := range t.Since(0) {
		reason := strings.ReplaceAll(s.Text(e.Words), "\n", " ")
		if e.Problem {
			reason = "! " + reason
		}
		line := fmt.Sprintf("%s %-24s %-31s %s", trace.Seconds(e.At), e.Path, s.Text(describeEntry(e)), reason)
		fmt.Fprintln(out, strings.TrimRight(line, " "))
	}

	return out.Flush()
}

var (
	recipeEvents = map[string]i18n.Text{
		trace.Began: "running %s recipe", trace.Ended: "%s recipe finished", trace.Failed: "%s recipe failed",
	}
	kindNames = map[string]i18n.Text{trace.Operation: "operation", trace.Fault: "fault"}
)

// describeEntry returns a short text that says what has happened in an entry of a trace.
func describeEntry(e trace.Entry) i18n.Text {
	switch {
	case e.Kind == trace.State && e.From == "":
		return "[[trace]]new"
	case e.Kind == trace.State && e.To == "":
		return "[[trace]]gone"
	case e.Kind == trace.State:
		from, _ := lifecycle.ParseState(e.From) // the simulator has written both
		to, _ := lifecycle.ParseState(e.To)
		return i18n.Textf("%s -> %s", from, to)
	case e.Kind == trace.Recipe:
		return i18n.Textf(recipeEvents[e.To], e.From)
	}

	return cmp.Or(kindNames[e.Kind], i18n.Raw(e.Kind))
}
