package up

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/workflow"
)

// questions answers the questions of a workflow with the flags of the command, or else by asking in its terminal.
type questions struct{ *runner }

// Approve asks whether to apply a plan, unless a flag has approved it. It returns cli.ErrRefused if the user declines.
func (q questions) Approve(ctx context.Context, p workflow.Proposal) (workflow.Approval, error) {
	if !q.consent.ask {
		return workflow.Approval{Confirmed: q.consent.confirmed}, q.confirmLoss(ctx, p)
	}

	in, isFile := q.streams.In.(*os.File)
	switch {
	case q.isOlderCommand && (!isFile || !cli.IsTerminal(in)):
		return workflow.Approval{}, i18n.Errorf("there is no terminal to ask in; add --yes or --upgrade")
	case !q.isOlderCommand && !cli.CanAsk(q.streams):
		return workflow.Approval{}, i18n.Errorf("there is no terminal to ask in; add -y to approve this plan")
	}

	answer, err := q.out.ask(ctx, in, approvalQuestion(p, cmp.Or(q.question, "Deploy?")), q.managerExited)
	if err != nil {
		return workflow.Approval{}, err
	}

	isApproved := cli.IsYes(answer)
	if p.NeedsName() {
		isApproved = answer == p.Confirm
	}

	if !isApproved {
		return workflow.Approval{}, cli.ErrRefused
	}

	return workflow.Approval{Confirmed: true}, nil
}

// confirmLoss returns cli.ErrRefused if a plan can lose data, and the user in the terminal does not want that.
func (q questions) confirmLoss(ctx context.Context, p workflow.Proposal) error {
	if !q.consent.askOnLoss || !p.LosesData || !cli.CanAsk(q.streams) {
		return nil
	}

	question := i18n.Textf("%s [y/N] ", i18n.Text("This can lose data. Continue?"))
	answer, err := q.out.ask(ctx, cli.TerminalOf(q.streams.In), question, q.managerExited)
	if err == nil && !cli.IsYes(answer) {
		return cli.ErrRefused
	}

	return err
}

// approvalQuestion returns the prompt that asks whether to apply a plan. A rollback has a question of its own.
func approvalQuestion(p workflow.Proposal, question i18n.Text) i18n.Text {
	if v := p.Version; v != nil {
		question = i18n.Textf("Roll back to v%d, from %s?", v.Original(), v.Time())
	} else if p.Request.Back {
		question = "Roll back?"
	}

	if !p.NeedsName() {
		return i18n.Textf("%s [y/N] ", question)
	}

	confirmation := i18n.Textf("%s To confirm, type %s: ", riskOf(p), p.Confirm)
	if p.Request.Back {
		return i18n.Join(" ", question, confirmation)
	}

	return confirmation
}

// riskOf says why a plan must be confirmed with the name of its environment.
func riskOf(p workflow.Proposal) i18n.Text {
	switch {
	case p.LosesData:
		return "This can lose data."
	case len(p.Joins) > 0:
		return "This adds another application."
	case p.Seamless():
		return "This environment is protected."
	}

	return "This can cause downtime."
}

// Trust returns nil if the user allows the uses of the host, with --trust or in the terminal.
func (q questions) Trust(ctx context.Context, p workflow.Proposal) error {
	return q.askTrust(ctx, trust.Folder(q.dir), p.Plan, q.managerExited)
}

// askTrust implements Trust for the application in folder. removed is closed if the deployment is removed while the
// question is open.
func (r *runner) askTrust(ctx context.Context, folder string, p api.Plan, removed <-chan struct{}) error {
	if r.consent.trust {
		return nil
	}

	needed := &trust.Needed{Folder: folder, Uses: p.Untrusted}
	in := cli.TerminalOf(r.streams.In)
	if in == nil {
		return r.untrustedError(needed, p)
	}

	question := i18n.Textf("%s [y/N] ", i18n.Textf("Allow %s the access that is marked with ! above?", folder))
	if answer, err := r.out.ask(ctx, in, question, removed); err != nil || !cli.IsYes(answer) {
		return cmp.Or(err, error(needed))
	}

	return nil
}

