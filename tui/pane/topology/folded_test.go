package topology

import (
	"reflect"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/pane"
)

// foldedRun shows the services of lamp, whose second guest book is unresolved, and selects Tomcat.
func foldedRun(t *testing.T) *driver {
	d := drive(t, 70, 20)
	d.keys("esc")

	v := running(d.p.app)
	for i, s := range v.Statuses {
		if s.Path == "/app2/tomcat/guestbook" {
			v.Statuses[i].State = lifecycle.Unresolved
		}
	}

	d.send(pane.Running{View: v}, pane.Selected{Instance: "/app1"})
	return d
}

// expect checks that the screen has texts, and lacks those that begin with a minus.
func (d *driver) expect(texts ...string) {
	d.t.Helper()
	for _, text := range texts {
		if rest, not := strings.CutPrefix(text, "-"); strings.Contains(d.screen(), rest) == not {
			d.t.Errorf("want %q in\n%s", text, d.screen())
		}
	}
}

func TestAServiceUnfolds(t *testing.T) {
	d := foldedRun(t)
	d.expect("users", "tomcat ×2 ●◇", ":3306", "◇ unresolved ×1", "1/2 unresolved", "-guestbook")
	d.keys("enter")
	d.expect("app1", "app2", "guestbook", "-front")
	d.send(pane.Selected{Instance: "/back"})
	d.expect("mysql", "-app1")
	d.keys("esc f")
	d.expect("tomcat ×2", "-haproxy")
	d.keys("esc / state:unres enter")
	d.expect("tomcat ×2", "-mysql ●")
}

func TestOnlyAQuickSecondClickUnfolds(t *testing.T) {
	d := foldedRun(t)
	now := time.Unix(1, 0)
	d.p.SetClock(func() time.Time { return now })
	for _, pause := range []time.Duration{0, time.Second, time.Millisecond} {
		d.expect("tomcat ×2")
		now = now.Add(pause)
		at := d.p.selectedCorner()
		click := tea.Mouse{X: at.X - d.p.scroll.X, Y: at.Y - d.p.scroll.Y, Button: tea.MouseLeft}
		d.send(tea.MouseClickMsg(click), tea.MouseReleaseMsg(click))
	}

	d.expect("app1")
}

func TestKeysOfInstancesOnAService(t *testing.T) {
	d := foldedRun(t)
	d.keys("w")
	if d.out[0] != (pane.Explain{Path: "/app2/tomcat/guestbook"}) {
		t.Errorf("w: %+v", d.out)
	}

	d.keys("t")

	stop := func(path string) manager.Op { return manager.Request{Path: path, State: lifecycle.DeployedStopped} }
	all := []manager.Op{stop("/app1/tomcat"), stop("/app2/tomcat")}
	if !reflect.DeepEqual(d.out[0], pane.OperateAll{Ops: all}) {
		t.Errorf("two copies: %+v", d.out)
	}

	d.keys("down t")
	if !reflect.DeepEqual(d.out[0], pane.Operate{Op: stop("/back/mysql")}) {
		t.Errorf("one copy: %+v", d.out)
	}
}

func TestAMarkMovesNothing(t *testing.T) {
	d := foldedRun(t)
	d.screen()

	before := d.p.pic.Boxes[d.p.selectedBox()].Rect
	d.send(pane.Marks{"tomcat": {Text: "it may break"}})
	d.expect("●◇ ", " △ ┃", "△ it may break", "△ weak point")
	if d.p.pic.Boxes[d.p.selectedBox()].Rect != before {
		t.Error("the box has changed")
	}
}

func TestAMissingImportIsInTheBox(t *testing.T) {
	d := drive(t, 70, 20)
	app := *d.p.app
	app.Instances = app.Instances[:3]
	d.p.SetModel(&app)
	d.keys("esc tab tab")
	d.expect("tomcat ×2 ?MySQL", "no service gives it MySQL")
}

func TestOneFailureAmongThousandsIsShown(t *testing.T) {
	list := make([]manager.Status, 3000)
	list[1234].State = lifecycle.Problem
	if got := sampleStatuses(list, 5); len(got) != 5 ||
		got[4].State != lifecycle.Problem || got[3].State == lifecycle.Problem {
		t.Errorf("%+v", got)
	}
}

// Such a job may restore a backup.
func TestAStartLeavesTheJobsOnAServiceAlone(t *testing.T) {
	d := foldedRun(t)
	v := running(d.p.app)
	for i, s := range v.Statuses {
		if strings.HasPrefix(s.Path, "/app1/") {
			v.Statuses[i].State = lifecycle.DeployedStopped
			v.Statuses[i].Job = s.Component == "GuestBook"
		}
	}

	d.send(pane.Running{View: v})
	want := pane.Operate{Op: manager.Request{Path: "/app1/tomcat", State: lifecycle.DeployedStarted}}
	d.keys("s")
	if !reflect.DeepEqual(d.out[0], want) {
		t.Errorf("%+v", d.out)
	}
}
