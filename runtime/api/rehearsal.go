package api

import (
	"fmt"
	"strings"
	"time"
)

// Rehearsal is what a plan will do.
type Rehearsal struct {
	Lasts   Span            `json:"lasts"`   // the time until the last step has its effect
	Started int             `json:"started"` // how many instances are started at the end
	Of      int             `json:"of"`      // how many instances there are at the end
	Steps   []RehearsedStep `json:"steps"`
	Cuts    int             `json:"cuts"`              // how many steps were tried with each fault
	Safe    int             `json:"safe"`              // how many of the tried steps change nothing at the end
	Unsafe  []UnsafeStep    `json:"unsafe,omitempty"`  // the other tried steps, once for each fault
	Untried int             `json:"untried,omitempty"` // steps that were not tried because that took too long
	// Back is how long the way back takes from the end; 0 if there is none, or nothing to return to.
	Back Span `json:"back,omitempty"`
	// Lost is the number of the first step after which something stored is lost, even with a way back; 0 for none.
	Lost int `json:"lost,omitempty"`
}

// Span is a duration. In JSON it is text, such as "12.345s".
type Span time.Duration

// MarshalText implements encoding.TextMarshaler.
func (s Span) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%.3fs", time.Duration(s).Truncate(time.Millisecond).Seconds()), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Span) UnmarshalText(text []byte) error {
	d, err := time.ParseDuration(string(text))
	*s = Span(d)
	return err
}

// RehearsedStep is what happens during a step.
type RehearsedStep struct {
	Number int  `json:"number"`
	Begins Span `json:"begins"`
	Lasts  Span `json:"lasts"`
	// Healthy is how many of the Kept instances are started at the worst moment: those that are started before and after the plan.
	Healthy int      `json:"healthy"`
	Kept    int      `json:"kept"`
	Waiting []string `json:"waiting,omitempty"` // the kept instances that wait for an import meanwhile
}

// UnsafeStep is a step at which a fault has consequences.
type UnsafeStep struct {
	Number int        `json:"number"`
	Fault  TrialFault `json:"fault"`
	Other  []string   `json:"other"` // instances with another state at the end
}

// Lines describes a result for users: first the whole, then what is worth knowing about single steps.
func (r Rehearsal) Lines() []string {
	lines := []string{fmt.Sprintf("about %s; then %d of %d instances are started", span(r.Lasts), r.Started, r.Of)}
	for _, s := range r.Steps {
		if s.Lasts == 0 || s.Healthy == s.Kept {
			continue
		}
		line := fmt.Sprintf("during step %d, for %s, %d of the %d instances that run stay started", s.Number, span(s.Lasts), s.Healthy, s.Kept)
		if s.Kept == 1 {
			line = fmt.Sprintf("during step %d, for %s, the one instance that runs is not started", s.Number, span(s.Lasts))
		}
		if len(s.Waiting) > 0 {
			line += "; without an import: " + few(s.Waiting)
		}
		lines = append(lines, line)
	}
	if all := r.Cuts + r.Untried; all > 0 {
		line := fmt.Sprintf("safe at %d of %d steps if network, agents or manager fail for a minute", r.Safe, all)
		if all == 1 {
			line = fmt.Sprintf("safe at %d of 1 step if network, agents or manager fail for a minute", r.Safe)
		}
		lines = append(lines, line)
	}
	for _, u := range r.Unsafe {
		format := map[TrialFault]string{
			NetworkFault: "if the network is cut at step %d, check %s",
			AgentFault:   "if an agent is killed at step %d, check %s",
			ManagerFault: "if the manager is killed at step %d, check %s",
		}[u.Fault]
		lines = append(lines, fmt.Sprintf(format, u.Number, few(u.Other)))
	}
	if r.Untried > 0 {
		lines = append(lines, fmt.Sprintf("steps that were not tried, to save time: %d", r.Untried))
	}
	if r.Back > 0 {
		lines = append(lines, "the way back takes about "+span(r.Back))
	}
	if r.Lost > 0 {
		lines = append(lines, fmt.Sprintf("step %d removes what was stored there; no way back restores that", r.Lost))
	}
	return lines
}

// few shortens a list of paths.
func few(paths []string) string {
	const most = 4
	if len(paths) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(paths[:most], ", "), len(paths)-most)
	}
	return strings.Join(paths, ", ")
}

func span(s Span) string {
	d := time.Duration(s)
	if d < 10*time.Second {
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}

// TrialFault is what goes wrong during a step.
type TrialFault string

// The faults.
const (
	NetworkFault TrialFault = "network" // it is cut when the step begins
	AgentFault   TrialFault = "agent"   // those of the step are killed while a recipe runs
	ManagerFault TrialFault = "manager" // it is killed while a recipe runs, with the broker, which is a part of its process
)
