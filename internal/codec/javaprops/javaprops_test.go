package javaprops

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestDecode(t *testing.T) {
	for _, c := range []struct {
		name, text string
		want       []string // line, key, value
		err        string
	}{
		{
			"separators",
			"a = 1\nb: 2\nc 3\nd=4\n e \t= \t5 \nf\n",
			[]string{"1 a=1", "2 b=2", "3 c=3", "4 d=4", "5 e=5 ", "6 f="},
			"",
		},
		{"a second separator", "a==b\nc = :d\n", []string{"1 a==b", "2 c=:d"}, ""},
		{"an escaped separator", `\:x=y`, []string{"1 :x=y"}, ""},
		{"comments and blank lines", "# a = 1\n ! b = 2\n\n  \t\nc = 3 # x\n", []string{"5 c=3 # x"}, ""},
		{"a comment does not continue", "# goes on \\\nb=c", []string{"2 b=c"}, ""},
		{
			"continued values",
			"a = one, \\\n    two\\\n\tthree\nb = \\\r\n  x\nc=1",
			[]string{"1 a=one, twothree", "4 b=x", "6 c=1"},
			"",
		},
		{"continued keys", "a\\\n b : c\n", []string{"1 ab=c"}, ""},
		{"a continued line like a comment", "a = \\\n # b\n", []string{"1 a=# b"}, ""},
		{"a continued line without text", "a = b\\\n\nc = d", []string{"1 a=b", "3 c=d"}, ""},
		{"an escaped backslash at the end", "a = x\\\\\nb = 1\n", []string{`1 a=x\`, "2 b=1"}, ""},
		{"escape sequences", `a\ b\:\= = \t\n\r\f\\\:\=\q\u00e9`, []string{"1 a b:==\t\n\r\f\\:=q\u00e9"}, ""},
		{"an escaped blank", `a = \  b`, []string{"1 a=  b"}, ""},
		{"two code units", `a = \ud83d\ude00`, []string{"1 a=\U0001F600"}, ""},
		{"half of two code units", `a = \ud83dx\ud83d\u0041`, []string{"1 a=\uFFFDx\uFFFDA"}, "entry 1: "},
		{"too few digits", "a = 1\nb = \\u12\nc = \\u1x23\n", []string{"1 a=1", `2 b=\u12`, `3 c=\u1x23`}, "entry 2: "},
		{"UTF-8", "\uFEFFnom = été\n", []string{"1 nom=été"}, ""},
		{"line ends", "a = 1\r\nb = 2\rc = 3", []string{"1 a=1", "2 b=2", "3 c=3"}, ""},
		{"an end in the middle", "a = \\", []string{"1 a="}, ""},
		{"a repeated key", "a = 1\na = 2\n", []string{"1 a=1", "2 a=2"}, ""},
		{"no key", "= x", []string{"1 =x"}, ""},
		{"nothing", "", nil, ""},
	} {
		entries, err := Decode(c.text)
		var got []string
		for _, e := range entries {
			got = append(got, fmt.Sprintf("%d %s=%s", e.Line, e.Key, e.Value))
		}

		if !slices.Equal(got, c.want) || (err != nil) != (c.err != "") ||
			(err != nil && !strings.HasPrefix(err.Error(), c.err)) {
			t.Errorf("%s: %q, %v", c.name, got, err)
		}
	}
}

func TestEncode(t *testing.T) {
	for _, c := range []struct{ key, value, special, want string }{
		{"a", "b", "", "a = b\n"},
		{"a b:c=d#e!f\\", "a b:c=d#e!f\\", "", `a\ b\:c\=d\#e\!f\\ = a b:c=d#e!f\\` + "\n"},
		{"a", "10.0.0.1:5671", ":", `a = 10.0.0.1\:5671` + "\n"},
		{"a", " \t\r\n\fé ", "", `a = \ \t\r\n\fé ` + "\n"},
	} {
		if got := Encode(c.key, c.value, c.special); got != c.want {
			t.Errorf("%q", got)
		}
	}
}

// What is encoded is decoded without a change. Package settings compares Decode with the parser of the editor.
func FuzzDecode(f *testing.F) {
	f.Add("a\\\n b : c\r\n#x\n!\\\n\\u0041=\\\\ \n\\ d\\u00e9 = \\ \\ud83d\\ude00\\u12")

	f.Fuzz(func(t *testing.T, text string) {
		entries, _ := Decode(text)
		var b strings.Builder
		for _, e := range entries {
			b.WriteString(Encode(e.Key, e.Value, ":"))
		}

		back, err := Decode(b.String())
		if err != nil || len(back) != len(entries) {
			t.Fatalf("%v\n%+v\n%+v", err, entries, back)
		}

		for i, e := range entries {
			if e.Key != back[i].Key || e.Value != back[i].Value {
				t.Errorf("%+v became %+v", e, back[i])
			}
		}
	})
}
