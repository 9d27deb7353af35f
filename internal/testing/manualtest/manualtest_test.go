package manualtest

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func parse(text string) (Page, error) {
	return Parse("page", "<!-- test: files -->\n"+strings.ReplaceAll(text, "~", "`"))
}

func TestCommandsThatNoTestTypesAreFound(t *testing.T) {
	for _, text := range []string{
		"~~~\nroboconf up\n~~~", "~~~sh\nA=b roboconf up\n~~~", "    roboconf up", "~~~\n$ curl x\n~~~",
		"~~~console\ncd x\nroboconf up\n~~~", "<!-- test: none -->\n~~~console\n$ roboconf up\n~~~",
		"1. Type\n   ~~~\n   roboconf up\n   ~~~", "~~~\nroboconf up\nroboconf up: it failed\n~~~",
	} {
		if page, err := parse(text); err != nil || len(page.Steps) != 1 || page.Steps[0].Bed != None {
			t.Errorf("%q has %+v, %v", text, page.Steps, err)
		}
	}

	for _, text := range []string{"<!-- test: moon -->", "~~~console\n$ true"} {
		if _, err := parse(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

type recorder struct {
	testing.TB
	failures string
}

func (r *recorder) Errorf(format string, args ...any) { r.failures += fmt.Sprintf(format, args...) }

func TestTyping(t *testing.T) {
	const files = "~a/b.txt~:\n\n~~~\none  1\n~~~\nAdd to ~a/b.txt~:\n~~~\ntwo HOST\n~~~\n"
	for block, failure := range map[string]string{
		"$ cd a\n$ cat b.txt\none 1\n…\nt… here":       "",
		"$ export A=HOST\n$ echo $A\nhere":             "",
		"$ cat # asks for the key\nsesame":             "",
		"$ false # exit code 1":                        "",
		"$ tail -f a/b.txt # until Ctrl-C\none 1\n$ :": "",
		"$ cat a/b.txt\n…\ntwo here\none 1":            `lacks "one 1"`,
		"$ echo one two\none":                          `lacks "one"`,
		"$ echo one":                                   `omits "one"`,
		"$ false":                                      "want exit code 0",
		"$ true # exit code 1":                         "want exit code 1",
		"$ cat # asks for more":                        "no answer",
		"$ exit 1\nearlier":                            "",
		"$ exit 1\nlater":                              `lacks "later"`,
		"output":                                       "needs a command",
	} {
		page, err := parse(files + "~~~console\n" + block + "\n~~~")
		if err != nil {
			t.Fatal(err)
		}

		r := &recorder{TB: t}
		shell := Shell{Dir: t.TempDir(), Env: os.Environ()}
		shell.Actual = map[string]string{"HOST": "here"}
		shell.Answers = map[string]string{"the key": "sesame"}
		shell.Recorded = map[string]string{"exit 1": "earlier\n"}
		shell.Type(r, page)
		if (r.failures == "") != (failure == "") || !strings.Contains(r.failures, failure) {
			t.Errorf("%q fails with %q, want %q", block, r.failures, failure)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("~a.txt~:\n~~~\nx\n~~~\n~~~console\n$ cat a.txt # exit code 0\nx\n~~~")
	f.Fuzz(func(t *testing.T, text string) {
		if page, _ := parse(text); len(page.Steps) > strings.Count(text, "\n")+1 {
			t.Errorf("more steps than lines: %+v", page.Steps)
		}
	})
}
