package envs

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/target"
)

const passwordFlag = "password-stdin"

// envAddCommand returns the command "env add", which writes the files of a new environment from flags, defaults and the
// user's answers. It creates nothing at the provider.
func envAddCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	on := ""
	yes := false
	password := false
	cmd := &cobra.Command{
		Use:   "add NAME [DIR] --on " + appdir.KindNames("|"),
		Short: "Add an environment to deploy to",
		Long: "Creates the files of a new environment. It proposes a region, a size and an image from the " +
			"provider's own login, and shows what the application will cost, when it expires and who can reach " +
			"it. Nothing is created at the provider until you deploy.\n\n" +
			"In a terminal, it asks for missing values and where to send alerts, and lets you change the others. " +
			"In a script, it uses the flags and the defaults.\n\n" +
			"It writes .roboconf/environments/NAME.properties and a target, and saves current prices of Amazon " +
			"or Azure in .roboconf/prices. It never overwrites a file. Passwords are stored as secrets.\n\n" +
			"All services run as containers on one server if the application has images, if there is only one " +
			"host, or with --domain or --backup. Otherwise each machine of the model gets its own server.\n\n" +
			"A cloud environment expires 8 hours after its first deployment, unless you use --domain, --backup " +
			"or --expires.",
		Example: "  roboconf env add staging --on ec2\n" +
			"  roboconf env add prod --on ssh --hosts me@host --domain shop.example.org\n" +
			"  roboconf env add prod --on ssh --hosts me@host --alerts WEBHOOK_URL\n" +
			"  roboconf env add demo --on azure --region westeurope --expires 2d\n" +
			"  roboconf env add prod --on kubernetes --domain shop.example.org\n" +
			"  roboconf env add office --on ssh --hosts web1,web2,admin@db",
		Args: cli.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			a, err := envApplication(cmd, s, h, args[1:])
			if err != nil {
				return err
			}

			kind, known := setup.FindKind(on)
			if !known {
				return unknownKindError(a, on)
			}

			if err := a.CheckName(args[0]); err != nil {
				return err
			}

			in := interview{streams: s, app: a, answers: answersFromFlags(cmd, args[0]), yes: yes}
			in.answers[setup.TopicLayout], err = layoutFromFlags(cmd)
			if err != nil {
				return err
			}

			if password {
				in.answers[target.TopicPassword], err = cli.ReadSecret(cmd.Context(), s, "password")
				if err != nil {
					return err
				}
			}

			return in.addEnvironment(cmd.Context(), kind)
		},
	}

	cmd.Flags().StringVar(&on, "on", "", "where the machines come from: "+appdir.KindNames(", "))
	cli.CompleteWords(cmd, "on", strings.Fields(appdir.KindNames(" "))...)
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "accept the proposal without a question")
	cmd.Flags().BoolVar(&password, passwordFlag, false, "read the password from the standard input")
	addAnswerFlags(cmd)

	return cmd
}

// addAnswerFlags adds the flags that answer the questions about a new environment in advance.
func addAnswerFlags(cmd *cobra.Command) {
	cmd.Flags().Bool(setup.OneServer, false, "run all machines as containers on one server")
	cmd.Flags().Bool(setup.MachineEach, false, "give each machine a server of its own")
	cmd.Flags().Bool(string(setup.TopicProtected), false,
		"commands that stop or remove the environment need its name, also in scripts")

	withoutValueFlag := []target.Topic{setup.TopicName, target.TopicPassword, setup.TopicLayout, setup.TopicProtected}
	for _, t := range setup.Topics() {
		if !slices.Contains(withoutValueFlag, t.Name) {
			cmd.Flags().String(string(t.Name), "", t.Hint.String())
		}
	}
}

// layoutFromFlags returns the layout that the flags choose, or "" for the default.
func layoutFromFlags(cmd *cobra.Command) (string, error) {
	has := func(flag, value string) bool {
		return cmd.Flags().Changed(flag) && cmd.Flags().Lookup(flag).Value.String() == value
	}
	one := has(setup.OneServer, "true") || has(setup.MachineEach, "false")
	each := has(setup.MachineEach, "true") || has(setup.OneServer, "false")
	switch {
	case one && each:
		return "", i18n.Errorf("--one-server and --machine-each exclude each other; leave one out")
	case one:
		return setup.OneServer, nil
	case each:
		return setup.MachineEach, nil
	}

	return "", nil
}

