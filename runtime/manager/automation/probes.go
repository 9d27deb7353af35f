package automation

import (
	"iter"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/rule"
)

// Probes returns the probe file of a component (PRB-1), or nil if it has none.
func Probes(scripts []model.Script, component string) *probe.File {
	text := ""
	found := false
	parameters := map[string]string{}
	for _, s := range scripts {
		switch s.Name {
		case path.Join("probes", component+".measures"):
			text = s.Text
			found = true
		case path.Join("probes", component+".measures.properties"):
			for _, e := range properties.Parse(s.Text).Entries {
				parameters[e.Key] = e.Value
			}
		}
	}

	if !found {
		return nil
	}

	return probe.Parse(component, text, parameters)
}

// probeEvents returns, for each event of a probe, the longest time between two checks, which is 0 for checks that set
// no interval. It also returns the events that are raised only on a change.
func probeEvents(scripts []model.Script) (longest map[string]time.Duration, onChange map[string]bool) {
	longest = map[string]time.Duration{}
	onChange = map[string]bool{}
	for _, c := range allChecks(scripts) {
		if !c.Gauge {
			longest[c.Event] = max(longest[c.Event], c.Every)
		}

		if c.OnChange {
			onChange[c.Event] = true
			onChange[c.Event+measure.Cleared] = true
		}
	}

	return longest, onChange
}

// probeQuantities returns the components that measure each quantity, and the events that are raised below a threshold.
func probeQuantities(scripts []model.Script) (measuring map[string][]string, belowThreshold map[string]bool) {
	measuring = map[string][]string{}
	belowThreshold = map[string]bool{}
	for component, c := range allChecks(scripts) {
		if q := c.Quantity(); !slices.Contains(measuring[q], component) {
			measuring[q] = append(measuring[q], component)
		}
		belowThreshold[c.Event] = strings.HasPrefix(c.Operator, "<")
	}

	return measuring, belowThreshold
}

// allChecks yields the valid checks of all probe files, each with its component.
func allChecks(scripts []model.Script) iter.Seq2[string, measure.Check] {
	return func(yield func(string, measure.Check) bool) {
		for _, s := range scripts {
			component, ok := strings.CutSuffix(path.Base(s.Name), ".measures")
			if !ok || path.Dir(s.Name) != "probes" {
				continue
			}

			for _, c := range Probes(scripts, component).Checks() {
				if !yield(component, c) {
					return
				}
			}
		}
	}
}

// Events returns the events that the rules wait for, and the events that the probes raise. Both lists are sorted.
func Events(scripts []model.Script) (awaited, measured []string) {
	every, onChange := probeEvents(scripts)
	measured = slices.Concat(sortedKeys(every), sortedKeys(onChange))
	slices.Sort(measured)
	return sortedKeys(parseScripts(scripts).rulesByEvent), slices.Compact(measured)
}

// valueSource returns the component whose probes give a rule its quantity. That is the only component that measures the
// quantity, or otherwise the component that the rule names.
func valueSource(measuring map[string][]string, component, quantity string) string {
	if all := measuring[quantity]; len(all) == 1 {
		return all[0]
	}
	return component
}

// ValueReaders returns, for each component whose measured values rules need, the name of one such rule.
func ValueReaders(scripts []model.Script) map[string]string {
	measuring, _ := probeQuantities(scripts)
	readers := map[string]string{}
	for _, s := range scripts {
		if path.Ext(s.Name) != ".drl" {
			continue
		}

		f := rule.Parse(s.Name, s.Text)
		for _, r := range f.Readings {
			readers[valueSource(measuring, r.Component.Text, r.Quantity.Text)] = f.Rule.Name.Text
		}
	}

	return readers
}
