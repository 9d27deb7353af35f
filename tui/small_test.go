package tui_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui"
)

// pupil starts the program with an exercise at 80x24.
func pupil(t *testing.T, number int, lang diag.Language) *driver {
	desk := course.Desk{Root: t.TempDir()}
	p := &driver{t: t, dir: desk.Root}
	p.Driver = drive(t, 80, 24, tui.Config{
		Getenv: getenv(), Seed: 1, Language: lang,
		Course: &tui.Course{
			Course: course.Builtin(),
			Open:   desk.Open,
			Reset:  desk.Reset,
			Back:   desk.UndoReset,
			Begin:  number,
		},
	}, &p.m)

	return p
}

// The text of an exercise shows the step to do while another pane has the focus.
func TestExerciseFollowsTheStep(t *testing.T) {
	t.Parallel()

	p := pupil(t, 7, diag.French)
	p.See("Découvrir un cluster", "▸ Appuyez sur F5")
	p.Keys("f5")
	p.WaitRest()
	p.See("▸ Arrêtez coordinator")
	p.command("#", "coordinator")
	p.Keys("t")
	p.WaitRest()
	p.See("▸ Redémarrez-le")
	p.Keys("s")
	p.WaitRest()
	p.See("● Redémarrez-le", "▸ Ajoutez un worker", "travaillent.")
	p.frame("exercise-7-80x24")
}

// When the user leaves the text of any exercise, its first step is in sight.
func TestExercisesShowTheirFirstStep(t *testing.T) {
	t.Parallel()
	for i := range course.Builtin().Exercises {
		p := pupil(t, i+1, diag.French)
		p.Keys("enter")
		p.See("\n ▸ ")
	}
}

// Exercise 13 needs Enter and l in the rules, a prompt that fits its application, and the end of a long line.
func TestRulesAtTheSmallSize(t *testing.T) {
	t.Parallel()

	for lang, want := range map[diag.Language][]string{
		diag.English: {"Enter accept the rule", "l set the load", "? help"},
		diag.French:  {"Entrée accepter la règle", "l régler la charge", "? aide"},
	} {
		p := pupil(t, 13, lang)
		p.command("", "Balancer.measures")
		p.Miss("has.")
		p.See("THAT sess…")
		p.Keys("ctrl+k", "L")
		p.See("has.")
		p.Miss("THAT sess…")
		p.command("", "grow.drl")
		p.Keys("ctrl+a")
		p.Paste(course.Builtin().Exercises[12].Solution["rules.autonomic/grow.drl"])
		p.Keys("f5")
		p.WaitRest()
		p.Keys("ctrl+k", "R")
		p.See(want...)
		p.See("\n ▸ ", "250")
		p.frame("rules-80x24")
		p.Keys("enter")
		p.See(want[1:]...)
		p.Keys("l", "backspace")
		p.See("shared by Server")
	}
}

// A comparison of two moments has its reasons in French.
func TestComparisonInFrench(t *testing.T) {
	p := sit(t, "lamp", 120, 36, inFrench)
	withoutDatabase(p)
	p.WaitRest()
	p.Keys("ctrl+k", "l", "home", "down", "c")
	p.See("diffèrent", "arrêtée : ")
	for _, english := range []string{"succeeded", "waits for", "on request", "its agent"} {
		if strings.Contains(p.Screen(), english) {
			t.Errorf("%q is in English\n%s", english, p.Screen())
		}
	}
}
