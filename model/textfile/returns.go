package textfile

import (
	"iter"
	"strings"
)

// EndLines replaces each lone CR by LF, so the text keeps its length. Such lines come from old Macs. Without this, a
// comment would hide the next line.
func EndLines(text string) string {
	return endLines(text, func(string, int, int) bool { return true })
}

// EndConstructs is like EndLines, for graph and instances files, in which a CR inside a construct is ignored (DSL-3). A
// CR ends a line only after a comment and after a construct, because two constructs cannot share a line (DSL-7).
func EndConstructs(text string) string {
	// the text before the CR in its line
	seen := 0
	last := byte(0)
	commented := false
	return endLines(text, func(text string, start, end int) bool {
		before := text[seen:start]
		if n := strings.LastIndexByte(before, '\n'); n >= 0 {
			before = before[n+1:]
			last = 0
			commented = false
		}

		seen = end
		commented = commented || strings.IndexByte(before, '#') >= 0

		if said := strings.TrimRight(before, " \t"); said != "" {
			last = said[len(said)-1]
		}

		ends := commented || strings.IndexByte(";{}", last) >= 0
		if ends {
			last = 0
			commented = false
		}

		return ends
	})
}

// Script prepares the text of a command, rule or probe file for parsing. It applies EndLines, then Level with CR as the
// filler, so the text keeps its length.
func Script(text string) string {
	if Clean(text) {
		return text
	}
	return Level(EndLines(text), '\r')
}

// WordEnd returns the end of the word at an offset in a text that Script has prepared. The word ends at the next blank
// or at the end of the text. A CR between two letters is ignored.
func WordEnd(text string, at int) int {
	for at < len(text) {
		next := at
		for next < len(text) && text[next] == '\r' {
			next++
		}

		if next == len(text) || text[next] == ' ' || ('\t' <= text[next] && text[next] <= '\r') {
			return at
		}

		at = next + 1
	}

	return at
}

// endLines replaces lone CR that end a line by LF.
func endLines(text string, ends func(text string, start, end int) bool) string {
	var data []byte
	for start, end := range loneReturns(text) {
		if !ends(text, start, end) {
			continue
		}

		if data == nil {
			data = []byte(text)
		}

		for i := start; i < end; i++ {
			data[i] = '\n'
		}
	}

	if data == nil {
		return text
	}

	return string(data)
}

// loneReturns yields the ranges of CR that are not followed by LF. Several CR before one LF, which some transfers
// produce, count as one line end.
func loneReturns(text string) iter.Seq2[int, int] {
	return func(yield func(start, end int) bool) {
		for end := 0; ; {
			n := strings.IndexByte(text[end:], '\r')
			if n < 0 {
				return
			}

			start := end + n
			for end = start; end < len(text) && text[end] == '\r'; end++ {
			}

			if end < len(text) && text[end] != '\n' && !yield(start, end) {
				return
			}
		}
	}
}

func hasLoneReturn(text string) bool {
	for range loneReturns(text) {
		return true
	}
	return false
}
