package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
)

// upRun is a roboconf up that is connected to the manager of its deployment.
type upRun struct {
	upOptions
	manage managing
	out    *upWriter
	output logPrinter

	f     deployment.Record
	leave func() error  // ends the manager if this process is it
	fresh bool          // this command started the manager
	alone bool          // no other up attends the deployment, so this one decides when it ends
	done  bool          // the files are applied; after the end of a manager they are not applied again, because users may have stopped instances since
	ended chan struct{} // closed when the manager ends

	existed   bool     // it was deployed before this command
	unapplied []string // the changes of the files that the plan refuses

	printed atomic.Uint64 // revision of the last event that was printed
	more    chan struct{} // receives a value after that
}

const (
	// mostBrief is how many managers in a row may end unexpectedly within a short time before up gives up.
	mostBrief = 10
	brief     = 10 * time.Second
)

// errManagerEnded reports that the manager ended, but not the deployment.
var errManagerEnded = errors.New("the manager of the deployment ended unexpectedly; its log is manager.log in the folder of the deployment")

func (u *upRun) run(ctx context.Context) (err error) {
	u.output = logPrinter{out: u.out, begun: time.Now()}
	for ended := 0; ended < mostBrief; ended++ {
		begun := time.Now()
		if u.f, u.leave, u.fresh, err = u.manage.start(ctx, u.attached, u.out.say); err == nil {
			err = u.connected(ctx)
		}
		if !errors.Is(err, errManagerEnded) {
			return err
		}
		if time.Since(begun) > brief {
			ended = 0
		}
		if u.replaced(ctx) {
			u.out.say("another version of roboconf manages the deployment now")
		} else {
			u.out.say("the manager ended unexpectedly; starting it again")
		}
	}
	return err
}

// replaced waits for a moment for the manager of another command: a newer version ends the older one, then starts its own.
func (u *upRun) replaced(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		if _, _, managed := hostAt(u.manage.Root).Managed(ctx, u.manage.Domain, u.manage.reference()); managed {
			return true
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return false
		}
	}
}

// connected applies the files to the deployment, then watches it until the command or the manager ends.
func (u *upRun) connected(ctx context.Context) error {
	st, err := deployment.ReadStatus(ctx, u.f)
	if err != nil {
		return errors.Join(err, u.leave())
	}
	u.out.output = u.f.LastOutput
	u.out.record.found(st)
	u.printed.Store(st.Revision)
	u.more = make(chan struct{}, 1)
	following, stop := context.WithCancel(context.WithoutCancel(ctx))
	var work sync.WaitGroup
	work.Go(func() {
		err := deployment.Follow(following, u.f, st.Revision, false, u.print) // it ends with the manager
		if err != nil && err.Error() == feed.ErrMissed.Error() {
			u.out.say("further changes are not shown, because the output was read too slowly; see roboconf status")
		}
	})
	if u.logs {
		work.Go(func() { u.output.follow(following, u.f) })
	}
	first := make(chan bool, 1)
	u.ended = make(chan struct{})
	work.Go(func() {
		defer close(u.ended)
		_ = deployment.Attach(following, u.f, func(alone bool) { first <- alone }) // how it ends is asked below
	})
	select {
	case alone := <-first:
		u.alone = u.alone || alone // also after another manager took over
	case <-u.ended:
	}
	if !u.alone && (u.watch || u.trace != "") {
		stop()
		work.Wait()
		return fmt.Errorf("%w (process %d); wait until it is done, or end it", deployment.ErrHeld, st.Pid)
	}
	err = u.lost(ctx, u.work(ctx))
	if u.alone || err != nil && ctx.Err() == nil {
		err = u.end(ctx, err)
	}
	if printed := err == nil || errors.Is(err, errProblems); u.until == "" || !printed {
		time.AfterFunc(gathered, stop) // the last events are still printed
	} else {
		stop()
	}
	work.Wait()
	return err
}

