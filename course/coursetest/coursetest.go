// Package coursetest derives the keystrokes that solve an exercise from the text of the exercise.
package coursetest

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
)

// Kind is the kind of an instruction.
type Kind uint8

// The kinds.
const (
	Press Kind = iota // press a key, in the notation of Bubble Tea
	Type
	Open  // open a file with ^O
	Paste // replace the text of the open file
	Wait  // wait until the run has done what was asked
	See   // expect a text on the screen
)

// Instruction is one thing that a student does.
type Instruction struct {
	Kind Kind
	Text string
}

// instructionPattern matches a key, a text in backquotes, or the word "wait".
var instructionPattern = regexp.MustCompile("(Shift\\+|Maj\\+)?F[0-9]+|\\^[A-Z]|Enter|Entrée|↓|([Tt]ype |[Tt]apez )?`[^`]+`|" +
	"[Ww]ait|[Aa]ttendez")

// Solution returns the instructions in the last hint, or in the task if that hint has none. The instructions start at
// the first F5 or ^K in the text. A file of the solution is written at the point where the text names it. Unless the
// exercise is a release, needs an engine or adds packages, all changed files are also written first.
func Solution(e *course.Exercise, lang diag.Language) []Instruction {
	var words []string
	for _, text := range []string{e.In(lang).Body, e.In(lang).Hints[course.Hints-1]} {
		if at := regexp.MustCompile(`F5,|\^K`).FindStringIndex(text); at != nil {
			words = instructionPattern.FindAllString(text[at[0]:], -1)
		}
	}

	write := func(file string) []Instruction {
		return []Instruction{
			{Open, strings.TrimPrefix(file, "roboconf/")},
			{Paste, locale.File(lang, e.Solution[file])},
		}
	}

	var all []Instruction
	if !e.Release && !e.Engine && e.Added == nil {
		for _, file := range e.Changed {
			all = append(all, write(file)...)
		}
	}

	for _, word := range words {
		if at := slices.IndexFunc(e.Changed,
			func(file string) bool { return "`"+path.Base(file)+"`" == word }); at >= 0 {
			all = append(all, write(e.Changed[at])...)
		} else {
			all = append(all, instructionOf(word)...)
		}
	}

	return all
}

// instructionOf converts a match of instructionPattern into instructions. A quoted name results in none.
func instructionOf(word string) []Instruction {
	verb, quoted, isQuoted := strings.Cut(strings.TrimSuffix(word, "`"), "`")
	switch {
	case isQuoted && verb != "":
		return []Instruction{{Type, quoted}}
	case isQuoted && len(quoted) == 1:
		return press(quoted)
	case isQuoted: // a name
		return nil
	case strings.EqualFold(word, "wait") || strings.EqualFold(word, "attendez"):
		return []Instruction{{Kind: Wait}}
	}

	return press(strings.ToLower(strings.NewReplacer("^", "ctrl+", "Maj", "shift", "Entrée", "enter", "↓", "down").
		Replace(word)))
}

func press(keys ...string) (all []Instruction) {
	for _, key := range keys {
		all = append(all, Instruction{Press, key})
	}
	return all
}

// Mistakes returns instructions that make the typical first mistakes of French students, and then undo them: asking for
// the solution, running a graph with errors, and simulating an exercise that needs containers.
func Mistakes(e *course.Exercise) []Instruction {
	see := func(text string) []Instruction { return []Instruction{{See, text}} }
	all := slices.Concat(
		press("s"), see("d'abord"),
		press("h"), see("Indice 1"), press("home"),
		press("enter"), []Instruction{{Paste, "VM {\n\tinstaler: target\n\tchildren: Wbe;\n"}},
		press("f5"), see("impossible d'exécuter"),
		press("ctrl+k", "j", "r"), see("réinitialisé"),
	)

	if e.Engine {
		all = slices.Concat(all, press("f5", "s"), see("seuls les conteneurs"), press("shift+f5"), see("terminée"))
	}

	return all
}
