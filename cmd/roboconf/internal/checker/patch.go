package checker

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/text"
)

// writePatch prints the changes of a dry run for git apply or patch -p1. The paths begin with the folder that the user
// gave.
func (m *fixer) writePatch() error {
	now := m.workspace.Snapshot()
	moves := map[string]string{}
	for _, move := range m.moved {
		moves[move.From] = move.To
	}

	changed := maps.Clone(now.Dirty)
	for _, name := range m.recoded {
		changed[name] = true
	}

	for _, name := range slices.Sorted(maps.Keys(changed)) {
		doc, err := m.workspace.Read(name)
		if err != nil {
			return err
		}

		before, err := os.ReadFile(filepath.Join(m.workspace.Dir(), filepath.FromSlash(name)))
		isNew := os.IsNotExist(err)
		if err != nil && !isNew {
			return err
		}

		after := []byte(doc.Text)
		if !slices.Contains(m.recoded, name) {
			after, _ = m.workspace.Form(name).Encode(doc.Text)
		}

		p := filePatch{
			from:   m.displayPath(name),
			to:     m.displayPath(name),
			before: string(before),
			after:  string(after),
			isNew:  isNew,
		}

		if to, moved := moves[name]; moved {
			p.to = m.displayPath(to)
			delete(moves, name)
		}

		if err := p.write(m.Patch); err != nil {
			return err
		}
	}

	return m.writeMovesPatch(moves)
}

// writeMovesPatch prints moves of unchanged files. A folder is moved file by file.
func (m *fixer) writeMovesPatch(moves map[string]string) error {
	for _, from := range slices.Sorted(maps.Keys(moves)) {
		for _, name := range m.workspace.Snapshot().All {
			rest, inside := strings.CutPrefix(name, from)
			if !inside || (rest != "" && rest[0] != '/') {
				continue
			}

			if err := (filePatch{
				from: m.displayPath(name),
				to:   m.displayPath(moves[from] + rest),
			}).write(m.Patch); err != nil {
				return err
			}
		}
	}

	return nil
}

// displayPath returns the path of a file, beginning with the folder that the user gave.
func (m *fixer) displayPath(file string) string {
	return path.Join(filepath.ToSlash(m.folder.dir), file)
}

// filePatch is the part of a patch for one file.
type filePatch struct {
	from, to      string
	before, after string
	isNew         bool
}

// write writes the patch to w in the format of git diff, with the headers for a new or renamed file.
func (p filePatch) write(w io.Writer) error {
	var b strings.Builder
	fmt.Fprintf(&b, "diff --git a/%s b/%s\n", p.from, p.to)

	old := "a/" + p.from
	switch {
	case p.isNew:
		b.WriteString("new file mode 100644\n")
		old = "/dev/null"
	case p.from != p.to:
		fmt.Fprintf(&b, "rename from %s\nrename to %s\n", p.from, p.to)
	}

	if p.before != p.after {
		fmt.Fprintf(&b, "--- %s\n+++ b/%s\n%s", old, p.to, text.Unified(p.before, p.after))
	}

	_, err := io.WriteString(w, b.String())
	return err
}
