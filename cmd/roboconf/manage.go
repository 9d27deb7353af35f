package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/lab"
	"github.com/roboconf/workbench/internal/daemon"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/simulator/player"
)

// manageWord starts this program as the manager of a deployment, in the background.
const manageWord = "__manage"

// hostBeat is the interval between two heartbeats of an agent on a host of an environment.
const hostBeat = 5 * time.Second

// managing describes a deployment to the process that manages it.
type managing struct {
	Root, Source, Domain, Machines, Recipes, Broker string
	Environment                                     string // see deployment.Options, as the next one
	Target                                          map[string]string
	Beat, Grace                                     time.Duration
	Known                                           bool // see deployment.Options
	Reports                                         managerd.Reports

	log     *slog.Logger    // of this process; nil for silence
	waiting *managerProcess // that was started before it was needed; nil for none
	looks   bool            // a deployment keeps its manager and its targets
}

// reference names the application in its environment.
func (m managing) reference() string { return deployment.In(m.Source, m.Environment) }

func (m managing) options(progress func(string)) (deployment.Options, error) {
	self, err := os.Executable()
	if err != nil {
		return deployment.Options{}, fmt.Errorf("find the agent program: %w", err)
	}
	daemon.HideInheritedFiles() // agents outlive this process
	if m.Environment != "" {    // all managers of a deployment need the same: its agents keep it
		m.Beat = hostBeat
	}
	return deployment.Options{
		Platforms: platforms(), Brokers: drivers.All(self, brokerWord), Broker: brokers.Choice(m.Broker),
		Durations: player.Durations,
		Root:      m.Root, Source: m.Source, Domain: m.Domain, Environment: m.Environment,
		Target: m.Target, Known: m.Known, Machines: m.Machines,
		Recipes: m.Recipes, Agent: []string{self, agentWord},
		Beat: m.Beat, Grace: m.Grace, Secret: ownSecret, Trust: deployment.TrustIn(m.Root), Progress: progress, Log: m.log,
		Reports: m.Reports, Version: version,
	}, nil
}

// opening is a line of the background process until it manages the deployment.
type opening struct {
	Text  string `json:"text,omitempty"` // progress
	Ready bool   `json:"ready,omitempty"`
	Error string `json:"error,omitempty"`

	Reached *deployment.Reached `json:"reached,omitempty"` // see reachCommand
	Pending *lab.Pending        `json:"pending,omitempty"` // see previewCommand
}

// manageCommand manages a deployment until that is removed; users do not call it.
func manageCommand(s streams) *cobra.Command {
	return &cobra.Command{
		Use: manageWord, Hidden: true, Short: "Manage a deployment in the background", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var m managing
			if err := json.NewDecoder(s.in).Decode(&m); errors.Is(err, io.EOF) {
				return nil // it is not needed
			} else if err != nil {
				return fmt.Errorf("read what to manage: %w", err)
			}
			out := json.NewEncoder(s.out)
			if err := m.leaveWorkingDir(); err != nil {
				return out.Encode(opening{Error: err.Error()})
			}
			log, err := deployment.ManagerLog(m.Root, m.Domain, m.reference())
			if err != nil {
				return out.Encode(opening{Error: err.Error()})
			}
			defer log.Close()
			_ = debug.SetCrashOutput(log, debug.CrashOptions{}) // it only fails for a file that is closed
			m.log = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
			o, err := m.options(func(text string) { _ = out.Encode(opening{Text: text}) })
			if err != nil {
				return err
			}
			o.Background = true
			here, err := deployment.Open(cmd.Context(), o)
			if err != nil {
				return out.Encode(opening{Error: err.Error()})
			}
			if err := out.Encode(opening{Ready: true}); err != nil { // nothing is written after that: the other end closes
				m.log.Warn("the command that started this manager has ended", "error", err)
			}
			return here.Manage(cmd.Context())
		},
	}
}

// leaveWorkingDir lets users remove or unmount the folder in which they started the manager.
func (m *managing) leaveWorkingDir() (err error) {
	if _, err := os.Stat(m.Source); err != nil && !filepath.IsAbs(m.Source) {
		return nil // deployment.Open refuses the folder, as the user wrote it
	}
	if m.Source, err = filepath.Abs(m.Source); err != nil {
		return err
	}
	return daemon.LeaveWorkingDir()
}

