// Package authoring has the commands that work on the files of an application.
package authoring

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/checker"
	"github.com/roboconf/workbench/cmd/roboconf/internal/checker/report"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/projects"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/decl"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

type checkOptions struct {
	format string
	strict bool
	recipe bool
	fix    bool
	dryRun bool
	watch  bool
	byCode bool
	all    bool
	level  string
	codes  []string
	max    int

	parsedCodes []diag.Code // the parsed form of codes
}

// levels are the values of --level.
var levels = map[string]diag.Level{
	diag.Severe.String(): diag.Severe, diag.Warning.String(): diag.Warning, diag.Hint.String(): diag.Hint,
}

const checkLong = "Checks the files of one or more applications, and prints the problems that it finds. You can " +
	"configure the checks in .roboconf/check. If Puppet is installed, manifests are also checked with \"puppet " +
	"parser validate\".\n\n" +
	"A folder without a descriptor is checked as a reusable recipe. For a folder that only contains applications, at " +
	"any depth, all of them are checked. When applications are checked together, the exports of one can satisfy the " +
	"external imports of another.\n\n" +
	"--level, --code and --max only filter the output. The totals and the exit code still count all findings.\n\n" +
	"--fix skips read-only files, and files that another program changes while it runs.\n\n" +
	"--format github prints GitHub annotations, with paths relative to GITHUB_WORKSPACE. GitHub shows at most 10 " +
	"errors, 10 warnings and 10 notices per step, so the most severe findings come first. The rest only appear in " +
	"the log.\n\n" +
	"Exit code: 0 no severe findings; 1 severe findings, or warnings with --strict; 2 the check could not run."

// CheckCommand returns the command roboconf check.
func CheckCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var o checkOptions
	cmd := &cobra.Command{
		Use:   "check [--format text|json|sarif|github] [--strict] [--fix] [--watch] [DIR...]",
		Short: "Check applications for problems",
		Long:  checkLong,
		Example: "  roboconf check\n  roboconf check --format sarif . > findings.sarif\n" +
			"  roboconf check --fix --code X_TRAILING_BLANKS --dry-run . | patch -p1\n  roboconf check --watch .",
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd.Context(), s, h, appdir.OrCurrent(args))
		},
	}

	o.addFlags(cmd, s)
	return cmd
}

// addFlags defines the flags of the command "check" and their shell completions, and binds the flags to o.
func (o *checkOptions) addFlags(cmd *cobra.Command, s cli.Streams) {
	f := cmd.Flags()
	cli.FormatFlag(cmd, &o.format, "text, json (one line per folder), sarif (2.1.0) or github (annotations)",
		"text", "json", "sarif", "github")
	f.BoolVar(&o.strict, "strict", false,
		"reject the syntax of version 0.1, warn about non-portable constructs, fail on warnings")
	f.BoolVar(&o.recipe, "recipe", false, "check the folders as reusable recipes, even if they have a descriptor")
	f.BoolVar(&o.fix, "fix", false,
		"apply all automatic fixes, then check again; with --code, only fixes for these codes")
	f.BoolVar(&o.dryRun, "dry-run", false, "with --fix, print the changes as a patch instead of applying them")
	f.BoolVar(&o.watch, "watch", false,
		"check again when a file changes, until Ctrl-C; the exit code is that of the last check")
	f.BoolVar(&o.byCode, "by-code", false, "sort the text output by code")
	f.BoolVar(&o.all, "all", false, "show every finding in the text output, even if many have the same code")
	f.StringVar(&o.level, "level", diag.Hint.String(), "lowest level to show: severe, warning or hint")
	f.StringSliceVar(&o.codes, "code", nil, "show only findings with these codes")
	f.IntVar(&o.max, "max", 0, "show at most this many findings, the most severe first (0 for no limit)")
	cli.CompleteWords(cmd, "level", "severe", "warning", "hint")

	err := cmd.RegisterFlagCompletionFunc("code", func(
		_ *cobra.Command, _ []string, prefix string,
	) ([]string, cobra.ShellCompDirective) {
		return completeCodes(nil, prefix, s.Language()), cobra.ShellCompDirectiveNoFileComp
	})
	if err != nil {
		panic(err) // the flag was just defined
	}
}

// run checks the folders and prints the findings, once or, with --watch, after each change. With --fix, it first
// applies the automatic fixes. It returns an error if a finding must fail the command.
func (o checkOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, dirs []string) error {
	if err := o.validate(s.Language()); err != nil {
		return err
	}

	chk, err := o.newChecker(ctx, dirs)
	if err != nil {
		return err
	}

	if o.fix {
		if err := o.applyFixes(ctx, s, chk); err != nil {
			return err
		}
	}

	for _, dir := range dirs {
		projects.WarnIfOutdated(ctx, s, dir)
	}

	if o.watch {
		return o.watchAndReport(ctx, s, h, chk, chk.Watch(ctx))
	}

	results, err := cli.Interruptible(ctx, chk.Check)
	if err != nil {
		return err
	}

	if !o.dryRun {
		if err := o.printFindings(s, h, results); err != nil {
			return err
		}
	}

	return o.exitError(results)
}

