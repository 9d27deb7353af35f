package tui_test

import (
	"context"
	"testing"

	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/live"
)

func TestReopenedLabSaysThatItIsBehind(t *testing.T) {
	p := returnTo(t, func(p *labour) []tui.Deployment {
		return []tui.Deployment{{Lab: p.bench(), Attach: func(ctx context.Context) (live.Lab, error) {
			lab, err := runningLab(nil)(p)[0].Attach(ctx)
			p.lab.Outdated = []string{"/app1/tomcat"}
			return lab, err
		}}}
	})

	p.See("LAB is behind", "Shift+F4 reloads", "the lab is behind your files; Shift+F4 brings it up to date")
	p.Miss("live reload")
	if p.lab.Reloads != 0 {
		t.Error("looking has reloaded the lab")
	}

	p.Keys("shift+f4")
	p.See("LAB live reload", "applied 1 step")
	p.Miss("behind")
}