// unknownKindError returns the error for a value of --on that names no kind.
func unknownKindError(a setup.Application, on string) error {
	all := appdir.KindNames(", ")

	if on == "" {
		return i18n.Errorf("say where with --on: one of %s", all)
	}

	if similar := near.Names(on, strings.Fields(appdir.KindNames(" "))); len(similar) > 0 {
		return i18n.Errorf("--on: %q is unknown; did you mean %s?", on, similar[0])
	}

	return i18n.Errorf("--on: %q is unknown; write one of %s", on, all)
}

// answersFromFlags returns the answers that the flags of env add give.
func answersFromFlags(cmd *cobra.Command, name string) target.Answers {
	answers := target.Answers{setup.TopicName: name}
	for _, t := range setup.Topics() {
		if flag := cmd.Flags().Lookup(string(t.Name)); flag != nil && flag.Changed {
			answers[t.Name] = flag.Value.String()
		}
	}
	return answers
}

// interview gets the answers for a new environment from flags and from the user.
type interview struct {
	streams cli.Streams
	app     setup.Application
	answers target.Answers
	yes     bool
	input   *bufio.Reader // nil without a terminal
}

// addEnvironment proposes an environment until the user accepts it, and then writes its files.
func (in *interview) addEnvironment(ctx context.Context, kind setup.Kind) error {
	if terminal := cli.TerminalOf(in.streams.In); terminal != nil {
		in.input = bufio.NewReader(terminal)
		in.streams.Notify("%s: reading the defaults...", locale.In(in.app.Language, kind.Title))
	}

	d := setup.Draft{Kind: kind, Reviewed: in.input != nil && !in.yes}
	d.OffersSafeguards = d.Reviewed
	for accepted := false; !accepted; {
		d = in.app.Propose(ctx, d, in.answers)
		err := ctx.Err()
		if err == nil {
			accepted, err = in.reviewDraft(ctx, d)
		}

		if err != nil {
			return err
		}
	}

	c, err := in.app.Write(d)
	if err != nil {
		return err
	}

	printChanges(in.streams, "wrote %s", c)
	next := appdir.SelectorOf(in.app.Dir, d.Value(setup.TopicName)).Apply()
	_, err = fmt.Fprintf(in.streams.Cleaned().Out, "%s\n  %s\n", in.translate("To see the plan and deploy:"), next)

	return err
}

// reviewDraft shows a draft, and returns whether the user accepts it. If not, it may ask for a value and store it in
// in.answers. Without a terminal or with --yes, a valid draft is accepted without a question.
func (in *interview) reviewDraft(ctx context.Context, d setup.Draft) (accepted bool, err error) {
	mistake, _ := errors.AsType[*setup.Mistake](d.Err)
	var wrong setup.Field
	if mistake != nil {
		wrong, _ = d.Field(mistake.Topic)
	}

	switch {
	case d.Err == nil:
	case in.input == nil, wrong.Topic == "", in.yes && !mistake.Missing:
		return false, prefixWithFlag(d.Err)
	default:
		if mistake.Err != nil || !mistake.Missing {
			in.streams.Notify("%v", d.Err)
		}
		return false, in.askField(ctx, wrong)
	}

	if field, isOpen := in.openAlertQuestion(d); isOpen {
		return false, in.askOptionalField(ctx, field)
	}

	if err := in.printDraft(d); err != nil || in.input == nil || in.yes {
		return true, err
	}

	for {
		answer, err := in.readLine(ctx, in.translate("Add it? Enter accepts, a number changes that line, n cancels:"))
		switch n, _ := strconv.Atoi(answer); {
		case err != nil:
			return false, err
		case answer == "", cli.IsYes(answer):
			return true, nil
		case n >= 1 && n <= len(d.Fields):
			return false, in.askField(ctx, d.Fields[n-1])
		case slices.Contains([]string{"n", "no", "non", "q"}, strings.ToLower(answer)):
			return false, in.reportCancelled()
		}
	}
}

