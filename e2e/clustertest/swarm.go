//go:build linux

package clustertest

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/e2e"
)

var swarmKind = clusterKind{script: "swarm.sh", envVariable: SwarmVariable, nodes: 3}

// Swarm is a bed of three nodes. The first is the manager node. Each has an SSH server for root.
type Swarm struct{ *Bed }

// StartSwarm starts a Swarm bed. The caller must close it.
func StartSwarm(ctx context.Context) (*Bed, error) {
	if _, err := e2e.Swarm.Find(); err != nil {
		return nil, err
	}
	return swarmKind.start(ctx, "")
}

// NewSwarm returns the Swarm that SwarmVariable names, or starts a Swarm that stops at the end of the test.
func NewSwarm(t testing.TB) *Swarm {
	t.Helper()
	e2e.Swarm.Require(t)
	return &Swarm{swarmKind.attachOrStart(t, StartSwarm)}
}

// Drain keeps tasks off a node until Undrain or the end of the test. It does not wait for them to move.
func (s *Swarm) Drain(t testing.TB, n Node) {
	t.Helper()
	t.Cleanup(func() { s.Undrain(t, n) })
	s.setAvailability(t, n, "drain")
}

// Cordon keeps new tasks off a node until Undrain or the end of the test. Unlike Drain, it leaves the running tasks
// there.
func (s *Swarm) Cordon(t testing.TB, n Node) {
	t.Helper()
	t.Cleanup(func() { s.Undrain(t, n) })
	s.setAvailability(t, n, "pause")
}

// Undrain undoes Drain.
func (s *Swarm) Undrain(t testing.TB, n Node) {
	t.Helper()
	s.setAvailability(t, n, "active")
}

// setAvailability sets the availability of a node. It retries, because an update fails if the node reports its status
// at the same time.
func (s *Swarm) setAvailability(t testing.TB, n Node, value string) {
	t.Helper()
	mustRun(t, s.scriptCommand(uncanceledContext(t), "await", "engine",
		"1", "node", "update", "--availability", value, n.Name))
}

// Key returns the file with the private SSH key of root.
func (s *Swarm) Key() string { return s.path("key") }

// KnownHosts returns the file with the SSH keys of the nodes.
func (s *Swarm) KnownHosts() string { return s.path("known_hosts") }

// SSHProperties returns the properties with which a target logs in to the nodes.
func (s *Swarm) SSHProperties() map[string]string {
	return map[string]string{"scp.user": "root", "scp.keyfile": s.Key(), "scp.known.hosts.file": s.KnownHosts()}
}

// Home returns a new folder for HOME, with Key and KnownHosts in their default places. The program ssh ignores HOME.
func (s *Swarm) Home(t testing.TB) string {
	t.Helper()

	home := t.TempDir()
	must(t, os.Mkdir(filepath.Join(home, ".ssh"), 0o700))
	for name, source := range map[string]string{"id_ed25519": s.Key(), "known_hosts": s.KnownHosts()} {
		text, err := os.ReadFile(source)
		must(t, err)
		must(t, os.WriteFile(filepath.Join(home, ".ssh", name), text, 0o600))
	}

	return home
}
