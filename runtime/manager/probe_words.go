package manager

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/measure"
)

// valueWords returns the words between an event of a component and its value; "" if the value only says yes or no.
func valueWords(scripts []model.Script, component, event string) string {
	var checks []measure.Check
	if f := Probes(scripts, component); f != nil {
		checks = slices.DeleteFunc(f.Checks(), func(c measure.Check) bool { return c.Gauge || c.Event != event })
	}
	if len(checks) == 1 {
		switch checks[0].Handler + " " + checks[0].Name {
		case "exec exit":
			return " with the exit code "
		case "file exists", "docker running", "tcp connects", "tcp refuses", "process alive", "process dead":
			return ""
		}
	}
	return " with the value "
}