// lost returns errManagerEnded if an error was caused by the end of the manager.
func (u *upRun) lost(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil || errors.Is(err, errManagerEnded) {
		return err
	}
	moment := time.NewTimer(gathered)
	defer moment.Stop()
	select {
	case <-u.ended:
		if removed, _ := deployment.WaitExit(ctx, u.f); !removed {
			return errManagerEnded
		}
	case <-moment.C:
	}
	return err
}

// work applies the files once. If no other up attends the deployment, it then stays until Ctrl-C.
func (u *upRun) work(ctx context.Context) error {
	var looks <-chan watch.Look
	if u.watch { // before the files are read: applying them may take long
		watching, stop := context.WithCancel(ctx)
		defer stop()
		looks = watch.Start(watching, u.f.Source)
		<-looks // the watch is active
	}
	if !u.done {
		if err := deployment.AwaitAgents(ctx, u.f, u.out.say); err != nil {
			return err
		}
		if err := u.bring(ctx); err != nil {
			return err
		}
		u.done = true
	}
	if u.until != "" {
		err := u.tellStarted(ctx)
		if err == nil && len(u.unapplied) > 0 {
			u.out.say("the deployment still differs from the files; cannot " + strings.Join(u.unapplied, "; cannot "))
			return errProblems
		}
		if !errors.Is(err, deployment.ErrStuck) {
			return err
		}
		st, err := deployment.ReadStatus(ctx, u.f)
		if err != nil {
			return err
		}
		u.out.stuck(st)
		if err := u.retreat(ctx); err != nil {
			u.out.say("the way back failed: " + err.Error())
		}
		return errProblems
	}
	if !u.alone {
		return nil
	}
	if u.existed && !u.keep {
		u.out.say("Ctrl-C removes " + u.f.Name + " with its machines; to leave it running, close this terminal")
	}
	telling, stop := context.WithCancel(ctx)
	var work sync.WaitGroup
	defer work.Wait()
	defer stop()
	work.Go(func() { _ = u.tellStarted(telling) })
	return u.stay(ctx, looks)
}

// gathered is how long changes of an instance are merged into one event, with a margin.
const gathered = 200 * time.Millisecond

// print prints an event. Events of other applications have only a revision.
func (u *upRun) print(e feed.Event) error {
	if e.What != "" {
		u.out.event(e)
	}
	u.printed.Store(e.Rev)
	select {
	case u.more <- struct{}{}:
	default:
	}
	return nil
}

// awaitPrinted waits until all events up to a revision are printed, but not for ever: the stream of events may have ended.
func (u *upRun) awaitPrinted(ctx context.Context, revision uint64) {
	ctx, cancel := context.WithTimeout(ctx, 10*gathered)
	defer cancel()
	for u.printed.Load() < revision {
		select {
		case <-u.more:
		case <-u.ended: // the rest is lost
			return
		case <-ctx.Done():
			return
		}
	}
}

// tellStarted waits until everything is started or there is no more progress, and prints the result.
func (u *upRun) tellStarted(ctx context.Context) error {
	err := deployment.AwaitStarted(ctx, u.f)
	if ctx.Err() != nil || err != nil && !errors.Is(err, deployment.ErrStuck) {
		return err
	}
	st, wrong := deployment.ReadStatus(ctx, u.f)
	if wrong != nil {
		return wrong
	}
	u.awaitPrinted(ctx, st.Revision)
	if err != nil {
		u.out.say(fmt.Sprintf("%s: %s, no more progress; see %s, or run %s again to retry", u.f.Name, startedCount(st),
			u.out.of.command("status"), u.out.of.apply()))
		return err
	}
	u.out.say(u.f.Name + ": " + startedCount(st))
	ports, _ := deployment.Published(ctx, u.f) // other code reports an unavailable engine
	for _, path := range slices.Sorted(maps.Keys(ports)) {
		for _, a := range addresses(ports[path]) {
			u.out.say("  " + path + " " + a)
		}
	}
	return nil
}

