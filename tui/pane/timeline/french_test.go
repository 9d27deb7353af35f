package timeline

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// Each operation and each fault has its French, with and without its optional argument.
func TestOperationsAndFaultsInFrench(t *testing.T) {
	for _, format := range append(operation.Table().Formats(), fault.Table().Formats()...) {
		if locale.In(diag.French, format) == format.String() {
			t.Errorf("%q has no French: write it into internal/locale/french", format)
		}
	}
}

// Every entry of a run with rules, loads and faults is in French as a whole.
func TestRunInFrench(t *testing.T) {
	result, _ := check.Dir(os.DirFS("../../../samples/lamp"), load.Options{})

	story, err := scenario.Parse("", strings.Join([]string{
		"accept rules", "fail start /back/mysql 1", "deploy all", "settle", "hold rules", "release rules",
		"load @HAProxy sessions 300 shared by Tomcat over 1m", "run 10m", "load @HAProxy sessions 0",
		"run 20m", "freeze rules",
		"stop /back/mysql", "settle", "start /back/mysql", "crash /app1", "run 2m", "heal /app1",
		"broker restart 10s", "run 2m", "crash /back/mysql", "run 2m",
		"delay /back 500ms", "partition /back", "run 2m", "heal", "destroy /app2", "recheck machines", "run 2m",
		"undeploy all", "settle", "remove /app2",
	}, "\n"))
	if err != nil {
		t.Fatal(err)
	}

	w := simulator.New(result.App, simulator.Options{Seed: 1})
	w.Tell(story)

	english := regexp.MustCompile(`\b(the|of|for|and|is|was|has|by|its)\b`)
	told := map[string]bool{"": true}
	for i := range w.Trace().Len() {
		e := w.Trace().At(i)
		text, french := e.Text, locale.In(diag.French, e.Words)
		if !told[text] && (strings.Contains(text, " ") || e.Kind == trace.State) &&
			(french == text || english.MatchString(french)) {
			t.Errorf("%q is not in French", french)
		}
		told[text] = true
	}
}

// In a narrow pane the path is cut, not the event. A reason that repeats the state is left out.
func TestEventsBeforePaths(t *testing.T) {
	events := &trace.Trace{}
	long := "/worker1/tomcat/guestbook"
	events.Add(trace.Entry{At: 9 * time.Second, Kind: trace.Recipe, Path: long, From: "start", To: trace.Began})
	events.Add(trace.Entry{At: 16 * time.Second, Kind: trace.State, Path: "/app2", Words: "removed"})

	g := cell.New(47, 2)
	with(events).Draw(g, pane.Frame{Theme: theme.Plain().WithLanguage(diag.French)})
	if want := "  9,0s  …guestbook    recette start lancée\n 16,0s  /app2       ○ supprimée"; g.Plain() != want {
		t.Errorf("got\n%s\nwant\n%s", g.Plain(), want)
	}
}
