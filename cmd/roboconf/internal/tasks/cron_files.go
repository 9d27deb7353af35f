package tasks

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
)

// This file has the commands that change the tasks in the model.

// modelFiles is the model of an application.
type modelFiles struct {
	dir string
	app *model.Application
}

// readModel reads the model of the application in a folder, or of the current one for "".
func readModel(dir string) (modelFiles, error) {
	dir = appdir.ModelOf(cmp.Or(dir, appdir.Current()))
	if !appdir.IsApplication(dir) {
		return modelFiles{}, i18n.Errorf("%s has no application; create one with roboconf init, or name one with -C", dir)
	}

	app := load.Dir(os.DirFS(dir), load.Options{}, nil).App
	if app == nil || app.Graph == nil {
		return modelFiles{}, i18n.Errorf("the model has errors; see %s", appdir.SelectorOf(dir, "").Command("check"))
	}

	return modelFiles{dir, app}, nil
}

// tasks returns the valid tasks of the model.
func (m modelFiles) tasks() []job.Job {
	return slices.DeleteFunc(job.Of(m.app.Scripts), func(j job.Job) bool { return j.Task == nil })
}

// isNameTaken reports whether a service, a schedule or the file of a schedule has a name.
func (m modelFiles) isNameTaken(name string) bool {
	_, err := os.Lstat(filepath.Join(m.dir, job.Dir, name+job.Ext))
	isSchedule := slices.ContainsFunc(job.Of(m.app.Scripts), func(j job.Job) bool { return j.Name == name })

	return err == nil || isSchedule || services.Of(m.app).Named(name) != nil
}

// chooseService returns the named service or, for "", the one that most likely runs the project's own code.
func (m modelFiles) chooseService(name string) (string, error) {
	var all, own []string
	for _, s := range services.Of(m.app).Services {
		if s.External {
			continue
		}

		all = append(all, s.Name)
		if s.Kind == "" && !s.Job && !s.Tool {
			own = append(own, s.Name)
		}
	}

	switch {
	case slices.Contains(all, name):
		return name, nil
	case name != "":
		return "", i18n.Errorf("the application has no service %s; its services are: %s", name, strings.Join(all, ", "))
	case slices.Contains(own, "web"):
		return "web", nil
	case len(own) == 1:
		return own[0], nil
	}

	return "", i18n.Errorf("choose the service that has the code of the task with --service: %s", strings.Join(all, ", "))
}

func addCommand(s cli.Streams) *cobra.Command {
	var t job.TaskSettings
	cmd := &cobra.Command{
		Use:   "add SCHEDULE -- COMMAND...",
		Short: "Add a scheduled task",
		Long: "Adds a task to the model. SCHEDULE is a cron expression in quotes (minute, hour, day, month, day of the " +
			"week), or a word such as @hourly or @daily. If COMMAND is a single argument, it may use the syntax " +
			"of a shell.\n\n" +
			"The task starts to run on its schedule after the next up or deploy.",
		Example: "  roboconf cron add \"0 3 * * *\" -- flask cleanup\n" +
			"  roboconf cron add \"30 7 * * 1-5\" --tz Europe/Paris -- npm run digest\n" +
			"  roboconf cron add @hourly --service worker --timeout 10m -- 'fetch && import'",
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := setArguments(&t, args, cmd.ArgsLenAtDash()); err != nil {
				return err
			}

			m, err := readModel(siteOf(cmd))
			if err != nil {
				return err
			}

			return m.add(s, t)
		},
	}

	flags := cmd.Flags()
	flags.StringVar(&t.Name, "name", "", "name of the task (default: taken from the command)")
	flags.StringVarP(&t.Service, "service", "s", "", "service whose image and settings it gets (default: web)")
	flags.StringVar(&t.Zone, "tz", "", "time zone of the schedule, such as Europe/Paris (default: UTC)")
	flags.StringVar(&t.Timeout, "timeout", "", "stop a run that takes longer than this (default: 1h)")
	cli.AddSpelling(cmd, flags.Lookup("tz"), cli.Spelling{Name: "timezone", Hidden: true})

	return cmd
}

