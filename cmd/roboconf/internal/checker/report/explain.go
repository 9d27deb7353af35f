package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rivo/uniseg"

	"github.com/roboconf/workbench/cmd/roboconf/internal/checker"
	"github.com/roboconf/workbench/cmd/roboconf/internal/excerpt"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/page"
)

// explanation is the documentation of a code, together with the findings of its incorrect example.
type explanation struct {
	page.Page
	wrongResult checker.Result
}

// pageOf returns the documentation page of a code, or an empty page if the code has none.
func pageOf(code diag.Code) page.Page {
	if p, ok := page.Of(code); ok {
		return p
	}
	return page.Page{Code: code}
}

func explanationOf(code diag.Code) explanation {
	p := pageOf(code)
	return explanation{p, checker.WrongExample(p)}
}

// Explain prints the explanations of codes. Without codes, it lists all codes.
func (t Printer) Explain(codes []diag.Code) error {
	if len(codes) == 0 {
		return t.listCodes()
	}

	for i, code := range codes {
		if i > 0 {
			fmt.Fprintln(t.Out)
		}

		if err := explanationOf(code).write(t, t.Language); err != nil {
			return err
		}
	}

	return nil
}

// listCodes prints all codes by category, with their descriptions.
func (t Printer) listCodes() error {
	lang := t.Language
	width := 0
	for code := range diag.Codes() {
		width = max(width, len(code))
	}

	last := diag.Category(255)
	for code := range diag.Codes() {
		if family := code.Category(); family != last {
			if last != diag.Category(255) {
				fmt.Fprintln(t.Out)
			}
			last = family
			fmt.Fprintln(t.Out, t.Bold(fmt.Sprintf("%s (%s)", family.Title(lang), family.Prefix())))
		}

		level := diag.Lookup(code).Level.Word(lang)
		if _, err := fmt.Fprintf(t.Out, "  %-*s  %-13s  %s\n",
			width, code, level, diag.FirstSentence(code, lang)); err != nil {
			return err
		}
	}

	return nil
}

// write prints the explanation. The wrong example is followed by its findings.
func (l explanation) write(t Printer, lang diag.Language) error {
	family := l.Code.Category()
	fmt.Fprintf(t.Out, "%s  %s  %s (%s)\n\n%s\n\n%s\n",
		t.Bold(string(l.Code)), diag.Lookup(l.Code).Level.Word(lang), family.Title(lang), family.Prefix(),
		wrap(diag.Pattern(l.Code, lang)), wrap(l.In(lang)))

	wrong, right := page.Headings(lang)
	if len(l.ShownWrong) > 0 {
		l.writeExample(t, wrong, l.Wrong, l.ShownWrong)
		fmt.Fprintln(t.Out)

		o := excerpt.Options{Paint: t.Paint, Language: lang, File: l.wrongResult.File}
		for _, p := range l.wrongResult.Problems {
			if err := excerpt.Write(t.Out, p, o); err != nil {
				return err
			}
		}
	}

	if len(l.ShownRight) > 0 {
		l.writeExample(t, right, l.Right, l.ShownRight)
	}

	return nil
}

// writeExample prints the files of an example, each below its name.
func (l explanation) writeExample(t Printer, title string, files map[string]string, names []string) {
	fmt.Fprintf(t.Out, "\n%s\n", t.Bold(title))

	for _, name := range names {
		fmt.Fprintf(t.Out, "\n  %s\n", name)
		for line := range strings.Lines(page.Visible(files[name])) {
			fmt.Fprintln(t.Out,
				strings.TrimRight("    "+strings.ReplaceAll(strings.TrimSuffix(line, "\n"), "\t", "    "), " "))
		}
	}
}

// explanationWidth is the number of columns to which explanations are wrapped.
const explanationWidth = 80

// nonBreakingPunctuation keeps French punctuation on the same line as the word that it belongs to.
var nonBreakingPunctuation = strings.NewReplacer(" :", "\u00a0:", " ;", "\u00a0;",
	" ?", "\u00a0?", " !", "\u00a0!", " »", "\u00a0»", "« ", "«\u00a0")

// wrap breaks the lines of paragraphs between words.
func wrap(text string) string {
	var b strings.Builder
	for i, paragraph := range strings.Split(nonBreakingPunctuation.Replace(text), "\n\n") {
		if i > 0 {
			b.WriteString("\n\n")
		}

		at := 0
		for word := range strings.FieldsFuncSeq(paragraph, func(r rune) bool {
			return r == ' ' ||
				r == '\n' || r == '\t'
		}) {
			width := uniseg.StringWidth(word)
			switch {
			case at == 0:
			case at+1+width > explanationWidth:
				b.WriteByte('\n')
				at = 0
			default:
				b.WriteByte(' ')
				at++
			}

			b.WriteString(word)
			at += width
		}
	}

	return b.String()
}

// These types are the JSON form of explanations, which has one line per code.
type (
	JSONPage struct {
		Code     string       `json:"code"`
		Level    string       `json:"level"`
		Category string       `json:"category"`
		Sentence string       `json:"sentence"`
		Why      string       `json:"why,omitempty"`
		Wrong    *jsonExample `json:"wrong,omitempty"`
		Right    *jsonExample `json:"right,omitempty"`
	}
	jsonExample struct {
		Files       map[string]string `json:"files"`
		Diagnostics []jsonProblem     `json:"diagnostics,omitempty"`
	}
)

// ExplainJSON returns the explanation of a code. If brief is set, it leaves out the reasons and the examples.
func ExplainJSON(code diag.Code, lang diag.Language, brief bool) JSONPage {
	out := JSONPage{
		Code:     string(code),
		Level:    diag.Lookup(code).Level.String(),
		Category: code.Category().String(),
		Sentence: diag.Pattern(code, lang),
	}

	if !brief {
		explanationOf(code).fillJSON(&out, lang)
	}

	return out
}

// fillJSON adds the explanation and its examples to out.
func (l explanation) fillJSON(out *JSONPage, lang diag.Language) {
	out.Why = l.In(lang)

	if len(l.ShownWrong) > 0 {
		out.Wrong = &jsonExample{Files: exampleFiles(l.Wrong, l.ShownWrong)}
		for _, p := range l.wrongResult.Problems {
			out.Wrong.Diagnostics = append(out.Wrong.Diagnostics, problemJSON(l.wrongResult, p, lang))
		}
	}

	if len(l.ShownRight) > 0 {
		out.Right = &jsonExample{Files: exampleFiles(l.Right, l.ShownRight)}
	}
}

// exampleFiles returns the named files of an example as valid UTF-8.
func exampleFiles(files map[string]string, names []string) map[string]string {
	out := make(map[string]string, len(names))
	for _, name := range names {
		out[name] = strings.ToValidUTF8(files[name], "\uFFFD")
	}
	return out
}

// ExplainMarkdown prints the documentation pages of the codes in Markdown, or the pages of all codes if none is given.
func (t Printer) ExplainMarkdown(codes []diag.Code) error {
	if len(codes) == 0 {
		codes = slices.Collect(diag.Codes())
	}

	for i, code := range codes {
		if i > 0 {
			fmt.Fprintln(t.Out)
		}

		if _, err := fmt.Fprint(t.Out, pageOf(code).Markdown(t.Language, 1)); err != nil {
			return err
		}
	}

	return nil
}
