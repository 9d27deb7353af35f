package tui

import (
	"errors"

	"github.com/roboconf/workbench/course"
)

// learning turns the open application into the work on an exercise.
func learning(d *desk) {
	full := func(*course.Exercise) (string, error) { return "", errors.New("the disk is full") }
	d.m.cfg.Course = &Course{Course: course.Builtin(), Open: full, Reset: full, Back: full}
	d.m.lessons.state.indexes[d.m.ws] = 2
	d.m.showApplication(d.m.ws)
	d.Resize(200, 50) // wide enough for the topology beside the text
}
