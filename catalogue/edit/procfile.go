package edit

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/textfile"
)

const procfile = packages.Procfile

// process is a line of a Procfile.
type process struct{ name, command string }

// parseProcfile parses lines of the form "NAME: COMMAND". file is only used in error messages.
func parseProcfile(file, text string) (list []process, err error) {
	for _, e := range packages.ParseProcfile(text) {
		if pascalCase(e.Name) == "" {
			return nil, i18n.Errorf("%s:%d is no process; write NAME: COMMAND, such as web: python3 app.py",
				file, e.Line)
		}

		if slices.ContainsFunc(list,
			func(p process) bool { return strings.EqualFold(pascalCase(p.name), pascalCase(e.Name)) }) {
			return nil, i18n.Errorf("%s:%d: the process %s is there already", file, e.Line, e.Name)
		}

		if lower := strings.ToLower(e.Name); e.Name != lower && (lower == webProcess || lower == releaseProcess) {
			return nil, i18n.Errorf("%s:%d: write %s in small letters", file, e.Line, e.Name)
		}

		list = append(list, process{e.Name, e.Command})
	}

	if len(list) == 0 {
		return nil, i18n.Errorf("%s has no process; write one, such as web: python3 app.py", file)
	}

	return list, nil
}

// pascalCase converts a name for use in a component name, such as send-mail to SendMail.
func pascalCase(name string) string {
	var out strings.Builder
	for _, word := range splitWords(name) {
		out.WriteString(strings.ToUpper(word[:1]) + word[1:])
	}
	return out.String()
}

// readProcfile returns the processes in the Procfile at the root of fsys. dir is the name of that folder in error
// messages.
func readProcfile(fsys fs.FS, dir string) ([]process, error) {
	file := path.Join(dir, procfile)

	text, form, err := textfile.Read(fsys, procfile)
	if err != nil {
		return nil, i18n.Errorf("read %s: %w", file, err)
	}
	if form.OldMac || (form.Encoding != textfile.UTF8 && form.Encoding != textfile.Windows1252) {
		return nil, i18n.Errorf("a shell cannot read %s; save it as UTF-8 with usual line ends", file)
	}

	return parseProcfile(file, text)
}

// checkProcfileSpelling returns an error if fsys has a misnamed Procfile, such as procfile.txt. dir is the name of the
// folder in the error message.
func checkProcfileSpelling(fsys fs.FS, dir string) error {
	entries, _ := fs.ReadDir(fsys, ".") // an unreadable folder counts as empty
	for _, e := range entries {
		if strings.EqualFold(stemOf(e.Name()), procfile) {
			return i18n.Errorf("%s has a file %s; rename it to %s", dir, e.Name(), procfile)
		}
	}
	return nil
}
