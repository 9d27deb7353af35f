package workbench

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/userconfig"
	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui"
)

// LearnCommand returns roboconf learn.
func LearnCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	plain := false
	join := joinFlags{}
	cmd := &cobra.Command{
		Use:   "learn [FILE|DIR] [EXERCISE]",
		Short: "Learn with interactive exercises",
		Long: "Opens an exercise in the workbench. The instructions appear next to the editor, and show what is left " +
			"to do as you type. If you do not give the number or name of an exercise, you choose one from a list. " +
			"The exercises work offline, and your progress is saved.\n\n" +
			"You can also write your own exercises and share them as one file. See docs/reference/exercises.md.",
		Example: "  roboconf learn\n  roboconf learn 3\n  roboconf learn workshop.exercises 1",
		Args: func(cmd *cobra.Command, args []string) error {
			_, args = completeClassCode(join.code, args)
			return cli.MaximumNArgs(2)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			join.code, args = completeClassCode(join.code, args)
			c, err := courseFromArgs(args, s.Language())
			if err != nil {
				return err
			}

			if open, err := join.joinOrLeave(cmd, s, c, plain); !open {
				return err
			}

			return runTerminal(cmd.Context(), s, h, tui.Config{Course: c}, "", plain)
		},
	}

	AddPlain(cmd, &plain)
	join.addFlags(cmd)
	cmd.AddCommand(learnListCommand(s), learnCheckCommand(s), learnPackCommand(s), learnUnpackCommand(s))

	return cmd
}

// builtInCourseLoader returns a function that reads the built-in course, with the user's saved work.
func builtInCourseLoader(lang diag.Language) func() *tui.Course {
	return func() *tui.Course { return withSavedWork(course.Builtin(), lang) }
}

// withSavedWork adds the saved work of the user to a course.
func withSavedWork(c *course.Course, lang diag.Language) *tui.Course {
	desk, deskErr := openDesk(c)
	desk.Language = lang
	on := func(do func(*course.Exercise) (string, error)) func(*course.Exercise) (string, error) {
		return func(e *course.Exercise) (string, error) {
			if deskErr != nil {
				return "", deskErr
			}
			return do(e)
		}
	}

	own := &tui.Course{
		Course: c,
		Open:   on(desk.Open),
		Reset:  on(desk.Reset),
		Back:   on(desk.UndoReset),
		Solved: map[string]bool{},
	}

	if deskErr == nil {
		own.Solve = desk.Solve
		own.Note = desk.Note
		own.WasReset = desk.WasReset

		own.Notes = map[string]course.Notes{}
		for _, e := range c.Exercises {
			own.Solved[e.Name] = desk.Solved(e)
			own.Notes[e.Name], _ = desk.Notes(e) // the next Note reports the error
		}
	}

	return own
}

// openDesk returns the folder in which the user's work on a course is saved.
func openDesk(c *course.Course) (course.Desk, error) {
	home, err := userconfig.DataHome(os.Getenv)
	if err != nil {
		return course.Desk{}, err
	}
	return course.Desk{Root: filepath.Join(home, "exercises", cmp.Or(c.Name, "own"))}, nil
}

// courseFromArgs returns the course for the arguments of learn, which name a course, an exercise, or both.
func courseFromArgs(args []string, lang diag.Language) (*tui.Course, error) {
	c := withSavedWork(course.Builtin(), lang)
	if len(args) > 0 && c.Find(args[0]) < 0 {
		theirs, err := openCourse(args[0])
		if errors.Is(err, fs.ErrNotExist) {
			return nil, i18n.Errorf("%s is neither an exercise nor a file with exercises; see roboconf learn list",
				args[0])
		}

		if err != nil {
			return nil, err
		}

		c = withSavedWork(theirs, lang)
		args = args[1:]
	}

	c.Choose = len(args) == 0
	if c.Choose {
		return c, nil
	}

	c.Begin = c.Find(args[0]) + 1
	if c.Begin == 0 || len(args) > 1 {
		return nil, i18n.Errorf("there is no exercise %s; see roboconf learn list", args[len(args)-1])
	}

	return c, nil
}

// openCourse reads a course from a file or a folder.
func openCourse(path string) (*course.Course, error) {
	c, err := course.Open(path)
	if err != nil {
		return nil, i18n.Errorf("read the exercises of %s: %w", path, err)
	}
	return c, nil
}

// learnListCommand returns the command "learn list", which prints the exercises of the built-in course or of a given
// course, with the user's progress.
func learnListCommand(s cli.Streams) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:     "list [FILE|DIR]",
		Short:   "List the exercises and show which are solved",
		Example: "  roboconf learn list\n  roboconf learn list --lang fr workshop.exercises",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c := course.Builtin()
			if len(args) > 0 {
				var err error
				if c, err = openCourse(args[0]); err != nil {
					return err
				}
			}

			return listCourse(s, c, format, missingEngine(cmd.Context(), c))
		},
	}

	cli.FormatFlag(cmd, &format, "text or json (one line per exercise)", "text", "json")
	return cmd
}

