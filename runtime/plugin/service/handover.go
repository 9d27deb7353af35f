package service

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/files"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/relay"
)

// In a handover, the agent of a temporary replica continues as the agent of another machine, and its programs keep
// running (ADR 0046). The records on the disk are enough for that. Detached also keeps what only the agent's process
// has, so that no relayed connection breaks.

// Detached holds running services and their relays between two supervisors of one process.
type Detached struct {
	services    []*service
	localRelays map[uint16]*relay.Relay
}

// Detach stops watching the services, and gives them up with their relays and their pipes still open. The caller must
// pass the result to the next supervisor.
func (s *Supervisor) Detach() *Detached {
	d := &Detached{localRelays: s.localRelays}
	s.localRelays = nil

	for path := range s.watched {
		svc := s.unwatch(path)
		if svc.hasExited() {
			svc.release()
			continue
		}

		svc.tail.close(false)
		d.services = append(d.services, svc)
	}

	return d
}

// MoveRecords gives the services in the folder of an agent to the instances of the same names on another root machine.
// It can be repeated after a crash.
func MoveRecords(dir, machine string) error {
	servicesDir := filepath.Join(dir, "services")
	entries, _ := os.ReadDir(servicesDir) // it is missing before the first service

	for _, e := range entries {
		folder := filepath.Join(servicesDir, e.Name())
		r, exists := readRecord(folder)
		if !exists {
			continue
		}

		_, below, _ := strings.Cut(strings.TrimPrefix(r.Path, "/"), "/")
		r.Path = machine + "/" + below
		r.HandedOver = true
		if err := r.write(folder); err != nil {
			return err
		}

		// The whole output is sent again, so that the log of the instance begins with the start of the program.
		if err := os.Remove(filepath.Join(folder, offsetFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return i18n.Errorf("record the service: %w", err)
		}

		if name := files.EncodePath(r.Path); name != e.Name() {
			if err := os.Rename(folder, filepath.Join(servicesDir, name)); err != nil {
				return i18n.Errorf("record the service: %w", err)
			}
		}
	}

	return nil
}

// continueHandedOver watches the process that was handed over to an instance, and reports whether that process can
// stay. It cannot if it has exited, or if the instance would start it with other variables.
func (s *Supervisor) continueHandedOver(c *plugin.Call) bool {
	path := c.View.Path
	r, _ := readRecord(s.serviceFolder(path))
	if !r.HandedOver || !r.Process.Alive() {
		return false
	}

	spec, rendered := s.renderConfig(c)
	if rendered.Failed() || spec.digest != r.Digest {
		return false
	}

	r.HandedOver = false
	r.Recipe = c.Dir
	if r.write(s.serviceFolder(path)) != nil {
		return false
	}

	svc := s.loadService(path, spec)
	if svc == nil {
		return false
	}

	s.watch(svc)
	return true
}

// claimDetached removes the detached service that has the given process, and returns it. It returns nil if there is
// none.
func (s *Supervisor) claimDetached(id process.ID) *service {
	s.mu.Lock()
	defer s.mu.Unlock()

	at := slices.IndexFunc(s.detached, func(svc *service) bool { return svc.record.Process == id })
	if at < 0 {
		return nil
	}

	svc := s.detached[at]
	s.detached = slices.Delete(s.detached, at, at+1)

	return svc
}

// continueAs gives a detached service the identity of one that was loaded from its record. It keeps its state, so a
// service that was ready is ready at once.
func (svc *service) continueAs(loaded *service) {
	svc.mu.Lock()
	svc.options = loaded.options
	svc.path = loaded.path
	svc.folder = loaded.folder
	svc.spec = loaded.spec
	svc.record = loaded.record
	svc.state.Path = loaded.path
	svc.reported = 0
	svc.mu.Unlock()

	svc.startTail()
}
