// Package merge updates a generated file that its user may have edited.
package merge

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
)

// Result is a merged file.
type Result struct {
	// Text is the content of the file, or "" if the file must be removed.
	Text string
	// Conflicts lists the parts that both sides changed in different ways. Text has the user's version of them.
	Conflicts []Conflict
	// Rescaled lists the services whose number of replicas the project has changed, although the user had set another.
	// Text has the number of the project, because the latest request wins, as with docker compose up.
	Rescaled []Rescaled
}

// Conflict describes a part of a file that both the user and the project changed.
type Conflict struct {
	// Line is the line in the user's file. It starts at 1, and is 0 for the whole file.
	Line int
	Text i18n.Text
}

// In returns the conflict as FILE:LINE: TEXT.
func (c Conflict) In(file string) i18n.Text {
	if c.Line > 0 {
		file = fmt.Sprintf("%s:%d", file, c.Line)
	}
	return i18n.Textf("%s: %s", file, c.Text)
}

// Rescaled is a change to the number of replicas of an instance.
type Rescaled struct {
	Name     string
	From, To int
}

// Changed returns the names of the files that differ between two sets, sorted.
func Changed(before, now map[string]string) []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(now))
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return before[name] == now[name] })
}

// File merges a regenerated file into the user's version. It applies the difference between the previously generated
// text (before) and the newly generated text (now) to the user's text (own). An empty text stands for a missing file.
// The result keeps the user's line endings and the language of the user's comments.
func File(name, before, own, now string) Result {
	lang := locale.LanguageOfFile(own, before)
	before = locale.File(lang, before)
	now = locale.File(lang, now)

	result := mergeFile(name, before, strings.ReplaceAll(own, "\r\n", "\n"), now)
	if strings.Contains(own, "\r\n") {
		result.Text = strings.ReplaceAll(result.Text, "\n", "\r\n")
	}

	return result
}

// mergeFile merges properties by key, graphs and instances by block and by property, and other files by line.
func mergeFile(name, before, own, now string) Result {
	conflict := func(line int, message i18n.Text) Result {
		return Result{Text: own, Conflicts: []Conflict{{line, message}}}
	}

	switch {
	case own == before || own == now:
		return Result{Text: now}
	case own == "":
		return conflict(0, "you removed this file, but the project has changed it")
	}

	if !strings.HasSuffix(own, "\n") {
		own += "\n"
	}

	if result, ok := mergeStructured(path.Ext(name), before, own, now); ok {
		return result
	}

	if now == "" {
		return conflict(0, "you edited this file, but the project no longer needs it")
	}

	byLine := text.Merge(before, own, now)
	if byLine.Conflicts == 0 {
		return Result{Text: byLine.Text}
	}

	return conflict(firstConflictLine(byLine.Text), i18n.Textf("you edited lines that the project has changed too:\n%s",
		strings.TrimSuffix(text.Unified(before, now), "\n")))
}

// firstConflictLine returns the number of the line with the first conflict marker.
func firstConflictLine(merged string) int {
	above, _, _ := strings.Cut("\n"+merged, "\n<<<<<<<")
	return 1 + strings.Count(above, "\n")
}
