package authoring

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/editor/assist"
	"github.com/roboconf/workbench/editor/assist/graph"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
	"github.com/roboconf/workbench/model/textfile"
)

type fmtOptions struct {
	write bool // -w: write to the files instead of the standard output
	check bool // only print the names of files that would change
}

// FmtCommand returns the command roboconf fmt.
func FmtCommand(s cli.Streams) *cobra.Command {
	var o fmtOptions
	cmd := &cobra.Command{
		Use:   "fmt [-w] [--check] [PATH...]",
		Short: "Format the files of an application",
		Long: "Formats .graph, .instances, .commands, .drl, .measures and .rollout files, and the .properties files " +
			"of descriptors, targets, probes and schedules. The packages of an application are skipped.\n\n" +
			"PATH is a file, or a folder, which is searched recursively. Use - to read a graph from the standard " +
			"input.\n\n" +
			"By default, the result is printed in UTF-8. With --write, the files are changed in place and keep their " +
			"encoding. Files with syntax errors are left unchanged.",
		Example: "  roboconf fmt -w .\n  roboconf fmt --check .",
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd.Context(), s, appdir.OrCurrent(args))
		},
	}

	cmd.Flags().BoolVarP(&o.write, "write", "w", false, "change the files in place")
	cmd.Flags().BoolVar(&o.check, "check", false,
		"list the files that are not formatted, and exit with code 1 if there are any")
	cmd.MarkFlagsMutuallyExclusive("write", "check")

	return cmd
}

// run formats the given files, and the files in the given folders. It refuses to rewrite the files of a package. It
// returns cli.ErrProblems if a file has errors, or if --check finds a file that is not formatted.
func (o fmtOptions) run(ctx context.Context, s cli.Streams, paths []string) error {
	for _, path := range paths {
		target, _ := filepath.EvalSymlinks(path) // expandFolders reports a path that does not exist
		if _, name, packaged := workspace.PackageAround(cmp.Or(target, path)); packaged && o.write && path != "-" {
			return i18n.Errorf("format %s: it belongs to the package %s, which only roboconf packages may change",
				path, name)
		}
	}

	files, err := expandFolders(paths)
	if err != nil {
		return err
	}

	failed := false
	for _, file := range files {
		if ctx.Err() != nil {
			return ctx.Err()
		}

		ok, err := o.formatFile(ctx, s, file)
		if err != nil {
			return err
		}

		failed = failed || !ok
	}

	if failed {
		return cli.ErrProblems
	}

	return nil
}

// formatFile formats one file. It returns false if the file has errors, or if --check finds that it is not formatted.
func (o fmtOptions) formatFile(ctx context.Context, s cli.Streams, file string) (bool, error) {
	before, form, err := cli.ReadText(ctx, s, file)
	if err != nil {
		return false, err
	}

	if isGraphLanguage(file) {
		if place, broken := firstError(before, s.Language()); broken {
			s.Notify("%s:%s (not formatted)", file, place)
			return false, nil
		}
	}

	if strings.EqualFold(filepath.Ext(file), rollout.Ext) {
		if found := rollout.Parse(file, before).Problems; found != nil {
			at := source.NewLines(before).Position(found[0].Place.Span.Start)
			s.Notify("%s:%s (not formatted)", file,
				fmt.Sprintf("%d:%d: %s", at.Line, at.Column, found[0].Message(s.Language())))
			return false, nil
		}
	}

	after := formatterFor(file)(before)
	switch {
	case o.check:
		if after != before {
			fmt.Fprintln(s.Out, file)
		}
		return after == before, nil
	case o.write && file != "-":
		if after == before {
			return true, nil
		}
		data, _ := form.Encode(after)
		if err := workspace.ReplaceFile(file, string(data)); err != nil {
			return false, err
		}
		s.Notify("formatted %s", file)
		return true, nil
	}

	_, err = io.WriteString(s.Out, after)
	return true, err
}

// firstError returns the first severe problem of a text as "LINE:COLUMN: message". A file with such a problem is not
// changed (DSL-31).
func firstError(text string, lang diag.Language) (string, bool) {
	tree := syntax.Parse(text)
	for _, e := range tree.Errors() {
		p := diag.Problem{Code: e.Code}
		if p.Level() == diag.Severe {
			at := tree.Lines().Position(e.Span.Start)
			return fmt.Sprintf("%d:%d: %s", at.Line, at.Column, p.Message(lang)), true
		}
	}

	return "", false
}

// isGraphLanguage reports whether a file is in the language of graph and instance files, which is the default for the
// standard input and for unknown extensions.
func isGraphLanguage(file string) bool {
	switch languageOfFile(file).(type) {
	case nil, graph.Language:
		return true
	}
	return false
}

func formatterFor(file string) func(string) string {
	if l := languageOfFile(file); l != nil {
		return l.Format
	}
	return syntax.Format
}

// languageOfFile finds the language of a file by the end of its path, because the folder of the application is
// unknown.
func languageOfFile(file string) langquery.Language {
	file = filepath.ToSlash(file)
	for {
		if l := assist.Of(file); l != nil {
			return l
		}

		_, rest, below := strings.Cut(file, "/")
		if !below {
			return nil
		}

		file = rest
	}
}

// formattableExts holds the extensions of the files that can be formatted.
var formattableExts = map[string]bool{
	".graph": true, ".instances": true, ".commands": true, ".drl": true, ".measures": true, ".rollout": true,
}

// isFormattable reports whether a file found in a folder should be formatted. A .properties file is only formatted if
// it belongs to the model.
func isFormattable(file string) bool {
	ext := strings.ToLower(filepath.Ext(file))
	return formattableExts[ext] || (ext == ".properties" && languageOfFile(file) != nil)
}

// expandFolders replaces each folder in paths by its formattable files, sorted. Hidden files and packages are left out.
func expandFolders(paths []string) ([]string, error) {
	var files []string
	for _, path := range paths {
		info, err := os.Stat(path)
		switch {
		case path == "-":
			files = append(files, path)
		case err != nil:
			return nil, i18n.Errorf("read %s: %w", path, cli.Cause(err))
		case !info.IsDir():
			files = append(files, path)
		default:
			below, err := findFormattableFiles(path)
			if err != nil {
				return nil, err
			}
			files = append(files, below...)
		}
	}

	return files, nil
}

// findFormattableFiles walks dir and returns the files that should be formatted. It skips packages and hidden files and
// folders, but includes the rollout files of environments.
func findFormattableFiles(dir string) ([]string, error) {
	if info, err := os.Lstat(dir); err == nil && !info.IsDir() {
		dir += string(filepath.Separator) // otherwise WalkDir does not follow a link to a folder
	}

	var files []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		hidden := textfile.IsHidden(d.Name()) && path != dir
		switch {
		case err != nil:
			return i18n.Errorf("read %s: %w", path, cli.Cause(err))
		case d.IsDir() && hidden && d.Name() == config.Folder:
			// the rollout files of environments
			for _, name := range config.Rollouts(os.DirFS(filepath.Dir(path)), "")[1:] {
				files = append(files, filepath.Join(filepath.Dir(path), name))
			}
			return filepath.SkipDir
		case d.IsDir() && hidden:
			return filepath.SkipDir
		case d.IsDir() && path != dir && filepath.Base(filepath.Dir(path)) == packages.Dir:
			if _, _, packaged := workspace.PackageAround(path); packaged {
				return filepath.SkipDir
			}
			return nil
		case d.IsDir() || hidden:
			return nil
		}

		if isFormattable(path) {
			files = append(files, path)
		}

		return nil
	})

	return files, err
}
