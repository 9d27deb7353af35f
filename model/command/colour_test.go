package command

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/syntax"
)

// A script has tokens for keywords, names, variables, comments and unknown text.
func TestTokens(t *testing.T) {
	src := "create Host as $(x) under /b # c\nnonsense\nstop \\\n all instances of Host\n" +
		"if exists /b repeat 2 times execute other with a=1\nwait until /b is not deployed for at most 5m\n"
	var b strings.Builder

	marks := map[syntax.Class]string{
		syntax.ClassKeyword:  "k",
		syntax.ClassType:     "t",
		syntax.ClassName:     "n",
		syntax.ClassVariable: "v",
		syntax.ClassComment:  "#",
		syntax.ClassBad:      "!",
		syntax.ClassPunct:    "\\",
		syntax.ClassValue:    "=",
	}

	for _, token := range Parse("a", "a", src).Tokens() {
		if mark, ok := marks[token.Class]; ok {
			b.WriteString(mark + "[" + token.Span.Of(src) + "]")
		}
	}

	want := "k[create]t[Host]k[as]v[$(x)]k[under]n[/b]#[# c]![nonsense]k[stop \\\n all]k[instances]k[of]t[Host]" +
		"k[if exists]n[/b]k[repeat]=[2]k[times]k[execute]t[other]k[with]v[a]=[1]k[wait]k[until]n[/b]k[is]=[not deployed]k[for at most]=[5m]"
	if got := b.String(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
