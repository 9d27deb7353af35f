package topology

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
)

// heard returns a run in which the guest book of /app1 has imported from the database, or has not yet.
func heard(d *driver, t *trace.Trace, of bool) *live.View {
	v := run(d.p.app)
	v.Trace = t
	for i := range v.Statuses {
		if of && v.Statuses[i].Path == "/app1/tomcat/guestbook" {
			v.Statuses[i].Imports = []manager.Import{{Prefix: "MySQL", Path: "/back/mysql"}}
		}
	}

	return v
}

// changed returns the number of cells that differ between two frames.
func changed(a, b string) int {
	n := 0
	other := []rune(b)
	for i, r := range []rune(a) {
		if other[i] != r {
			n++
		}
	}

	return n
}

// A message moves along the wire from the exporter to the importer, then disappears.
func TestAMessageTravels(t *testing.T) {
	for _, still := range []bool{false, true} {
		d := drive(t, 100, 40)
		story := &trace.Trace{}
		d.p.SetNoAnimations(still)
		d.send(pane.Running{View: heard(d, story, false)})
		quiet := d.screen()
		d.send(pane.Running{View: heard(d, story, true)})

		places := map[string]bool{}
		for n := 0; d.p.Moving(); n++ {
			frame := d.screen()
			if got := changed(quiet, frame); got != 1 {
				t.Fatalf("still %v, frame %d: %d cells changed, want the message alone\n%s", still, n, got, frame)
			}

			places[frame] = true
			d.p.AdvanceAnimation(33 * time.Millisecond)
			if n > 100 {
				t.Fatal("it never arrives")
			}
		}

		if len(places) == 1 != still {
			t.Errorf("still %v: the message was seen in %d places", still, len(places))
		}
		if d.screen() != quiet {
			t.Errorf("still %v: something is left of the message", still)
		}
	}
}

// There is no animation for the difference between two runs, or for messages between boxes that are not shown.
func TestNoMessageWithoutAWay(t *testing.T) {
	d := drive(t, 100, 40)
	d.send(pane.Running{View: heard(d, &trace.Trace{}, false)}, pane.Running{View: heard(d, &trace.Trace{}, true)})
	if d.p.Moving() {
		t.Error("the difference of two runs travels")
	}

	story := &trace.Trace{}
	d.send(pane.Running{View: heard(d, story, true)})
	d.keys("/")

	for _, r := range "haproxy" {
		d.keys(string(r))
	}

	before := d.screen()
	d.send(pane.Running{View: heard(d, story, false)})
	if !d.p.Moving() || strings.TrimSpace(before) != strings.TrimSpace(d.screen()) {
		t.Errorf("a message is drawn without its ends\n%s", d.screen())
	}
}
