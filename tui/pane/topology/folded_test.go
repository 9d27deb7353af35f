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
	"github.com/roboconf/workbench/tui/theme"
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
	if got := sampleStatuses(list, groupByState(list), 5); len(got) != 5 ||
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

func TestAPredictionNeverReplacesTheState(t *testing.T) {
	const prediction = "If its machine were lost: down until you act. F: add a repair rule"

	d := foldedRun(t)
	d.send(pane.Marks{"mysql": {Text: prediction}}, pane.Selected{Instance: "/back"})
	for _, size := range [][2]int{{160, 40}, {80, 17}, {80, 8}, {40, 14}, {30, 5}} {
		d.w, d.h = size[0], size[1]
		_, after, hasState := strings.Cut(d.screen(), "mysql  ● started")
		if hasPrediction := strings.Contains(after, "△ If its machine"); !hasState || (d.w >= 80 && !hasPrediction) {
			t.Errorf("%v:\n%s", size, d.screen())
		}
	}
}

func TestTheLegendHasOnlyTheMarksOnTheScreen(t *testing.T) {
	d := drive(t, 80, 17)
	d.keys("esc")
	d.expect("×2 replicas", "─▸ needs", "-weak point", "-started", "-optional", "-guessed")

	d.send(pane.Running{View: running(d.p.app)}, pane.Marks{"mysql": {}})
	d.expect("● started   △ weak point", "-unresolved")

	d.th = theme.ASCII()
	d.expect("* started   & weak point   x2 replicas   -> needs")
}

func TestStatesMoveNoBox(t *testing.T) {
	d := foldedRun(t)
	for _, size := range [][2]int{{160, 40}, {80, 17}, {60, 8}, {40, 14}} {
		d.w, d.h = size[0], size[1]
		d.screen()

		before := d.p.pic
		for _, state := range []lifecycle.State{lifecycle.NotDeployed, lifecycle.Problem, lifecycle.DeployedStarted} {
			v := running(d.p.app)
			for i := range v.Statuses {
				v.Statuses[i].State = state
			}

			d.send(pane.Running{View: v})
			if d.screen(); d.p.pic != before {
				t.Errorf("%v: %v has changed the layout", size, state)
			}
		}
	}
}

func TestASmallBoxNamesAFailureInPlaceOfItsRole(t *testing.T) {
	d := foldedRun(t)
	d.w, d.h = 70, 6
	d.expect("load balancer", "1/2 unresolved", "-web service")
}

func TestDownFollowsTheArrowsFromLeftToRight(t *testing.T) {
	d := foldedRun(t)
	d.keys("down")
	d.expect("mysql  ● started")
	d.keys("up up")
	d.expect("haproxy  ● started")
}

func TestAFailureOffScreenIsNamed(t *testing.T) {
	d := foldedRun(t)
	d.w, d.h = 50, 3

	v := running(d.p.app)
	v.Statuses[len(v.Statuses)-1].State = lifecycle.Problem
	d.send(pane.Running{View: v}, pane.Selected{Instance: "/front"})
	d.expect("▾ 2 more (✗ mysql)")
}