// untrustedError returns the error for a plan that needs a permission when there is no terminal.
func (r *runner) untrustedError(needed *trust.Needed, p api.Plan) error {
	err := i18n.Errorf("%w; check the lines marked ! in the plan, "+
		"then allow them with --trust or roboconf trust add", needed)
	if r.environment != "" {
		err = i18n.Errorf("%w; check the lines marked ! in the plan, then allow them with --trust, or in advance "+
			"with %s; with a token, both need the role admin", needed, r.out.selector.Command("trust add"))
	}

	for _, name := range slices.DeleteFunc(slices.Clone(p.Missing), secret.IsSealingKey) {
		err = i18n.Errorf("%w\n%s is not stored yet, and needs no permission after: %s", err, name,
			r.secretSetCommand(name))
	}

	return err
}

// StoreSecrets asks for the secrets that the manager's host lacks, and stores them. Without a terminal, it returns an
// error that says how to store them, because no service can start without them.
func (q questions) StoreSecrets(ctx context.Context, names []string) error {
	if !cli.CanAsk(q.streams) {
		var commands []string
		for _, name := range names {
			commands = append(commands, q.secretSetCommand(name))
		}

		return i18n.Errorf("the application needs secrets that are not stored yet; store them first:\n  %s",
			strings.Join(commands, "\n  "))
	}

	q.out.lockAndErase() // events would scroll the questions away
	defer q.out.mu.Unlock()

	for _, name := range names {
		q.streams.Notify("The application needs the secret %s, which is not stored yet. To change it later: %s",
			name, q.secretSetCommand(name))

		if err := (reach.Secrets{Client: q.client}).Ask(ctx, q.streams, name); err != nil {
			return err
		}
	}

	return nil
}

// secretSetCommand returns the command line that stores a secret for this deployment only. For the secret of a variable,
// that is the command with which the variable was set.
func (r *runner) secretSetCommand(name string) string {
	changes, _ := environment.ReadChanges(r.dir, r.environment) // the plan has reported errors
	if changes.Variables[config.Variable{Name: name}] == "${secret:"+name+"}" {
		return r.out.selector.CommandWith("config set", shellword.Join("--secret", name))
	}

	if r.environment == "" {
		return r.out.selector.CommandWith("secret set", shellword.Join("--lab", name))
	}

	return r.out.selector.CommandWith("secret set", shellword.Join(name))
}

// CopyVolumes reports whether the user wants the copies of volumes that a plan offers. Without --copy-volumes, it asks
// in the terminal, unless a flag has turned the questions off.
func (q questions) CopyVolumes(ctx context.Context, p workflow.Proposal) (bool, error) {
	var names []string
	for _, c := range p.VolumeCopies {
		names = append(names, c.From)
	}
	sources := strings.Join(names, ", ")

	wanted := q.consent.copyVolumes
	mayAsk := q.environment == "" || q.consent.ask
	if in := cli.TerminalOf(q.streams.In); in != nil && !wanted && mayAsk {
		question := i18n.Textf("%s [y/N] ", i18n.Textf("Start with a copy of the data in %s?", sources))
		answer, err := q.out.ask(ctx, in, question, q.managerExited)
		if err != nil {
			return false, err
		}

		wanted = cli.IsYes(answer)
	}

	if wanted {
		q.out.notify("Copying %s into the new volumes.", sources)
	}

	return wanted, nil
}

// ask prints a question and returns the answer. Nothing else is printed in the meantime. removed is closed if the
// deployment is removed while the question is open.
func (w *writer) ask(ctx context.Context, in *os.File, question i18n.Text, removed <-chan struct{}) (string, error) {
	w.lockAndErase()
	defer w.mu.Unlock()

	fmt.Fprint(w.streams.Err, w.streams.Text(question))
	answer, err := cli.ReadLine(ctx, in, removed)

	return strings.TrimSpace(answer), err
}