// setArguments sets the schedule and the command line of a task. dash is the number of arguments before "--", or -1.
func setArguments(t *job.TaskSettings, args []string, dash int) error {
	if len(args) < 2 || (dash >= 0 && dash != 1) {
		return i18n.Errorf("give the schedule in quotes, and then the command, as in: %s",
			`roboconf cron add "0 3 * * *" -- flask cleanup`)
	}

	expression, zone := job.CutZone(args[0])
	t.Cron = expression
	t.Zone = cmp.Or(t.Zone, zone, job.DefaultZone)

	t.Line = strings.TrimSpace(args[1])
	if len(args) > 2 {
		t.Line = shellword.Join(args[1:]...)
	}

	return nil
}

// add writes the file of a new task.
func (m modelFiles) add(s cli.Streams, t job.TaskSettings) (err error) {
	if t.Service, err = m.chooseService(t.Service); err != nil {
		return err
	}

	if t.Name == "" {
		if same, exists := m.findSame(t); exists {
			return i18n.Errorf("the task %s already runs this command; for a second one, add --name", same)
		}

		t.Name = job.FreeName(job.ProposeName(t.Line), m.isNameTaken)
	}

	if err := t.Check(); err != nil {
		return err
	}
	if m.isNameTaken(t.Name) {
		return i18n.Errorf("a service or another task is already called %s", t.Name)
	}

	schedule := job.Parse(t.Name, t.Text()).Schedule
	next, willRun := schedule.Next(time.Now())
	if !willRun {
		return i18n.Errorf("no future date matches the schedule %q", t.Cron)
	}

	file := filepath.Join(m.dir, filepath.FromSlash(t.Path()))
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	if err := atomicfile.Write(file, []byte(t.Text()), 0o644); err != nil {
		return err
	}

	s = s.Cleaned()
	s.Print("Added the task %s in %s.", t.Name, file)
	s.Print("It runs in %s %s, next on %s.", t.Service, schedule.Words(), next.Format(display.TaskTimeLayout))
	s.Print("It takes effect with the next roboconf up or roboconf deploy.")

	return nil
}

// findSame returns the name of a task that runs the same command in the same service.
func (m modelFiles) findSame(t job.TaskSettings) (name string, exists bool) {
	for _, j := range m.tasks() {
		if j.Task.Line == t.Line && j.Task.Service == t.Service {
			return j.Name, true
		}
	}

	return "", false
}

func removeCommand(s cli.Streams) *cobra.Command {
	return &cobra.Command{
		Use:               "remove NAME",
		Short:             "Remove a scheduled task",
		Long:              "Removes a task from the model. It keeps running on its schedule until the next up or deploy.",
		Example:           "  roboconf cron remove cleanup",
		Args:              cli.ExactArgs(1),
		ValidArgsFunction: completeName,
		RunE: func(cmd *cobra.Command, args []string) error {
			m, err := readModel(siteOf(cmd))
			if err != nil {
				return err
			}

			return m.remove(s, args[0])
		},
	}
}

// remove deletes the file of a task.
func (m modelFiles) remove(s cli.Streams, name string) error {
	tasks := m.tasks()
	i := slices.IndexFunc(tasks, func(j job.Job) bool { return j.Name == name })
	if i < 0 {
		return unknownTaskError(name, m.taskNames())
	}

	path := job.Dir + "/" + tasks[i].ID + job.Ext
	if scaffold.IsGenerated(m.dir, path) {
		return i18n.Errorf("the task %s comes from app.json; remove its entry there", name)
	}

	file := filepath.Join(m.dir, filepath.FromSlash(path))
	if err := os.Remove(file); err != nil {
		return err
	}
	_ = os.Remove(filepath.Dir(file)) // The folder stays if it has other files.

	s.Print("Removed the task %s.", name)
	s.Print("It takes effect with the next roboconf up or roboconf deploy.")

	return nil
}

func (m modelFiles) taskNames() (names []string) {
	for _, j := range m.tasks() {
		names = append(names, j.Name)
	}

	return names
}

func unknownTaskError(name string, names []string) error {
	if len(names) == 0 {
		return i18n.Errorf("there is no task %s, nor any other", name)
	}

	return i18n.Errorf("there is no task %s; the tasks are: %s", name, strings.Join(names, ", "))
}

// completeName completes the name of a task from the model.
func completeName(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	m, err := readModel(siteOf(cmd))
	if err != nil || len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	return m.taskNames(), cobra.ShellCompDirectiveNoFileComp
}
