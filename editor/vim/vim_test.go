package vim

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/text"
)

// sheet parses a text with cursors: | is a cursor, ^ before it is the start of its selection.
func sheet(s string) *text.Buffer {
	var plain strings.Builder
	var cursors []text.Cursor
	anchor := -1
	for _, r := range s {
		switch r {
		case '^':
			anchor = plain.Len()
		case '|':
			c := text.At(plain.Len())
			if anchor >= 0 {
				c.Anchor = anchor
			}
			cursors = append(cursors, c)
			anchor = -1
		default:
			plain.WriteRune(r)
		}
	}

	b := text.NewBuffer(plain.String())
	b.SetCursors(cursors...)
	return b
}

// shown returns a text with its cursors, in the format of sheet.
func shown(b *text.Buffer) string {
	s := b.String()
	cursors := b.Cursors()
	for i := len(cursors) - 1; i >= 0; i-- {
		c := cursors[i]
		s = s[:c.Head] + "|" + s[c.Head:]
		if !c.Empty() {
			at := c.Anchor
			if at > c.Head {
				at++
			}
			s = s[:at] + "^" + s[at:]
		}
	}

	return s
}

// press types keys. The ESC character is Escape. In insert mode the keys are typed as text.
func press(k *Keys, b *text.Buffer, keys string) {
	for _, r := range keys {
		switch {
		case r == '\x1b':
			k.Escape(b)
		case k.Mode() == Insert && r == '\n':
			b.Newline()
		case k.Mode() == Insert:
			b.Type(string(r))
		default:
			k.Type(b, string(r))
			continue
		}

		k.SyncWithBuffer(b)
	}
}

const esc = "\x1b"

