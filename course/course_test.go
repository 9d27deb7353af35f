package course

import (
	"testing"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// each runs a subtest for each built-in exercise.
func each(t *testing.T, do func(t *testing.T, e *Exercise)) {
	t.Helper()

	c, err := readBuiltinCourse()
	if err != nil {
		t.Fatal(err)
	}

	for _, e := range c.Exercises {
		t.Run(e.Name, func(t *testing.T) { do(t, e) })
	}
}

// For several seeds, the initial project of each exercise fails the checks and the solution passes them.
func TestExercisesCanBeSolved(t *testing.T) {
	each(t, func(t *testing.T, e *Exercise) {
		if err := e.Prove(diag.English); err != nil {
			t.Error(err)
		}
	})
}

// Solutions are examples, so they have no problems of any level.
func TestSolutionsHaveNoFinding(t *testing.T) {
	each(t, func(t *testing.T, e *Exercise) {
		_, problems := check.Dir(Model(e.Solution), load.Options{})
		for _, p := range problems {
			t.Error(p)
		}
	})
}

// Task, hints and conclusion exist in both languages, and differ.
func TestExercisesSpeakBothLanguages(t *testing.T) {
	each(t, func(t *testing.T, e *Exercise) {
		en := e.In(diag.English)
		fr := e.In(diag.French)
		if en.Title == "" || fr.Title == "" || en.Body == fr.Body ||
			en.After == fr.After || en.After == "" || fr.After == "" {
			t.Errorf("a text is missing, or not translated: %q, %q", en.Title, fr.Title)
		}

		for i := range Hints {
			if en.Hints[i] == "" || fr.Hints[i] == "" {
				t.Errorf("hint %d is empty in a language", i+1)
			}
		}

		for _, c := range e.Checks {
			if c.In(diag.English) == c.In(diag.French) {
				t.Errorf("%q is said alike in both languages", c.Line)
			}
		}
	})
}
