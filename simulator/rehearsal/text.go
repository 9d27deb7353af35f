package rehearsal

import (
	"fmt"
	"strings"
	"time"
)

// Lines describes a result for users: first the whole, then what is worth knowing about single steps.
func (r Result) Lines() []string {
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
		format := map[Fault]string{
			Network: "if the network is cut at step %d, look after %s",
			Agent:   "if an agent is killed at step %d, look after %s",
			Manager: "if the manager is killed at step %d, look after %s",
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
