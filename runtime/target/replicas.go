package target

// ReplicaSupporter is a Handler of containers that says what its temporary replicas can do.
type ReplicaSupporter interface {
	ReplicaSupport() ReplicaSupport
}

// ReplicaSupport says what a temporary replica of an image can do on a platform.
type ReplicaSupport struct {
	// Trials means that it can start with a snapshot of the volumes, and without requests.
	Trials bool
	// Successors means that its container can become that of the original, see Spec.Successor.
	Successors bool
	// SharedPorts means that it gets requests from the published ports of the original.
	SharedPorts bool
	// HidesPorts means that it can start beside the original without its published ports.
	HidesPorts bool
	// SharedNames means that the images which import its address reach it by the host names of the original, once it is
	// ready.
	SharedNames bool
}
