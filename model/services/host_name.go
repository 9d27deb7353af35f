package services

import (
	"strings"

	"github.com/roboconf/workbench/model"
)

// LocalHostName returns the name below localhost, such as "orders.localhost", for which a load balancer forwards
// requests to the instance at path. It returns "" if the instance has none. app may be nil.
func LocalHostName(app *model.Application, path string) string {
	if app == nil {
		return ""
	}

	instance := model.Find(app.Instances, path)
	if instance == nil {
		return ""
	}

	for _, o := range instance.Overrides {
		if o.Name == "host" && strings.HasSuffix(o.Value, ".localhost") {
			return o.Value
		}
	}

	return ""
}
