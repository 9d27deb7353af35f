package simulator

import "github.com/roboconf/workbench/model"

// bytesPerInstance is how much memory the deployment of an instance takes with one garbage collection, as measured by
// BenchmarkFleet.
const bytesPerInstance = 7 << 10

// Memory estimates how many bytes a run needs until everything is started.
func Memory(app *model.Application) int64 { return countInstances(app.Instances) * bytesPerInstance }

func countInstances(list []*model.Instance) int64 {
	n := int64(len(list))
	for _, i := range list {
		n += countInstances(i.Children)
	}
	return n
}
