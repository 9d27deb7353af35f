package flapping

import (
	"fmt"
	"strings"
)

// Text describes the result of a search in the application of dir.
func Text(r Report, dir string) string {
	var b strings.Builder
	if r.Found == nil {
		fmt.Fprintf(&b, "In %d simulations, the rules of %s always came to rest.\n", r.Runs, dir)
	} else {
		b.WriteString(headline(r.Found))
		for _, step := range r.Found.Steps {
			fmt.Fprintf(&b, "  %s\n", step)
		}
		for i, m := range r.Found.Remedies {
			fmt.Fprintf(&b, "%s ends it: %s in %s\n", map[bool]string{true: "This", false: "This also"}[i == 0], m.Text, m.File)
		}
		if len(r.Found.Remedies) == 0 {
			b.WriteString("No other sleep period or threshold ends it.\n")
		}
	}
	for _, name := range r.Never {
		fmt.Fprintf(&b, "The rule %s never ran.\n", name)
	}
	for _, reason := range r.Failed {
		fmt.Fprintf(&b, "A command failed: %s\n", reason)
	}
	return b.String()
}

func headline(c *Case) string {
	rules := strings.Join(c.Rules, " and ")
	if c.Restarted > 0 {
		return fmt.Sprintf("The repairs of %s never end: in an hour, instances are started %d times, although nothing changes after\n", rules, c.Restarted)
	}
	return fmt.Sprintf("%s undo each other's work: in an hour, %d instances are added and %d removed, although nothing changes after\n",
		rules, c.Added, c.Removed)
}

// The result of the search as JSON.
type (
	ReportJSON struct {
		Simulations int       `json:"simulations"`
		Found       *flapJSON `json:"found,omitempty"`
		Never       []string  `json:"never"`
		Failed      []string  `json:"failed"`
	}
	flapJSON struct {
		Rules     []string     `json:"rules"`
		Steps     []string     `json:"steps"`
		Added     int          `json:"addedPerHour"`
		Removed   int          `json:"removedPerHour"`
		Restarted int          `json:"restartedPerHour,omitempty"`
		Remedies  []remedyJSON `json:"remedies"`
	}
	remedyJSON struct {
		File string `json:"file"`
		Text string `json:"text"`
	}
)

// JSON returns the JSON form of a report.
func JSON(r Report) ReportJSON {
	out := ReportJSON{Simulations: r.Runs, Never: append([]string{}, r.Never...), Failed: append([]string{}, r.Failed...)}
	if c := r.Found; c != nil {
		out.Found = &flapJSON{Rules: c.Rules, Added: c.Added, Removed: c.Removed, Restarted: c.Restarted, Remedies: []remedyJSON{}}
		for _, step := range c.Steps {
			out.Found.Steps = append(out.Found.Steps, step.String())
		}
		for _, m := range c.Remedies {
			out.Found.Remedies = append(out.Found.Remedies, remedyJSON(m))
		}
	}
	return out
}
