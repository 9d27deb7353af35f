// Package course implements interactive exercises.
package course

import (
	"embed"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/page"
	"github.com/roboconf/workbench/simulator/scenario"
)

//go:embed all:exercises
var embeddedExercises embed.FS

// Project contains the files of an application by name. It is also a file system.
type Project = page.Folder

// Exercise is one exercise. It is immutable.
type Exercise struct {
	// Name is the name of its folder, such as "01-component".
	Name string
	// Texts contains the texts by language.
	Texts map[diag.Language]Text
	// Checks are the conditions that must all be met at the same time.
	Checks []Check
	// Steps are the conditions that show which items of the task are done, in order. It is nil if the exercise defines
	// none.
	Steps []Step
	// Cues are the panes that the items of the task refer to, in order.
	Cues []Cue
	// Cursor is the place where the student begins to write. It is the zero value if the exercise names none.
	Cursor Place
	// Page is the path of the web page that is requested from a real run. It is empty for the home page.
	Page string
	// Start is the initial project. Solution is the complete solved project.
	Start, Solution Project
	// Changed are the files that the solution changes or adds, sorted.
	Changed []string
	// Added are the built-in packages that the solution adds.
	Added []string
	// Release is set if the solution is rolled out over the running initial project. Story then begins with that
	// rollout.
	Release bool
	// Engine is set if the exercise runs containers, so that it needs Docker or Podman.
	Engine bool
	// Story contains the steps that the solution performs in a run. It is nil if none are needed.
	Story *scenario.Story
}

// Place is a line of a file of the model. The first line is 1.
type Place struct {
	File string
	Line int
}

// Text is the text of an exercise in one language, in Markdown except for the title.
type Text struct {
	Title, Body string
	// Hints are the hints, each of which gives more help than the previous one.
	Hints [Hints]string
	// After is shown when the exercise is solved.
	After string
}

// Hints is the number of hints of each exercise.
const Hints = 3

// In returns the text of the exercise in the given language.
func (e *Exercise) In(lang diag.Language) Text { return e.Texts[lang] }

// Course is a list of exercises.
type Course struct {
	// Name identifies the course in the saved progress; "" for the built-in course.
	Name      string
	Exercises []*Exercise
}

// Find returns the index of the exercise that word identifies, or -1 if there is none. word can be the full name, the
// name without its number, or the number, starting at 1.
func (c *Course) Find(word string) int {
	for i, e := range c.Exercises {
		number, words, _ := strings.Cut(e.Name, "-")
		if word == e.Name || word == words || word == fmt.Sprint(i+1) || word == number {
			return i
		}
	}
	return -1
}

// Builtin returns the built-in course.
func Builtin() *Course {
	c, err := readBuiltinCourse()
	if err != nil {
		panic("course: " + err.Error()) // a test reads it, so this cannot fail
	}
	return c
}

func readBuiltinCourse() (*Course, error) {
	folder, err := fs.Sub(embeddedExercises, "exercises")
	if err != nil {
		return nil, err
	}
	return Read("", folder)
}

// definitionFile is the name of the file that defines an exercise.
const definitionFile = "exercise"

// Read reads a folder that contains one exercise, or one subfolder per exercise, sorted by name. The returned error
// joins an *Error for each mistake.
func Read(name string, folder fs.FS) (*Course, error) {
	c := &Course{Name: name}

	if _, err := fs.Stat(folder, definitionFile); err == nil {
		e, err := readExercise("", path.Base(name), folder, nil)
		c.Exercises = []*Exercise{e}
		return c, err
	}

	entries, err := fs.ReadDir(folder, ".")
	if err != nil {
		return nil, i18n.Errorf("find exercises: %w", err)
	}

	var problems errorList
	for _, entry := range entries {
		if _, err := fs.Stat(folder, entry.Name()+"/"+definitionFile); err != nil || !entry.IsDir() {
			continue
		}

		below, err := fs.Sub(folder, entry.Name())
		if err != nil {
			return nil, err
		}

		e, err := readExercise(entry.Name()+"/", entry.Name(), below, c.Exercises)
		problems.addError(err)
		c.Exercises = append(c.Exercises, e)
	}

	if len(c.Exercises) == 0 {
		return nil, i18n.Errorf("no exercise found: the folder of an exercise contains a file %q",
			definitionFile)
	}

	return c, problems.err()
}