// listedExercise is an exercise in the output of learn list.
type listedExercise struct {
	Number  int    `json:"number"`
	Name    string `json:"name"`
	Title   string `json:"title"`
	Solved  bool   `json:"solved"`
	Engine  bool   `json:"engine,omitempty"`
	Skipped bool   `json:"skipped,omitempty"`
}

// listCourse reads the user's saved work, and prints the exercises with their progress, as a table or as lines of JSON.
// noEngine says why no container engine is available, or is empty.
func listCourse(s cli.Streams, c *course.Course, format string, noEngine i18n.Text) error {
	kept := withSavedWork(c, s.Language())
	var rows [][]string
	for i, e := range c.Exercises {
		l := listedExercise{i + 1, e.Name, e.In(s.Language()).Title, kept.Solved[e.Name], e.Engine, false}
		l.Skipped = kept.Notes[e.Name].Skipped && !l.Solved

		if format == "json" {
			if err := cli.WriteJSON(s.Out, l, ""); err != nil {
				return err
			}
			continue
		}

		label := locale.In(s.Language(), e.Label(l.Solved, l.Skipped, noEngine != ""))
		rows = append(rows, []string{fmt.Sprint(l.Number), l.Name, label, l.Title})
	}

	return s.Styles().Table(s.Out, nil, rows, nil)
}

// learnCheckCommand returns the command "learn check", which tries the exercises of each given course and prints their
// problems. It fails with cli.ErrProblems if any course has a problem.
func learnCheckCommand(s cli.Streams) *cobra.Command {
	return &cobra.Command{
		Use:   "check DIR|FILE...",
		Short: "Check exercises for problems",
		Long: "Tests each exercise: its starting files must not solve it, and its solution must.\n\n" +
			"Exit code: 0 all exercises work; 1 problems were found; 2 the exercises could not be read.",
		Example: "  roboconf learn check workshop",
		Args:    cli.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			failed := false
			for _, path := range args {
				c, err := openAndCheckCourse(s, path)
				if err != nil {
					fmt.Fprintln(s.Out, locale.In(s.Language(), i18n.FromError(err)))
					failed = true
					continue
				}
				s.Notify("%s: %s, no problems", path, exerciseCountText(c))
			}

			if failed {
				return cli.ErrProblems
			}

			return nil
		},
	}
}

// openAndCheckCourse reads a course, and checks each exercise with its solution.
func openAndCheckCourse(s cli.Streams, path string) (*course.Course, error) {
	c, err := course.Open(path)
	if err != nil {
		return nil, err
	}

	for _, e := range c.Exercises {
		err = errors.Join(err, e.Prove(s.Language()))
		if lines := e.Untried(); lines != nil {
			s.Notify("%s: not tested, because it needs containers; test it by hand: %s",
				e.Name, strings.Join(lines, "; "))
		}
	}

	return c, err
}

func exerciseCountText(c *course.Course) i18n.Text {
	return i18n.Plural(len(c.Exercises), "%d exercise", "%d exercises")
}

// learnPackCommand returns the command "learn pack", which checks the exercises of a folder, and writes them into one
// file if they have no problems.
func learnPackCommand(s cli.Streams) *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:     "pack DIR",
		Short:   "Pack exercises into one file",
		Long:    "Checks the exercises of a folder, then packs them into one file. Open it with roboconf learn FILE.",
		Example: "  roboconf learn pack workshop\n  roboconf learn workshop.exercises",
		Args:    cli.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := appdir.CheckFolder(args[0]); err != nil {
				return err
			}

			c, err := openAndCheckCourse(s, args[0])
			if err != nil {
				return i18n.Errorf("pack %s: fix these problems first:\n%w", args[0], err)
			}

			if out == "" {
				out = c.Name + course.Extension
			}

			if err := cli.WriteFileAtomically(out,
				func(w io.Writer) error { return course.Pack(w, os.DirFS(args[0])) }); err != nil {
				return i18n.Errorf("pack %s: %w", args[0], err)
			}

			s.Notify("created %s with %s; open it with: roboconf learn %[1]s", out, exerciseCountText(c))
			return nil
		},
	}

	cmd.Flags().StringVarP(&out, "output", "o", "",
		"output file (default DIR"+course.Extension+" in the current folder)")
	return cmd
}

// learnUnpackCommand returns the command "learn unpack", which creates a folder with the exercises of a packed file.
func learnUnpackCommand(s cli.Streams) *cobra.Command {
	return &cobra.Command{
		Use:     "unpack FILE DIR",
		Short:   "Unpack exercises into a folder, to edit them",
		Example: "  roboconf learn unpack workshop.exercises mine",
		Args:    cli.ExactArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			packed, err := os.ReadFile(args[0])
			if err != nil {
				return err
			}

			files, err := course.Unpack(packed)
			if err != nil {
				return i18n.Errorf("unpack %s: %w", args[0], err)
			}

			if err := course.CreateFolder(args[1], files); err != nil {
				return err
			}

			s.Notify("created %s; check it with: roboconf learn check %[1]s", args[1])
			return nil
		},
	}
}
