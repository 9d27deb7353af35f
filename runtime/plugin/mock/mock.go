// Package mock simulates the execution of recipes.
//
// It can serve any installer (PL-6). By default it only logs; a script adds durations, outcomes and output. Random
// values depend on the seed, the instance, the operation and the number of the run, so that concurrent calls do not
// influence each other.
package mock

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"log/slog"
	"math/rand/v2"
	"os"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
)

// Rule describes a simulated operation. The zero value succeeds immediately.
type Rule struct {
	// Min and Max are the bounds of the random duration. The duration is Min if Max is less.
	Min, Max time.Duration
	Rate     float64  // probability of a failure, from 0 to 1
	First    int      // number of first runs on an instance that fail regardless of Rate
	ExitCode int      // the exit code of a failure; 1 when zero
	Error    string   // message of a failure; "exit code N" when ""
	Output   []string // lines printed at the beginning
}

// Key selects the operations of a rule.
type Key struct {
	Subject   string // the path of an instance, the name of a component, or "*"
	Operation string // such as "start", or "*"
}

// Script contains rules for operations. A rule for a path overrides one for a component, which overrides one for "*".
// For each of them, a rule for the operation overrides one for "*".
type Script map[Key]Rule

// findRule returns the rule for an operation, or the zero rule if there is none.
func (s Script) findRule(path, component, op string) Rule {
	for _, subject := range [...]string{path, component, "*"} {
		for _, operation := range [...]string{op, "*"} {
			if r, ok := s[Key{subject, operation}]; ok {
				return r
			}
		}
	}

	return Rule{}
}

// jsonRule is the JSON form of a rule.
type jsonRule struct {
	Key
	Rule
}

// MarshalJSON encodes a script as a sorted list.
func (s Script) MarshalJSON() ([]byte, error) {
	list := make([]jsonRule, 0, len(s))
	for key, rule := range s {
		list = append(list, jsonRule{key, rule})
	}

	sort.Slice(list, func(i, j int) bool {
		x, y := list[i], list[j]
		return cmp.Or(strings.Compare(x.Subject, y.Subject), strings.Compare(x.Operation, y.Operation)) < 0
	})

	return json.Marshal(list)
}

// UnmarshalJSON decodes the result of MarshalJSON.
func (s *Script) UnmarshalJSON(data []byte) error {
	var list []jsonRule
	err := json.Unmarshal(data, &list)

	*s = make(Script, len(list))
	for _, l := range list {
		(*s)[l.Key] = l.Rule
	}

	return err
}

// Options configure a plugin.
type Options struct {
	Script Script
	// File is the path of a JSON file that replaces Script. It is read before each operation, so that it can change.
	// If it cannot be read, operations take no time.
	File string
	Seed uint64
	// Log gets a line for each operation. It may be nil.
	Log *slog.Logger
	// Ran is called before each operation, from the goroutine of the call; it may be nil.
	Ran func(c *plugin.Call)
}

// Plugin simulates recipes. Its methods can be called from several goroutines.
type Plugin struct {
	installer string
	options   Options

	mu   sync.Mutex
	runs map[string]int // number of runs by operation and instance
}

// New creates the mock of an installer.
func New(installer string, o Options) *Plugin {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	return &Plugin{installer: strings.ToLower(installer), options: o, runs: map[string]int{}}
}

// All creates a mock for each installer.
func All(o Options, installers ...string) plugin.Registry {
	r := plugin.Registry{}
	for _, name := range installers {
		p := New(name, o)
		r[p.installer] = p
	}
	return r
}

// Installer returns the name of the installer.
func (p *Plugin) Installer() string { return p.installer }

// Preflight always succeeds.
func (p *Plugin) Preflight(context.Context) error { return nil }

// Initialize simulates the operation "initialize".
func (p *Plugin) Initialize(ctx context.Context, c *plugin.Call) error {
	if r := p.simulate(ctx, c, lifecycle.Initialize); r.Failed() {
		return i18n.Errorf("simulate the initialization of %s: %s", c.View.Path, r.Reason())
	}
	return nil
}

// Run simulates an operation. It prints the output, waits, and then succeeds or fails as the script says. The end of
// the context interrupts it like a real recipe.
func (p *Plugin) Run(ctx context.Context, c *plugin.Call) plugin.Result {
	return p.simulate(ctx, c, c.Op)
}

// simulate pretends to run a recipe as the matching rule of the script describes: it prints the output, sleeps for the
// duration, and returns a success or a failure. A rule can fail the first runs, or runs at random. The result is also a
// failure if ctx ends during the sleep.
func (p *Plugin) simulate(ctx context.Context, c *plugin.Call, op lifecycle.Operation) plugin.Result {
	if p.options.Ran != nil {
		p.options.Ran(c)
	}

	rule := p.loadScript().findRule(c.View.Path, c.View.Component, op.String())
	run, random := p.nextRun(c.View.Path, op)
	p.options.Log.Info("simulated recipe", "instance", c.View.Path,
		"installer", p.installer, "operation", op.String(), "run", run)

	for _, text := range rule.Output {
		c.Print(text)
	}

	duration := rule.Min
	if rule.Max > rule.Min {
		duration += time.Duration(random.Int64N(int64(rule.Max-rule.Min) + 1))
	}

	fails := run <= rule.First || random.Float64() < rule.Rate

	if reason := sleep(ctx, duration); reason != "" {
		return plugin.Fail(reason)
	}

	if !fails {
		return plugin.Result{}
	}

	r := plugin.Result{ExitCode: rule.ExitCode, Error: rule.Error}
	if r.ExitCode == 0 {
		r.ExitCode = 1
	}
	if r.Error == "" {
		r = r.Because(i18n.Textf("exit code %d", r.ExitCode))
	}

	return r
}

// loadScript returns the script of the options, or reads it from Options.File if that is set.
func (p *Plugin) loadScript() Script {
	if p.options.File == "" {
		return p.options.Script
	}

	var s Script
	data, err := os.ReadFile(p.options.File)
	if err == nil {
		err = json.Unmarshal(data, &s)
	}
	if err != nil {
		p.options.Log.Warn("simulated recipes take no time", "error", err)
	}

	return s
}

// nextRun counts a run of an operation, and returns its number and its random source.
func (p *Plugin) nextRun(path string, op lifecycle.Operation) (run int, random *rand.Rand) {
	key := op.String() + path

	p.mu.Lock()
	p.runs[key]++
	run = p.runs[key]
	p.mu.Unlock()

	h := fnv.New64a()
	fmt.Fprint(h, key, " ", run)
	return run, rand.New(rand.NewPCG(p.options.Seed, h.Sum64()))
}

// sleep waits for a duration. It returns the reason why it was interrupted, or "".
func sleep(ctx context.Context, d time.Duration) i18n.Text {
	began := time.Now()

	if d > 0 && retry.Sleep(ctx, d) == nil {
		return ""
	}

	return plugin.WhyOver(ctx, began)
}
