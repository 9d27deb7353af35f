package rollout

import (
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// Ext is the extension of rollout files.
const Ext = ".rollout"

// The limits of a file.
const (
	MaxLines  = 200 // without comments and empty lines
	MaxNumber = 100_000
	MaxStages = 20
	MinWatch  = time.Second
	MaxWatch  = 7 * 24 * time.Hour
)

// Role is the meaning of a word in its line.
type Role uint8

// These are the roles of words. The words from the first mistake of a line onward are Unread.
const (
	Unread Role = iota
	Keyword
	TypeName
	EventName
	Number
	Time
)

// Word is a word, a comma or a percent sign.
type Word struct {
	Text string
	Span source.Span
	Role Role
}

// Statement is a line that is not a comment. Its Line is complete only if the statement is valid.
type Statement struct {
	Line
	Words []Word // never empty
	Valid bool
}

// Place returns the place of the statement, without its comment.
func (s Statement) Place() source.Place { return source.Place{File: s.File, Span: spanOf(s.Words)} }

// With returns the words that have a role.
func (s Statement) With(role Role) []Word {
	return slices.DeleteFunc(slices.Clone(s.Words), func(w Word) bool { return w.Role != role })
}

// PlaceOf returns the place of the words with a role. There must be one.
func (s Statement) PlaceOf(role Role) source.Place {
	return source.Place{File: s.File, Span: spanOf(s.With(role))}
}

// File is a parsed rollout file.
type File struct {
	Statements []Statement // at most MaxLines
	Problems   []diag.Problem
}

// Of returns the valid lines of the rollout file among the scripts of an application.
func Of(scripts []model.Script) (lines []Line) {
	if at := slices.IndexFunc(scripts, IsScript); at >= 0 {
		for _, s := range Parse(scripts[at].Name, scripts[at].Text).Statements {
			if s.Valid {
				lines = append(lines, s.Line)
			}
		}
	}

	return lines
}

// Use makes a text the rollout file of an application, replacing the current one. It changes app. A text with only
// comments turns rollouts on, but does not become a script.
func Use(app *model.Application, name, text string) {
	app.Rollout = true
	app.Scripts = slices.DeleteFunc(slices.Clone(app.Scripts), IsScript)
	for r := range scanLines(text) {
		if len(r.words) > 0 {
			app.Scripts = append(app.Scripts, model.Script{Name: name, Text: text})
			return
		}
	}
}

// IsScript reports whether a script is the rollout file. In the folder of probes, any file is a script.
func IsScript(s model.Script) bool {
	return strings.HasSuffix(s.Name, Ext) && !strings.HasPrefix(s.Name, "probes/")
}

// Parse reads a rollout file. It reports the first mistake of each line.
func Parse(name, text string) *File {
	f := &File{}
	for r := range scanLines(text) {
		if len(r.words) == 0 {
			continue
		}

		p := parse(r.words)
		p.File = name
		p.Number = r.number

		if len(f.Statements) == MaxLines {
			f.Problems = append(f.Problems, diag.Problem{
				Code:   diag.XRolloutLine,
				Place:  p.Place(),
				Reason: diag.Say("a file can have at most %s lines besides its comments", strconv.Itoa(MaxLines)),
			})
			break
		}

		f.Statements = append(f.Statements, p.Statement)

		if !p.Valid {
			p.problem.Place.File, p.problem.Fixes = name, p.fixes()
			f.Problems = append(f.Problems, p.problem)
		}
	}

	return f
}

// textLine is a line of a text.
type textLine struct {
	number  int
	words   []Word
	comment source.Span
}

// scanLines yields the lines of a text. A lone CR ends a line too, but lines are numbered by LF, as in findings.
func scanLines(text string) iter.Seq[textLine] {
	return func(yield func(textLine) bool) {
		start := 0
		number := 1
		for line := range strings.Lines(textfile.EndLines(text)) {
			code, _, _ := strings.Cut(line, "#")
			comment := source.Span{Start: start + len(code), End: start + len(line)}.Trim(text)
			if !yield(textLine{number, splitWords(code, start), comment}) {
				return
			}

			start += len(line)
			if text[start-1] == '\n' {
				number++
			}
		}
	}
}

// maxWords is above the length of any valid line. The rest of a longer line is one word.
const maxWords = 4 * MaxStages

// splitWords returns the words of a line that starts at an offset. It ignores invisible characters.
func splitWords(line string, offset int) (words []Word) {
	start := 0
	end := 0
	flush := func() {
		if end > start {
			text := strings.Map(textfile.PlainRune, line[start:end])
			words = append(words, Word{Text: text, Span: source.Span{Start: start, End: end}.Shift(offset)})
		}
		start = end
	}

	for at := 0; at < len(line); {
		r, size := utf8.DecodeRuneInString(line[at:])
		r = textfile.PlainRune(r)

		blank := unicode.IsSpace(r)
		sign := r == ',' || r == '%'
		if (blank || sign) && len(words) < maxWords {
			flush()
		}

		if !blank && r >= 0 {
			if start == end {
				start = at
			}
			end = at + size
		}

		at += size

		if sign && len(words) < maxWords {
			flush()
		}
	}

	flush()
	return words
}

func spanOf(words []Word) source.Span {
	return source.Span{Start: words[0].Span.Start, End: words[len(words)-1].Span.End}
}
