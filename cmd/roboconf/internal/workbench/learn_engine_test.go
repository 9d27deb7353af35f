package workbench

import (
	"testing"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
)

func TestExerciseOfAnotherTerminalKeepsItsContainers(t *testing.T) {
	desk := course.Desk{Root: t.TempDir()}
	lab := &course.Exercise{Name: "lab", Engine: true}
	one := &courseEngine{desk: desk}
	other := &courseEngine{desk: desk}
	for _, e := range []*course.Exercise{lab, lab, {Name: "next"}} {
		if _, err := one.withExerciseLock(desk.Open)(e); err != nil {
			t.Fatal(err)
		}

		own := one.isOpenElsewhere(lab)
		foreign := other.isOpenElsewhere(lab)
		if own || foreign != (e == lab) {
			t.Errorf("with %s open: %v for its terminal, %v for the other", e.Name, own, foreign)
		}
	}
}

func TestOnlyLabAndPracticeEndWithAnExercise(t *testing.T) {
	var f deployment.Record
	f.Source = t.TempDir()
	f.Machines = container.Kind

	for name, want := range map[string]bool{"": true, course.Practice: true, "production": false} {
		f.Environment = name
		if isPractice(f, container.Platform()) != want {
			t.Errorf("%q: %v", name, !want)
		}
	}

	f.Environment = course.Practice

	if isPractice(f, platform.Platform{Remote: true, Containers: true}) {
		t.Error("machines of a cloud would be removed")
	}
}

func TestLastOpenedExerciseIsFound(t *testing.T) {
	desk := course.Desk{Root: t.TempDir()}
	all := []*course.Exercise{{Name: "a"}, {Name: "b"}, {Name: "c"}}
	open := (&courseEngine{desk: desk}).withExerciseLock(desk.Open)
	for _, at := range []int{1, 2, 1} {
		if _, err := open(all[at]); err != nil || lastOpened(desk, all) != at {
			t.Errorf("after %d: %d, %v", at, lastOpened(desk, all), err)
		}
	}
}
