package weak

import (
	"context"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/simulator"
)

// IsEstimate reports whether the price assumes a size for all machines, because no environment gives one.
func (p Price) IsEstimate() bool { return p.Cloud != "" }

// SamePlace reports whether two prices are for the same environment, or are estimates for the same kind of machine.
func (p Price) SamePlace(other Price) bool {
	return p.Environment == other.Environment && p.Cloud == other.Cloud && p.Size == other.Size
}

// Title names the price in a table.
func (p Price) Title() i18n.Text {
	if p.IsEstimate() {
		return i18n.Textf("Estimate %s", p.Place())
	}
	return i18n.Textf("Price %s", p.Place())
}

// Place returns a phrase such as "in prod" or "on ec2 t3.small".
func (p Price) Place() i18n.Text {
	if p.IsEstimate() {
		return i18n.Textf("[[cloud]]on %s", strings.TrimSpace(p.Cloud+" "+p.Size))
	}
	return i18n.Textf("[[environment]]in %s", p.Environment)
}

// NoPriceAdvice says how to get a price for an environment, or for an application if the environment is "".
func NoPriceAdvice(environment string) i18n.Text {
	if environment != "" {
		return i18n.Textf("No price is stored for %[1]s. If it is in a cloud, run roboconf env prices %[1]s.", environment)
	}

	return "No prices are stored. roboconf env add NAME --on ec2 (or azure) fetches them, and creates no machine. " +
		"For an estimate, write your own into .roboconf/prices/iaas-ec2.properties."
}

// MachineCount returns the number of declared machines.
func (s *Subject) MachineCount() (count int) {
	for _, i := range model.Walk(s.App.Instances) {
		if s.isMachine(i) {
			count++
		}
	}
	return count
}

// Capacities returns the part of a report that prices depend on, without simulating any loss.
func (s *Subject) Capacities(ctx context.Context) (list []Capacity) {
	for _, r := range simulator.Rules(s.App.Scripts) {
		if r.Scale != nil {
			list = append(list, s.measureCapacity(ctx, r))
		}
	}
	return list
}
