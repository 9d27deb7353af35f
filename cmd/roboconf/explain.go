package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rivo/uniseg"
	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/internal/excerpt"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/decl"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/page"
	"github.com/roboconf/workbench/tui/theme"
)

type explainOptions struct{ format string }

// explainers print explanations of codes, by name of the format. Without codes, they print the list of all codes.
var explainers = map[string]func(s streams, codes []diag.Code) error{
	"text":     func(s streams, codes []diag.Code) error { return s.printer().explainText(codes) },
	"json":     explainJSON,
	"markdown": func(s streams, codes []diag.Code) error { return s.printer().explainMarkdown(codes) },
}

func explainCommand(s streams) *cobra.Command {
	var o explainOptions
	cmd := &cobra.Command{
		Use:   "explain [--format text|json|markdown] [CODE...]",
		Short: "Explain findings, with examples",
		Long: "Explains what a finding means, why it matters and how to fix it, with a wrong and a correct example.\n" +
			"The wrong example is really checked: the output shows what roboconf check reports for it.\n" +
			"Without a code, lists all codes.",
		Example: "  roboconf explain RM_UNRESOLVABLE_VARIABLE\n  roboconf explain --lang fr x_trailing_comma",
		RunE: func(_ *cobra.Command, args []string) error {
			return o.run(s, args)
		},
		ValidArgsFunction: func(_ *cobra.Command, given []string, begun string) ([]string, cobra.ShellCompDirective) {
			return completeCodes(given, begun, language(s)), cobra.ShellCompDirectiveNoFileComp
		},
	}
	cmd.Flags().StringVar(&o.format, "format", "text", "text, json (one line per code) or markdown")
	completeWords(cmd, "format", "text", "json", "markdown")
	return cmd
}

func (o explainOptions) run(s streams, args []string) error {
	explain, known := explainers[o.format]
	if !known {
		return fmt.Errorf("unknown format %q: use one of text, json, markdown", o.format)
	}
	codes := make([]diag.Code, len(args))
	for i, word := range args {
		code, err := findCode(word)
		if err != nil {
			return err
		}
		codes[i] = code
	}
	return explain(s, codes)
}

// findCode parses a code in any letter case, with hyphens or underscores.
func findCode(word string) (diag.Code, error) {
	code := diag.Code(strings.ToUpper(strings.ReplaceAll(word, "-", "_")))
	if diag.Known(code) {
		return code, nil
	}
	hint := "roboconf explain lists all codes"
	if names := near.Names(string(code), codeNames()); len(names) > 0 {
		hint = diag.DidYouMean(names).String()
	}
	return "", fmt.Errorf("unknown code %q: %s", word, hint)
}

func codeNames() (names []string) {
	for code := range diag.Codes() {
		names = append(names, string(code))
	}
	return names
}

// completeCodes returns the completions of a code, with descriptions.
func completeCodes(given []string, begun string, lang diag.Language) (out []string) {
	for code := range diag.Codes() {
		if strings.HasPrefix(string(code), strings.ToUpper(begun)) && !slices.Contains(given, string(code)) {
			out = append(out, string(code)+"\t"+diag.FirstSentence(code, lang))
		}
	}
	return out
}

// lesson is the documentation of a code with the findings of its wrong example.
type lesson struct {
	page.Page
	found checked
}

// pageOf returns the page of a code; an empty one if it has none.
func pageOf(code diag.Code) page.Page {
	if p, ok := page.Of(code); ok {
		return p
	}
	return page.Page{Code: code}
}

func learn(code diag.Code) lesson {
	p := pageOf(code)
	return lesson{p, wrongExample(p)}
}

// wrongExample checks the wrong example of a page. The result has only the findings that the page explains.
func wrongExample(p page.Page) checked {
	fsys := page.Folder(p.Wrong)
	r := load.Dir(fsys, load.Options{Options: decl.Options{Strict: p.Strict}, Recipe: p.Recipe}, nil)
	found := check.With(r, fsys, check.Options{Strict: p.Strict})
	found = slices.DeleteFunc(found, func(f diag.Problem) bool { return f.Code != p.Code })
	return checked{result: r, problems: found}
}

// explainText prints the explanations of codes. Without codes, it lists all.
func (t printer) explainText(codes []diag.Code) error {
	if len(codes) == 0 {
		return t.listCodes()
	}
	for i, code := range codes {
		if i > 0 {
			fmt.Fprintln(t.Out)
		}
		if err := learn(code).write(t, t.Language); err != nil {
			return err
		}
	}
	return nil
}

