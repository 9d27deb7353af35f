package movestate

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform/ingress"
)

const formatVersion = 1

// State is what a place stores about a move.
type State struct {
	Version int `json:"version"`
	api.Move

	// Activity is what the old place did before it stopped. It continues at the place that keeps the environment.
	Activity Activity `json:"activity,omitzero"`
	// Certificates and Tokens wait at the new place until it has a deployment.
	Certificates []ingress.KeyPair `json:"certificates,omitempty"`
	Tokens       []byte            `json:"tokens,omitempty"`
}

// Activity describes what runs in a deployment, as far as its files do not say.
type Activity struct {
	Stopped       []string               `json:"stopped,omitempty"` // the paths that a user has stopped
	RulesFrozen   bool                   `json:"rulesFrozen,omitempty"`
	AcceptedRules []string               `json:"acceptedRules,omitempty"`
	SuspendedJobs []string               `json:"suspendedJobs,omitempty"`
	Maintenance   api.MaintenanceRequest `json:"maintenance,omitzero"`
}

// Store is the path of the file that holds a State. Like volumes, it outlives a deployment. Any process may read it.
type Store string

// Read returns the stored state, or the zero value if the place takes part in no move.
func (file Store) Read() (State, error) { return jsonfile.Read[State](string(file), formatVersion) }

// Remove forgets the move.
func (file Store) Remove() error {
	if err := os.Remove(string(file)); errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}

	return atomicfile.SyncFolder(filepath.Dir(string(file)))
}

// Locked is a Store that no other process changes.
type Locked struct {
	State
	file Store
}

// WithLock calls do as soon as no other step of a move is in progress at this place.
func (file Store) WithLock(ctx context.Context, do func(*Locked) error) error {
	if err := os.MkdirAll(filepath.Dir(string(file)), 0o700); err != nil {
		return err
	}

	lock, err := filelock.Open(string(file) + ".lock")
	for errors.Is(err, filelock.ErrLocked) {
		if err := retry.Sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}

		lock, err = filelock.Open(string(file) + ".lock")
	}
	if err != nil {
		return err
	}
	defer lock.Close()

	st, err := file.Read()
	if err != nil {
		return err
	}

	return do(&Locked{State: st, file: file})
}

// Advance takes a step, and stores the result together with the other changes of the state.
func (l *Locked) Advance(q api.MoveRequest) error {
	next, err := Advance(l.Move, q)
	if err != nil {
		return err
	}

	l.Move = next
	return l.Save()
}

// Finish takes a step that ends the work of the previous one.
func (l *Locked) Finish(step api.MoveStep) error {
	return l.Advance(api.MoveRequest{ID: l.ID, Step: step})
}

// Save stores the state.
func (l *Locked) Save() error {
	if l.Phase == "" {
		return l.file.Remove()
	}

	l.Version = formatVersion
	return jsonfile.Write(string(l.file), l.State)
}
