// Package changes compares two versions of the files of a project, for display to users.
//
// Anything that looks like a secret is masked, so the result cannot be applied as a patch.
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

// These are the limits of a diff. Beyond them, it lists only the names of files.
const (
	MaxFile      = 256 << 10 // the size of one file, in bytes
	maxHunkBytes = 2 << 20   // the total size of all hunks, in bytes
	maxFilesRead = 300       // the number of files that are read
)

// File is one version of a file.
type File struct {
	// ID identifies the content. Files with the same ID have the same content.
	ID         string
	Size       int64
	Executable bool
	Read       func() ([]byte, error) // nil if the content was not kept
}

// Tree maps paths to files.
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
		case max(a.Size, b.Size) > MaxFile, size > maxHunkBytes, read >= maxFilesRead:
			d.Omitted = api.OmitLarge
		default:
			addLineDiff(&d, a, b)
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

// content returns the text of a file, and false if it is unavailable. The text of the zero value is empty.
func (f File) content() (string, bool) {
	if f.Read == nil {
		return "", f.ID == ""
	}
	data, err := f.Read()
	return string(data), err == nil
}

// addLineDiff fills d with the masked differences between two versions of a file, or with the reason why they are
// omitted.
func addLineDiff(d *api.FileDiff, a, b File) {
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

// addHunks stores a unified diff in d, with the masked lines in place of the real ones, and counts the changed lines. A
// line therefore shows as changed even if only its secret has changed.
func addHunks(d *api.FileDiff, unified string, old, next []string) {
	var out strings.Builder
	var a, b int // the numbers of the next lines, from 1
	for line := range strings.Lines(unified) {
		switch line[0] {
		case '@':
			ranges := strings.Fields(line)
			_, _ = fmt.Sscanf(ranges[1], "-%d", &a) // text.Unified has written the ranges.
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
			// The line continues a secret in one of the versions.
			if old[a-1] != next[b-1] {
				line = " " + mask + "\n"
			}
			a++
			b++
		}

		out.WriteString(line)
	}

	d.Hunks = out.String()
}

// RemoveHunks removes the hunks from the list in place, for a user who is not allowed to read files.
func RemoveHunks(list []api.FileDiff) {
	for i := range list {
		if list[i].Hunks != "" {
			list[i].Hunks = ""
			list[i].Omitted = api.OmitRole
		}
	}
}
