package envs

import (
	"bufio"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/moves"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/workflow/move"
)

// moveOptions are the flags of env move, besides the answers about the new place.
type moveOptions struct {
	on, confirm                  string
	yes, dryRun, password        bool
	undo, force, leaveDataBehind bool
}

// envMoveCommand returns the command "env move", which moves an environment to another server or a cluster.
func envMoveCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var o moveOptions
	kinds := moveKindNames()

	cmd := &cobra.Command{
		Use:   "move NAME [DIR]",
		Short: "Move an environment to another server or a cluster",
		Long: "Moves a running environment to another server or a cluster, with its databases, files, " +
			"secrets, tokens and certificates. Describe the new place with the flags of roboconf env add. The " +
			"environment keeps its name and its settings, and the model is not changed.\n\n" +
			"The data are first copied while the application runs. It is then stopped behind the maintenance page, " +
			"the last changes are copied, and every file is compared with its original. The old place is closed " +
			"once the application runs at the new one. At the end, the command prints the DNS records to change.\n\n" +
			"The old place keeps its data until you destroy it, as the environment NAME-old. If the move is " +
			"interrupted, run the command again to continue, or add --undo to go back. The two places never accept " +
			"writes at the same time. See docs/reference/moving.md.",
		Example: "  roboconf env move prod --on ssh --hosts me@bigger.example.org\n" +
			"  roboconf env move prod --on kubernetes --registry registry.example.org/shop\n" +
			"  roboconf env move prod\n  roboconf env move prod --undo",
		Args:              cli.RangeArgs(1, 2),
		ValidArgsFunction: appdir.CompleteEnvironmentName,
		RunE: func(cmd *cobra.Command, args []string) error {
			a, err := envApplication(cmd, s, h, args[1:])
			if err != nil {
				return err
			}

			m := moveCommand{moveOptions: o, streams: s, host: h, app: a, name: args[0]}
			return m.run(cmd.Context(), answersFromFlags(cmd, args[0]))
		},
	}

	flags := cmd.Flags()
	flags.StringVar(&o.on, "on", "", "the kind of the new place: "+strings.Join(kinds, ", "))
	flags.BoolVarP(&o.yes, "yes", "y", false, "do not ask, unless the environment is protected")
	flags.StringVar(
		&o.confirm, "confirm", "", "confirm with the name of the environment, instead of typing it when asked")
	flags.BoolVarP(&o.dryRun, "dry-run", "n", false, "only show what would happen")
	flags.BoolVar(&o.password, passwordFlag, false, "read the password from the standard input")
	flags.BoolVar(&o.leaveDataBehind, "leave-behind", false, "move without the data that no backup would have")
	flags.BoolVar(&o.undo, "undo", false, "undo an unfinished move")
	flags.BoolVar(
		&o.force, "force", false, "with --undo: serve from the old place although the new one does not answer")
	cli.CompleteWords(cmd, "on", kinds...)

	for _, t := range setup.Topics() {
		if setup.IsMoveTopic(t.Name) && t.Name != target.TopicPassword {
			flags.String(string(t.Name), "", t.Hint.String())
		}
	}

	return cmd
}

// moveKindNames returns the values of --on.
func moveKindNames() (names []string) {
	for _, k := range setup.MoveKinds() {
		names = append(names, k.Name)
	}

	return names
}

// moveCommand is one run of env move.
type moveCommand struct {
	moveOptions
	streams cli.Streams
	host    *reach.Host
	app     setup.Application
	name    string
}

// run begins, continues or undoes the move. answers describe the new place.
func (m moveCommand) run(ctx context.Context, answers target.Answers) error {
	job, err := moves.Continue(m.host, m.app, m.name)
	if err != nil {
		return err
	}

	switch {
	case m.force && !m.undo:
		return i18n.Errorf("--force only applies to --undo")
	case m.undo && m.dryRun:
		return i18n.Errorf("--undo and --dry-run exclude each other; leave one out")
	case m.undo && job == nil:
		return i18n.Errorf("%s has no unfinished move. To move it back, remove the data from its old place with "+
			"roboconf destroy --volumes, and move it there", m.name)
	case m.undo:
		return m.report(job.Undo(ctx, m.progressOptions()))
	case job != nil:
		return m.resume(ctx, job, answers)
	}

	if job, err = m.describeNewPlace(ctx, answers); err != nil {
		return err
	}

	return m.confirmAndRun(ctx, job)
}