// start makes sure that a process manages the deployment: one that does already, this one, or a new one in the background. fresh is false for the first
// case. leave ends what this process manages.
func (m managing) start(ctx context.Context, attached bool, progress func(string)) (f deployment.Record, leave func() error, fresh bool, err error) {
	leave = func() error { return nil }
	if m.waiting != nil {
		defer m.waiting.release()
	}
	f, st, err := hostAt(m.Root).FindManager(ctx, m.Domain, m.reference())
	managed := err == nil // otherwise deployment.Open says what is wrong
	if !errors.Is(err, api.ErrUnresponsive) {
		err = m.checkExpiry(ctx, progress)
	}
	if err != nil {
		return f, leave, false, err
	}
	if managed && st.Version == "" { // up to 8edc737
		return f, leave, false, fmt.Errorf("%w (process %d), an older version: end it with Ctrl-C or roboconf down, then run this again", deployment.ErrHeld, st.Pid)
	}
	if m.looks && managedHere(m.reference()) {
		m.Target, m.Machines, m.Known = nil, "", true
	}
	if why := m.restartReason(f, st); managed && why != "" {
		progress(why)
		if err := deployment.StopManager(ctx, f); err != nil {
			return f, leave, false, err
		}
		managed = false
	}
	if managed {
		err := f.CheckOptions(m.Machines, m.Recipes)
		if err == nil {
			f, err = deployment.Join(ctx, f, m.Source)
		}
		if err == nil && m.Broker != "" {
			err = deployment.UseBroker(ctx, m.Root, f.Reference(), brokers.Choice(m.Broker), progress)
		}
		return f, leave, false, err
	}
	if attached {
		o, err := m.options(progress)
		if err != nil {
			return f, leave, false, err
		}
		f, leave, err = deployment.Serve(ctx, o)
		return f, leave, true, err
	}
	err = m.spawn(ctx, progress)
	f, _, managed = hostAt(m.Root).Managed(ctx, m.Domain, m.reference())
	switch {
	case managed && err != nil: // another command was faster
		if err = f.CheckOptions(m.Machines, m.Recipes); err == nil {
			f, err = deployment.Join(ctx, f, m.Source)
		}
		return f, leave, false, err
	case err == nil && !managed:
		err = errors.New("start the manager: it ended at once")
	}
	return f, leave, true, err
}

// restartReason returns why a manager that runs is replaced; "" if it stays.
func (m managing) restartReason(f deployment.Record, st api.Status) string {
	switch {
	case m.looks:
	case isOutdated(st):
		return "the manager is an older version: starting this one"
	case st.Background && deployment.Options{Target: m.Target}.Retargets(f):
		return "the target was changed: starting the manager again"
	}
	return ""
}

// isOutdated reports whether this program replaces a manager that runs.
func isOutdated(st api.Status) bool {
	return st.Background && deployment.Built().After(st.Built)
}

// checkExpiry refuses targets with which the manager would remove machines at once.
func (m managing) checkExpiry(ctx context.Context, progress func(string)) error {
	f, err := hostAt(m.Root).Find(m.reference())
	if err != nil || m.looks {
		return nil // it is not deployed, keeps its targets, or deployment.Open says what is wrong
	}
	notes, err := f.CheckExpiry(ctx, m.Target)
	for _, note := range notes {
		progress(note)
	}
	return err
}

// spawn lets a process in the background manage the deployment. It returns when that does.
func (m managing) spawn(ctx context.Context, progress func(string)) error {
	p, err := m.waiting, error(nil)
	if p == nil {
		p, err = startManager()
	}
	if err == nil {
		err = json.NewEncoder(p.in).Encode(m)
	}
	if err != nil {
		return fmt.Errorf("start the manager: %w", err)
	}
	defer p.release() // it outlives this command
	defer context.AfterFunc(ctx, func() { _ = p.cmd.Process.Signal(os.Interrupt) })()
	for lines := bufio.NewScanner(p.out); lines.Scan(); {
		var l opening
		switch err := json.Unmarshal(lines.Bytes(), &l); {
		case err != nil:
			return fmt.Errorf("start the manager: it says %q", lines.Text())
		case l.Ready:
			return nil
		case l.Error != "":
			return errors.New(l.Error)
		}
		progress(l.Text)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return fmt.Errorf("start the manager: %w", errManagerEnded)
}
