package archtest

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// arrows returns the picture and the table of that section of ARCHITECTURE.md.
func arrows(t *testing.T) (picture, table string) {
	t.Helper()

	page, err := os.ReadFile(root + "/ARCHITECTURE.md")
	found := regexp.MustCompile("(?s)## The arrows\n\n```\n(.*?)```\n(.*?)\n## ").FindSubmatch(page)
	if err != nil || found == nil {
		t.Fatal("ARCHITECTURE.md has no arrows: ", err)
	}

	return string(found[1]), string(found[2])
}

// within reports whether a package has a name of the page, or is below it.
func within(pkg, name string) bool {
	return pkg == strings.TrimSuffix(name, ".") || strings.HasPrefix(pkg, name+"/")
}

func TestDrawnArrowsExist(t *testing.T) {
	picture, _ := arrows(t)
	top := "" // where a branch begins
	for line := range strings.Lines(picture) {
		parts := strings.Split(strings.TrimSpace(line), "─►")
		if first := strings.Trim(parts[0], " ├└"); first != "" {
			top = first
		}

		from := top
		for _, part := range parts[1:] {
			names := strings.Split(strings.TrimSpace(part), ", ")
			for _, to := range names {
				imports := func(p pkg) bool {
					return p.Name == from &&
						slices.ContainsFunc(p.Imports, func(i string) bool { return within(short(i), to) })
				}

				if !slices.ContainsFunc(ours(t), imports) {
					t.Errorf("ARCHITECTURE.md draws an arrow from %s to %s, which does not exist", from, to)
				}
			}

			from = names[len(names)-1]
		}
	}
}

func TestForbiddenArrowsDoNotExist(t *testing.T) {
	_, table := arrows(t)
	names := func(cell string) []string { return strings.Split(strings.ReplaceAll(cell, "`", ""), ", ") }

	rows := regexp.MustCompile("(?m)^\\| (`.*?) \\| (.*?) \\| (.*?) \\|$").FindAllStringSubmatch(table, -1)
	if len(rows) == 0 {
		t.Fatal("ARCHITECTURE.md forbids no arrow")
	}

	reached := closure(ours(t))
	for _, row := range rows {
		for _, name := range append(names(row[1]), names(row[2])...) {
			if !slices.ContainsFunc(ours(t), func(p pkg) bool { return within(p.Name, name) }) {
				t.Errorf("ARCHITECTURE.md names %s, which does not exist", name)
			}
		}

		for _, p := range ours(t) {
			for _, other := range reached[p.Name] {
				from := slices.ContainsFunc(names(row[1]), func(name string) bool { return within(p.Name, name) })
				if from && slices.ContainsFunc(names(row[2]), func(name string) bool { return within(other, name) }) {
					t.Errorf("%s reaches %s (%s): %s", p.Name, other, chain(ours(t), p.Name, other), row[3])
				}
			}
		}
	}
}
