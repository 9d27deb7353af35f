package catalogue

import (
	"regexp"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/testing/english"
	"github.com/roboconf/workbench/model/diag"
)

// The same code in both pages shows that a new variable or default is not forgotten.
func TestEachPackageHasItsFrenchPage(t *testing.T) {
	block := regexp.MustCompile("(?s)```.*?```")
	span := regexp.MustCompile("`[^`]+`")
	code := func(page string) []string {
		return slices.Compact(slices.Sorted(slices.Values(span.FindAllString(block.ReplaceAllString(page, ""), -1))))
	}
	for _, p := range Builtin() {
		french := locale.In(diag.French, p.Page())
		english.Check(t, locale.In(diag.French, p.Summary())+"\n"+block.ReplaceAllString(french, ""))
		got := code(french)
		want := code(p.Page().String())
		if !slices.Equal(got, want) {
			t.Errorf("french/%s.md has %s, want %s", p.Name, got, want)
		}
	}
}

func TestAnotherPackageHasOnlyItsOwnFrench(t *testing.T) {
	p := &Package{Files: fstest.MapFS{}}
	p.Name = "redis"
	p.Description = "Mine"

	if got := locale.In(diag.French, "%s %s", p.Summary(), p.Page()); got != "Mine Mine\n" {
		t.Errorf("without a French page: %q", got)
	}

	p.Files[frenchPageFile] = &fstest.MapFile{Data: []byte("# redis : Le mien\r\n")}

	if got := locale.In(diag.French, p.Summary()); got != "Le mien" || p.Summary().String() != "Mine" {
		t.Errorf("with a French page: %q", got)
	}
}
