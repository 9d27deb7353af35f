package tui_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/workflow/move"
)

// recordedMove is a move that only succeeds with LeaveBehind.
type recordedMove struct{ isOpen, isFinished bool }

func (m *recordedMove) Preview() []i18n.Text { return []i18n.Text{i18n.Raw("the four steps")} }

func (m *recordedMove) Run(_ context.Context, o move.Options) ([]i18n.Text, error) {
	o.Begins(move.Check)
	m.isOpen = !o.LeaveBehind
	m.isFinished = o.LeaveBehind

	if !o.LeaveBehind {
		return nil, api.ErrLosesData.With("losses", "the mounted path /srv/cache")
	}

	return []i18n.Text{i18n.Raw("shop.example.org  A  203.0.113.7")}, nil
}

func (m *recordedMove) Undo(context.Context, move.Options) ([]i18n.Text, error) {
	m.isOpen = false
	return []i18n.Text{i18n.Raw("back at the old place")}, nil
}

// beginMove selects an environment on one server, and confirms its move to a cloud.
func beginMove(t *testing.T) (*labour, *recordedMove) {
	t.Helper()

	m := &recordedMove{}
	var dir string

	p, _ := withCloud(t, 80, 24, diag.English, func(p *labour, opened string) {
		dir = opened
		p.moves = tui.Moves{
			Begin: func(app setup.Application, name string, d setup.Draft) (move.Job, error) {
				_, err := app.PlanMove(name, d)
				return m, err
			},
			Continue: func(setup.Application, string) (move.Job, error) {
				if !m.isOpen {
					return nil, nil
				}
				return m, nil
			},
		}
	})

	for name, text := range map[string]string{
		"environments": "target = prod\none-server = true\n",
		"targets":      "handler = embedded\nembedded.ip = me@old.example.org\n",
	} {
		folder := filepath.Join(dir, ".roboconf", name)
		if err := os.MkdirAll(folder, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(folder, "prod.properties"), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	p.Keys("ctrl+k", "3", "end", "up", "m")
	p.See("Move prod to", "Another server, over SSH", "Kubernetes")
	p.Miss("container engine")

	p.Type("ec2\n")
	p.See("Region", "Show the steps of the move")
	p.Miss("Domain", "Expires")

	p.Keys("enter")
	p.See("Move prod?", "the four steps")
	if m.isOpen {
		t.Fatal("the move has begun without a confirmation")
	}

	p.Type("prod\n")
	p.See("Move prod without them?", "/srv/cache")

	return p, m
}

func TestOneKeyMovesAnEnvironment(t *testing.T) {
	p, m := beginMove(t)

	p.Type("prod\n")
	p.See("Done: moving prod", "shop.example.org A 203.0.113.7")

	if !m.isFinished {
		t.Error("the move has not finished")
	}
}

func TestTheSameKeyUndoesAnUnfinishedMove(t *testing.T) {
	p, m := beginMove(t)

	p.Keys("esc", "m")
	p.See("The move of prod is not finished", "Continue the move")
	p.Keys("u")
	p.See("back at the old place")

	if m.isOpen || m.isFinished {
		t.Errorf("the move is %+v", *m)
	}
}
