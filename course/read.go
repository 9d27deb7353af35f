package course

import (
	"errors"
	"io/fs"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/samples"
	"github.com/roboconf/workbench/simulator/scenario"
)

// Error is a mistake in the files of an exercise.
type Error struct {
	File    string
	Line    int // starts at 1; 0 for the whole file
	Message i18n.Text
}

// Error returns file:line and the message.
func (e *Error) Error() string { return e.Words().String() }

// Words returns the error message as a translatable text.
func (e *Error) Words() i18n.Text {
	if e.Line == 0 {
		return i18n.Textf("%s: %s", e.File, e.Message)
	}
	return i18n.Textf("%s:%d: %s", e.File, e.Line, e.Message)
}

// errorList collects errors, so that the author sees all of them at once.
type errorList []error

func (m *errorList) addError(err error) {
	if err != nil {
		*m = append(*m, err)
	}
}

func (m *errorList) add(file string, line int, format i18n.Text, args ...any) {
	*m = append(*m, &Error{file, line, i18n.Textf(format, args...)})
}

func (m errorList) err() error { return errors.Join(m...) }

// languages are the languages of each exercise, with the names of their files.
var languages = []struct {
	lang diag.Language
	file string
}{{diag.English, "en.md"}, {diag.French, "fr.md"}}

// exerciseReader reads the folder of one exercise, and collects the mistakes in it.
type exerciseReader struct {
	errorList
	earlier     []*Exercise // earlier exercises of the course
	folder      fs.FS
	errorPrefix string // the prefix of file names in errors
	*Exercise

	packages []string // the packages to add to the initial project
	practice bool     // whether the initial project gets the practice environment
}

// readExercise reads the folder of an exercise. The returned exercise is never nil, but lacks the parts that are
// invalid.
func readExercise(errorPrefix, name string, folder fs.FS, earlier []*Exercise) (*Exercise, error) {
	r := &exerciseReader{
		earlier:     earlier,
		folder:      folder,
		errorPrefix: errorPrefix,
		Exercise:    &Exercise{Name: name, Texts: map[diag.Language]Text{}},
	}

	for _, l := range languages {
		if text, ok := r.readRequired(l.file, "the text in this language"); ok {
			r.Texts[l.lang] = r.parseText(l.file, text)
		}
	}

	if text, ok := r.readRequired(definitionFile, "the checks, one per line"); ok {
		r.parseDefinition(text)
	}

	r.readProjects()

	if text, _, err := textfile.Read(folder, "solution.story"); err == nil {
		var problem error
		r.Story, problem = scenario.Parse(errorPrefix+"solution.story", text)
		r.addError(problem)
	}

	return r.Exercise, r.err()
}

// readRequired returns the text of a required file. If the file cannot be read, it records an error that mentions
// purpose, and returns false.
func (r *exerciseReader) readRequired(file string, purpose i18n.Text) (string, bool) {
	text, _, err := textfile.Read(r.folder, file)
	if err != nil {
		r.add(r.errorPrefix+file, 0, "this file is missing, or cannot be read: %s", purpose)
		return "", false
	}
	return strings.ReplaceAll(strings.TrimPrefix(text, "\uFEFF"), "\r\n", "\n"), true
}

// The headings in the texts of exercises.
const (
	hintHeading  = "## Hint"
	afterHeading = "## Solved"
)

// parseText splits the Markdown text of an exercise into its title, task, hints and closing text, and records any
// mistakes.
func (r *exerciseReader) parseText(file, text string) (t Text) {
	into := &t.Body
	hints := 0
	after := false
	for i, line := range strings.Split(text, "\n") {
		switch {
		case i == 0 && strings.HasPrefix(line, "# "):
			t.Title = strings.TrimSpace(line[2:])
		case i == 0:
			r.add(r.errorPrefix+file, 1, "begin with the title: # What is a component?")
		case line == hintHeading && hints < Hints:
			into = &t.Hints[hints]
			hints++
		case line == hintHeading:
			r.add(r.errorPrefix+file, i+1, "too many hints: write %d, each with more help than the one before", Hints)
		case line == afterHeading:
			into = &t.After
			after = true
		case strings.HasPrefix(line, "## "):
			r.add(r.errorPrefix+file, i+1, "the only headings are %q and %q, in every language",
				hintHeading, afterHeading)
		default:
			*into += line + "\n"
		}
	}

	if hints < Hints {
		r.add(r.errorPrefix+file,
			0, "there are %d hints instead of %d: begin each with %q, from a small tip to almost the "+
				"solution", hints, Hints, hintHeading)
	}

	if !after {
		r.add(r.errorPrefix+file, 0, "add a last part with the heading %q: it is shown when the exercise is solved",
			afterHeading)
	}

	t.Body = strings.TrimSpace(t.Body)
	t.After = strings.TrimSpace(t.After)

	for i := range t.Hints {
		t.Hints[i] = strings.TrimSpace(t.Hints[i])
	}

	if t.Body == "" {
		r.add(r.errorPrefix+file, 0, "describe the task below the title")
	}

	return t
}

