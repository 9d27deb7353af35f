package source

import "strings"

// LineEnd returns the line end of a text, CR LF or LF, according to the first line that is not blank.
func LineEnd(text string) string {
	for line := range strings.Lines(text) {
		switch {
		case strings.TrimSpace(line) == "":
		case strings.HasSuffix(line, "\r\n"):
			return "\r\n"
		default:
			return "\n"
		}
	}

	return "\n"
}