// openAlertQuestion returns the next question about alerts, if there is one that the user has not seen. Unlike other
// optional values, these are asked for, because nobody misses alerts before the first outage.
func (in *interview) openAlertQuestion(d setup.Draft) (field setup.Field, isOpen bool) {
	if !d.Reviewed {
		return setup.Field{}, false
	}

	topic := setup.TopicAlerts
	if in.app.SendsAlerts(d) {
		topic = setup.TopicHeartbeat
	}

	field, isAsked := d.Field(topic)
	_, isAnswered := in.answers[topic]

	return field, isAsked && !isAnswered
}

// askOptionalField is like askField, and says how to skip the question.
func (in *interview) askOptionalField(ctx context.Context, f setup.Field) error {
	f.Hint = in.translate("%s; Enter skips", f.Hint)
	return in.askField(ctx, f)
}

// prefixWithFlag prefixes an error with the flag that corrects it, if there is such a flag.
func prefixWithFlag(err error) error {
	switch m, _ := errors.AsType[*setup.Mistake](err); {
	case m == nil, m.Topic == "", m.Topic == setup.TopicName, m.Topic == setup.TopicLayout:
		return err
	case m.Topic == target.TopicPassword:
		return i18n.Errorf("--%s: %w", passwordFlag, err)
	default:
		return i18n.Errorf("--%s: %w", m.Topic, err)
	}
}

// printDraft prints the fields and the summary of a draft. The fields are numbered if the user can change them.
func (in *interview) printDraft(d setup.Draft) error {
	var rows [][]string
	for i, f := range d.Fields {
		value, detail := f.Shown()
		row := []string{f.Label, value, detail}
		if in.input != nil && !in.yes {
			row = slices.Insert(row, 0, strconv.Itoa(i+1))
		} else if value == "" {
			continue
		}
		rows = append(rows, row)
	}

	out := in.streams.Cleaned().Out
	if err := in.streams.Styles().Table(out, nil, rows, nil); err != nil {
		return err
	}

	_, err := fmt.Fprintln(out, strings.Join(d.Summary, "\n"))
	return err
}

// askField asks for the value of one field, and stores it in in.answers. An empty line keeps the default.
func (in *interview) askField(ctx context.Context, f setup.Field) (err error) {
	if f.Topic == target.TopicPassword {
		in.answers[f.Topic], err = cli.ReadSecret(ctx, in.streams, f.Label)
		return err
	}

	const limit = 15
	var rows [][]string
	for _, c := range f.Choices[:min(len(f.Choices), limit)] {
		rows = append(rows, []string{"", c.Value, c.Detail})
	}

	if err := in.streams.Styles().Table(in.streams.Cleaned().Out, nil, rows, nil); err != nil {
		return err
	}

	if more := len(f.Choices) - limit; more > 0 {
		in.streams.Notify("  %s", in.translate("and %d more", more))
	}

	answer, err := in.readLine(ctx, in.translate("%s (%s):", f.Label, f.Hint))
	setup.Answer(in.answers, f.Topic, answer)
	return err
}

// readLine prints a prompt and reads a line. The end of the input cancels the interview.
func (in *interview) readLine(ctx context.Context, prompt string) (string, error) {
	fmt.Fprint(in.streams.Err, prompt+" ")
	var line string
	failed, err := cli.Interruptible(ctx, func() (err error) {
		line, err = in.input.ReadString('\n')
		return err
	})

	switch {
	case err != nil:
		return "", err // the pending read still uses line
	case errors.Is(failed, io.EOF):
		in.streams.Notify("")
		return "", in.reportCancelled()
	}

	return strings.TrimSpace(line), failed
}

// reportCancelled tells the user that nothing was written, and returns cli.ErrProblems.
func (in *interview) reportCancelled() error {
	in.streams.Notify("Nothing was written.")
	return cli.ErrProblems
}

func (in *interview) translate(text i18n.Text, args ...any) string {
	return locale.In(in.app.Language, text, args...)
}
