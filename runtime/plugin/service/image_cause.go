package service

import (
	"cmp"
	"errors"
	"math"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/cause"
	"github.com/roboconf/workbench/runtime/plugin/environ"
	"github.com/roboconf/workbench/runtime/plugin/settings"
)

// causeSearchBytes is how much of the output is searched for an exception. A stack trace of Java has hundreds of lines.
const causeSearchBytes = 128 << 10

// adviceError is a problem of a web port with advice on how to fix it. If the output of the program shows a cause, the
// message for the user puts the cause between the problem and the fix.
type adviceError struct {
	problem, fix i18n.Text
	// outputOffset is the offset in the output after which the cause may be, or noCauseNeeded.
	outputOffset int64
	// isGuess means that the fix is only worth giving if the program has printed no exception.
	isGuess bool
	// fixChangesCheck means that the fix changes the readiness check, not the program.
	fixChangesCheck bool
}

// noCauseNeeded is the outputOffset of a problem that is its own cause, so that no output is searched.
const noCauseNeeded = math.MaxInt64

func (a adviceError) Error() string    { return a.Words().String() }
func (a adviceError) Words() i18n.Text { return i18n.Join("; ", a.problem, a.fix) }

// problemWithoutFix returns the text of an error without the advice of an adviceError.
func problemWithoutFix(err error) i18n.Text {
	if a, ok := errors.AsType[adviceError](err); ok {
		return a.problem
	}

	if closed, ok := errors.AsType[closedPortError](err); ok {
		return i18n.Textf("nothing listens on port %s", closed.ports)
	}

	return i18n.FromError(err)
}

// notAServerAdvice is the fix for a program that was mistaken for a server.
const notAServerAdvice i18n.Text = "if it is not a server, remove web and ports from its recipe, or name it " +
	"worker: in a Procfile"

// findCause searches the output of the program after an offset for the reason of a failure.
func (svc *service) findCause(offset int64) cause.Finding {
	var f cause.Finder
	svc.flushPumps()
	svc.tail.scanLines(offset, causeSearchBytes, f.Add)
	return f.Finding()
}

// explainExit adds the cause from the output, and a fix if one is known, to the result of an image's program that has
// exited by itself.
func (svc *service) explainExit(r plugin.Result) plugin.Result {
	spec, _ := svc.snapshot()
	f := svc.findCause(0)
	switch f.Kind {
	case cause.Nothing:
		return r
	case cause.LastLine:
		r = r.Because(i18n.Textf("exited with code %d after printing: %s", r.ExitCode, f.Text))
	default:
		r = r.Because(i18n.Textf("exited with %s (code %d)", f.Text, r.ExitCode))
	}

	if r.Cause.File == "" {
		r.Cause.Output = f.Text
	}

	if fix := spec.fixFor(f); fix != "" {
		r = r.Because(i18n.Textf("%s; %s", r.Reason(), fix))
	}

	return r
}

// explainEarlyExit explains the exit code 0 of a program that has never listened on any port. background means that it
// left processes behind. final means that another start would have the same result.
func (svc *service) explainEarlyExit(r plugin.Result, background bool) (_ plugin.Result, final bool) {
	r = r.Because("exited with code 0 and never listened on a port")
	r.Cause.Output = ""
	switch f := svc.findCause(0); {
	case background:
		r = r.Because("exited with code 0 and left processes behind; run it in the foreground")
	case f.Kind >= cause.Logged: // such as a database that does not answer yet
		r = r.Because(i18n.Textf("%s, after %s", r.Reason(), f.Text))
		r.Cause.Output = f.Text
		return r, false
	default:
		r = r.Because(i18n.Textf("%s; %s", r.Reason(), notAServerAdvice))
	}

	return r, true
}

// explainUnready returns why the program of an image is not ready, including an error from its output if there is one.
// It also returns the relevant line of the output.
func (svc *service) explainUnready(err error) (message i18n.Text, output string) {
	spec, _ := svc.snapshot()
	a, isWeb := errors.AsType[adviceError](err)

	// Advice to change the check is dropped when the code must be the cause. That is so after a save, and if a program
	// that serves a site's users seems not to be a web server.
	_, hasPage := pageFromEnv(svc.options.Environ)
	if a.fixChangesCheck && (spec.previous != nil || (a.isGuess && hasPage)) {
		err = i18n.Errorf(a.problem)
		a.fix = ""
	}
	f := svc.findCause(a.outputOffset)
	switch last := svc.tail.recentLines().Last(); {
	case !isWeb && f.Kind < cause.Exception && hasPage && last != "": // a rollback will remove its log
		return i18n.Textf("%v; its last output is: %s", err, last), last
	case !isWeb && f.Kind < cause.Exception:
		return i18n.FromError(err), last
	case f.Kind < cause.Logged:
		return i18n.FromError(err), ""
	case f.Kind == cause.Exception && a.isGuess:
		a.fix = ""
	}
	message = i18n.Textf("%s, after %s", problemWithoutFix(err), f.Text)
	if fix := cmp.Or(spec.fixFor(f), a.fix); fix != "" {
		message = i18n.Textf("%s; %s", message, fix)
	}
	return message, f.Text
}

// fixFor returns advice for a problem with the database or a missing variable, and "" for other findings.
func (spec commandSpec) fixFor(f cause.Finding) i18n.Text {
	switch problem := f.DatabaseProblem(); {
	case problem == cause.RefusedPassword:
		return "a database keeps the password of its first start with its data, so use that one, or change it in the database"
	case problem == cause.MissingTable && !spec.call.View.Policy.Job:
		return "write a command that creates missing tables, and may run at each start, into a Procfile as release: COMMAND"
	case problem == cause.NoLocalServer && spec.image != nil && len(spec.image.Localhost) == 0:
		return "no database runs on its own machine; " +
			"add one with roboconf init --needs, and read its address from the variables; .env may still name localhost"
	}

	if f.NeedsProcessOne() {
		return "write process-one = true into its recipe"
	}

	name := f.MissingVariable()
	if value, _ := (environ.Environ{Vars: spec.Env}).Lookup(name); name == "" || value != "" {
		return ""
	}

	if settings.Line(spec.call.Dir, "env-files") == 0 {
		return i18n.Textf("set %s with roboconf config set --component %s", name, spec.call.View.Component)
	}

	return i18n.Textf("set %s in the file .env for the lab, or with roboconf config set", name)
}