// resume continues an open move. The flags of its first command may be repeated.
func (m moveCommand) resume(ctx context.Context, job move.Job, answers target.Answers) error {
	e, err := environment.Open(m.app.Dir, m.name)
	if err != nil {
		return err
	}

	if other := otherPlaceFlag(e, m.on, answers); other != "" {
		return i18n.Errorf("the unfinished move of %s has another value for --%s; leave the flags out to continue it, "+
			"correct %s, or undo it with --undo", m.name, other, m.app.Files(m.name)[1])
	}

	if m.dryRun {
		return m.report(job.Preview(), nil)
	}

	m.streams.Notify("Continuing the move of %s.", m.name)
	return m.report(job.Run(ctx, m.progressOptions()))
}

// otherPlaceFlag returns the name of a flag whose value the files of an environment do not have, or "".
func otherPlaceFlag(e environment.Environment, on string, answers target.Answers) string {
	provider := setup.ProviderOf(e)

	if kind, _ := setup.FindKind(on); on != "" && kind.Handler != provider["handler"] {
		return "on"
	}

	written := strings.Join(append(slices.Collect(maps.Values(provider)), e.Manager.URL()), "\n")
	identifying := []target.Topic{target.TopicHosts, target.TopicNamespace, target.TopicContext, target.TopicRegion}

	for _, topic := range identifying {
		if !strings.Contains(written, answers[topic]) {
			return string(topic)
		}
	}

	return ""
}

// describeNewPlace returns the move to the place that the flags describe. It asks for the values that are missing.
func (m moveCommand) describeNewPlace(ctx context.Context, answers target.Answers) (move.Job, error) {
	kind, isKnown := setup.FindKind(m.on)
	if m.on == "" {
		return nil, i18n.Errorf("say where with --on: one of %s", strings.Join(moveKindNames(), ", "))
	}
	if !isKnown {
		return nil, unknownKindError(m.app, m.on)
	}

	// The move would otherwise go to the swarm of this computer.
	if kind.Name == "swarm" && answers[target.TopicHosts] != "" {
		return nil, i18n.Errorf("name a swarm with --endpoint ssh://USER@MANAGER, not with --hosts")
	}

	d, given, err := m.app.MoveDraft(m.name, kind)
	if err != nil {
		return nil, err
	}

	maps.Copy(answers, given)
	if m.password {
		if answers[target.TopicPassword], err = cli.ReadSecret(ctx, m.streams, "password"); err != nil {
			return nil, err
		}
	}

	// With yes, the interview only asks for missing values. The one question about the whole move follows.
	in := interview{streams: m.streams, app: m.app, answers: answers, yes: true}
	if terminal := cli.TerminalOf(m.streams.In); terminal != nil {
		in.input = bufio.NewReader(terminal)
	}

	for isComplete := false; !isComplete; {
		d = m.app.Propose(ctx, d, in.answers)
		if err := ctx.Err(); err != nil {
			return nil, err
		}

		if isComplete, err = in.reviewDraft(ctx, d.ForMove()); err != nil {
			return nil, err
		}
	}

	job, err := moves.Begin(m.host, m.app, m.name, d)
	return job, prefixWithFlag(err)
}

// confirmAndRun shows what a move will do, and runs it once the user has agreed.
func (m moveCommand) confirmAndRun(ctx context.Context, job move.Job) error {
	if err := m.report(job.Preview(), nil); err != nil || m.dryRun {
		return err
	}

	if err := m.askConsent(ctx); err != nil {
		return err
	}

	return m.report(job.Run(ctx, m.progressOptions()))
}

// askConsent returns nil if the user has typed the name of the environment, or has agreed with a flag.
func (m moveCommand) askConsent(ctx context.Context) error {
	isProtected := environment.IsProtected(m.app.Dir, m.name)

	switch {
	case m.confirm != "":
		return api.CheckName(m.confirm, m.name)
	case m.yes && !isProtected:
		return nil
	case !cli.CanAsk(m.streams):
		return i18n.Errorf("there is no terminal to ask in; to approve the move, add --confirm %s", m.name)
	}

	fmt.Fprint(m.streams.Err, m.streams.Text("%s To confirm, type %s: ", i18n.Text("This causes downtime."), m.name))

	answer, err := cli.ReadLine(ctx, cli.TerminalOf(m.streams.In), nil)
	if err != nil {
		return err
	}

	return api.CheckName(answer, m.name)
}

// progressOptions returns the options of the move, which print each step with its details below it.
func (m moveCommand) progressOptions() move.Options {
	return move.Options{
		LeaveBehind: m.leaveDataBehind,
		Force:       m.force,
		Begins:      func(step move.Step) { m.streams.Report(step.Title()) },
		Progress:    func(text i18n.Text) { m.streams.Notify("  %s", text) },
	}
}

// report prints the lines of a result, and returns its error.
func (m moveCommand) report(lines []i18n.Text, err error) error {
	for _, line := range lines {
		m.streams.Cleaned().Print("%s", line)
	}

	return err
}
