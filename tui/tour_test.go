package tui_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/tui"
)

// newcomer starts the program with the welcome screen.
func newcomer(t *testing.T, w, h int, tour *tui.Tour) (*driver, *tui.Model) {
	p := &driver{t: t}
	var m *tui.Model
	p.Driver = drive(t, w, h, tui.Config{
		Getenv:  getenv(),
		Seed:    1,
		Tour:    tour,
		Samples: []tui.Sample{{Name: "lamp", Title: "A guest book in three tiers"}},
	}, &m)

	return p, m
}

// The tour gives one task at a time, waits until the user continues, and is offered only to new users.
func TestTour(t *testing.T) {
	t.Parallel()

	for _, size := range append([][2]int{{60, 15}}, sizes...) {
		t.Run(fmt.Sprintf("%dx%d", size[0], size[1]), func(t *testing.T) {
			taken := 0
			tour := &tui.Tour{
				Open: func() (string, error) { return lamp(t), nil },
				Take: func() error {
					taken++
					return nil
				},
			}

			p, _ := newcomer(t, size[0], size[1], tour)
			p.See("New here?")
			p.Keys("t")
			p.See("Tour, step 1 of 7", "Each box is a service")
			p.frame(fmt.Sprintf("tour-%dx%d", size[0], size[1]))
			golden.Equal(t, fmt.Sprintf("screens/tour-%dx%d.txt", size[0], size[1]), []byte(p.Screen()))
			p.Miss("done: ^N")
			p.Keys("down")
			p.See("step 1 of 7", "done: ^N") // a completed step stays until the user continues
			p.Keys("ctrl+n", "f5")
			p.Miss("done: ^N")
			p.WaitRest()
			p.See("step 2 of 7", "done")
			p.Keys("ctrl+n", "down", "t")
			p.WaitRest()
			p.See("step 3 of 7", "done")
			p.Keys("ctrl+n", "up", "w")
			p.See("MySQL")
			p.Keys("esc")
			p.See("step 4 of 7", "done")
			p.Keys("ctrl+n", "down", "s")
			p.WaitRest()
			p.See("step 5 of 7", "done")
			p.Keys("ctrl+n", "W", "esc")
			p.See("step 6 of 7", "done", "Diagram")
			p.Keys("ctrl+n")
			p.See("That is the tour", "^N ends the tour")
			p.Keys("ctrl+n")
			p.Miss("Tour, step")
			if taken != 1 {
				t.Errorf("remembered %d times", taken)
			}

			p.See("Samples")
			p.Miss("New here?")
		})
	}
}

// A user can decline the tour. Errors when opening or storing it are shown.
func TestTourIsLeft(t *testing.T) {
	tour := &tui.Tour{
		Open: func() (string, error) { return "", errors.New("start the tour: the disk is full") },
		Take: func() error { return errors.New("write toured: no permission") },
	}

	p, _ := newcomer(t, 80, 24, tour)
	p.Keys("t")
	p.See("the disk is full")
	tour.Open = func() (string, error) { return lamp(t), nil }
	p.Keys("t", "ctrl+k", "0")
	p.See("no permission")
	p.Miss("Tour, step")
	if !tour.Taken {
		t.Error("it is offered again")
	}
}
