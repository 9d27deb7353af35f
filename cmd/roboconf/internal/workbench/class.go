package workbench

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/userconfig"
	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/course/class"
	"github.com/roboconf/workbench/course/class/trainer"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/tui/classview"
)

// ClassCommand returns roboconf class.
func ClassCommand(s cli.Streams) *cobra.Command {
	var o trainer.Options
	plain := false
	cmd := &cobra.Command{
		Use:   "class [FILE|DIR]",
		Short: "Follow the progress of your students",
		Long: "Shows a code that your students use to join the class, then a live table of their progress on each " +
			"exercise. It needs a local network or a shared computer, but no internet access.\n\n" +
			"The code and the table are kept until you start a new class with --new. See docs/guides/teaching.md.",
		Example: "  roboconf class\n  roboconf class workshop.exercises --new\n  roboconf class --address 127.0.0.1",
		Args:    cli.MaximumNArgs(1),
		RunE:    func(cmd *cobra.Command, args []string) error { return runClass(cmd.Context(), s, args, o, plain) },
	}

	cmd.Flags().BoolVar(&o.New, "new", false, "start a new class, with a new code and an empty table")
	cmd.Flags().StringVar(&o.Address, "address", "",
		"network interface or IPv4 address that students connect to (default: the same as last time, or your local "+
			"network address)")
	cmd.Flags().Uint16Var(&o.Port, "port", 0,
		"TCP port to listen on (default: the same as last time, or one from 17460 to 17467)")
	AddPlain(cmd, &plain)
	cmd.AddCommand(classShowCommand(s))

	return cmd
}

// findClass returns the course that the arguments name, and the file in which its class is stored.
func findClass(args []string) (c *course.Course, file string, err error) {
	if len(args) == 0 {
		c = course.Builtin()
	} else if c, err = openCourse(args[0]); err != nil {
		return nil, "", err
	}
	home, err := userconfig.DataHome(os.Getenv)
	return c, filepath.Join(home, "classes", cmp.Or(c.Name, "own")+".json"), err
}

// runClass opens a class for students to join, and shows their progress until the trainer quits.
func runClass(ctx context.Context, s cli.Streams, args []string, o trainer.Options, plain bool) error {
	c, file, err := findClass(args)
	if err != nil {
		return err
	}

	o.File = file
	o.Course = c.Name
	o.Exercises = exerciseNames(c)
	o.Interfaces = trainer.Interfaces()
	o.Listen = net.Listen

	server, err := trainer.Open(o)
	if err != nil {
		return err
	}

	cfg := classview.Config{
		Source:   server,
		Command:  "roboconf learn --join",
		Notes:    addressNotes(server, o.Interfaces),
		Language: s.Language(),
		Getenv:   os.Getenv,
		Now:      time.Now,
	}

	if len(args) > 0 {
		cfg.Command = "roboconf learn " + shellword.File(c.Name+course.Extension) + " --join"
	}

	for _, e := range c.Exercises {
		cfg.Titles = append(cfg.Titles, e.In(s.Language()).Title)
	}

	if plain || cli.TerminalOf(s.In) == nil || cli.TerminalOf(s.Out) == nil || os.Getenv("TERM") == "dumb" {
		classview.RunPlain(ctx, cfg, s.In, func(line i18n.Text) { s.Print(line) })
	} else {
		err = classview.Show(ctx, cfg, server.Moved, s.In, s.Out)
	}

	if err = errors.Join(err, server.Close()); err == nil {
		s.Notify("the class is saved; students can keep working, and the table catches up when you open it again")
	}

	return err
}

// addressNotes returns what the trainer should know about the address in the code.
func addressNotes(server *trainer.Server, all []class.Interface) (notes []i18n.Text) {
	room, _ := server.Room() // the view reports an error
	address := room.Code.Address.Addr()

	if server.Moved {
		notes = append(notes,
			"The code has changed because the address has. Students must join again, and keep their progress.")
	}
	if address.IsLoopback() {
		notes = append(notes, "Only students who are logged in on this host can join.")
	}

	others := slices.DeleteFunc(class.Candidates(all), func(i class.Interface) bool {
		return i.Address == address || i.Address.IsLoopback()
	})
	if len(others) > 0 {
		notes = append(notes, i18n.Textf("If your students are on another network, select it with --address: %s",
			class.ListInterfaces(others)))
	}

	return notes
}

// classShowCommand returns the command "class show", which reads the stored table of a class, and prints it as text,
// JSON or CSV.
func classShowCommand(s cli.Streams) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:     "show [FILE|DIR]",
		Short:   "Print the progress of a class, during or after it",
		Example: "  roboconf class show\n  roboconf class show --format csv > class.csv",
		Args:    cli.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			_, file, err := findClass(args)
			if err != nil {
				return err
			}

			room, err := trainer.Read(file)
			switch {
			case err != nil:
				return err
			case room.Code == class.Code{}:
				return i18n.Errorf("this course has no class yet; start one with roboconf class")
			case format == "json":
				return cli.WriteJSON(s.Out, classview.Export(room, time.Now()), "")
			case format == "csv":
				return classview.Export(room, time.Now()).WriteCSV(s.Out)
			}

			for _, line := range classview.Lines(room, time.Now()) {
				s.Print(line)
			}

			return nil
		},
	}

	cli.FormatFlag(cmd, &format, "text, json or csv", "text", "json", "csv")
	return cmd
}