// bring prints the plan, asks for what it needs, then applies it. If the plan is another one by then, it begins again.
func (u *upRun) bring(ctx context.Context) error {
	if err := u.f.KeepProtection(); err != nil { // also if the plan is empty
		return err
	}
	for {
		p, err := u.query("").Propose(ctx, u.f)
		if err != nil {
			return err
		}
		u.out.plan(p.Plan)
		u.existed = !p.New
		if err := p.Is(u.apply); err != nil {
			return err
		}
		if err := p.Blocked(); err != nil {
			return err
		}
		if u.unapplied = p.Refused; !p.Empty && p.Doable == 0 { // there is nothing to ask about
			return nil
		}
		if u.environment != "" {
			u.out.foresee(ctx, u.f.Files(u.back), u.environment, u.restart, p.Plan, func() (deployment.Record, error) { return u.f, nil })
		}
		if p.New && u.f.Recipes == deployment.Simulated {
			u.out.say("recipes are only simulated; to run them, use --recipes run")
		}
		if p.New && len(p.Unused) > 0 {
			u.out.say("machines are processes of this host: recipes use its programs, not those of " + strings.Join(p.Unused, ", "))
		}
		if p.Empty && !preferences.In(u.f.Source) {
			return nil
		}
		if !p.Empty { // the preferences for e-mail are not part of a plan
			if err := u.agree(ctx, p); err != nil {
				return err
			}
		}
		if err := u.permit(ctx, p); err != nil {
			return err
		}
		if err := askSecrets(ctx, u.out.s, u.out.of, p.Secrets); err != nil {
			return err
		}
		err = deployment.Update(ctx, u.f, u.query(p.Digest), func(api.Plan) {}, u.out.say)
		if errors.Is(err, deployment.ErrStuck) { // it was told; work looks at what is started
			if u.until == "" && !u.alone { // unless it neither waits nor stays
				return errProblems
			}
			return nil
		}
		if !errors.Is(err, api.ErrOtherPlan) || u.apply != "" {
			return err
		}
		u.out.say("the files or the deployment changed after the plan was shown; this is the new plan:")
	}
}

// query returns the parameters with which the plan is made, and applied if it has a digest.
func (u *upRun) query(digest string) deployment.UpdateQuery {
	return deployment.UpdateQuery{Back: u.back, Restart: u.restart, Digest: digest}
}

// errRefused reports that the user did not want the plan.
var errRefused = errors.New("nothing was changed")

// agree asks whether the plan should be applied, if the command wants that. In an environment, a plan that stops something needs more than a yes,
// except for the way back that --or-back has asked for.
func (u *upRun) agree(ctx context.Context, p deployment.Proposal) error {
	stops := u.environment != "" && p.Destroys > 0 && !(u.back && u.orBack)
	if stops && u.confirm == "" && u.apply == "" {
		return fmt.Errorf("the plan stops something that runs: if that is right, use --apply %s instead of --yes", p.Digest)
	}
	question, right := u.question(p)+" [y/N] ", isYes
	if stops {
		question = fmt.Sprintf("This stops something that runs. To do it, type %s: ", u.environment)
		if u.back {
			question = u.question(p) + " " + question
		}
		right = func(answer string) bool { return strings.TrimSpace(answer) == u.environment }
	}
	f, is := u.out.s.in.(*os.File)
	if u.confirm == "" || !is {
		return nil
	}
	fmt.Fprint(u.out.s.err, question)
	answer, err := readLine(ctx, f, u.ended)
	if err == nil && !right(answer) {
		err = errRefused
	}
	return err
}

// question returns the question about a plan. For a return, it names the version, unless the manager is too old to
// report it.
func (o upOptions) question(p deployment.Proposal) string {
	if p.Version == nil {
		return o.confirm
	}
	return "Return to the version of " + p.Version.Time() + "?"
}

