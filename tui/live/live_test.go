package live_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
)

// For any output, a log keeps the last lines with their numbers, in limited memory.
func TestLogForgetsTheOldest(t *testing.T) {
	var l live.Log
	const printed = 2*live.Max + 7
	for i := range printed {
		l.Add(live.Line{Text: fmt.Sprint(i)})
	}

	if l.Len() != live.Max || l.End() != printed || l.First() != printed-live.Max {
		t.Fatalf("%d lines from %d to %d", l.Len(), l.First(), l.End())
	}

	for _, n := range []int{l.First(), l.End() - 1} {
		if got := l.At(n).Text; got != fmt.Sprint(n) {
			t.Errorf("line %d is %q", n, got)
		}
	}

	long := strings.Repeat("é", 1<<20)
	for range 9_000 {
		l.Add(live.Line{Text: long})
	}

	kept := 0
	for n := l.First(); n < l.End(); n++ {
		kept += len(l.At(n).Text)
	}

	if kept > 40<<20 || kept < 20<<20 {
		t.Errorf("%d bytes of long lines are kept", kept)
	}

	if last := l.At(l.End() - 1).Text; !strings.HasSuffix(last, " (cut)") || strings.ContainsRune(last, '\uFFFD') {
		t.Errorf("a long line ends with %q", last[len(last)-12:])
	}
}

// Panes draw text in cells, where escape sequences would be visible and a progress bar would be one long line.
func TestLogShowsWhatATerminalWould(t *testing.T) {
	var l live.Log
	for printed, want := range map[string]string{
		"\x1b[32mgreen\x1b[0m text":                      "green text",
		"\x1b[2K\x1b[1Ginstalling":                       "installing",
		"progress 10%\rprogress 50%\rprogress 100%":      "progress 100%",
		strings.Repeat("progress 10%\r", 1000) + "ended": "ended",
	} {
		l.Add(live.Line{Text: printed})
		if got := l.At(l.End() - 1).Text; got != want {
			t.Errorf("%.40q is shown as %.40q, want %q", printed, got, want)
		}
	}
}

func TestPassed(t *testing.T) {
	db := func(ip string) manager.Import {
		return manager.Import{
			Prefix: "db",
			Path:   "/b/db",
			Vars:   []model.Variable{{Name: "db.ip", Value: model.Text(ip)}},
		}
	}

	scan := func(imports ...manager.Import) []manager.Status {
		return []manager.Status{{Path: "/a/web", Imports: imports}, {Path: "/b/db"}}
	}
	here := live.Delivery{From: "/b/db", To: "/a/web", Prefix: "db"}

	gone := here
	gone.Gone = true
	for _, tt := range []struct {
		name          string
		before, after []manager.Status
		want          []live.Delivery
	}{
		{"the first look", nil, scan(db("1")), nil},
		{"nothing new", scan(db("1")), scan(db("1")), nil},
		{"an export arrives", scan(), scan(db("1")), []live.Delivery{here}},
		{"it has another value", scan(db("1")), scan(db("2")), []live.Delivery{here}},
		{"it is taken back", scan(db("1")), scan(), []live.Delivery{gone}},
		{"a new importer", scan()[1:], scan(db("1")), []live.Delivery{here}},
	} {
		if got := live.Deliveries(tt.before, tt.after); !reflect.DeepEqual(got, tt.want) {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
}

// Published ports are preferred to the address of the machine, because containers may not be reachable otherwise.
func TestServed(t *testing.T) {
	web := &model.Component{Name: "web", Exports: []model.Variable{
		{Name: "web.ip"},
		{Name: "web.port", Value: model.Text("80")},
		{Name: "web.adminPort", Value: model.Text("81")},
		{Name: "web.portal", Value: model.Text("yes")},
	}}

	vm := &model.Component{Name: "vm", Installer: model.Ref{Name: model.MachineInstaller}}
	graph := model.NewGraph([]*model.Component{vm, web}, nil)
	v := &live.View{
		Real: true,
		App: &model.Application{
			Graph: graph,
			Instances: []*model.Instance{
				{Name: "m", Component: "vm", Children: []*model.Instance{{Name: "w", Component: "web"}}},
			},
		},
		Statuses: []manager.Status{
			{Path: "/m", Component: "vm", Machine: true, Address: "10.0.0.1"},
			{Path: "/m/w", Component: "web"},
		},
	}

	want := []string{"10.0.0.1:81", "10.0.0.1:80"}
	for _, path := range []string{"/m/w", "/m"} {
		if got := v.Served(path); !reflect.DeepEqual(got, want) {
			t.Errorf("%s serves %v, want %v", path, got, want)
		}
	}

	v.Machines = map[string]live.Machine{"/m": {Ports: []live.Port{{Inner: 80, Outer: "127.0.0.1:32768"}}}}

	if got, want := v.Served("/m/w"), []string{"10.0.0.1:81", "127.0.0.1:32768"}; !reflect.DeepEqual(got, want) {
		t.Errorf("published: %v, want %v", got, want)
	}

	v.Real = false

	if got := v.Served("/m/w"); got != nil {
		t.Errorf("pretended recipes serve %v", got)
	}

	if (*live.View)(nil).Served("/m") != nil || v.MachineOf("/mw") != "" || v.MachineOf("/m/w/x") != "/m" {
		t.Error("a place that is not there serves something, or stands on a machine")
	}
}

func TestLastErrorIsTheLineAfterTheFrames(t *testing.T) {
	var log live.Log
	for _, text := range []string{
		"Traceback (most recent call last):",
		`  File "/app/app.py", line 1, in <module>`,
		"    import yaml",
		"ModuleNotFoundError: No module named 'yaml'",
		"waiting for a change",
	} {
		log.Add(live.Line{Path: "/web", Source: "run", Text: text})
	}

	if got, want := log.LastError("/web"), "ModuleNotFoundError: No module named 'yaml'"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := log.LastError("/db"); got != "" {
		t.Errorf("another instance has the error %q", got)
	}
}
