package text

import (
	"fmt"
	"strings"
	"testing"
)

func written(rows []Row) string {
	var b strings.Builder
	for _, r := range rows {
		fmt.Fprintf(&b, "%c%d%s|", r.Sign, r.Number, r.Text)
	}
	return b.String()
}

func TestCompare(t *testing.T) {
	for _, c := range []struct{ old, now, want string }{
		{"a\nb\n", "a\nb\n", ""},
		{"", "a\n", "+1a|"},
		{"a\n", "", "-1a|"},
		{"1\n2\n3\n4\n5\n", "1\n2\nx\n4\n5\n", "~1| 22|-33|+3x| 44|~1|"},
		{"1\n2\n3\n4\n5\n6\n", "1\nx\n3\ny\n5\n6\n", " 11|-22|+2x| 33|-44|+4y| 55|~1|"},
		{"a\r\nb", "a\r\nb\r\n", " 1a|-2b|+2b|"},
	} {
		if got := written(Compare(c.old, c.now, 1)); got != c.want {
			t.Errorf("from %q to %q: %s, want %s", c.old, c.now, got, c.want)
		}
	}
}

// FuzzCompare checks that the shown lines and the omitted ones are the new text, in order.
func FuzzCompare(f *testing.F) {
	f.Add("a\nb\nc\nd\n", "a\nx\nc\nd\n", 1)
	f.Add("a\nb\nc\n", "c\nb\na", 0)

	f.Fuzz(func(t *testing.T, old, now string, around int) {
		if len(old)+len(now) > 1<<12 || around < 0 || around > 9 || old == now {
			return
		}

		lines := splitLines(now)
		at := 0
		for _, r := range Compare(old, now, around) {
			switch r.Sign {
			case '~':
				at += r.Number
			case '+', ' ':
				if r.Number != at+1 || trimLineEnding(lines[at]) != r.Text {
					t.Fatalf("line %d is shown as %+v", at+1, r)
				}
				at++
			}
		}

		if at != len(lines) {
			t.Fatalf("%d lines of %d", at, len(lines))
		}
	})
}
