package automation

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/source"
)

// scriptCursor is the position of the cursor in an instruction, which may be incomplete.
type scriptCursor struct {
	*scriptDocument
	at    int
	line  command.Line
	state command.State
	// before is the text of the instruction before the cursor, with its lines joined. offsets holds the file offset of
	// each of its bytes, followed by the offset of the cursor.
	before  string
	offsets []int
	// after is the rest of the instruction, trimmed.
	after string
}

// cursorAt returns the position in the instruction around an offset. It returns false inside a comment.
func (p *scriptDocument) cursorAt(at int) (*scriptCursor, bool) {
	s := &scriptCursor{scriptDocument: p, at: at}
	s.line, _ = p.LineAt(at)
	if s.line.Comment.Len() > 0 && at > s.line.Comment.Start {
		return nil, false
	}

	start := min(s.line.Whole.Start, at)
	s.before, s.offsets = joinedText(p.text, start, at)
	trimmed := strings.TrimLeft(s.before, " \t\r\v\f")
	s.offsets = s.offsets[len(s.before)-len(trimmed):]
	s.before = trimmed

	end := s.line.Whole.End
	if s.line.Comment.Len() > 0 {
		end = s.line.Comment.Start
	}

	rest, _ := joinedText(p.text, at, max(at, end))
	s.after = strings.TrimSpace(rest)
	s.state = command.Before(p.File, p.commandContext(), at)

	return s, true
}

// joinedText returns a part of a script with its lines joined (CMD-2), and the offset of each of its bytes.
func joinedText(text string, start, end int) (string, []int) {
	var b []byte
	var offsets []int
	for at := start; at < end; {
		if text[at] == '\\' {
			next := at + 1
			for next < len(text) && text[next] != '\n' && render.IsBlank(text[next]) {
				next++
			}

			if next < len(text) && text[next] == '\n' {
				for next < end && render.IsBlank(text[next]) {
					next++
				}
				at = max(next, at+1)
				continue
			}
		}

		b = append(b, text[at])
		offsets = append(offsets, at)
		at++
	}

	return string(b), append(offsets, end)
}

// spanFrom returns the span in the file that starts at an offset of before. It ends after the cursor, at the end of the
// word or of the part of the instruction.
func (s *scriptCursor) spanFrom(offset int) source.Span {
	span := source.Span{Start: s.offsets[offset], End: s.at}
	if in := s.line.Instruction; in != nil && s.line.Formed {
		for _, part := range in.Parts() {
			if part.Span.Start <= span.Start && s.at <= part.Span.End && part.Span.End > span.Start {
				return source.Span{Start: span.Start, End: part.Span.End}
			}
		}
	}

	for span.End < len(s.text) && !render.IsBlank(s.text[span.End]) && s.text[span.End] != '#' {
		span.End++
	}

	return span
}

// lastWordStart returns the offset in before at which the last word starts.
func (s *scriptCursor) lastWordStart() int { return strings.LastIndexAny(s.before, " \t\r\v\f") + 1 }

// openVariableStart returns the offset in before of a "$(" that is not closed yet, or -1 if there is none.
func (s *scriptCursor) openVariableStart() int {
	open := strings.LastIndex(s.before, "$(")
	if open < 0 || strings.Contains(s.before[open:], ")") {
		return -1
	}
	return open
}

// cutKeywords removes keywords from the start of a text. ok is true if all of them are there, each followed by a blank.
func cutKeywords(text, words string) (rest string, ok bool) {
	rest = text
	for word := range strings.FieldsSeq(words) {
		rest = strings.TrimLeft(rest, " \t\r\v\f")
		if len(rest) <= len(word) || !strings.EqualFold(rest[:len(word)], word) || !render.IsBlank(rest[len(word)]) {
			return text, false
		}
		rest = rest[len(word)+1:]
	}

	return strings.TrimLeft(rest, " \t\r\v\f"), true
}

// splitAtKeyword splits a text at the first or last occurrence of a word between blanks. right is the offset of the
// text after the word.
func splitAtKeyword(text, word string, last bool) (left string, right int, ok bool) {
	// The offsets are those of text. Its lower-case form may have another length.
	for start := 0; start+len(word) < len(text); start++ {
		end := start + len(word)
		standsAlone := (start == 0 || render.IsBlank(text[start-1])) && render.IsBlank(text[end])
		if !standsAlone || !strings.EqualFold(text[start:end], word) {
			continue
		}

		left = strings.TrimSpace(text[:start])
		right = end
		ok = true
		for right < len(text) && render.IsBlank(text[right]) {
			right++
		}

		if !last {
			break
		}
	}

	return left, right, ok
}

// leadingPath returns the longest path of an instance that starts a text and is followed by a blank, or "" if there is
// none.
func (s *scriptCursor) leadingPath(text string) string {
	best := ""
	for at := range len(text) {
		if !render.IsBlank(text[at]) || at == 0 || render.IsBlank(text[at-1]) {
			continue
		}

		if path := s.resolveVariables(text[:at]); path != "" && s.hasInstance(path) {
			best = text[:at]
		}
	}

	return best
}

func (s *scriptCursor) hasInstance(path string) bool { return s.state.Instances[path] != "" }

// resolveVariables replaces the variables of a text by their current values.
func (s *scriptCursor) resolveVariables(text string) string {
	if !strings.Contains(text, "$(") {
		return text
	}
	return substituteVariables(text, s.state.Variables)
}

// substituteVariables replaces variables by their values, except variables whose values are only known at run time.
func substituteVariables(text string, variables []command.Variable) string {
	for _, v := range variables {
		if !v.Later {
			text = strings.ReplaceAll(text, "$("+v.Name+")", v.Value)
		}
	}
	return text
}

// executableCommands returns the commands that can be executed here without a cycle (CMD-25).
func (s *scriptCursor) executableCommands() (names []string) {
	for _, name := range s.commandContext().Commands {
		if name != s.Command && !s.leadsTo(name, s.Command) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
