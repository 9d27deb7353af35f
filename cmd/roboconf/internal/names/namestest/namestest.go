// Package namestest builds statuses for the tests of commands that take the names of services.
package namestest

import (
	"strings"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Status returns a status with one instance for each word of the form PATH:COMPONENT:MARK, such as /vm/web:Web:stopped.
// An instance without a component is a machine. The mark is optional, and is one of stopped, job and surge.
func Status(words string) api.Status {
	var st api.Status

	for word := range strings.FieldsSeq(words) {
		path, rest, _ := strings.Cut(word, ":")
		component, mark, _ := strings.Cut(rest, ":")

		state := lifecycle.DeployedStarted
		if mark == "stopped" {
			state = lifecycle.DeployedStopped
		}

		st.Instances = append(st.Instances, api.Instance{
			Path:      path,
			Component: component,
			State:     state,
			Machine:   component == "",
			Job:       mark == "job",
			Surge:     mark == "surge",
		})
	}

	return st
}
