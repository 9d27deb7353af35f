package text

import (
	"fmt"
	"strings"
)

// contextLines is the number of context lines in a diff.
const contextLines = 3

// Unified returns the hunks of a unified diff, without the names of the files.
func Unified(before, after string) string {
	a := splitLines(before)
	b := splitLines(after)
	changes := diff(a, b)
	var out strings.Builder
	for len(changes) > 0 {
		n := 1
		for n < len(changes) && changes[n].a0-changes[n-1].a1 <= 2*contextLines {
			n++
		}
		writeHunk(&out, a, b, changes[:n])
		changes = changes[n:]
	}

	return out.String()
}

// writeHunk writes changes that share their context.
func writeHunk(out *strings.Builder, a, b []string, changes []hunk) {
	first := changes[0]
	last := changes[len(changes)-1]
	lead := min(contextLines, first.a0)
	tail := min(contextLines, len(a)-last.a1)
	fmt.Fprintf(out, "@@ -%s +%s @@\n", lineRange(first.a0-lead, last.a1+tail), lineRange(first.b0-lead, last.b1+tail))

	at := first.a0 - lead
	for _, k := range changes {
		writeLines(out, " ", a[at:k.a0])
		writeLines(out, "-", a[k.a0:k.a1])
		writeLines(out, "+", b[k.b0:k.b1])
		at = k.a1
	}

	writeLines(out, " ", a[at:at+tail])
}

// lineRange returns the lines [from, to) in the notation of a hunk. An empty range refers to the line before it.
func lineRange(from, to int) string {
	switch to - from {
	case 0:
		return fmt.Sprintf("%d,0", from)
	case 1:
		return fmt.Sprint(from + 1)
	}
	return fmt.Sprintf("%d,%d", from+1, to-from)
}

func writeLines(out *strings.Builder, mark string, lines []string) {
	for _, line := range lines {
		out.WriteString(mark + line)
		if !strings.HasSuffix(line, "\n") {
			out.WriteString("\n\\ No newline at end of file\n")
		}
	}
}