func TestKeys(t *testing.T) {
	for _, c := range []struct{ before, keys, after string }{
		// motions
		{"|one two", "w", "one |two"},
		{"|one, two", "ww", "one, |two"},
		{"|one, two", "W", "one, |two"},
		{"|one\n\ntwo", "w", "one\n|\ntwo"},
		{"one tw|o", "b", "one |two"},
		{"one |two", "b", "|one two"},
		{"one.x |two", "B", "|one.x two"},
		{"|one two", "e", "on|e two"},
		{"on|e two", "e", "one tw|o"},
		{"|one two three", "2w", "one two |three"},
		{"\to|ne", "0", "|\tone"},
		{"\ton|e", "^", "\t|one"},
		{"|one\ntwo", "$", "on|e\ntwo"},
		{"|one\ntwo", "2$", "one\ntw|o"},
		{"|a\nb\n\tc", "G", "a\nb\n\t|c"},
		{"a\nb\n|c", "gg", "|a\nb\nc"},
		{"|a\nb\nc", "2G", "a\n|b\nc"},
		{"|one two", "ft", "one |two"},
		{"|one two", "tt", "one| two"},
		{"|a.b.c.d", "2f.", "a.b|.c.d"},
		{"|a.b.c.d", "t.;", "a.|b.c.d"},
		{"|a.b.c.d", "f.;;,", "a.b|.c.d"},
		{"a.b.c.|d", "2F.", "a.b|.c.d"},
		{"a.b.c.|d", "T.;", "a.b.|c.d"},
		{"|one", "fx", "|one"},
		{"f|oo {\n\tx;\n}", "%", "foo {\n\tx;\n|}"},
		{"foo {\n\tx;\n|}", "%", "foo |{\n\tx;\n}"},
		{"|a\nb\n\nc", "}", "a\nb\n|\nc"},
		{"a\n\nb\n|c", "{", "a\n|\nb\nc"},
		{"one|X\nt\nthree", "jj", "one" + "X\nt\nthr|ee"},
		{"on|e\n", "l", "on|e\n"},
		{"o|né", "l", "on|é"},
		{"one\n|two", "h", "one\n|two"},
		// operators
		{"|one two", "dw", "|two"},
		{"one |two\nthree", "dw", "one| \nthree"},
		{"|one two three", "d2w", "|three"},
		{"|one two three", "2dw", "|three"},
		{"|one two", "cwX" + esc, "|X two"},
		{"|one two", "cwX" + esc + "w.", "X |X"},
		{"one |two", "db", "|two"},
		{"|one two", "de", "| two"},
		{"one |two three", "d$", "one| "},
		{"one |two three", "D", "one| "},
		{"one |two", "d0", "|two"},
		{"a\n|b\nc", "dd", "a\n|c"},
		{"a\n|b\nc\nd", "2dd", "a\n|d"},
		{"a\nb\n|c", "dd", "a\n|b"},
		{"|a\nb\nc", "dj", "|c"},
		{"a\nb\n|c", "dgg", "|"},
		{"a\n|b\nc", "dG", "|a"},
		{"\ta|b\nc", "ccx" + esc, "\t|x\nc"},
		{"\ta|b\nc", "Sx" + esc, "\t|x\nc"},
		{"o|ne(two)", "dt(", "o|(two)"},
		{"o|ne(two)", "df(", "o|two)"},
		{"f|oo(a, b) x", "d%", "f| x"},
		{"|a\nb", ">>", "\t|a\nb"},
		{"\t\t|a\n\t\tb\nc", "2<<", "\t|a\n\tb\nc"},
		{"a {\n|b\n}", ">i{", "a {\n\t|b\n}"},
		{"a|bc", "x", "a|c"},
		{"ab|c", "x", "a|b"},
		{"a|bc", "X", "|bc"},
		{"a|bcd", "2sX" + esc, "a|Xd"},
		{"|", "x", "|"},
		{"a\n|\nb", "x", "a\n|\nb"},
		// objects
		{"one t|wo three", "diw", "one | three"},
		{"one t|wo three", "daw", "one |three"},
		{"one t|wo", "daw", "on|e"},
		{"a = \"b| c\";", `di"`, "a = \"|\";"},
		{"a| = \"b c\";", `ci"x` + esc, "a = \"|x\";"},
		{"a = \"b| c\" ;", `da"`, "a = |;"},
		{"f(a, |b)", "di(", "f(|)"},
		{"f(a, |b)", "dab", "|f"},
		{"f(a, (b), |c)", "di(", "f(|)"},
		{"A {\n\tb: |c;\n\td;\n}", "di{", "A {\n|}"},
		{"A {\n\tb: |c;\n\td;\n}", "ci{x" + esc, "A {\n\t|x\n}"},
		{"A {\n\tb: |c;\n}\n", "da{", "A| \n"},
		{"one| two", "di(", "one| two"},
		// commands without an operator
		{"a|b", "ix" + esc, "a|xb"},
		{"a|b", "ax" + esc, "ab|x"},
		{"a|b", "3ixy" + esc, "axyxyx|yb"},
		{"\tab|c", "Ix" + esc, "\t|xabc"},
		{"|ab\nc", "Ax" + esc, "ab|x\nc"},
		{"A| {\n}", "ox" + esc, "A {\n\t|x\n}"},
		{"\tA\n\t|B", "Ox" + esc, "\tA\n\t|x\n\tB"},
		{"|A", "Ox" + esc, "|x\nA"},
		{"a|bc", "rx", "a|xc"},
		{"a|bcd", "2rx", "ax|xd"},
		{"a|b", "3rx", "a|b"},
		{"a|bc", "~", "aB|c"},
		{"|a\n  b\nc", "J", "a| b\nc"},
		{"|a\nb\nc\nd", "3J", "a| b c\nd"},
		{"|ab cd", "xu", "|ab cd"},
		{"|ab cd", "ihello you" + esc + "u", "|ab cd"},
		{"|ab cd", "cwhello" + esc + "u", "|ab cd"},
		{"|a b c d", "dw..", "|d"},
		{"|a b c d e", "dw2.", "|d e"},
		// deleted and copied text is inserted
		{"|one two", "dwP", "one| two"},
		{"|ab", "xp", "b|a"},
		{"|a\nb", "ddp", "b\n|a"},
		{"a\n|b", "ddP", "|b\na"},
		{"|a\nb", "yyp", "a\n|a\nb"},
		{"|a\nb", "yyjp", "a\nb\n|a"},
		{"|a\nb", "yy2p", "a\n|a\na\nb"},
		{"|one two", "yiwwP", "one on|etwo"},
		{"one |two", "yb", "|one two"},
		// selections
		{"o|ne two", "v", "o^n|e two"},
		{"o|ne two", "vl", "o^ne| two"},
		{"o|ne two", "vh", "|on^e two"},
		{"o|ne two", "vhhl", "o^n|e two"},
		{"o|ne two", "ve" + esc, "on|e two"},
		{"o|ne two", "ved", "o| two"},
		{"o|ne two", "vecX" + esc, "o|X two"},
		{"o|ne two", "vey$p", "one twon|e"},
		{"a\nb|b\nc", "V", "a\n^bb\n|c"},
		{"a\nb|b\nc\nd", "Vjd", "a\n|d"},
		{"a\nb|b\nc\nd", "Vkd", "|c\nd"},
		{"a|a\nbb\ncc", "vjd", "|a\ncc"},
		{"a\nb|b\nc", "Vcx" + esc, "a\n|x\nc"},
		{"one t|wo", "viw", "one ^two|"},
		{"one t|wo", "viwU", "one |TWO"},
		{"A {\n\tb|;\n\tc;\n}", "vi{>", "A {\n\t\t|b;\n\t\tc;\n}"},
		{"o|ne two", "vlo", "o|ne^ two"},
		{"|a b", "vrx", "|x b"},
		{"|a\nb\nc", "VjJ", "a| b\nc"},
		{"|one two", "yiwwviwp", "one on|e"},
		{"a|b", "vv", "a|b"},
		// several cursors
		{"|a b\n|c d", "dw", "|b\n|d"},
		{"|a b\n|c d", "cwx" + esc, "|x b\n|x d"},
		{"|a\n|b", "yyp", "a\n|a\nb\n|b"},
		// unknown commands do nothing
		{"a|b", "gzdzq2dq", "a|b"},
		{"a|b", "d" + esc + "w", "a|b"},
	} {
		t.Run(c.before+" "+c.keys, func(t *testing.T) {
			b := sheet(c.before)
			press(&Keys{}, b, c.keys)
			if got := shown(b); got != c.after {
				t.Errorf("got  %q\nwant %q", got, c.after)
			}
		})
	}
}

