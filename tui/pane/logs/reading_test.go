package logs

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/traceback"
)

// raised has a traceback of the second of two copies of an image, between the lines of others.
func raised(t *testing.T) *Pane {
	ws, err := workspace.Open("../../../samples/lamp")
	if err != nil {
		t.Fatal(err)
	}

	snap := ws.Snapshot()
	l := &live.Log{}
	p := New()
	snap.Result.Images = map[string]*image.Spec{"Tomcat": {Values: map[string]string{image.KeyBuild: "."}}}
	l.Add(live.Line{Path: "/back/mysql", Text: "ERROR: no table"})

	for _, text := range []string{
		"Traceback (most recent call last):", `  File "/srv/app.py", line 5, in a`,
		`  File "/srv/app.py", line 17, in b`,
		`  File "/venv/site-packages/flask/app.py", line 9, in c`, "KeyError: 1", "GET / 500",
	} {
		l.Add(live.Line{Path: "/app2/tomcat", Text: text})
		l.Add(live.Line{Path: "/app1/tomcat", Text: "GET / 200", Bad: true})
	}

	v := view(l)
	v.View.App = snap.Result.App
	v.View.Statuses = []manager.Status{{Path: "/app2/tomcat", Component: "Tomcat"}}
	p.Update(pane.Snapshot{Now: snap})
	p.Update(pane.Project{Files: traceback.NewIndex([]string{"app.py"}), Model: workspace.ModelFolder})
	p.Update(v)

	return p
}

func TestLogsOfAServiceBeginAtItsError(t *testing.T) {
	p := raised(t)
	if title := p.Title().String(); title != "Logs !2" {
		t.Error(title)
	}

	p.log.Add(live.Line{Path: "/app2/tomcat", Text: "[ERROR] Worker failed to boot"})
	if n, _ := p.log.LastFrame("/app2/tomcat"); !strings.Contains(p.log.At(n).Text, "in c") {
		t.Errorf("a later error hides the traceback: %q", p.log.At(n).Text)
	}

	p.Update(pane.ReadLog{Path: "/app1/tomcat", Service: true})
	s := screen(p, 80, 5, theme.Plain())
	if !strings.HasPrefix(s, "app2   app.py:17, in b") || !strings.Contains(s, "KeyError") {
		t.Error(s)
	}

	if p.log.Unread("/app2/tomcat") != 1 || p.log.Unread("/back/mysql") != 1 {
		t.Error("other errors than the listed ones are read")
	}

	for _, c := range []struct {
		keys string
		line int
	}{{"enter", 17}, {"up up enter", 5}, {"up up enter", 17}, {"f n enter", 17}} {
		got := keys(p, strings.Fields(c.keys)...)
		if len(got) != 1 || got[0] != (pane.OpenSource{File: "../app.py", Line: c.line}) {
			t.Errorf("%s: %v", c.keys, got)
		}
	}
}

func TestMatchIsHighlightedAsPrintedOrAsShown(t *testing.T) {
	for _, filter := range []string{"site-packages", "app.py:17"} {
		g := cell.New(80, 4)
		th := theme.Dark()
		filtered(raised(t), filter).Draw(g, pane.Frame{Theme: th})
		if _, style := g.At(strings.Index(g.Plain(), filter), 0); style != th.Style(theme.Match) {
			t.Errorf("%s:\n%s", filter, g.Plain())
		}
	}
}

func TestLongLinesWrapOrScroll(t *testing.T) {
	p := with(printed())
	for _, c := range []struct {
		key        string
		start, end bool
	}{{"f", true, true}, {"w", true, false}, {"right", false, true}, {"right", false, true}, {"left", true, false}} {
		keys(p, c.key)
		s := screen(p, 90, 8, theme.Plain())
		if strings.Contains(s, "InnoDB") != c.start || (strings.Count(s, "128.0M") == 2) != c.end {
			t.Errorf("after %s:\n%s", c.key, s)
		}
	}
}

func TestErrorThatIsStillArriving(t *testing.T) {
	p := raised(t)
	p.MarkRead()
	for k, text := range []string{
		"Traceback (most recent call last):", `  File "/srv/app.py", line 8, in a`, "KeyError: 2",
	} {
		p.log.Add(live.Line{Path: "/app2/tomcat", Text: text})
		if k == 0 {
			p.Update(pane.ReadLog{Path: "/app2/tomcat"})
		}
		v := *p.view
		v.Printed = p.log.End()
		p.Update(pane.Running{View: &v})
	}

	if l, _ := p.selectedLine(); !strings.Contains(l.Text, "line 8") {
		t.Errorf("%q is selected", l.Text)
	}
}

func TestErrorOfAnAbortedCanaryOpensItsLine(t *testing.T) {
	p := raised(t)
	p.log.Add(live.Line{Path: "/app2-surge/tomcat", Text: `  File "/srv/app.py", line 8, in a`})

	v := *p.view
	v.Printed = p.log.End()
	p.Update(pane.Running{View: &v})
	if got := keys(p, "enter"); len(got) != 1 || got[0] != (pane.OpenSource{File: "../app.py", Line: 8}) {
		t.Error(got)
	}
}
