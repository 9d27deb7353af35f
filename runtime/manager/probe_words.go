package manager

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/runtime/manager/automation"
)

const raisedWithValue i18n.Text = "%s raised %s with the value %s"

// eventValueFormat returns the format of a text that names an instance, its event and the value of the event. It
// returns "" if the value only says yes or no.
func eventValueFormat(scripts []model.Script, component, event string) i18n.Text {
	var checks []measure.Check
	if f := automation.Probes(scripts, component); f != nil {
		checks = slices.DeleteFunc(f.Checks(), func(c measure.Check) bool { return c.Gauge || c.Event != event })
	}

	if len(checks) == 1 {
		switch checks[0].Handler + " " + checks[0].Name {
		case "exec exit":
			return "%s raised %s with the exit code %s"
		case "file exists", "docker running", "tcp connects", "tcp refuses", "process alive", "process dead":
			return ""
		}
	}

	return raisedWithValue
}
