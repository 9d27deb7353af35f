package api

import "strings"

// Drift is how a machine differs from what the manager made.
type Drift struct {
	Path string `json:"path"` // the path of the machine
	What string `json:"what"` // a keyword for what differs, such as machine, size, "volume NAME" or "label NAME"
	Want string `json:"want"` // what the manager made
	Has  string `json:"has"`  // what is there now
}

// Gone is what a machine is that does not exist any more.
const Gone = "gone"

// DriftKind is the property of a machine that differs. Targets may report others than those below.
type DriftKind string

// The kinds. They are keywords, which targets report, clients send back and deployments store, so they never change.
const (
	DriftOfMachine       DriftKind = "machine"
	DriftOfAddress       DriftKind = "address"
	DriftOfPublicAddress DriftKind = "public address"
	DriftOfService       DriftKind = "service"
	DriftOfLabels        DriftKind = "labels"
	DriftOfLabel         DriftKind = "label"  // with a name
	DriftOfVolume        DriftKind = "volume" // with a name
	DriftOfDisk          DriftKind = "disk"   // with a name
)

// Subject returns the kind of a drift, and the name of the label, the volume or the disk.
func (d Drift) Subject() (kind DriftKind, name string) {
	keyword, name, _ := strings.Cut(d.What, " ")
	switch kind := DriftKind(keyword); kind {
	case DriftOfLabel, DriftOfVolume, DriftOfDisk:
		return kind, name
	}
	return DriftKind(d.What), ""
}

// Choices returns what can be done about it.
func (d Drift) Choices() []string {
	kind, _ := d.Subject()
	if kind == DriftOfMachine && d.Has == Gone {
		return []string{DriftReplace}
	}

	switch kind {
	case DriftOfMachine, DriftOfPublicAddress, DriftOfService, DriftOfVolume, DriftOfLabel, DriftOfLabels:
		return []string{DriftRepair, DriftReplace, DriftAccept}
	}

	return []string{DriftReplace, DriftAccept}
}

// IsLabel reports whether a label was changed or removed.
func (d Drift) IsLabel() bool {
	kind, _ := d.Subject()
	return kind == DriftOfLabel || kind == DriftOfLabels
}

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