// newChecker returns a checker for the applications in the folders.
func (o checkOptions) newChecker(ctx context.Context, dirs []string) (*checker.Checker, error) {
	appDirs, err := findApplications(ctx, dirs)
	if err != nil {
		return nil, err
	}
	return checker.New(ctx, appDirs, load.Options{Options: decl.Options{Strict: o.strict}, Recipe: o.recipe})
}

func (o checkOptions) applyFixes(ctx context.Context, s cli.Streams, chk *checker.Checker) error {
	if _, err := cli.Interruptible(ctx, chk.Check); err != nil {
		return err
	}

	return chk.Fix(ctx, checker.FixOptions{
		Codes:    o.parsedCodes,
		DryRun:   o.dryRun,
		Patch:    s.Out,
		Language: s.Language(),
		Progress: func(line string) { s.Notify("%s", line) },
	})
}

// printFindings prints the findings of all folders in the requested format.
func (o checkOptions) printFindings(s cli.Streams, h *reach.Host, results []checker.Result) error {
	results = checker.Filter{Level: levels[o.level], Codes: o.parsedCodes, Max: o.max}.Apply(results)
	p := newPrinter(s)
	p.ByCode = o.byCode
	p.Fold = !o.all && len(o.parsedCodes) == 0
	p.Fixed = o.fix
	p.Max = o.max

	switch o.format {
	case "github":
		return p.GitHub(results)
	case "sarif":
		code := cli.ExitFine
		if o.exitError(results) != nil {
			code = cli.ExitProblems
		}
		return cli.WriteJSON(s.Out, report.SARIF(results, p.Language, h.Version, code), "  ")
	case "json":
		for _, c := range results {
			if err := cli.WriteJSON(s.Out, report.JSON(c, p.Language), ""); err != nil {
				return err
			}
		}
		return nil
	}

	return p.Text(results)
}

// newPrinter returns a printer that writes findings to the streams.
func newPrinter(s cli.Streams) report.Printer {
	return report.Printer{
		Out:      s.Out,
		Summary:  func(format string, args ...any) { s.Notify("%s", fmt.Sprintf(format, args...)) },
		Language: s.Language(),
		Width:    cli.TerminalWidth(s.Out),
		Bold:     s.Bold,
		Paint:    s.Styles().Excerpt,
	}
}

// validate rejects options that cannot be combined, and parses the codes.
func (o *checkOptions) validate(lang diag.Language) error {
	if _, known := levels[o.level]; !known {
		return i18n.Errorf("unknown level %q: use one of %s", o.level,
			strings.Join(slices.Sorted(maps.Keys(levels)), ", "))
	}

	for _, word := range o.codes {
		code, err := parseCode(word, lang)
		if err != nil {
			return err
		}
		o.parsedCodes = append(o.parsedCodes, code)
	}

	switch {
	case o.max < 0:
		return i18n.Errorf("--max %d: use a positive number, or 0 for no limit", o.max)
	case o.dryRun && !o.fix:
		return i18n.Errorf("--dry-run needs --fix")
	case o.watch && o.fix:
		return i18n.Errorf("--watch and --fix cannot be used together, " +
			"because files would change while you edit them; run --fix first")
	case o.watch && o.format != "text" && o.format != "json":
		return i18n.Errorf("--watch prints several reports, but %s allows only one; use text or json", o.format)
	case o.dryRun && o.format != "text":
		return i18n.Errorf("--dry-run prints a patch, not %s: remove --format", o.format)
	}

	return nil
}

// exitError returns an error if any finding must fail the command (DIA-53), whether or not the finding is shown.
func (o checkOptions) exitError(results []checker.Result) error {
	for _, c := range results {
		if diag.Has(c.Problems, o.failureLevel()) {
			return cli.ErrProblems
		}
	}
	return nil
}

// failureLevel returns the lowest level that makes the command fail (DIA-53).
func (o checkOptions) failureLevel() diag.Level {
	if o.strict {
		return diag.Warning
	}
	return diag.Severe
}

// findApplications returns the folders to check. A folder that is not an application is replaced by all applications
// below it.
func findApplications(ctx context.Context, dirs []string) (appDirs []string, err error) {
	for _, dir := range dirs {
		if err := appdir.CheckFolder(dir); err != nil {
			return nil, err
		}

		candidates := []string{workspace.ProjectOf(dir)}
		if !looksLikeApplication(dir) {
			found, err := cli.Interruptible(ctx, func() []string {
				found, _ := workspace.Discover(dir) // the folder itself can be read
				return found
			})
			if err != nil {
				return nil, err
			}

			if len(found) > 0 {
				candidates = found
			}
		}

		for _, appDir := range candidates {
			if !slices.Contains(appDirs, appDir) {
				appDirs = append(appDirs, appDir)
			}
		}
	}

	return appDirs, nil
}

// looksLikeApplication reports whether a folder has one of the subfolders of an application, even if it is empty or
// incomplete.
func looksLikeApplication(dir string) bool {
	return slices.ContainsFunc([]string{"graph", "descriptor", "instances", "src/main/model"}, func(name string) bool {
		info, err := os.Stat(filepath.Join(dir, filepath.FromSlash(name)))
		return err == nil && info.IsDir()
	})
}
