package dockersyntax_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/codec/dockersyntax"
)

// outline returns the line and keyword of each instruction, with << for one that has a here-document.
func outline(list []dockersyntax.Instruction) string {
	var words []string
	for _, i := range list {
		word := fmt.Sprint(i.Line, ":", i.Keyword)
		if i.Heredoc {
			word += "<<"
		}
		words = append(words, word)
	}

	return strings.Join(words, " ")
}

func TestWhereInstructionsBeginAndEnd(t *testing.T) {
	for text, want := range map[string]string{
		"RUN echo \"a <<b\"\nEXPOSE 80":                                "1:RUN 2:EXPOSE",
		"RUN echo 'a <<b'\nEXPOSE 80":                                  "1:RUN 2:EXPOSE",
		"RUN echo $((1<<SHIFT))\nEXPOSE 80":                            "1:RUN 2:EXPOSE",
		"RUN [\"sh\",\"-c\",\"echo 'cout <<endl'\"]\nEXPOSE 80":        "1:RUN 2:EXPOSE",
		"RUN cat <<<word\nEXPOSE 80":                                   "1:RUN 2:EXPOSE",
		"CMD cat <<END\nEXPOSE 80":                                     "1:CMD 2:EXPOSE",
		"COPY <<END-CONF /a\nEND\nUSER x\nEND-CONF\nEXPOSE 80":         "1:COPY<< 5:EXPOSE",
		"RUN <<'A B' cat\n  A B\nUSER x\nA B\nEXPOSE 80":               "1:RUN<< 5:EXPOSE",
		"RUN <<-A cat && <<B cat\n\tA\nUSER x\nB\nEXPOSE 80":           "1:RUN<< 5:EXPOSE",
		"ONBUILD RUN <<A\nUSER x\nA\nEXPOSE 80":                        "1:ONBUILD<< 4:EXPOSE",
		"# escape=`\nCOPY a `\n /b\nWORKDIR c:\\\nEXPOSE 80":           "2:COPY 4:WORKDIR 5:EXPOSE",
		"# a comment\n# escape=`\nRUN echo `\nEXPOSE 80":               "3:RUN 4:EXPOSE",
		"RUN echo \\\\\nEXPOSE 80":                                     "1:RUN 2:EXPOSE",
		"\ufefffrom a\r\nRUN a \\ \r\n\r\n # b\r\n c\r\nexpose 80\r\n": "1:FROM 2:RUN 6:EXPOSE",
		"RUN echo caf\xe9 '<<' \x00\nEXPOSE 80":                        "1:RUN 2:EXPOSE",
		"# FROM a\n\n":                                                 "",
	} {
		list, err := dockersyntax.Parse(text)
		if got := outline(list); got != want || err != nil {
			t.Errorf("%q: got %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestAFaultyInstructionHidesNoOther(t *testing.T) {
	for text, want := range map[string]string{
		"FROM a\nRUN echo $((1 <<4))\nEXPOSE 80":                    "1:FROM 2:RUN 3:EXPOSE",
		"FROM a\n  RUN a \\\n <<B\nENV C\nRUN <<D\nD\nEXPOSE 80":    "1:FROM 2:RUN 4:ENV 5:RUN<< 7:EXPOSE",
		"FROM a\nCMD [\"a\", 1]\nEXPOSE 80":                         "1:FROM 2:CMD 3:EXPOSE",
		"FROM a\nUSER b\nRUN " + strings.Repeat("c", 70_000) + "\n": "1:FROM 2:USER",
	} {
		list, err := dockersyntax.Parse(text)
		if got := outline(list); got != want {
			t.Errorf("%.60q: got %s, want %s", text, got, want)
		}

		if faulty, ok := errors.AsType[*dockersyntax.Error](err); !ok || faulty.Line != 2 {
			t.Errorf("%.60q: got %v, want an error at line 2", text, err)
		}
	}
}

func TestArguments(t *testing.T) {
	for text, want := range map[string]string{
		`COPY --chown="a b" --link ["c d", "/e"]`: `["--chown=a b" "--link"] ["c d" "/e"] c d /e`,
		"COPY ww\\\nw /www":                       `[] ["www" "/www"] www /www`,
		`ENV A="b c" D=e\ f`:                      `[] ["A=\"b c\"" "D=e\\ f"] A="b c" D=e\ f`,
		`ENV A b=c d`:                             `[] ["A=b=c d"] A=b=c d`,
		`ARG A B="c d"`:                           `[] ["A" "B=\"c d\""] A B="c d"`,
		`RUN --network=none echo "a  b"`:          `["--network=none"] ["echo" "\"a" "b\""] echo "a  b"`,
		`RUN --network=none echo $((1 <<4))`:      `["--network=none"] ["echo" "$((1" "<<4))"] echo $((1 <<4))`,
	} {
		list, _ := dockersyntax.Parse(text)
		if got := fmt.Sprintf("%q %q %s", list[0].Flags, list[0].Args, list[0].Text); got != want {
			t.Errorf("%s:\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestExpand(t *testing.T) {
	lookup := func(name string) (string, bool) { return "v1.2", name == "A" }
	for word, want := range map[string]string{
		`"$A b"`:   "v1.2 b true",
		`'$A'`:     "$A true",
		`\$A`:      "$A true",
		`${A#v}`:   "1.2 true",
		`${A:+b}`:  "b true",
		`${B:-$A}`: "v1.2 false",
		`${A`:      "${A false",
	} {
		value, exact := dockersyntax.Instruction{}.Expand(word, lookup)
		if got := fmt.Sprint(value, " ", exact); got != want {
			t.Errorf("%s: got %s, want %s", word, got, want)
		}
	}

	if value, _ := (dockersyntax.Instruction{Escape: '`'}).Expand("a\\b`$A", lookup); value != `a\b$A` {
		t.Errorf("with a backtick as the escape character, got %s", value)
	}
}

func TestFrontend(t *testing.T) {
	for text, want := range map[string]string{
		"# escape=`\r\n#syntax = docker/dockerfile:1\r\nFROM a": "docker/dockerfile:1",
		"# a comment\n# syntax=docker/dockerfile:1\nFROM a":     "",
	} {
		if got := dockersyntax.Frontend(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("# escape=`\nFROM a AS b\nRUN --mount=x <<E `\n c\nE\nENV A=${B:-'c'}\nRUN $((1 <<4))\nCOPY [\"a\", 1]\n`\n\nFROM")

	f.Fuzz(func(t *testing.T, text string) {
		list, _ := dockersyntax.Parse(text)
		previous := 0
		for _, i := range list {
			if i.Line <= previous || i.Line > strings.Count(text, "\n")+1 {
				t.Errorf("line %d follows line %d", i.Line, previous)
			}
			previous = i.Line
			i.Expand(i.Text, func(name string) (string, bool) { return name, len(name) > 1 })
		}
	})
}