// parseDefinition parses the definition file, which states the checks, the steps and the initial project.
func (r *exerciseReader) parseDefinition(text string) {
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		if err := r.parseLine(strings.TrimSpace(line)); err != nil {
			r.add(r.errorPrefix+definitionFile, i+1, "%v", err)
		}
	}

	if len(r.Checks) == 0 {
		r.add(r.errorPrefix+definitionFile, 0, "there are no checks: add at least one, one per line")
	}

	for _, c := range r.allChecks() {
		if c.form.needs == needsRealRun && !r.Engine {
			r.add(r.errorPrefix+definitionFile, 0, "%q is never true in a simulation: add the line %q",
				c.Line, needsEngineLine)
		}
	}
}

const needsEngineLine = "needs an engine"

// parseLine parses one line of the definition into the exercise.
func (r *exerciseReader) parseLine(line string) (err error) {
	var rest string
	begins := func(prefix string) (does bool) {
		rest, does = strings.CutPrefix(line, prefix+" ")
		rest = strings.TrimSpace(rest)
		return does
	}

	switch {
	case line == "":

	case begins("step") && strings.Contains(rest, ":"):
		return r.parseStep(rest)

	case begins("step") && strings.Contains(rest, " shows "):
		return r.parseCue(rest)

	case line == "solution is a release":
		r.Release = true

	case line == needsEngineLine:
		r.Engine = true

	case line == "has a practice destination":
		r.Engine = true
		r.practice = true

	case begins("page at"):
		if _, err := url.ParseRequestURI(rest); err != nil || !strings.HasPrefix(rest, "/") {
			return i18n.Errorf("%q is not the path of a page: write one such as /menu", rest)
		}
		r.Page = rest

	case begins("cursor at"):
		return r.parseCursor(rest)

	case begins("start adds"):
		r.packages = append(r.packages, rest)
		return vendorPackage(Project{}, rest)

	case begins("solution adds"):
		r.Added = append(r.Added, rest)
		return vendorPackage(Project{}, rest)

	case begins("from"):
		r.Start, err = r.baseProject(rest)

	default:
		var c Check
		if c, err = ParseCheck(line); err == nil {
			r.Checks = append(r.Checks, c)
		}
	}

	return err
}

// parseCursor parses the place in a line such as "cursor at graph/main.graph:5".
func (r *exerciseReader) parseCursor(place string) error {
	file, number, _ := strings.Cut(place, ":")
	line, err := strconv.Atoi(number)
	if err != nil || line < 1 || !fs.ValidPath(file) {
		return i18n.Errorf("%q is not a place in a file: write one such as graph/main.graph:5", place)
	}

	r.Cursor = Place{file, line}
	return nil
}

// baseProject returns the project that a "from" line names: the solution of an earlier exercise, or a sample.
func (r *exerciseReader) baseProject(name string) (Project, error) {
	for _, e := range r.earlier {
		if e.Name == name {
			return maps.Clone(e.Solution), nil
		}
	}

	s, err := samples.Find(name)
	if err != nil {
		return nil, i18n.Errorf("no previous exercise has this name, and %w", err)
	}

	return readAllFiles("", s.FS)
}

// readProjects reads the folders start and solution. The files in start override the base project, and the files in
// solution override the initial project.
func (r *exerciseReader) readProjects() {
	if r.Start == nil {
		r.Start = Project{}
	}

	for _, name := range []string{"start", "solution"} {
		if name == "solution" {
			r.completeStart()
			r.Solution = maps.Clone(r.Start)
		}

		folder, err := fs.Sub(r.folder, name)
		if err != nil {
			r.addError(err)
			continue
		}

		if _, err := fs.Stat(folder, "."); err != nil {
			continue // both folders are optional
		}

		files, err := readAllFiles(r.errorPrefix+name+"/", folder)
		r.addError(err)

		if name == "start" {
			maps.Copy(r.Start, files)
			continue
		}

		maps.Copy(r.Solution, files)
		r.Changed = slices.Sorted(maps.Keys(files))
	}

	for _, name := range r.Added {
		// parseDefinition has reported an unknown package, and check reports a bad lock file
		_ = vendorPackage(r.Solution, name)
	}

	if len(r.Start) == 0 {
		r.add(r.errorPrefix+"start", 0,
			"the project is missing: put an application there, or write \"from lamp\" in %s",
			definitionFile)
	}
}

// completeStart adds the packages and the practice environment that the definition requests to the initial project.
func (r *exerciseReader) completeStart() {
	if len(r.Start) == 0 {
		return
	}

	for _, name := range r.packages {
		_ = vendorPackage(r.Start, name) // errors are reported elsewhere, as for the solution
	}

	if r.practice {
		addPracticeEnvironment(r.Start)
	}
}

// The maximum size of the folder of an exercise.
const (
	maxFiles = 2000
	maxBytes = 16 << 20
)

// readAllFiles reads all files below a folder. errorPrefix is put before their names in errors.
func readAllFiles(errorPrefix string, folder fs.FS) (Project, error) {
	files := Project{}
	bytes := 0
	err := fs.WalkDir(folder, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if !d.Type().IsRegular() {
			return &Error{errorPrefix + name, 0, "this is not a regular file: replace it by the file itself"}
		}

		text, err := fs.ReadFile(folder, name)
		if err != nil {
			return err
		}

		files[name] = string(text)
		bytes += len(text)
		if bytes > maxBytes || len(files) > maxFiles {
			return &Error{
				errorPrefix + name,
				0, i18n.Textf("an exercise has at most %d files and %d MiB", maxFiles, maxBytes>>20),
			}
		}

		return nil
	})

	return files, err
}
