package logs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/tuitest"
)

func printed() *live.Log {
	l := &live.Log{}
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for i, line := range []live.Line{
		{Path: "/back", Source: "agent", Text: "connected to the broker"},
		{
			Path:   "/back/mysql",
			Source: "start",
			Text:   "InnoDB: Initializing buffer pool, total size = 128.0M, instances = 1, chunk size = 128.0M",
		},
		{Path: "/back/mysql", Source: "start", Text: "Can't open the mysql.plugin table", Bad: true},
		{Path: "/app1/tomcat/guestbook", Source: "deploy", Text: "unpacking guestbook.war"},
		{Path: "/back/mysql", Source: "start", Text: "ready for connections, port 3306"},
	} {
		line.Time = at.Add(time.Duration(i) * time.Second)
		l.Add(line)
	}

	return l
}

func view(l *live.Log) pane.Running { return pane.Running{View: &live.View{Log: l, Printed: l.End()}} }

func with(l *live.Log) *Pane {
	p := New()
	p.Update(view(l))
	return p
}

func keys(p *Pane, names ...string) []pane.Intent { return tuitest.PressAll(p.Update, names...) }

func filtered(p *Pane, text string) *Pane {
	keys(p, "/", "ctrl+u")
	for _, r := range text {
		keys(p, string(r))
	}
	return p
}

// texts returns the first words of the listed lines.
func texts(p *Pane) string {
	var all []string
	for _, n := range p.rows {
		all = append(all, strings.Fields(p.log.At(n).Text)[0])
	}
	return strings.Join(all, " ")
}

func screen(p *Pane, w, h int, t *theme.Theme) string {
	g := cell.New(w, h)
	p.Draw(g, pane.Frame{Theme: t, Focused: true})
	return g.Plain() + "\n"
}

func TestScreens(t *testing.T) {
	var b strings.Builder
	show := func(name string, p *Pane, w, h int, theme *theme.Theme) {
		fmt.Fprintf(&b, "== %s, %dx%d: %s [%s]\n%s", name, w, h, p.Title(), p.Note(), screen(p, w, h, theme))
	}
	show("nothing runs", New(), 80, 5, theme.Plain())

	simulated := New()
	simulated.Update(pane.Running{View: &live.View{}})
	show("a simulation", simulated, 80, 5, theme.Plain())
	show("a lab that is new", with(&live.Log{}), 80, 5, theme.Plain())

	for _, w := range []int{120, 80, 50} {
		show("lines", with(printed()), w, 6, theme.Plain())
	}

	show("without more than ASCII", with(printed()), 80, 4, theme.ASCII())
	show("filtering", filtered(with(printed()), "port|pool"), 80, 6, theme.Plain())
	show("half an expression", filtered(with(printed()), "(port"), 80, 4, theme.Plain())
	golden.Equal(t, "screens.txt", []byte(b.String()))
}

func TestFilter(t *testing.T) {
	for _, tt := range []struct{ filter, want string }{
		{"", "connected InnoDB: Can't unpacking ready"},
		{"CONNECT", "connected ready"},
		{"^ready|war$", "unpacking ready"},
		{"!connect", "InnoDB: Can't unpacking"},
		{"guestbook$", "unpacking"}, // the filter also applies to the path
		{"[", ""},
		{"!", "connected InnoDB: Can't unpacking ready"},
	} {
		if got := texts(filtered(with(printed()), tt.filter)); got != tt.want {
			t.Errorf("%q: %q, want %q", tt.filter, got, tt.want)
		}
	}
}

// ReadLog shows the output of an instance and of everything below it, and follows the selection until the user shows
// everything again.
func TestOnlyTheSelected(t *testing.T) {
	p := with(printed())
	p.Update(pane.ReadLog{Path: "/back"})
	if got := texts(p); got != "connected InnoDB: Can't ready" {
		t.Errorf("/back: %q", got)
	}

	p.Update(pane.Selected{Instance: "/app1"})
	if got := texts(p); got != "unpacking" {
		t.Errorf("/app1: %q", got)
	}

	keys(p, "o")
	p.Update(pane.Selected{Instance: "/back/mysql"})
	if len(p.rows) != 5 {
		t.Errorf("all: %q", texts(p))
	}

	keys(p, "o", "esc")
	if len(p.rows) != 5 || p.onlySelected {
		t.Errorf("after esc: %q", texts(p))
	}
}

// At its end, the list follows new lines. A selected line stays selected when lines are added, filtered or removed.
func TestFollow(t *testing.T) {
	l := printed()
	p := with(l)
	more := func(n int) {
		for range n {
			l.Add(live.Line{Path: "/x", Text: "noise"})
		}
		p.Update(view(l))
	}

	more(10)
	if p.list.At != 14 {
		t.Errorf("following, the choice is at %d", p.list.At)
	}

	keys(p, "g", "down", "down", "down")
	more(10)
	if got, _ := p.selectedLine(); got.Text != "unpacking guestbook.war" {
		t.Errorf("the choice moved to %q", got.Text)
	}

	filtered(p, "!noise|port")
	keys(p, "enter")
	if got, _ := p.selectedLine(); got.Text != "unpacking guestbook.war" {
		t.Errorf("a filter moved the choice to %q", got.Text)
	}

	keys(p, "esc")
	more(live.Max)
	if got, _ := p.selectedLine(); p.list.At != 0 || got.Text != "noise" || len(p.rows) != live.Max {
		t.Errorf("after everything was forgotten: line %d of %d, %q", p.list.At, len(p.rows), got.Text)
	}

	keys(p, "f")
	if !p.atEnd() {
		t.Error("f does not follow")
	}

	p.Update(pane.Running{})
	if _, some := p.selectedLine(); some || len(p.rows) > 0 {
		t.Error("lines of a run that is over are shown")
	}
}

func TestKeys(t *testing.T) {
	p := with(printed())
	if got := keys(p, "enter"); len(got) != 1 || !strings.Contains(got[0].(pane.Read).Text.String(), "port 3306") {
		t.Errorf("enter: %v", got)
	}

	if got := keys(p, "s"); len(got) != 1 || got[0] != (pane.Select{Instance: "/back/mysql"}) {
		t.Errorf("s: %v", got)
	}

	if got := keys(p, "c"); len(got) != 1 || got[0] != (pane.Copy{Text: "ready for connections, port 3306"}) {
		t.Errorf("c: %v", got)
	}
}

func full() *live.Log {
	l := &live.Log{}
	for i := range live.Max {
		l.Add(live.Line{Path: "/app1/tomcat", Source: "start", Text: fmt.Sprintf("request %d took %d ms", i, i%97)})
	}
	return l
}

func BenchmarkDraw(b *testing.B) {
	p := with(full())
	g := cell.New(160, 20)
	for b.Loop() {
		p.Draw(g, pane.Frame{Theme: theme.Plain()})
	}
}

func BenchmarkFilterEverything(b *testing.B) {
	p := with(full())
	p.filter = present.ParseLogFilter("took 9[0-5]")
	for b.Loop() {
		p.refilter()
	}
}

// BenchmarkBeat measures the update for the lines that arrive between two frames at 20,000 lines per second.
func BenchmarkBeat(b *testing.B) {
	l := full()
	p := with(l)
	p.filter = present.ParseLogFilter("took 9")
	for b.Loop() {
		for range 660 {
			l.Add(live.Line{Path: "/app1/tomcat", Source: "start", Text: "request took 12 ms"})
		}
		p.Update(view(l))
	}
}
