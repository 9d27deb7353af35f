package workbench

import (
	"cmp"
	"context"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/course/class"
	"github.com/roboconf/workbench/course/class/student"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui"
)

// joinFlags are the flags with which roboconf learn joins or leaves a class.
type joinFlags struct {
	code, name string
	leave      bool
}

func (f *joinFlags) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.code, "join", "", "join the class with this code; the teacher sees your name and progress")
	cmd.Flags().StringVar(&f.name, "name", "",
		"your name in the class (default: the same as last time, or your account name)")
	cmd.Flags().BoolVar(&f.leave, "leave", false, "leave the class and stop sharing your progress")
}

// completeClassCode reassembles a class code that was typed with spaces, from its first part and some of the arguments.
// It returns the code and the remaining arguments. If no combination is a valid code, all arguments count as part of
// it.
func completeClassCode(start string, args []string) (code string, rest []string) {
	if start == "" {
		return "", args
	}

	for from := range args {
		for to := from; to <= len(args); to++ {
			code = start + strings.Join(args[from:to], "")
			if _, err := class.ParseCode(code); err == nil {
				return code, slices.Concat(args[:from], args[to:])
			}
		}
	}

	return start + strings.Join(args, ""), nil
}

// joinOrLeave joins or leaves a class if the flags ask for that. open tells whether the workbench should be opened
// afterwards.
func (f *joinFlags) joinOrLeave(cmd *cobra.Command, s cli.Streams, c *tui.Course, plain bool) (open bool, err error) {
	switch joins := cmd.Flags().Changed("join"); {
	case joins && f.leave:
		return false, i18n.Errorf("use either --join or --leave")
	case !joins && f.name != "":
		return false, i18n.Errorf("--name needs --join with the code of the class")
	case !joins && !f.leave:
		return true, nil
	}

	client, err := newStudentClient(c)
	if err != nil {
		return false, err
	}

	if f.leave {
		text, err := client.Leave(cmd.Context())
		if err == nil {
			s.Notify(text)
		}
		return false, err
	}

	code, err := class.ParseCode(f.code)
	if err != nil {
		return false, err
	}

	m, _ := client.Membership() // Join reports an error
	name, err := class.ParseName(cmp.Or(f.name, m.Name))
	if err != nil {
		return false, i18n.Errorf("%w; give yours with --name", err)
	}

	s.Notify(class.Disclosure)

	if err := client.Join(cmd.Context(), code, name); err != nil {
		return false, err
	}

	m, _ = client.Membership()
	s.Notify(m.Words())
	c.JustJoined = !plain

	open = plain || (cli.TerminalOf(s.In) != nil && cli.TerminalOf(s.Out) != nil)
	if !open && m.Silent {
		return false, cli.ErrProblems
	}

	return open, nil
}

func exerciseNames(c *course.Course) (names []string) {
	for _, e := range c.Exercises {
		names = append(names, e.Name)
	}
	return names
}

// newStudentClient returns the client that reports the user's progress in a course to a class, including earlier
// results.
func newStudentClient(c *tui.Course) (*student.Client, error) {
	desk, err := openDesk(c.Course)
	if err != nil {
		return nil, err
	}

	o := student.Options{
		File:      filepath.Join(desk.Root, ".class.json"),
		Exercises: exerciseNames(c.Course),
		Name:      os.Getenv("USER"),
		Dial:      new(net.Dialer).DialContext,
	}

	if u, err := user.Current(); err == nil {
		o.Name = u.Username
	}

	for _, name := range o.Exercises {
		solved := c.Solved[name]
		skipped := c.Notes[name].Skipped
		if solved || skipped {
			o.Earlier = append(o.Earlier, class.Result{Exercise: name, Solved: solved, Skipped: skipped})
		}
	}

	return student.New(o), nil
}

// attendClass changes cfg so that its course reports to the user's class as soon as the course is loaded. stop
// disconnects from the class.
func attendClass(ctx context.Context, cfg *tui.Config) (stop func()) {
	stopClient := func() {}
	connect := func(c *tui.Course) *tui.Course {
		client, err := newStudentClient(c)
		if err != nil { // opening an exercise reports the error
			return c
		}

		stopClient = client.Start(ctx)
		c.Class = client

		c.Progress = func(p course.Progress) {
			client.Note(class.Result{Exercise: p.Exercise, Solved: p.Solved, Skipped: p.Skipped, Hints: p.Hints},
				class.Position{Exercise: p.Exercise, Step: p.Step, Steps: p.Steps})
		}

		return c
	}

	if load := cfg.LoadCourse; cfg.Course != nil {
		connect(cfg.Course)
	} else if load != nil {
		cfg.LoadCourse = func() *tui.Course { return connect(load()) }
	}

	return func() { stopClient() }
}
