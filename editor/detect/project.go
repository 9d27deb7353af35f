package detect

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/textfile"
)

// The Procfile processes that have a special meaning.
const (
	WebProcess     = "web"
	ReleaseProcess = "release"
	WorkerProcess  = "worker"
)

const procfile = packages.Procfile

// Project reads the files that a build will get, and collects findings. After a failure, its methods continue and
// return empty values.
type Project struct {
	Choices
	// Chosen reports whether the user named the Manifest.
	Chosen bool
	// Files holds the sorted paths of the files, with slashes.
	Files []string
	// Processes maps the process names in the Procfile to their commands.
	Processes map[string]string
	// Findings are in the order in which they were made.
	Findings []Finding
	// Apps are the programs among which ChooseApp chose.
	Apps []string
	// OnRead, if it is not nil, is called with each file that Text reads or looks for.
	OnRead func(name string)

	fsys          fs.FS
	textCache     map[string]string
	searchedFiles []string        // the files that Search reads; nil until it is called
	words         map[string]bool // the upper-case words in these files; nil until they are needed
	// implicitVariables are the variables that the code reads without naming them; see Reads.
	implicitVariables []string
	requiredVariables []Variable // see Requires
	err               error

	hasOwnImage     bool
	keepsWeb        bool      // see listsOnlyWorkers
	programFindings []Finding // see AboutProgram
}

// Place is a line of a file of the project.
type Place struct {
	File string
	Line int // starts at 1; 0 stands for the whole file
}

// String returns FILE:LINE.
func (p Place) String() string {
	if p.Line == 0 {
		return p.File
	}
	return fmt.Sprintf("%s:%d", p.File, p.Line)
}

// Finding is something that was assumed or left out, with its fix.
type Finding struct {
	At   Place
	Text i18n.Text
	// Urgent is set if the program is unlikely to work until the user acts.
	Urgent bool
}

// NewProject returns a project that consists of the given files in fsys.
func NewProject(fsys fs.FS, files []string, c Choices) *Project {
	p := &Project{Choices: c, Files: files, Processes: map[string]string{}, fsys: fsys, textCache: map[string]string{}}
	p.Chosen = c.Manifest != ""
	for _, e := range packages.ParseProcfile(p.Text(procfile)) {
		if e.Name != "" {
			p.Processes[e.Name] = e.Command
		}
	}

	return p
}

// Has reports whether the project has a file.
func (p *Project) Has(name string) bool {
	_, ok := slices.BinarySearch(p.Files, name)
	return ok
}

// HasDir reports whether the project has a file below a folder.
func (p *Project) HasDir(dir string) bool {
	at, _ := slices.BinarySearch(p.Files, dir+"/")
	return at < len(p.Files) && strings.HasPrefix(p.Files[at], dir+"/")
}

// First returns the first of the given files that the project has, or "".
func (p *Project) First(names ...string) string {
	if at := slices.IndexFunc(names, p.Has); at >= 0 {
		return names[at]
	}
	return ""
}

