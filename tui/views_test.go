package tui_test

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/tuitest"
)

// Each view on the path from design to deployment names the next step, and the keys for help and for quitting, whatever
// the size of the application and of the terminal. With -png, the test paints each view in both themes.
func TestEveryViewShowsTheWayOn(t *testing.T) {
	t.Parallel()

	type application struct {
		services int
		sit      func(t testing.TB, w, h int) *driver
		database string
	}
	applications := []application{
		{8, sitAtEight, "/postgresql/postgresql"},
		{3, sitAtThree, "/back/mysql"},
		{25, sitAtTwentyFive, "/ordersdb/ordersdb"},
	}

	for _, app := range seed.Sample(applications, 3) {
		for _, size := range [][2]int{{80, 24}, {160, 50}} {
			name := fmt.Sprintf("%d-services-%dx%d", app.services, size[0], size[1])
			t.Run(name, func(t *testing.T) {
				p := sitInLabAt(t, app.sit(t, size[0], size[1]).dir, size[0], size[1])
				p.foresees = func(context.Context, string) (live.Preflight, error) { return looks(), nil }
				view := func(view string, texts ...string) {
					t.Helper()
					p.See(texts...)
					p.paintBothThemes(name + "-" + view)
				}

				p.Keys("ctrl+k", "1", "tab")
				view("1-design", "F5 simulate or run", "? help", "q quit")

				p.Keys("f5")
				view("2-choice", "Simulate it")

				p.Keys("s")
				p.WaitRest()
				view("3-simulation", "F5 run in containers", "t stop", "? help", "q quit")

				p.choose(app.database)
				p.Keys("t")
				p.WaitRest()
				view("4-services", "stopped", "s start", "? help", "q quit")

				p.Keys("ctrl+k", "t")
				view("5-failure", "stopped", "w why", "? help", "q quit")

				p.Keys("w")
				view("6-why", "is stopped")

				p.Keys("esc", "W")
				view("7-weak-points", "If this fails", "? help")

				p.Keys("esc", "3")
				view("8-deploy", "[3 Deploy]", "? help", "q quit")

				p.Keys("1", "ctrl+t")
				view("9-text", "^T diagram", "F1 help", "^Q quit")
			})
		}
	}
}

// paintBothThemes saves images of the screen on a light and on a dark terminal if -png is set.
func (p *driver) paintBothThemes(name string) {
	p.t.Helper()

	if *pictures == "" {
		return
	}

	p.Background(false)
	if err := tuitest.PNG(p.Grid(), tuitest.Light, filepath.Join(*pictures, name+"-light.png")); err != nil {
		p.t.Fatal(err)
	}

	p.Background(true)
	p.frame(name + "-dark")
}
