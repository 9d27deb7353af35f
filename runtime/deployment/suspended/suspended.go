// Package suspended resumes the automation that a restore has suspended.
//
// A restored manager suspends all rules and schedules, because they must not act on an application that is not deployed
// yet. Those that were active at the time of the backup resume when the application runs again. What a user had
// suspended stays suspended.
package suspended

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/status"
)

const formatVersion = 1

// pending lists the rules and schedules that are suspended only because of a restore. It is the content of the file.
type pending struct {
	Version int      `json:"version"`
	Rules   bool     `json:"rules,omitempty"`
	Jobs    []string `json:"jobs,omitempty"`
}

func (p pending) isEmpty() bool { return !p.Rules && len(p.Jobs) == 0 }

// Manager is what a Store needs from the manager of a deployment.
type Manager interface {
	// App returns the last known state of an application.
	App(name string) (api.App, bool)
	// Do sends an operation for an application.
	Do(ctx context.Context, app string, op manager.Op) (id string, err error)
	// Sync waits until the manager has processed the operations that were sent.
	Sync(ctx context.Context) error
}

// Store remembers which rules and schedules of one application must resume after a restore.
//
// Invariants:
//   - The file exists only while something must resume. It is removed after the manager has processed the operations,
//     so the next manager continues after a crash.
//   - Resume and Override exclude each other, so the end of a restore never undoes the decision of a user.
type Store struct {
	file string
	mu   sync.Mutex // mu is held while the file changes.
}

// NewStore returns the store in a file, which need not exist. Within a manager, all changes must use the same store.
func NewStore(file string) *Store { return &Store{file: file} }

// read returns the content of the store's file, or the zero value if the file does not exist. It fails if the file is
// damaged or has a newer format.
func (s *Store) read() (pending, error) {
	data, err := os.ReadFile(s.file)
	if errors.Is(err, fs.ErrNotExist) {
		return pending{}, nil
	}

	var p pending
	if err == nil {
		err = json.Unmarshal(data, &p)
	}
	if err != nil {
		return pending{}, i18n.Errorf("read %s: %w", s.file, err)
	}
	if p.Version > formatVersion {
		return pending{}, i18n.Errorf("%s was written by a newer version of Roboconf", s.file)
	}

	return p, nil
}

func (s *Store) write(p pending) error {
	if p.isEmpty() {
		return os.RemoveAll(s.file)
	}

	p.Version = formatVersion
	data, err := json.Marshal(p)
	if err != nil {
		return err
	}

	if err := atomicfile.Write(s.file, data, 0o600); err != nil {
		return i18n.Errorf("write %s: %w", s.file, err)
	}

	return nil
}

// IsEmpty reports whether nothing is waiting to resume.
func (s *Store) IsEmpty() bool {
	_, err := os.Stat(s.file)
	return errors.Is(err, fs.ErrNotExist)
}

// RecordRestore stores which rules and schedules were active at the time of a backup. A manager that takes running
// machines over resumes nothing automatically, because its model may be older than what they run.
func (s *Store) RecordRestore(backedUp status.Automation, withoutMachines bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !withoutMachines {
		return s.write(pending{})
	}

	p, err := s.read() // The backup may have been made right after another restore.
	if err != nil {
		return err
	}

	if len(backedUp.Rules) > 0 && !backedUp.Frozen {
		p.Rules = true
	}
	for _, job := range backedUp.Jobs {
		if !job.Suspended && !slices.Contains(p.Jobs, job.Name) {
			p.Jobs = append(p.Jobs, job.Name)
		}
	}

	return s.write(p)
}

// Resume resumes the rules and schedules of an application that a restore has suspended. If there were any, it tells
// users through announce.
func (s *Store) Resume(ctx context.Context, m Manager, app string, announce func(i18n.Text)) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	p, err := s.read()
	if err != nil || p.isEmpty() {
		return err
	}

	var ops []manager.Op
	if p.Rules {
		ops = append(ops, manager.SetRule{Do: manager.Thaw})
	}

	state, _ := m.App(app)
	for _, job := range state.Automation.Jobs { // The files may have dropped some jobs since the backup.
		if slices.Contains(p.Jobs, job.Name) {
			ops = append(ops, manager.SetJob{Name: job.Name})
		}
	}

	for _, op := range ops {
		if _, err := m.Do(ctx, app, op); err != nil {
			return err
		}
	}
	if err := m.Sync(ctx); err != nil {
		return err
	}

	announce("the rules and schedules that the restore had suspended are active again")
	return s.write(pending{})
}

// Override forgets the rules or schedules that an operation of a user suspends or resumes, so that this decision
// outlasts the restore. It ignores other operations.
func (s *Store) Override(op manager.Op) error {
	rule, isRule := op.(manager.SetRule)
	job, isJob := op.(manager.SetJob)

	freezesOrThaws := isRule && (rule.Do == manager.Freeze || rule.Do == manager.Thaw)
	if !freezesOrThaws && !isJob {
		return nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	p, err := s.read()
	if err != nil || p.isEmpty() {
		return err
	}

	if freezesOrThaws {
		p.Rules = false
	} else {
		p.Jobs = slices.DeleteFunc(p.Jobs, func(name string) bool { return job.Name == "" || job.Name == name })
	}

	return s.write(p)
}

// Describe returns what is suspended in an automation, and what of that resumes automatically. After an error, the
// result still lists what is suspended.
func (s *Store) Describe(automation status.Automation) (api.Suspended, error) {
	p, err := s.read()

	result := api.Suspended{Rules: automation.Frozen, RulesResume: automation.Frozen && p.Rules}
	for _, job := range automation.Jobs {
		if job.Suspended {
			resumes := slices.Contains(p.Jobs, job.Name)
			result.Jobs = append(result.Jobs, api.SuspendedJob{Name: job.Name, Resumes: resumes})
		}
	}

	return result, err
}
