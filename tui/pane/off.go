package pane

// NothingRuns explains why an action needs a run. A deployment may be running without being open.
const NothingRuns = "no run is open; press F5"

// First returns the first reason that is not empty.
func First(reasons ...string) string {
	for _, r := range reasons {
		if r != "" {
			return r
		}
	}
	return ""
}
