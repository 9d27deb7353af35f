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

// Placer is a Provider that puts machines on existing hosts.
type Placer interface {
	// Place chooses the hosts of new machines for a plan. It changes nothing.
	Place(ctx context.Context, q Placement) Places
}

// Placement describes the machines that an application should have after a plan.
type Placement struct {
	App      string
	Machines []manager.Machine // Existing machines have their MachineID.
	Leaving  []string          // the paths of machines that the plan removes
	// Packages has the Debian packages that the recipes on each machine install, by its path.
	Packages map[string][]string
}

// Places say which machine gets which host.
type Places struct {
	Hosts           map[string]string // by path, including the existing machines
	Notes, Blockers []i18n.Text
	Moves           []Move
}

// Move is a new machine that would not get its latest data. It needs the consent of the user.
type Move struct {
	Path, Host string
	Loss       i18n.Text
	Foreign    bool // It would get the data of another machine, application or environment.
}

// HostKeeper is a Provider whose machines may leave their volumes on existing hosts.
type HostKeeper interface{ Hosts() Hosts }

// Hosts tracks which hosts have the data of machines, and which hosts the user has given up.
type Hosts interface {
	// AllowMoves lets new machines of an application start without their data. It replaces the moves that were allowed
	// earlier.
	AllowMoves(app string, moves []Move) error
	// GiveUp makes a machine count as removed, unless its host answers. The machine is really removed when the host
	// comes back.
	GiveUp(ctx context.Context, s target.Spec) error
	// HasVolumes reports whether a machine of the application is known to have had volumes. It contacts no host.
	HasVolumes(app string) bool
	// FreeVolumes returns the volumes of the application in its environment that no machine uses.
	FreeVolumes(ctx context.Context, app string) ([]HostVolume, error)
}

// HostVolume is a folder on a host that serves as a volume.
type HostVolume struct {
	api.Volume
	Remove func(context.Context) error
}

// These files in the folder of a deployment are only hints. Without them, the manager uses any free host, and the SSH
// agent of its own process.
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

// PlannedHosts returns the hosts that KeepPlannedHosts has stored, or nil if they cannot be read.
func (d Deployment) PlannedHosts() (hosts map[string]string) {
	if json.Unmarshal(d.readHintFile(plannedHostsFile), &hosts) != nil {
		return nil
	}
	return hosts
}

// OfferSSHAgent stores the socket of this process's SSH agent in the folder of a deployment. Its manager needs that,
// because it outlives the terminal that started it.
func OfferSSHAgent(dir string) {
	socket := os.Getenv("SSH_AUTH_SOCK")
	if _, err := os.Stat(socket); err == nil && socket != (Deployment{Dir: dir}).SSHAgent() {
		// The error is ignored because the folder may be gone.
		_ = atomicfile.Write(filepath.Join(dir, sshAgentFile), []byte(socket), 0o600)
	}
}

// SSHAgent returns the socket that was most recently offered, or "" if there is none.
func (d Deployment) SSHAgent() string { return string(d.readHintFile(sshAgentFile)) }

func (d Deployment) readHintFile(name string) []byte {
	if d.Dir == "" {
		return nil
	}
	text, _ := os.ReadFile(filepath.Join(d.Dir, name)) // The file may not exist.
	return text
}
