package cluster

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model/image"
)

// lostIsolation returns the isolation that a cluster does not give to the image of a machine. The user has to allow each
// item.
func lostIsolation(properties map[string]string, where func(key string) string) (list []trust.Use) {
	for _, loss := range []struct {
		key  string
		what i18n.Text
	}{
		{image.NetworksProperty, "run in the one network of the cluster, instead of the networks %s"},
		{image.NetworkModeProperty, "run in the one network of the cluster, instead of the network mode %s"},
		{image.CapDropProperty, "leave capabilities to the container that its program does not get: %s"},
	} {
		if value := properties[loss.key]; value != "" && runsImage(properties) {
			list = append(list, trust.Use{
				What:  i18n.Textf(loss.what, value),
				Line:  loss.key + " = " + value,
				Where: where(loss.key),

				InEnvironment: true,
			})
		}
	}

	return list
}
