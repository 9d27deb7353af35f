package detect

import (
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// DataDir is the folder of an image that has the Data of its description. All processes share it as a volume.
const DataDir = "/home/" + AppUser + "/data"

// databaseFile matches the name of such a file in quotes, in a URL, or as the value of a setting.
var databaseFile = regexp.MustCompile("(?m)(?:[\"'`]|:///|sqlite:|file:|database: )" +
	"(?:\\./)?(/?(?:\\.\\./)*[\\w-][\\w./-]*\\.(?:db|sqlite3?))(?:[\"'`?]|$)")

// besideFile matches a line whose path begins at the folder of its file, and not at that of the program.
var besideFile = regexp.MustCompile(`(?i)__dirname|__file__|__dir__|basedir|root_path|import\.meta`)

// findData adds the files of SQLite that the code names, because a new image would lose what they hold.
func (p *Project) findData(d *Description) {
	if !slices.ContainsFunc(p.codeFiles(), func(name string) bool {
		text, _ := p.read(name) // the build may not need it
		return strings.Contains(strings.ToLower(text), "sqlite")
	}) {
		return
	}
	for _, m := range p.Search(databaseFile) {
		name := strings.TrimPrefix(m.Groups[1], "/")
		if besideFile.MatchString(p.LineAt(m.At)) {
			name = path.Join(path.Dir(m.At.File), name)
		}
		known := func(have string) bool { return path.Base(have) == path.Base(name) }
		if filepath.IsLocal(name) && !strings.HasPrefix(name, "django.") && !slices.ContainsFunc(d.Data, known) {
			d.Data = append(d.Data, name)
		}
	}
}

// keepData returns the step that replaces each file of Data by a link into DataDir. A new volume is filled from the
// image, so a committed file is its first content.
func (d *Description) keepData() Step {
	if len(d.Data) == 0 {
		return Step{}
	}
	return Steps(Comment("Data stays in a volume."), Run(
		Line("for f in"+strings.Repeat(" %s", len(d.Data)), d.Data...)+Line(`; do at=%s/"${f%/}" to=%s/"$f"`, AppDir, DataDir),
		`mkdir -p "${at%/*}" "${to%/*}"`, `{ [ ! -e "$at" ] || cp -aT "$at" "$to"; }`, `rm -rf "$at"`,
		`ln -s "$to" "$at" || exit; done`))
}