func TestWishes(t *testing.T) {
	for keys, want := range map[string]Request{
		":":  Ask,
		"/":  Find,
		"n":  Next,
		"N":  Previous,
		"*":  Word,
		"yy": Copied,
		"ZZ": Leave,
		"2":  Nothing,
		"x":  Nothing,
	} {
		var k Keys
		b := sheet("|ab")
		got := Nothing
		for _, r := range keys {
			got = k.Type(b, string(r))
		}

		if got != want {
			t.Errorf("%s wishes %d, want %d", keys, got, want)
		}
	}
}

// A locked text does not change, but it can still be read and copied.
func TestLocked(t *testing.T) {
	k := Keys{Locked: true}
	b := sheet("|one two")
	for _, keys := range []string{
		"x", "dd", "ix", "p", ".", "J", "u", "rx", "vd", "vp", "vrx", "v~", "V>", "vU", "vJ", "vc",
	} {
		press(&k, b, keys)
		press(&k, b, esc)
	}

	press(&k, b, "wyiw")
	if got := shown(b); got != "one |two" || k.Clip.String() != "two" || k.Mode() != Normal {
		t.Errorf("%q, %q, %v", got, k.Clip, k.Mode())
	}
}

// Changes by other code between two keys cancel an incomplete command, as does typing in another text.
func TestOthersInterfere(t *testing.T) {
	var k Keys
	b := sheet("one |two")
	press(&k, b, "vi")
	b.SetCursors(text.At(0))
	k.SyncWithBuffer(b)
	if k.Mode() != Normal || k.Pending() != "" {
		t.Errorf("%v, %q waits", k.Mode(), k.Pending())
	}

	press(&k, b, "ix")
	other := sheet("|other")
	k.SyncWithBuffer(other)
	if k.Mode() != Normal || shown(b) != "|xone two" {
		t.Errorf("%v in another text, here %q", k.Mode(), shown(b))
	}

	b.Undo()
	k.ClearSelection(b)
	press(&k, b, "w.")
	if got := shown(b); got != "one |xtwo" {
		t.Errorf("again: %q", got)
	}
}

func TestReadLine(t *testing.T) {
	for line, want := range map[string]Line{
		"w":                  {Save: true},
		":w!":                {Save: true},
		"wa":                 {Save: true, All: true},
		"q":                  {Leave: true},
		"q!":                 {Leave: true, Drop: true},
		"wq":                 {Save: true, Leave: true},
		" x ":                {Save: true, Leave: true},
		"qa":                 {Leave: true, All: true},
		"12":                 {Row: 12},
		"0":                  {Row: 1},
		"$":                  {Row: -1},
		"e graph/main.graph": {File: "graph/main.graph"},
		"":                   {},
		"make":               {},
		"%s/a/b/g":           {Swap: Swap{Old: "a", New: "b", Whole: true, Every: true}},
		`s/a\/b/`:            {Swap: Swap{Old: "a/b"}},
		"s//b/":              {},
		"s/a/b/x":            {},
	} {
		if got, ok := ReadLine(line); got != want || ok != (want != Line{}) {
			t.Errorf("%q is %+v, %v", line, got, ok)
		}
	}
}

func TestSwap(t *testing.T) {
	for line, want := range map[string]string{
		"s/a/b/":   "ba A|\naa\n",
		"s/a/b/gi": "bb b|\naa\n",
		"%s/a/bb":  "bba A|\nbba\n",
		"%s/a//g":  " A|\n\n",
		"%s/x/y":   "aa A|\naa\n",
	} {
		b := sheet("aa A|\naa\n")
		l, _ := ReadLine(line)
		l.Swap.Do(b)
		if shown(b) != want {
			t.Errorf("%s: %q, want %q", line, shown(b), want)
		}
	}
}