// Glob returns the files that match patterns of path.Match, in the order of the patterns.
func (p *Project) Glob(patterns ...string) (names []string) {
	for _, pattern := range patterns {
		prefix := pattern[:strings.IndexAny(pattern+"*", `*?[\`)]
		depth := strings.Count(pattern, "/")
		at, _ := slices.BinarySearch(p.Files, prefix)
		for _, name := range p.Files[at:] {
			if !strings.HasPrefix(name, prefix) {
				break
			}

			if strings.Count(name, "/") == depth {
				if matches, _ := path.Match(pattern, name); matches { // a malformed pattern matches nothing
					names = append(names, name)
				}
			}
		}
	}

	return names
}

// Text returns a file as UTF-8 with LF and without a byte order mark, or "" if the project does not have the file.
func (p *Project) Text(name string) string {
	if p.OnRead != nil {
		p.OnRead(name)
	}

	text, err := p.readText(name)
	if err != nil {
		p.Fail(Place{File: name}, "%v", err)
	}
	return text
}

func (p *Project) readText(name string) (string, error) {
	if text, known := p.textCache[name]; known || !p.Has(name) {
		return text, nil
	}

	text, form, err := textfile.Read(p.fsys, name)
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err
	}

	if err = cmp.Or(err, form.Err()); err != nil {
		return "", err
	}

	p.textCache[name] = strings.TrimPrefix(strings.ReplaceAll(textfile.EndLines(text), "\r\n", "\n"), "\uFEFF")
	return p.textCache[name], nil
}

// Find returns the first line of a file that contains text, or the whole file if there is no such line.
func (p *Project) Find(name, text string) Place {
	return lineAtOffset(name, p.Text(name), strings.Index(p.Text(name), text))
}

// LineAt returns the text of a source line, or "" if at stands for a whole file.
func (p *Project) LineAt(at Place) string {
	n := 0
	for line := range strings.SplitSeq(p.Code(at.File), "\n") {
		n++
		if n == at.Line {
			return line
		}
	}

	return ""
}

func lineAtOffset(name, text string, offset int) Place {
	if offset < 0 {
		return Place{File: name}
	}
	return Place{name, 1 + strings.Count(text[:min(offset, len(text))], "\n")}
}

// Match is a match of Search.
type Match struct {
	At Place
	// Groups holds the whole match, followed by its groups.
	Groups []string
}

// Search reads a limited number of files and bytes, so that a large project does not take longer.
const maxSearchedFiles, maxFileSize, maxSearchedBytes = 600, 128 << 10, 1 << 20

var (
	codeFile = regexp.MustCompile(`\.(py|[cm]?[jt]s|go|java|kt|rb|php|properties|ya?ml|prisma|sh)$|(^|/)\.?env[._-]\w+$|` +
		`^(\.?(example|sample))?\.env$|^(config|ormconfig|database|default)\.json$`)
	// moreSettings matches the files with the settings for a developer's computer, and those of LoopBack.
	moreSettings = regexp.MustCompile(`^((config|settings)[._-](development|dev|local)|datasources)\.json$`)
	// ignoredCode matches tests, examples and third-party code.
	ignoredCode = regexp.MustCompile(`(^|/)(\.[^/]+|node_modules|vendor|venv|site-packages|__tests__|tests?|spec|e2e|testdata|` +
		`docs?|examples?|migrations|static|assets|dist)/|(^|/)(test_|conftest)|[._](test|spec|min)\.\w+$|[._-]lock\.`)
)

// Search returns the matches of a pattern in the program's own code and settings. If suffixes are given, it only
// searches the files whose names end with one of them. Files nearer to the root come first.
func (p *Project) Search(pattern *regexp.Regexp, suffixes ...string) (matches []Match) {
	for _, name := range p.codeFiles() {
		hasSuffix := func(suffix string) bool { return strings.HasSuffix(name, suffix) }
		if len(suffixes) > 0 && !slices.ContainsFunc(suffixes, hasSuffix) {
			continue
		}

		text, _ := p.readText(name) // the build may not need it
		matches = append(matches, matchesIn(name, text, pattern)...)
	}

	return matches
}

// matchesIn returns the matches of a pattern in the text of a file.
func matchesIn(name, text string, pattern *regexp.Regexp) (matches []Match) {
	for _, at := range pattern.FindAllStringSubmatchIndex(text, 100) {
		m := Match{At: lineAtOffset(name, text, at[0])}
		for n := 0; n < len(at); n += 2 {
			m.Groups = append(m.Groups, text[max(at[n], 0):max(at[n+1], 0)])
		}
		matches = append(matches, m)
	}

	return matches
}

// codeFiles returns the files that Search reads, starting with the files nearest to the root.
func (p *Project) codeFiles() []string {
	if p.searchedFiles != nil {
		return p.searchedFiles
	}

	names := slices.Clone(p.Files)
	slices.SortStableFunc(names, func(a, b string) int { return strings.Count(a, "/") - strings.Count(b, "/") })
	p.searchedFiles = []string{}

	bytesLeft := int64(maxSearchedBytes)
	for _, name := range names {
		if len(p.searchedFiles) == maxSearchedFiles || bytesLeft <= 0 {
			break
		}

		isCode := codeFile.MatchString(path.Base(name)) || (!p.EarlierModel && moreSettings.MatchString(path.Base(name)))
		if !isCode || ignoredCode.MatchString(name) {
			continue
		}

		if info, err := fs.Stat(p.fsys, name); err == nil && info.Size() <= maxFileSize {
			p.searchedFiles = append(p.searchedFiles, name)
			bytesLeft -= info.Size()
		}
	}

	return p.searchedFiles
}

// Note adds a finding about something that was assumed or left out.
func (p *Project) Note(at Place, format i18n.Text, args ...any) {
	p.addFinding(Finding{at, i18n.Textf(format, args...), false})
}

// Warn adds a finding on which the user must act.
func (p *Project) Warn(at Place, format i18n.Text, args ...any) {
	p.addFinding(Finding{at, i18n.Textf(format, args...), true})
}

func (p *Project) addFinding(f Finding) {
	if !slices.Contains(p.Findings, f) {
		p.Findings = append(p.Findings, f)
	}
}

// Fail rejects the project. Only the first failure is kept.
func (p *Project) Fail(at Place, format i18n.Text, args ...any) {
	if p.err == nil {
		p.err = i18n.Errorf("%s: %s", at, i18n.Textf(format, args...))
	}
}

// ChooseApp returns the program that the user chose among names. Without a choice it returns the first program, and
// adds a finding if there are others.
func (p *Project) ChooseApp(at Place, names []string) string {
	p.Apps = names

	switch {
	case len(names) == 0:
		return ""
	case slices.Contains(names, p.App):
		return p.App
	case p.App != "":
		p.Fail(at, "there is no program %s; choose one with --app: %s", p.App, strings.Join(names, ", "))
	case len(names) > 1:
		p.addFinding(otherAppsFinding(at, names))
	}

	return names[0]
}

func otherAppsFinding(at Place, names []string) Finding {
	return Finding{At: at, Text: i18n.Textf("%s runs, and not %s; to choose another: roboconf init --app %s",
		names[0], strings.Join(names[1:], ", "), shellword.Join(names[1]))}
}

// RunsApps removes the programs that run beside the chosen one from Apps, and from the finding of ChooseApp.
func (p *Project) RunsApps(at Place, names []string) {
	if len(p.Apps) < 2 {
		return
	}

	index := slices.Index(p.Findings, otherAppsFinding(at, p.Apps))
	p.Apps = slices.DeleteFunc(slices.Clone(p.Apps), func(name string) bool { return slices.Contains(names, name) })

	switch {
	case index < 0:
		// The user has chosen.
	case len(p.Apps) > 1:
		p.Findings[index] = otherAppsFinding(at, p.Apps)
	default:
		p.Findings = slices.Delete(p.Findings, index, index+1)
	}
}
