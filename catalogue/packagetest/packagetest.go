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

// Outcome is how a step has ended.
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
	// Text says what was seen, why the step failed, or why it was skipped.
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
	// Connect returns the deployment for the application in a folder. If it is nil, the test ends after the simulation.
	Connect func(ctx context.Context, dir string) (Deployment, error)
	// Keep ends the test at its first failure, and leaves the application and its machines as they are then.
	Keep bool
	// Report gets the result of each step.
	Report func(Result)
}

// Summary is the result of a test.
type Summary struct {
	Failed []string // the names of the steps that failed
	Kept   string   // the folder of the application if Options.Keep has left it
	// Deployed is set if a kept application has a deployment.
	Deployed bool
}

// step is one part of a test. Its function returns what it has seen.
type step struct {
	name string
	run  func(context.Context) (string, error)
	// always is set if it also runs after a failure that is not harmless.
	always bool
}

// harmless is the error of a step after which the next ones can run.
type harmless struct{ error }

func (h harmless) Unwrap() error { return h.error }

// skip is the error of a step that does not apply.
type skip string

func (s skip) Error() string { return string(s) }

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
	blocked bool // a step has failed that others need
}

// Run tests a package, then removes all that it has created, also when ctx ends. A mistake of the package is no error.
func Run(ctx context.Context, p *catalogue.Package, o Options) (_ Summary, err error) {
	root, err := os.MkdirTemp("", "roboconf-test-*")
	if err != nil {
		return Summary{}, fmt.Errorf("test %s: %w", p.Name, err)
	}

	t := &test{Options: o, app: newApplication(p, root)}
	t.steps(ctx, step{name: "check", run: t.app.check}, step{name: "simulate", run: t.app.simulate})
	if o.Connect != nil && !t.blocked && ctx.Err() == nil {
		err = t.inContainers(ctx)
	}

	if t.keeps() || t.Deployed { // roboconf down needs the folder to find the volumes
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
	if _, err := a.check(ctx); err != nil {
		return "", fmt.Errorf("write the application for %s: %w", p.Name, err)
	}
	return a.dir, nil
}

func (t *test) keeps() bool { return t.Keep && len(t.Failed) > 0 }

// steps runs steps in order, and reports each one.
func (t *test) steps(ctx context.Context, steps ...step) {
	for _, s := range steps {
		if ctx.Err() != nil {
			return
		}

		if (t.blocked && !s.always) || t.keeps() {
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
			_, goesOn := errors.AsType[harmless](err)
			t.Failed = append(t.Failed, s.name)
			t.blocked = t.blocked || !goesOn
		}

		t.Report(r)
	}
}

// resultOf returns the result of a step. The further lines of a text go to Result.Lines.
func resultOf(text string, err error) Result {
	r := Result{Outcome: OK}
	if err != nil {
		text = err.Error()
		r.Outcome = Failed
	}

	if _, ok := errors.AsType[skip](err); ok {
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
