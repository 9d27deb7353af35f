// Package packagetest tests a package in a temporary application, as its consumers would use it.
package packagetest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/runtime/api/client"
)

// Outcome says whether a step succeeded, failed or was skipped.
type Outcome string

// The outcomes.
const (
	OK      Outcome = "ok"
	Failed  Outcome = "failed"
	Skipped Outcome = "skipped"
)

// Result is the result of one step.
type Result struct {
	Step    string
	Outcome Outcome
	// Text says what was verified, why the step failed, or why it was skipped.
	Text string
	// Lines are findings, or the last output of the recipe that failed.
	Lines    []string
	Duration time.Duration
}

// Deployment is the deployment of a temporary application in containers.
type Deployment struct {
	*client.Client
	// Folder returns the folder in which its manager keeps state and logs.
	Folder func() (string, error)
}

// Options say how a package is tested.
type Options struct {
	// Connect returns the deployment for the application in a folder. If it is nil, the test stops after the
	// simulation.
	Connect func(ctx context.Context, dir string) (Deployment, error)
	// Keep stops the test at its first failure, and leaves the application and its machines in place for inspection.
	Keep bool
	// Report is called with the result of each step.
	Report func(Result)
}

// Summary is the result of a test.
type Summary struct {
	Failed []string // the names of the steps that failed
	Kept   string   // the folder of the application if Options.Keep has left it
	// Deployed is set if a kept application has a deployment.
	Deployed bool
}

// step is one part of a test. Its run function returns a description of what it has verified.
type step struct {
	name string
	run  func(context.Context) (string, error)
	// always is set if the step also runs after a failure that blocks the other steps.
	always bool
}

// nonFatalError is the failure of a step after which the following steps can still run.
type nonFatalError struct{ error }

func (h nonFatalError) Unwrap() error { return h.error }

// skipError is returned by a step that does not apply. Its text is the reason.
type skipError string

func (s skipError) Error() string { return string(s) }

// failure is an error with lines of output.
type failure struct {
	text  string
	lines []string
}

func (f *failure) Error() string { return f.text }

// test is the test of one package.
type test struct {
	Options
	Summary
	app     *application
	blocked bool // a step has failed on which the following steps depend
}

// Run tests a package, and then removes everything that it has created, even if ctx is cancelled. A defect in the
// package is reported in the Summary, not as an error.
func Run(ctx context.Context, p *catalogue.Package, o Options) (_ Summary, err error) {
	root, err := os.MkdirTemp("", "roboconf-test-*")
	if err != nil {
		return Summary{}, fmt.Errorf("test %s: %w", p.Name, err)
	}

	t := &test{Options: o, app: newApplication(p, root)}
	t.runSteps(ctx, step{name: "check", run: t.app.createAndCheck}, step{name: "simulate", run: t.app.simulate})
	if o.Connect != nil && !t.blocked && ctx.Err() == nil {
		err = t.runInContainers(ctx)
	}

	if t.shouldKeep() || t.Deployed { // roboconf down needs the folder to find the volumes
		t.Kept = t.app.dir
	} else {
		err = errors.Join(err, os.RemoveAll(root))
	}

	if err = errors.Join(err, ctx.Err()); err != nil {
		err = fmt.Errorf("test %s: %w", p.Name, err)
	}

	return t.Summary, err
}

// WriteApplication writes the application that tests a package into a folder of root, and returns that folder.
func WriteApplication(ctx context.Context, p *catalogue.Package, root string) (dir string, err error) {
	a := newApplication(p, root)
	if _, err := a.createAndCheck(ctx); err != nil {
		return "", fmt.Errorf("write the application for %s: %w", p.Name, err)
	}
	return a.dir, nil
}

// shouldKeep reports whether a step has failed and Options.Keep asks to preserve the application.
func (t *test) shouldKeep() bool { return t.Keep && len(t.Failed) > 0 }

// runSteps runs steps in order and reports the result of each. After a blocking failure, the remaining steps are
// reported as skipped.
func (t *test) runSteps(ctx context.Context, steps ...step) {
	for _, s := range steps {
		if ctx.Err() != nil {
			return
		}

		if (t.blocked && !s.always) || t.shouldKeep() {
			t.Report(Result{Step: s.name, Outcome: Skipped, Text: t.Failed[len(t.Failed)-1] + " failed"})
			continue
		}

		begun := time.Now()
		text, err := s.run(ctx)

		if ctx.Err() != nil {
			return
		}

		r := resultOf(text, err)
		r.Step = s.name
		r.Duration = time.Since(begun)

		if r.Outcome == Failed {
			_, goesOn := errors.AsType[nonFatalError](err)
			t.Failed = append(t.Failed, s.name)
			t.blocked = t.blocked || !goesOn
		}

		t.Report(r)
	}
}

// resultOf converts the return values of a step into a Result. The first line of the text becomes Result.Text, and the
// others go to Result.Lines.
func resultOf(text string, err error) Result {
	r := Result{Outcome: OK}
	if err != nil {
		text = err.Error()
		r.Outcome = Failed
	}

	if _, ok := errors.AsType[skipError](err); ok {
		r.Outcome = Skipped
	}

	lines := strings.Split(text, "\n")
	r.Text = lines[0]

	r.Lines = lines[1:]
	if f, ok := errors.AsType[*failure](err); ok {
		r.Lines = append(r.Lines, f.lines...)
	}

	return r
}
