package tui_test

import (
	"fmt"
	"testing"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/tui"
)

// study starts the program with the list of exercises. Their folders are temporary.
func study(t *testing.T, w, h int, solved map[string]bool) *driver {
	t.Helper()

	desk := course.Desk{Root: t.TempDir()}
	p := &driver{t: t, dir: desk.Root}
	p.Driver = drive(t, w, h, tui.Config{
		Getenv: getenv(), Seed: 1,
		Course: &tui.Course{
			Course: course.Builtin(),
			Open:   desk.Open,
			Reset:  desk.Reset,
			Back:   desk.UndoReset,
			Solved: solved,
			Choose: true,
		},
	}, &p.m)

	return p
}

// A user reads, solves and resets an exercise with the keyboard alone.
func TestStoryOfAnExercise(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {120, 36}, {160, 50}} {
		t.Run(fmt.Sprintf("%dx%d", size[0], size[1]), func(t *testing.T) {
			kept := map[string]bool{}
			p := study(t, size[0], size[1], kept)
			p.See("Exercises", "What is a component?")
			p.Keys("enter")
			p.See("Exercise 1/", "A component is a type", "1 of 3 done", "VM {") // the task is beside the editor
			p.frame(fmt.Sprintf("learn-1-text-%d", size[0]))
			p.Keys("s")
			p.See("solve the exercise first")
			p.Keys("h", "h", "h", "h")
			p.See("Hint 3", "children: Web;", "all hints are shown")
			p.declaresWeb()
			p.See("3 of 3 done", "Solved")
			p.frame(fmt.Sprintf("learn-2-solved-%d", size[0]))
			if !kept["01-component"] {
				t.Errorf("kept: %v", kept)
			}

			p.beginsAgain()
			p.Keys("n")
			p.See("Exercise 2/")
			p.Keys("a")
			p.See("What is a component?", "solved")
		})
	}
}

// declaresWeb types the solution of the first exercise. The next exercise does not start automatically.
func (p *driver) declaresWeb() {
	p.Keys("enter", "ctrl+home", "down", "down", "end", "enter")
	p.Type("children: Web;")
	p.See("0 of 3 done") // there is an error: a child without a type
	p.Keys("esc", "ctrl+end")
	p.Type("Web {")
	p.Keys("enter")
	p.Type("installer: script;")
	p.Keys("esc", "enter")
	p.Type("}")
}

// beginsAgain resets the exercise, restores the work and shows the solution.
func (p *driver) beginsAgain() {
	p.Keys("ctrl+k", "j", "r")
	p.See("1 of 3 done", "the exercise was reset")
	p.Keys("u")
	p.See("3 of 3 done", "your work is restored")
	p.Keys("s")
	p.See("A solution", "graph/main.graph", "children: Web;")
	p.Keys("esc")
}
