package edit

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/textfile"
)

// Change is the set of file modifications that a finished Draft has computed. Write applies it to the disk.
type Change struct {
	// Files are sorted by name.
	Files []File
	// Notes summarise the change for its user. Cautions say what the user should confirm.
	Notes, Cautions []i18n.Text
	// Title is a short description of an edit to a service. Subject is the path of that service's instance, and Code is
	// a file that was created for the user's code. Each may be empty.
	Title         i18n.Text
	Subject, Code string
	// Question asks the user whether to make the edit despite its cautions. It may be empty.
	Question i18n.Text

	dir      string
	language diag.Language
	// packageDirs are the folders of the packages that the change adds or removes entirely.
	packageDirs []string
}

// File is a file that changes. Old is nil for a new file, and New for a deleted one.
type File struct {
	Name     string
	Old, New []byte
	Mode     fs.FileMode

	oldMode fs.FileMode
}

// Finish updates the generated images, checks that the edits cause no new errors, and returns the resulting change.
func (d *Draft) Finish() (*Change, error) {
	if err := d.updateImages(); err != nil {
		return nil, err
	}

	if err := d.verify(); err != nil {
		return nil, err
	}

	c := &Change{Notes: d.notes, Cautions: d.cautions, Title: d.title, Subject: d.subject, Code: d.code, dir: d.dir}
	c.Question = d.question

	for _, p := range slices.Concat(d.original.Packages, d.Model().Packages) {
		if d.original.Package(p.Name) == nil || d.Model().Package(p.Name) == nil {
			c.packageDirs = append(c.packageDirs, p.Dir)
		}
	}

	names := slices.AppendSeq(slices.Collect(maps.Keys(d.files.written)), maps.Keys(d.files.deleted))
	slices.Sort(names)
	for _, name := range names {
		f := File{Name: name}
		var err error
		f.Old, err = readFileOrNil(d.files.base, name)
		if err != nil {
			return nil, err
		}

		if info, err := fs.Stat(d.files.base, name); err == nil {
			f.oldMode = info.Mode().Perm()
		}

		if w := d.files.written[name]; w != nil {
			f.New = append([]byte{}, w.Data...)
			f.Mode = w.Mode
		}

		if !sameContent(f.Old, f.New) {
			c.Files = append(c.Files, f)
		}
	}

	return c, nil
}

// sameContent reports whether two files are both missing, which nil stands for, or have the same content.
func sameContent(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

// Translate translates the comments that the change adds to files, and selects the language of Diff. The files of
// packages are not translated, because the lock file records their checksums.
func (c *Change) Translate(lang diag.Language) {
	c.language = lang
	for i, f := range c.Files {
		if owner, _ := packages.Owner(f.Name); owner == "" && len(f.New) > 0 && utf8.Valid(f.New) {
			c.Files[i].New = []byte(locale.Additions(lang, string(f.Old), string(f.New)))
		}
	}
	c.Files = slices.DeleteFunc(c.Files, func(f File) bool { return sameContent(f.Old, f.New) })
}

// Diff returns the change as a unified diff. A package folder that is added or removed entirely is summarised in one
// line.
func (c *Change) Diff() string {
	var out strings.Builder
	for rest := c.Files; len(rest) > 0; {
		n := 1
		if at := slices.IndexFunc(c.packageDirs, rest[0].isInDir); at < 0 {
			rest[0].writeDiff(&out, c.language)
		} else {
			for n < len(rest) && rest[n].isInDir(c.packageDirs[at]) {
				n++
			}

			sign := "+++"
			if rest[0].New == nil {
				sign = "---"
			}

			out.WriteString(locale.In(c.language, "%s %s/: %d files\n", sign, c.packageDirs[at], n))
		}

		rest = rest[n:]
	}

	return out.String()
}

func (f File) isInDir(dir string) bool { return strings.HasPrefix(f.Name, dir+"/") }

// writeDiff writes the unified diff of the file to out. Binary files and the generation record only get a summary line.
func (f File) writeDiff(out *strings.Builder, lang diag.Language) {
	from := "a/" + f.Name
	to := "b/" + f.Name

	if f.Old == nil {
		from = "/dev/null"
	}
	if f.New == nil {
		to = "/dev/null"
	}

	if path.Base(f.Name) == path.Base(GeneratedFile("")) { // its content duplicates the other files
		out.WriteString(locale.In(lang, "Files %s and %s differ\n", from, to))
		return
	}

	before, oldForm := textfile.Decode(f.Old)
	after, newForm := textfile.Decode(f.New)
	if !oldForm.Readable() || !newForm.Readable() {
		out.WriteString(locale.In(lang, "Binary files %s and %s differ\n", from, to))
		return
	}

	fmt.Fprintf(out, "--- %s\n+++ %s\n%s", from, to, strings.ReplaceAll(text.Unified(before, after), "\r\n", "\n"))
}