// retreat returns to the last good version after a push with which not everything is started: once, if the user wants that.
func (u *upRun) retreat(ctx context.Context) error {
	if u.environment == "" || u.back || u.confirm == "" && !u.orBack {
		return nil
	}
	p, err := deployment.Propose(ctx, u.f, true)
	if err != nil || p.Empty { // there is none
		return nil
	}
	u.back, u.restart, u.apply = true, true, ""
	if !u.orBack {
		u.confirm = "Return to the last good version?"
	}
	if err = u.bring(ctx); errors.Is(err, errRefused) {
		u.out.say("to return to the last good version later, run " + u.out.of.command("back"))
		return nil
	}
	if err == nil {
		err = u.tellStarted(ctx)
	}
	return err
}

func (u *upRun) permit(ctx context.Context, p deployment.Proposal) error {
	return u.askPermission(ctx, u.out.s, deployment.TrustIn(u.manage.Root), u.f.Source, p.HostUses, u.ended)
}

// stay waits for Ctrl-C, or for the end of the manager. It applies the files at each look.
func (u *upRun) stay(ctx context.Context, looks <-chan watch.Look) error {
	u.trust = false // --trust is only valid for the first plan
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-u.ended:
			if removed, err := deployment.WaitExit(ctx, u.f); !removed {
				return errors.Join(errManagerEnded, err)
			}
			return nil
		case _, open := <-looks:
			if !open {
				looks = nil
				continue
			}
			if err := u.reload(ctx); err != nil {
				return err
			}
		}
	}
}

// reload applies changed files. Invalid files change nothing.
func (u *upRun) reload(ctx context.Context) error {
	wrong := "invalid files, nothing was changed: "
	p, err := u.query("").Propose(ctx, u.f)
	if err == nil && !p.Empty {
		u.out.plan(p.Plan)
		wrong = "nothing was changed: "
		if err = p.Blocked(); err == nil {
			err = u.permit(ctx, p)
		}
		if err == nil {
			wrong = "not all changes could be applied: "
			err = deployment.Update(ctx, u.f, u.query(p.Digest), func(api.Plan) {}, u.out.say)
		}
	}
	if err != nil && ctx.Err() == nil {
		u.out.say(wrong + err.Error())
	}
	return ctx.Err()
}

// end removes the deployment after Ctrl-C, unless it should stay. A second Ctrl-C exits at once, while the manager continues. why is the error so far.
func (u *upRun) end(ctx context.Context, why error) error {
	if errors.Is(context.Cause(ctx), errTerminalGone) {
		return errors.Join(u.leave())
	}
	if errors.Is(why, errManagerEnded) {
		return errors.Join(why, u.leave())
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(signals)
	last, stop := untilSignal(ctx, signals)
	defer stop()
	down := func() error {
		_, err := u.f.OnHost().Down(last, u.f.Reference(), slog.New(slog.DiscardHandler), func(string) {}) // its progress comes as events
		return errors.Join(err, u.leave())
	}
	if why != nil && ctx.Err() == nil {
		if st, err := deployment.ReadStatus(last, u.f); err == nil && len(st.Instances) == 0 && u.fresh { // only the broker was started
			return errors.Join(why, down())
		}
	}
	if why == nil && ctx.Err() == nil && u.until == "" { // another terminal removed it
		u.out.say(u.f.Name + " is undeployed and its machines are removed")
		return errors.Join(u.leave(), leaveVolumes(last, u.out.s, u.f, false))
	}
	if u.keep || u.until != "" || why != nil && ctx.Err() == nil {
		if why == nil || ctx.Err() != nil {
			u.out.say("the machines keep running; to remove them, run " + u.out.of.command("down"))
		}
		return errors.Join(why, u.leave())
	}
	u.out.say("undeploying " + u.f.Name + "; press Ctrl-C to exit at once")
	if err := down(); err != nil {
		return fmt.Errorf("undeploy %s: %w; retry with %s", u.f.Name, err, u.out.of.command("down"))
	}
	u.out.say(u.f.Name + " is undeployed and its machines are removed")
	return leaveVolumes(last, u.out.s, u.f, false)
}
