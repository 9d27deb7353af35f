package checker

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
)

// Watch returns a channel that receives a value when files may have changed.
func (g *Checker) Watch(ctx context.Context) <-chan watch.Rescan {
	scans := make(chan watch.Rescan, 1)
	for _, f := range g.folders {
		go func() {
			for scan := range watch.Start(ctx, f.dir) {
				select {
				case scans <- scan:
				default: // one pending value is enough
				}
			}
		}()
	}

	return scans
}

// Same reports whether two checks have the same findings at the same places.
func Same(before, after []Result) bool {
	return maps.Equal(countByKey(before, diag.Problem.String), countByKey(after, diag.Problem.String))
}

// Difference returns a text that says how many findings were fixed and how many are new. Findings that have only moved
// count as neither.
func Difference(lang diag.Language, before, after []Result) string {
	a := countByKey(before, Identity)
	b := countByKey(after, Identity)

	fixed := 0
	came := 0
	for key, n := range a {
		fixed += max(0, n-b[key])
	}

	for key, n := range b {
		came += max(0, n-a[key])
	}

	if fixed == 0 && came == 0 {
		return locale.In(lang, "same findings, in different places")
	}

	return locale.In(lang, "fixed %d, new %d", fixed, came)
}

// Identity returns a key for a finding that does not depend on its position in the file.
func Identity(p diag.Problem) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\x00%s\x00%s\x00%s", p.Place.File, p.Level(), p.Code, p.On)
	for _, d := range p.Details {
		fmt.Fprintf(&b, "\x00%s\x00%s", d.Kind, d.Text)
	}

	return b.String()
}

// countByKey counts the findings of all folders by their folder and the given key.
func countByKey(all []Result, key func(diag.Problem) string) map[string]int {
	n := map[string]int{}
	for _, c := range all {
		for _, p := range c.Problems {
			n[filepath.Clean(c.Dir)+"\x00"+key(p)]++
		}
	}
	return n
}
