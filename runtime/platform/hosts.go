package platform

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

// Placer is a Provider that puts machines on hosts that exist.
type Placer interface {
	// Place chooses the hosts of new machines for a plan. It only reads.
	Place(ctx context.Context, q Placement) Places
}

// Placement has the machines that an application should have.
type Placement struct {
	App      string
	Machines []manager.Machine // those that exist have their MachineID
	Leaving  []string          // the paths of machines that the plan removes
	// Packages has the Debian packages that the recipes on each machine install, by its path.
	Packages map[string][]string
}

// Places say which machine gets which host.
type Places struct {
	Hosts           map[string]string // by path, also of the machines that exist
	Notes, Blockers []i18n.Text
	Moves           []Move
}

// Move is a new machine that would not get its latest data. It needs the consent of the user.
type Move struct {
	Path, Host string
	Loss       i18n.Text
	Foreign    bool // it would get the data of another machine, application or environment
}

// HostKeeper is a Provider whose machines may leave their volumes on hosts that exist.
type HostKeeper interface{ Hosts() Hosts }

// Hosts knows which hosts have the data of machines, and which ones are given up.
type Hosts interface {
	// AllowMoves lets new machines of an application do without their data. It replaces the earlier moves.
	AllowMoves(app string, moves []Move) error
	// GiveUp makes a machine count as ended, unless its host answers. It is removed there when the host is back.
	GiveUp(ctx context.Context, s target.Spec) error
	// HasVolumes reports whether a machine of the application is known to have had volumes. It asks no host.
	HasVolumes(app string) bool
	// FreeVolumes returns the volumes of the application in its environment that no machine uses.
	FreeVolumes(ctx context.Context, app string) ([]HostVolume, error)
}

// HostVolume is a folder of a host.
type HostVolume struct {
	api.Volume
	Remove func(context.Context) error
}

// Files in the folder of a deployment. They are hints: without them, any free host and the agent of the process serve.
const (
	plannedHostsFile = "planned-hosts.json"
	sshAgentFile     = "ssh-agent"
)

// KeepPlannedHosts stores Places.Hosts of the plan that is applied.
func (d Deployment) KeepPlannedHosts(hosts map[string]string) error {
	text, err := json.Marshal(hosts)
	if err == nil {
		err = atomicfile.Write(filepath.Join(d.Dir, plannedHostsFile), text, 0o600)
	}

	if err != nil {
		return i18n.Errorf("store the hosts of the plan: %w", err)
	}

	return nil
}

// PlannedHosts returns what KeepPlannedHosts has stored; nil if nothing can be read.
func (d Deployment) PlannedHosts() (hosts map[string]string) {
	if json.Unmarshal(d.hint(plannedHostsFile), &hosts) != nil {
		return nil
	}
	return hosts
}

// OfferSSHAgent gives the SSH agent of this process to the manager, which outlives the terminal that started it.
func OfferSSHAgent(dir string) {
	socket := os.Getenv("SSH_AUTH_SOCK")
	if _, err := os.Stat(socket); err == nil && socket != (Deployment{Dir: dir}).SSHAgent() {
		_ = atomicfile.Write(filepath.Join(dir, sshAgentFile), []byte(socket), 0o600) // the folder may be gone
	}
}

// SSHAgent returns the socket that was offered last; "" if there is none.
func (d Deployment) SSHAgent() string { return string(d.hint(sshAgentFile)) }

func (d Deployment) hint(name string) []byte {
	if d.Dir == "" {
		return nil
	}
	text, _ := os.ReadFile(filepath.Join(d.Dir, name)) // it may not exist
	return text
}
