package probe

import "github.com/roboconf/workbench/model/scalar"

// Quantity returns the name of the number that the section measures, or "" if it compares a text, which has no mean.
func (s *Section) Quantity() string {
	if _, err := scalar.Number(s.Measure.Comparison.Value); err != nil && !s.Gauge {
		return ""
	}
	return s.Check().Quantity()
}
