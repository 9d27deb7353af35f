package diag

import (
	"cmp"
	"fmt"
	"go/format"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
)

// The constants and the table of codes are those that the heads of the pages describe. With -update they are written.
func TestFreshCatalogue(t *testing.T) {
	pages, err := filepath.Glob("../page/pages/*.txt")
	if err != nil || len(pages) == 0 {
		t.Fatalf("no pages: %v", err)
	}

	var entries []entry
	for _, path := range pages {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}

		e, err := readHead(Code(strings.TrimSuffix(filepath.Base(path), ".txt")), string(text))
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}

		entries = append(entries, e)
	}

	if err := inOrder(entries); err != nil {
		t.Fatal(err)
	}

	golden.Equal(t, "../codes.go", constants(t, entries))
	golden.Equal(t, "../catalogue.go", table(t, entries))
}

// readHead reads the lines "key: value" before the first empty line of a page.
func readHead(c Code, text string) (entry, error) {
	e := entry{code: c, Info: Info{Number: -1}}
	for e.Category = Parsing; e.Category.Prefix() == "" ||
		!strings.HasPrefix(string(c), e.Category.Prefix()); e.Category++ {
		if e.Category == Extra {
			return e, fmt.Errorf("no family has this prefix")
		}
	}

	levels := []string{Severe.String(), Warning.String(), Hint.String()}
	level := -1
	head, _, _ := strings.Cut(text, "\n\n")
	for line := range strings.Lines(head) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		switch key {
		case "level":
			level = slices.Index(levels, value)
		case "number":
			e.Number, _ = strconv.Atoi(value)
		case "en":
			e.en = value
		case "fr":
			e.fr = value
		default:
			return e, fmt.Errorf("unknown line in the head: %q", line)
		}
	}

	switch {
	case level < 0:
		return e, fmt.Errorf("the level must be one of %q", levels)
	case e.en == "" || e.fr == "":
		return e, fmt.Errorf("a sentence is missing: English %q, French %q", e.en, e.fr)
	case c.Ours() != (e.Number < 0):
		return e, fmt.Errorf("the codes of the specification have a number, those with X_ have none")
	}

	e.Level = Level(level)
	return e, nil
}

// inOrder sorts the entries as DIA-4 requires and numbers our own codes, which are in alphabetical order.
func inOrder(entries []entry) error {
	slices.SortFunc(entries, func(a, b entry) int {
		return cmp.Or(cmp.Compare(a.Category, b.Category), cmp.Compare(a.Number, b.Number), cmp.Compare(a.code, b.code))
	})

	next := map[Category]int{}
	for i := range entries {
		e := &entries[i]
		if e.code.Ours() {
			e.Number = next[Extra]
		}

		if e.Number != next[e.Category] {
			return fmt.Errorf("%s has number %d, the next free one is %d", e.code, e.Number, next[e.Category])
		}

		next[e.Category]++
	}

	return nil
}

const generated = "// Code generated from the pages of model/page by go generate. DO NOT EDIT.\n\npackage diag\n\n"

func constants(t *testing.T, entries []entry) []byte {
	var b strings.Builder
	b.WriteString(generated)
	for i, e := range entries {
		if e.Number == 0 {
			if i > 0 {
				b.WriteString(")\n\n")
			}
			fmt.Fprintf(&b, "// Codes that begin with %s.\nconst (\n", e.Category.Prefix())
		}
		fmt.Fprintf(&b, "%s Code = %q\n", constant(e.code), e.code)
	}

	b.WriteString(")\n")
	return formatted(t, b.String())
}

func table(t *testing.T, entries []entry) []byte {
	var b strings.Builder
	b.WriteString(generated + "var catalogue = [...]entry{\n")
	for _, e := range entries {
		level := []string{"Severe", "Warning", "Hint"}[e.Level]
		fmt.Fprintf(&b, "{%s, Info{Category: %d, Level: %s}, %s, %s},\n",
			constant(e.code), e.Category, level, literalOf(e.en), literalOf(e.fr))
	}

	b.WriteString("}\n")
	return formatted(t, b.String())
}

func literalOf(text string) string {
	if strings.Contains(text, `"`) && strconv.CanBackquote(text) {
		return "`" + text + "`"
	}
	return strconv.Quote(text)
}

func formatted(t *testing.T, source string) []byte {
	out, err := format.Source([]byte(source))
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// capitals are the words that keep their capitals in the name of a constant.
var capitals = []string{"P", "PM", "CO", "RM", "O", "C", "IO", "DSL", "ID", "GEP", "IEP", "IP", "URL"}

// constant returns the name of the constant of a code: XUnknownDSL for X_UNKNOWN_DSL.
func constant(c Code) string {
	words := strings.Split(string(c), "_")
	for i, w := range words {
		if !slices.Contains(capitals, w) {
			words[i] = w[:1] + strings.ToLower(w[1:])
		}
	}
	return strings.Join(words, "")
}
