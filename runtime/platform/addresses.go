package platform

import (
	"context"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

// HostAddresser is a Placer that knows the addresses of its hosts.
type HostAddresser interface {
	// HostAddresses returns the address that the host m.MachineID must export, and the address of its SSH server. An
	// unknown address is empty, and so is a default address that the agent keeps. It changes nothing, and may be called
	// concurrently.
	HostAddresses(ctx context.Context, m manager.Machine) (exported, reached string)
	// ApplyAddress restarts the agent of a host with the address that it must export. It is idempotent.
	ApplyAddress(ctx context.Context, s target.Spec) error
}

// AddressKeeper is a handler that keeps the public address of a machine for the next machine at the same path.
type AddressKeeper interface {
	// ReleaseAddresses removes the kept addresses of a domain that are not wanted any more.
	ReleaseAddresses(
		ctx context.Context, properties map[string]string, domain string, wanted func(target.Key) bool,
	) error
}
