// Package changes compares two versions of the files of a project, for users.
//
// What looks like a secret is masked, so a result is no patch.
package changes

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/runtime/api"
)

// The limits of a diff. Beyond them it has only the names of files.
const (
	MaxFile  = 256 << 10 // bytes of one file
	maxHunks = 2 << 20   // bytes of all hunks
	maxRead  = 300       // files that are read
)

// File is one version of a file.
type File struct {
	ID         string // files with the same one have the same content
	Size       int64
	Executable bool
	Read       func() ([]byte, error) // nil if the content was not kept
}

// Tree has files by their path.
type Tree map[string]File

// Compare returns the files that differ, sorted.
func Compare(old, next Tree) (list []api.FileDiff) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(old)), maps.Keys(next))
	slices.Sort(names)

	size := 0
	read := 0
	for _, name := range slices.Compact(names) {
		a := old[name]
		b := next[name]
		d := api.FileDiff{Path: name, Change: api.ChangeContent}
		if a.ID == "" {
			d.Change = api.ChangeAdded
		} else if b.ID == "" {
			d.Change = api.ChangeRemoved
		}

		switch {
		case a.ID == b.ID:
		case IsPrivate(name):
			d.Omitted = api.OmitPrivate
		case max(a.Size, b.Size) > MaxFile, size > maxHunks, read >= maxRead:
			d.Omitted = api.OmitLarge
		default:
			addLines(&d, a, b)
			size += len(d.Hunks)
			read++
		}

		if d.Change == api.ChangeContent && d.Hunks == "" && d.Omitted == "" {
			d.Change = api.ChangeMode
			if a.Executable == b.Executable {
				continue
			}
		}

		list = append(list, d)
	}

	return list
}

// content returns the text of a file, which is empty for the zero value.
func (f File) content() (string, bool) {
	if f.Read == nil {
		return "", f.ID == ""
	}
	data, err := f.Read()
	return string(data), err == nil
}

func addLines(d *api.FileDiff, a, b File) {
	before, hasBefore := a.content()
	after, hasAfter := b.content()
	switch both := before + "\n" + after; {
	case !hasBefore || !hasAfter:
		d.Omitted = api.OmitUnavailable
	case before == after:
	case !utf8.ValidString(both) || strings.Contains(both, "\x00"):
		d.Omitted = api.OmitBinary
	case HasPrivateKey(both):
		d.Omitted = api.OmitPrivate
	default:
		addHunks(d, text.Unified(before, after), maskedLines(d.Path, before), maskedLines(d.Path, after))
	}
}

// addHunks copies a unified diff with the masked lines in place of the real ones. So a line shows as changed even if
// only its secret has changed.
func addHunks(d *api.FileDiff, unified string, old, next []string) {
	var out strings.Builder
	var a, b int // the numbers of the next lines, from 1
	for line := range strings.Lines(unified) {
		switch line[0] {
		case '@':
			ranges := strings.Fields(line)
			_, _ = fmt.Sscanf(ranges[1], "-%d", &a) // text.Unified has written them
			_, _ = fmt.Sscanf(ranges[2], "+%d", &b)
		case '-':
			line = "-" + old[a-1] + "\n"
			a++
			d.Removed++
		case '+':
			line = "+" + next[b-1] + "\n"
			b++
			d.Added++
		case ' ':
			line = " " + next[b-1] + "\n"
			if old[a-1] != next[b-1] { // it continues a secret in one version
				line = " " + mask + "\n"
			}
			a++
			b++
		}

		out.WriteString(line)
	}

	d.Hunks = out.String()
}

// WithoutLines removes the hunks, for a user who may not read files.
func WithoutLines(list []api.FileDiff) {
	for i := range list {
		if list[i].Hunks != "" {
			list[i].Hunks = ""
			list[i].Omitted = api.OmitRole
		}
	}
}
