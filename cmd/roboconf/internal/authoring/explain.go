package authoring

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/checker/report"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
)

type explainOptions struct{ format string }

// explainers maps each format to the function that prints the explanations of codes. Without codes, the functions list
// all codes.
var explainers = map[string]func(s cli.Streams, codes []diag.Code) error{
	"text":     func(s cli.Streams, codes []diag.Code) error { return newPrinter(s).Explain(codes) },
	"json":     explainJSON,
	"markdown": func(s cli.Streams, codes []diag.Code) error { return newPrinter(s).ExplainMarkdown(codes) },
}

// ExplainCommand returns the command roboconf explain.
func ExplainCommand(s cli.Streams) *cobra.Command {
	var o explainOptions
	cmd := &cobra.Command{
		Use:   "explain [--format text|json|markdown] [CODE...]",
		Short: "Explain findings, with examples",
		Long: "Explains what a finding of roboconf check means, why it matters and how to fix it. Each explanation " +
			"has a wrong example, with what roboconf check actually reports for it, and a correct one.\n\n" +
			"Without a code, it lists all codes.",
		Example: "  roboconf explain RM_UNRESOLVABLE_VARIABLE\n  roboconf explain --lang fr x_trailing_comma",
		RunE: func(_ *cobra.Command, args []string) error {
			return o.run(s, args)
		},
		ValidArgsFunction: func(_ *cobra.Command, given []string, prefix string) ([]string, cobra.ShellCompDirective) {
			return completeCodes(given, prefix, s.Language()), cobra.ShellCompDirectiveNoFileComp
		},
	}

	cli.FormatFlag(cmd, &o.format, "text, json (one line per code) or markdown", "text", "json", "markdown")
	return cmd
}

func (o explainOptions) run(s cli.Streams, args []string) error {
	codes := make([]diag.Code, len(args))
	for i, word := range args {
		code, err := parseCode(word, s.Language())
		if err != nil {
			return err
		}
		codes[i] = code
	}

	return explainers[o.format](s, codes)
}

// parseCode parses a code in any letter case, with hyphens or underscores.
func parseCode(word string, lang diag.Language) (diag.Code, error) {
	code := diag.Code(strings.ToUpper(strings.ReplaceAll(word, "-", "_")))
	if diag.Known(code) {
		return code, nil
	}

	hint := i18n.Text("roboconf explain lists all codes")
	if names := near.Names(string(code), codeNames()); len(names) > 0 {
		hint = i18n.Raw(diag.DidYouMean(names).In(lang))
	}

	return "", i18n.Errorf("unknown code %q: %s", word, hint)
}

func codeNames() (names []string) {
	for code := range diag.Codes() {
		names = append(names, string(code))
	}
	return names
}

// completeCodes returns the completions of a code, with descriptions.
func completeCodes(given []string, prefix string, lang diag.Language) (out []string) {
	for code := range diag.Codes() {
		if strings.HasPrefix(string(code), strings.ToUpper(prefix)) && !slices.Contains(given, string(code)) {
			out = append(out, string(code)+"\t"+diag.FirstSentence(code, lang))
		}
	}
	return out
}

func explainJSON(s cli.Streams, codes []diag.Code) error {
	brief := len(codes) == 0
	if brief {
		codes = slices.Collect(diag.Codes())
	}

	for _, code := range codes {
		if err := cli.WriteJSON(s.Out, report.ExplainJSON(code, s.Language(), brief), ""); err != nil {
			return err
		}
	}

	return nil
}