// listCodes prints all codes by category, with their descriptions.
func (t printer) listCodes() error {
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
		if _, err := fmt.Fprintf(t.Out, "  %-*s  %-13s  %s\n", width, code, level, diag.FirstSentence(code, lang)); err != nil {
			return err
		}
	}
	return nil
}

// write prints the explanation. The wrong example is followed by its findings.
func (l lesson) write(t printer, lang diag.Language) error {
	family := l.Code.Category()
	fmt.Fprintf(t.Out, "%s  %s  %s (%s)\n\n%s\n\n%s\n",
		t.Bold(string(l.Code)), diag.Lookup(l.Code).Level.Word(lang), family.Title(lang), family.Prefix(),
		wrap(diag.Pattern(l.Code, lang)), wrap(l.In(lang)))
	wrong, right := page.Headings(lang)
	if len(l.ShownWrong) > 0 {
		l.example(t, wrong, l.Wrong, l.ShownWrong)
		fmt.Fprintln(t.Out)
		o := excerpt.Options{Paint: t.Paint, Language: lang, File: l.found.file}
		for _, p := range l.found.problems {
			if err := excerpt.Write(t.Out, p, o); err != nil {
				return err
			}
		}
	}
	if len(l.ShownRight) > 0 {
		l.example(t, right, l.Right, l.ShownRight)
	}
	return nil
}

// example prints the files of an example, each below its name.
func (l lesson) example(t printer, title string, files map[string]string, names []string) {
	fmt.Fprintf(t.Out, "\n%s\n", t.Bold(title))
	for _, name := range names {
		fmt.Fprintf(t.Out, "\n  %s\n", name)
		for line := range strings.Lines(page.Visible(files[name])) {
			fmt.Fprintln(t.Out, strings.TrimRight("    "+strings.ReplaceAll(strings.TrimSuffix(line, "\n"), "\t", "    "), " "))
		}
	}
}

// bold formats a heading if colours are enabled.
func (s streams) bold(text string) string {
	return s.styles().paint(theme.Strong, text)
}

// column is the width of explanations.
const column = 80

// bound keeps French punctuation on the line of the word before it.
var bound = strings.NewReplacer(" :", "\u00a0:", " ;", "\u00a0;", " ?", "\u00a0?", " !", "\u00a0!", " »", "\u00a0»", "« ", "«\u00a0")

// wrap breaks the lines of paragraphs between words.
func wrap(text string) string {
	var b strings.Builder
	for i, paragraph := range strings.Split(bound.Replace(text), "\n\n") {
		if i > 0 {
			b.WriteString("\n\n")
		}
		at := 0
		for word := range strings.FieldsFuncSeq(paragraph, func(r rune) bool { return r == ' ' || r == '\n' || r == '\t' }) {
			width := uniseg.StringWidth(word)
			switch {
			case at == 0:
			case at+1+width > column:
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

// The machine-readable form: one line per code.
type (
	jsonPage struct {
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

func explainJSON(s streams, codes []diag.Code) error {
	brief := len(codes) == 0
	if brief {
		codes = slices.Collect(diag.Codes())
	}
	for _, code := range codes {
		if err := writeJSON(s.out, pageJSON(code, language(s), brief), ""); err != nil {
			return err
		}
	}
	return nil
}

// pageJSON returns the explanation of a code. A brief one has no reasons and no examples.
func pageJSON(code diag.Code, lang diag.Language, brief bool) jsonPage {
	out := jsonPage{
		Code: string(code), Level: diag.Lookup(code).Level.String(), Category: code.Category().String(),
		Sentence: diag.Pattern(code, lang),
	}
	if !brief {
		learn(code).fill(&out, lang)
	}
	return out
}

// fill adds the explanation and its examples.
func (l lesson) fill(out *jsonPage, lang diag.Language) {
	out.Why = l.In(lang)
	if len(l.ShownWrong) > 0 {
		out.Wrong = &jsonExample{Files: shown(l.Wrong, l.ShownWrong)}
		for _, p := range l.found.problems {
			out.Wrong.Diagnostics = append(out.Wrong.Diagnostics, problemJSON(l.found, p, lang))
		}
	}
	if len(l.ShownRight) > 0 {
		out.Right = &jsonExample{Files: shown(l.Right, l.ShownRight)}
	}
}

// shown returns the files of an example as valid UTF-8.
func shown(files map[string]string, names []string) map[string]string {
	out := make(map[string]string, len(names))
	for _, name := range names {
		out[name] = strings.ToValidUTF8(files[name], "\uFFFD")
	}
	return out
}

// explainMarkdown prints the pages of codes, or of all.
func (t printer) explainMarkdown(codes []diag.Code) error {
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
