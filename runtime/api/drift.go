package api

import "strings"

// Drift is how a machine differs from what the manager made.
type Drift struct {
	Path string `json:"path"` // the path of the machine
	What string `json:"what"` // what differs: machine, size, public address, a volume or a label
	Want string `json:"want"` // what the manager made
	Has  string `json:"has"`  // what is there now
}

// Gone is what a machine is that does not exist any more.
const Gone = "gone"

// Choices returns what can be done about it.
func (d Drift) Choices() []string {
	switch {
	case d.What == "machine" && d.Has == Gone:
		return []string{DriftReplace}
	case d.What == "machine", d.What == "public address", d.What == "service",
		strings.HasPrefix(d.What, "volume "), d.IsLabel():
		return []string{DriftRepair, DriftReplace, DriftAccept}
	}
	return []string{DriftReplace, DriftAccept}
}

// IsLabel reports whether a label was changed or removed.
func (d Drift) IsLabel() bool { return strings.HasPrefix(d.What, "label") }

// What can be done about a Drift.
const (
	DriftRepair  = "repair"  // start the machine again, give it its address, its volumes and its labels
	DriftReplace = "replace" // undeploy the machine, then create a new one
	DriftAccept  = "accept"  // do not report it any more
)

// DriftRequest says what is done about a Drift.
type DriftRequest struct {
	Drift
	Choice string `json:"choice"` // repair, replace or accept
}
