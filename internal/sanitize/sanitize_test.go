package sanitize

import (
	"strings"
	"testing"
	"unicode"
)

func TestOnlyColoursSurvive(t *testing.T) {
	for _, c := range []struct{ name, text, colored, plain string }{
		{"plain text", "tab\there, é, 日本, 👩‍💻", "tab\there, é, 日本, 👩‍💻", "tab\there, é, 日本, 👩‍💻"},
		{"a colour is kept", "\x1b[32mgreen\x1b[0m text", "\x1b[32mgreen\x1b[0m text", "green text"},
		{"a colour ends with its line", "\x1b[1;38;5;200mbold\nnext", "\x1b[1;38;5;200mbold\x1b[m\nnext", "bold\nnext"},
		{"title", "a\x1b]0;owned\x07b", "ab", "ab"},
		{"clipboard", "a\x1b]52;c;ZXZpbA==\x1b\\b", "ab", "ab"},
		{"a link loses its target", "\x1b]8;;http://x\x1b\\text\x1b]8;;\x1b\\", "text", "text"},
		{"an unfinished title ends with its line", "a\x1b]0;owned\nb", "a\nb", "a\nb"},
		{"device control", "a\x1bP$q\"p\x1b\\b", "ab", "ab"},
		{"questions to the terminal", "a\x1b[6n\x1b[c\x1b[>0q\x1bZb", "ab", "ab"},
		{"alternative screen, reset", "a\x1b[?1049h\x1bc\x1b[2J\x1b[Hb", "ab", "ab"},
		{"keys that look like colours", "a\x1b[>4;2mb", "ab", "ab"},
		{"eight bits", "a\u009b31mb\x9b31mc", "a31mb\uFFFD31mc", "a31mb\uFFFD31mc"},
		{"bell, null, delete", "a\x07\x00\x7fb", "ab", "ab"},
		{"progress bar", "progress 10%\rprogress 50%\rprogress 100%", "progress 100%", "progress 100%"},
		{"end of line of Windows", "text\r\nmore\r", "text\nmore", "text\nmore"},
		{
			"progress without a carriage return",
			"\x1b[2K\x1b[1Gfetching\x1b[2K\x1b[1Ginstalling",
			"installing",
			"installing",
		},
		{"progress in colour", "\x1b[32m10%\r100%", "\x1b[32m100%\x1b[m", "100%"},
		{"spinner", "wait |\b/\b-\bdone", "wait done", "wait done"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := Colored(c.text); got != c.colored {
				t.Errorf("with colours %q, want %q", got, c.colored)
			}

			if got := Plain(c.text); got != c.plain {
				t.Errorf("without colours %q, want %q", got, c.plain)
			}
		})
	}
}

func FuzzPlain(f *testing.F) {
	f.Add("a\x1b]0;owned\x07b\r\x1b[32m\b")
	f.Add("\x1b[\x1b\x9b\u009b\x18")

	f.Fuzz(func(t *testing.T, text string) {
		for _, r := range Plain(text) {
			if unicode.IsControl(r) && r != '\n' && r != '\t' {
				t.Fatalf("%q keeps %q", Plain(text), r)
			}
		}

		for _, part := range strings.Split(Colored(text), "\x1b")[1:] {
			if !strings.HasPrefix(part, "[") || !strings.Contains(part, "m") {
				t.Fatalf("%q keeps more than colours", Colored(text))
			}
		}
	})
}
