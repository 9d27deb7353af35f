package present

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// ShortCommit returns the abbreviated hash of a commit, followed by + if the files had uncommitted changes. It returns
// "" if there is no commit.
func ShortCommit(o api.Origin) string {
	if o.Modified && o.Commit != "" {
		return fmt.Sprintf("%.7s+", o.Commit)
	}
	return fmt.Sprintf("%.7s", o.Commit)
}

// Commit returns the abbreviated hash and the subject of a commit, or "" if there is no commit.
func Commit(o api.Origin) i18n.Text {
	switch {
	case o.Commit == "":
		return ""
	case o.Modified:
		return i18n.Textf("%s %s, with uncommitted changes", fmt.Sprintf("%.7s", o.Commit), o.Subject)
	}
	return i18n.Raw(ShortCommit(o) + " " + o.Subject)
}

// DiffLine is a line of a diff. Its text may contain control characters from a file.
type DiffLine struct {
	Kind DiffKind
	Text i18n.Text
}

// DiffKind is the role of a DiffLine.
type DiffKind int

// These are the kinds of lines.
const (
	DiffPlain   DiffKind = iota // a value, a commit, or an unchanged line
	DiffFile                    // the heading of a file
	DiffHunk                    // the position of the following lines
	DiffAdded                   // an added line, with its sign
	DiffRemoved                 // a removed line, with its sign
	DiffMissing                 // why something is not shown
)

// DiffTitle returns a title that says which releases a diff compares.
func DiffTitle(d api.Diff) i18n.Text {
	switch {
	case d.From == 0:
		return ReleaseTitle(api.ReleaseName{Number: d.To})
	case d.To == 0:
		return i18n.Textf("Changes since release %d", d.From)
	}
	return i18n.Textf("Changes from release %d to release %d", d.From, d.To)
}

// Diff returns the lines of a diff in this order: the commits, what cannot be shown, the values, and the files with
// their changes.
func Diff(d api.Diff) (lines []DiffLine) {
	add := func(kind DiffKind, text i18n.Text) {
		if text != "" {
			lines = append(lines, DiffLine{kind, text})
		}
	}

	if d.Old.Commit != "" && d.Old.Commit != d.New.Commit {
		add(DiffPlain, i18n.Textf("previous commit: %s", Commit(d.Old)))
	}
	if d.New.Commit != "" {
		add(DiffPlain, i18n.Textf("commit: %s", Commit(d.New)))
	}

	add(DiffMissing, diffGapNote(d))

	for _, v := range d.Values {
		add(DiffPlain, v.Words())
	}

	kinds := map[byte]DiffKind{'@': DiffHunk, '\\': DiffHunk, '+': DiffAdded, '-': DiffRemoved}
	for _, f := range d.Files {
		add(DiffFile, fileHeading(f))
		add(DiffMissing, omissionTexts[f.Omitted])
		for line := range strings.Lines(f.Hunks) {
			add(kinds[line[0]], i18n.Raw(strings.TrimSuffix(line, "\n")))
		}
	}

	return lines
}

var omissionTexts = map[api.Omission]i18n.Text{
	api.OmitPrivate:     "not shown: this file may contain secrets",
	api.OmitBinary:      "not shown: binary file",
	api.OmitLarge:       "not shown: the file or the change is too large",
	api.OmitRole:        "not shown: reading the content requires the author role",
	api.OmitUnavailable: "not shown: its content was not kept",
}

// diffGapNote says what a diff lacks, or why it is empty. It returns "" if the diff needs no explanation.
func diffGapNote(d api.Diff) i18n.Text {
	switch images := api.Few(d.Images); {
	case d.From == 0:
		return "there is no earlier release to compare it with"
	case len(d.Images) > 0 && !d.Source:
		return i18n.Textf("the source of the new image of %s is not available here: %s", images, missingSourceAdvice(d))
	case len(d.Files)+len(d.Values) > 0:
		return ""
	case len(d.Images) > 0:
		return i18n.Textf("no project file has changed; the image of %s has changed for another reason, such as "+
			"its base image or an ignored file", images)
	}

	return "no file and no value differs; secrets and targets are not compared"
}

// missingSourceAdvice says why the source of an image is not available, or how to compare it with git.
func missingSourceAdvice(d api.Diff) i18n.Text {
	both := []api.Origin{d.Old, d.New}
	switch {
	case slices.ContainsFunc(both, func(o api.Origin) bool {
		return o.Snapshot == "" &&
			(o.Commit == "" || o.Modified)
	}):
		return "it was not recorded"
	case cmp.Or(d.Old.Snapshot, d.New.Snapshot) != "":
		return "uncommitted changes are only on the computer that deployed them"
	}

	return i18n.Textf("in a clone with both commits, run git diff %s %s", ShortCommit(d.Old), ShortCommit(d.New))
}

func fileHeading(f api.FileDiff) i18n.Text {
	change := map[api.Change]i18n.Text{
		api.ChangeAdded: "(new file)", api.ChangeRemoved: "(deleted)", api.ChangeMode: "(other mode)",
	}[f.Change]
	var counts i18n.Text
	if f.Added+f.Removed > 0 {
		counts = i18n.Raw(fmt.Sprintf("+%d -%d", f.Added, f.Removed))
	}

	return i18n.Join(" ", i18n.Raw(f.Path), change, counts)
}
