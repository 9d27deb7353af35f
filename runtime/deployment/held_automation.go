package deployment

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/status"
)

const heldAutomationVersion = 1

// heldAutomation lists the rules and schedules that only a restore has suspended. A restored manager suspends them all,
// because they must not act on an application that is not deployed yet. Those in this list resume when it runs again.
// What a user had suspended is not in the list, and stays suspended.
type heldAutomation struct {
	Version int      `json:"version"`
	Rules   bool     `json:"rules,omitempty"`
	Jobs    []string `json:"jobs,omitempty"`
}

func (h heldAutomation) isEmpty() bool { return !h.Rules && len(h.Jobs) == 0 }

func (f Record) heldAutomationFile() string { return f.path(f.own("held-automation", ".json")) }

func (f Record) readHeldAutomation() (heldAutomation, error) {
	file := f.heldAutomationFile()
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return heldAutomation{}, nil
	}

	var held heldAutomation
	if err == nil {
		err = json.Unmarshal(data, &held)
	}
	if err != nil {
		return heldAutomation{}, i18n.Errorf("read %s: %w", file, err)
	}
	if held.Version > heldAutomationVersion {
		return heldAutomation{}, i18n.Errorf("%s was written by a newer version of Roboconf", file)
	}

	return held, nil
}

func (f Record) writeHeldAutomation(held heldAutomation) error {
	if held.isEmpty() {
		return os.RemoveAll(f.heldAutomationFile())
	}

	held.Version = heldAutomationVersion
	data, err := json.Marshal(held)
	if err != nil {
		return err
	}

	return writePrivate(f.heldAutomationFile(), data)
}

// recordActiveAutomation stores which rules and schedules were active at the time of a backup. A manager that takes
// running machines over resumes nothing by itself, because its model may be older than what they run.
func (f Record) recordActiveAutomation(backedUp status.Automation, withoutMachines bool) error {
	if !withoutMachines {
		return f.writeHeldAutomation(heldAutomation{})
	}

	held, err := f.readHeldAutomation() // the backup may have been made right after another restore
	if err != nil {
		return err
	}

	held.Rules = held.Rules || (len(backedUp.Rules) > 0 && !backedUp.Frozen)
	for _, job := range backedUp.Jobs {
		if !job.Suspended && !slices.Contains(held.Jobs, job.Name) {
			held.Jobs = append(held.Jobs, job.Name)
		}
	}

	return f.writeHeldAutomation(held)
}

// watchHeldAutomation resumes rules and schedules as soon as a restored application runs, also without a client.
func (s *Running) watchHeldAutomation(ctx context.Context) {
	if isMissing(s.Current().heldAutomationFile()) {
		return
	}

	runs := func(app api.App) bool { return settled(s.known(app)) && !app.Rollout.Open() }
	if s.manager.Wait(ctx, s.Name, runs) != nil {
		return // the next manager continues
	}

	if err := s.resumeAutomation(ctx); err != nil && ctx.Err() == nil {
		s.log.Warn("resume the rules and schedules", "error", err)
	}
}

// resumeAutomation resumes the rules and schedules that a restore has suspended.
func (s *Running) resumeAutomation(ctx context.Context) error {
	s.automationMu.Lock()
	defer s.automationMu.Unlock()

	f := s.Current()
	held, err := f.readHeldAutomation()
	if err != nil || held.isEmpty() {
		return err
	}

	var ops []manager.Op
	if held.Rules {
		ops = append(ops, manager.SetRule{Do: manager.Thaw})
	}
	for _, job := range s.Present().Automation.Jobs { // the files may have dropped some since the backup
		if slices.Contains(held.Jobs, job.Name) {
			ops = append(ops, manager.SetJob{Name: job.Name})
		}
	}

	for _, op := range ops {
		if _, err := s.manager.Do(ctx, s.Name, op); err != nil {
			return err
		}
	}
	if err := s.manager.Sync(ctx); err != nil {
		return err
	}

	s.announce("the rules and schedules that the restore had suspended are active again")
	return f.writeHeldAutomation(heldAutomation{})
}

// overrideHeldAutomation lets the decision of a user about rules or schedules outlast the end of a restore.
func (s *Running) overrideHeldAutomation(op manager.Op) error {
	rule, isRule := op.(manager.SetRule)
	job, isJob := op.(manager.SetJob)
	freezesOrThaws := isRule && (rule.Do == manager.Freeze || rule.Do == manager.Thaw)
	if !freezesOrThaws && !isJob {
		return nil
	}

	s.automationMu.Lock()
	defer s.automationMu.Unlock()

	f := s.Current()
	held, err := f.readHeldAutomation()
	if err != nil || held.isEmpty() {
		return err
	}

	if freezesOrThaws {
		held.Rules = false
	} else {
		held.Jobs = slices.DeleteFunc(held.Jobs, func(name string) bool { return job.Name == "" || job.Name == name })
	}

	return f.writeHeldAutomation(held)
}

// addAutomation adds rules, alarms and suspended schedules to a status.
func (f Record) addAutomation(st *api.Status, a status.Automation) {
	st.Rules = a.Rules
	st.Alarms = a.AlarmWords()

	held, err := f.readHeldAutomation()
	if err != nil {
		st.Alarms = append(slices.Clip(st.Alarms), i18n.FromError(err))
	}

	st.Suspended.Rules = a.Frozen
	st.Suspended.RulesResume = a.Frozen && held.Rules
	for _, job := range a.Jobs {
		if !job.Suspended {
			continue
		}

		st.Suspended.Jobs = append(st.Suspended.Jobs, api.SuspendedJob{
			Name:    job.Name,
			Resumes: slices.Contains(held.Jobs, job.Name),
		})
	}
}
