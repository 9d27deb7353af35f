package detect

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// DataDir is the folder of an image that has the Data of its description. All processes share it as a volume.
const DataDir = "/home/" + AppUser + "/data"

var (
	sqlite = regexp.MustCompile(`(?i)sqlite`)
	// databaseFile matches the name of such a file in quotes, in a URL, or as the value of a setting.
	databaseFile = regexp.MustCompile("(?m)(?:[\"'`]|:///|sqlite:|file:|database: )(?:\\./)?(/?[\\w-][\\w./-]*\\.(?:db|sqlite3?))(?:[\"'`?]|$)")
)

// findData adds the files of SQLite that the code names, because a new image would lose what they hold.
func (p *Project) findData(d *Description) {
	uses := p.Search(sqlite)
	if len(uses) == 0 {
		return
	}
	for _, m := range p.Search(databaseFile) {
		// The name may be relative to the folder of the program, or to that of its file.
		name := strings.TrimPrefix(m.Groups[1], "/")
		for _, name := range []string{name, path.Join(path.Dir(m.At.File), name)} {
			kept := func(have string) bool {
				return have == name || strings.HasSuffix(have, "/") && strings.HasPrefix(name, have)
			}
			if !strings.Contains(name, "..") && !slices.ContainsFunc(d.Data, kept) {
				d.Data = append(d.Data, name)
			}
		}
	}
}

// keepData returns the step that replaces each file of Data by a link into DataDir. A new volume is filled from the
// image, so a committed file is its first content.
func (d *Description) keepData() Step {
	if len(d.Data) == 0 {
		return Step{}
	}
	var lines []string
	for _, name := range d.Data {
		from, to := path.Join(AppDir, name), path.Join(DataDir, name)
		lines = append(lines, Line("mkdir -p %s %s", path.Dir(from), path.Dir(to)), Line("{ [ ! -e %s ] || mv %s %s; }", from, from, to))
		if strings.HasSuffix(name, "/") {
			lines = append(lines, Line("mkdir -p %s", to))
		}
		lines = append(lines, Line("ln -s %s %s", to, from))
	}
	return Steps(Comment("Data stays in a volume."), Run(lines...))
}
