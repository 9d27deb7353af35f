// Package plugin defines the interface through which an agent calls an installer.
//
// A plugin runs the recipes of one installer. The packages below implement the installers script, puppet, file and
// logger; external, which runs the installers that recipes bring; and mock, which only simulates recipes.
package plugin

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Plugin serves one installer. Calls are sequential (PL-2). A plugin keeps its state only in the directory of the
// instance.
type Plugin interface {
	// Installer returns the name of the installer in lower case.
	Installer() string
	// Preflight is called before an instance is deployed (PL-55). It returns an error that says what is missing on the
	// machine, or nil.
	Preflight(ctx context.Context) error
	// Initialize prepares an instance whose files were just written (PL-31, PL-50).
	Initialize(ctx context.Context, c *Call) error
	// Run executes one operation. The context has the deadline (PL-70). When the context ends, the whole process group
	// is terminated, and killed after Call.Grace. The result is then a failure with "timeout" or "cancelled".
	Run(ctx context.Context, c *Call) Result
}

// Supervisor keeps the processes of services running, as package agent describes it. Its methods may be called
// concurrently, except that Close must wait for the other calls.
type Supervisor interface {
	// Run executes one operation other than Initialize. It runs the recipe with a plugin, and does what the service of
	// the instance needs before and after the recipe. It reports no change of that service until Resume.
	Run(ctx context.Context, p Plugin, c *Call) Result
	// Resume lets the changes of a service be reported again. The caller calls it after it has reported the end of Run.
	Resume(path string)
	// Adopt watches the service that an earlier agent process started, and reports its state.
	Adopt(c *Call)
	// Drain waits, for a few seconds at most, until the open connections of an instance are closed. It is called when
	// the importers have dropped the instance.
	Drain(ctx context.Context, c *Call)
	// Close stops watching the services. They keep running, unless end is set.
	Close(end bool) error
}

// Call is one operation on one instance. Its functions may be nil; use Print and Warning to call them.
type Call struct {
	Op     lifecycle.Operation
	View   agent.View
	Change *agent.Change // set for updates only
	Dir    string        // absolute path of the instance's directory, which exists
	Who    Who
	// NoRestart and Drained have the same meaning as in agent.Run.
	NoRestart, Drained bool
	// DataDir is the folder of the instance that is never emptied. ConfigDir is the folder of its rendered templates.
	DataDir, ConfigDir string
	// Environ is the environment of the agent without its secrets (PL-35), as "KEY=value".
	Environ []string
	// Output gets the output of the recipe (PL-72) in complete lines, from several goroutines; nil discards it.
	Output func(Line)
	// Warn gets problems that are not failures, such as a missing script for an operation (PL-30); nil discards them.
	Warn func(text string)
	// Grace is the time between SIGTERM and SIGKILL. Zero means 10 s.
	Grace time.Duration
	// Context is the path of the JSON file with the data of the call (PL-41). If it is "", a temporary file is used.
	Context string
	// Log gets the same lines as Output, but up to 4 MiB of each call instead of 1 MiB, for a log file (PL-72). Nil
	// discards them.
	Log func(Line)
	// Secrets are masked in the output of the recipe (PL-72).
	Secrets []string
	// RunAs is the user that runs the programs (PL-73), or "" for the user of the agent.
	RunAs string
	// Group is the path of a file that contains the process group while a program runs, or "" for no such file. After a
	// crash, the next agent process uses the file to stop the program (process.Reap).
	Group string
}

// Who identifies the agent and the request of a call (PL-35).
type Who struct{ Domain, App, Scope, Request, Trace string }

// Line is an output line of a recipe in valid UTF-8, without its line break (PL-72).
type Line struct {
	Stream string // "out" or "err"
	Text   string
	Cut    bool // the line was longer than 16 KiB
	// Left is the number of bytes left out at this place, because the call printed more than the limit. Text then
	// contains a note about it. It is 0 for a line of the recipe.
	Left int64
}

// Result is the result of an operation.
type Result struct {
	// ExitCode is the exit code of the program. It is 0 after a success, and when no program ran.
	ExitCode int
	// Error is the reason of a failure, such as "exit code 3", "killed by SIGKILL", "timeout after 15m0s" or
	// "interpreter not found: ...". It is "" after a success.
	Error string
	// Cause is set for a failure that the output of no script explains, such as an error in a template.
	Cause lifecycle.Cause
	// NeedsRestart has the same meaning as in agent.Ended.
	NeedsRestart bool
	// Text is Error as a value that can be translated. It is optional, see Because.
	Text i18n.Text
}

// Fail returns the result of an operation that has failed for a reason.
func Fail(reason i18n.Text) Result { return Result{}.Because(reason) }

// ResultOf returns the failure for an error, or a success if err is nil.
func ResultOf(err error) Result { return Fail(i18n.FromError(err)) }

// Because returns a copy of the result with reason as the reason of its failure.
func (r Result) Because(reason i18n.Text) Result {
	r.Error, r.Text = i18n.Split(reason)
	return r
}

// Reason returns why the operation failed.
func (r Result) Reason() i18n.Text { return i18n.Merge(r.Error, r.Text) }

// Failed reports whether the operation failed.
func (r Result) Failed() bool { return r.ExitCode != 0 || r.Error != "" }

// Registry contains plugins by installer (PL-4, PL-7).
type Registry map[string]Plugin

// NewRegistry returns a registry of plugins.
func NewRegistry(plugins ...Plugin) Registry {
	r := make(Registry, len(plugins))
	for _, p := range plugins {
		r[strings.ToLower(p.Installer())] = p
	}
	return r
}

// Find returns the plugin of an installer, in any letter case. It returns false if there is none, and for "target"
// (PL-4).
func (r Registry) Find(installer string) (Plugin, bool) {
	name := strings.ToLower(installer)
	p, ok := r[name]
	return p, ok && name != Reserved
}

// Reserved is the installer of machines. No plugin can serve it (PL-4).
const Reserved = "target"

// Print writes a line of the plugin to Output and Log.
func (c *Call) Print(text string) {
	for _, take := range [...]func(Line){c.Output, c.Log} {
		if take != nil {
			take(Line{Stream: "out", Text: text})
		}
	}
}

// Warning passes a warning to Warn.
func (c *Call) Warning(text string) {
	if c.Warn != nil {
		c.Warn(text)
	}
}

// Over returns the result of WhyOver in English.
func Over(ctx context.Context, startedAt time.Time) string { return WhyOver(ctx, startedAt).String() }

// WhyOver describes why the end of a context has interrupted an operation that started at startedAt (PL-70, LC-132).
// The result is a text such as "timeout after 15m0s", "cancelled" or "cancelled: why". It is "" if the context has not
// ended.
func WhyOver(ctx context.Context, startedAt time.Time) i18n.Text {
	switch cause := context.Cause(ctx); {
	case ctx.Err() == nil:
		return ""
	case errors.Is(ctx.Err(), context.DeadlineExceeded) && cause != nil && !errors.Is(cause, context.DeadlineExceeded):
		return i18n.FromError(cause)
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		deadline, _ := ctx.Deadline() // there is a deadline, because it was exceeded
		return i18n.Textf("timeout after %s", roundDuration(deadline.Sub(startedAt)).String())
	case cause != nil && !errors.Is(cause, context.Canceled):
		return i18n.Textf("cancelled: %s", cause)
	}

	return "[[recipe]]cancelled"
}

// roundDuration rounds a duration for messages.
func roundDuration(d time.Duration) time.Duration {
	if d < time.Second {
		return max(d, 0).Round(10 * time.Millisecond)
	}
	return d.Round(100 * time.Millisecond)
}
