package agentd

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin/files"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/probe"
	"github.com/roboconf/workbench/runtime/probe/handler"
)

// probeRunner runs the checks of started instances (AU-4). Each run has its own goroutine, so a slow check delays no
// other. Only the goroutine of the task queue uses the fields.
type probeRunner struct {
	*taskQueue
	h       *effectHandler
	states  map[string]agent.Monitor // the last known state of each instance, by path
	monitor probe.Monitor
	funcs   map[uint64]handler.Func // the functions of the checks, by run ID
	timer   *time.Timer
}

// handleMonitor starts or stops the checks of an instance when its state changes.
func (p *probeRunner) handleMonitor(e agent.Monitor) {
	path := e.Place.Path
	before := p.states[path]
	if before == e {
		return
	}

	if p.states == nil {
		p.states = map[string]agent.Monitor{}
		p.monitor.Mask = func(text string) string { return process.Mask(text, p.h.textsToMask()) }
	}

	p.states[path] = e
	switch e.State {
	case lifecycle.DeployedStarted:
		p.reloadChecks(path)
	case lifecycle.NotDeployed:
		delete(p.states, path)
		p.setChecks(path, nil)
	default:
		p.monitor.Stop(path)
		p.pruneFuncs()
	}
}

// reloadChecks reads the checks of an instance again, if it is started.
func (p *probeRunner) reloadChecks(path string) {
	e := p.states[path]
	if e.State != lifecycle.DeployedStarted {
		return
	}

	checks, err := readChecks(files.Dir(p.h.cfg.Dir, e.Place.Installer, path), e.Component)
	if err != nil {
		p.h.cfg.Log.Warn("read the probes of an instance", "path", path, "error", err)
	}

	p.setChecks(path, checks)
}

// setChecks replaces the checks of an instance, and schedules those that are due.
func (p *probeRunner) setChecks(path string, checks []measure.Check) {
	list := make([]probe.Check, len(checks))
	for i, c := range checks {
		c.Source = strings.ReplaceAll(c.Source, measure.OwnAddress, p.h.cfg.Address)
		list[i] = probe.New(c, p.h.cfg.ProbeEvery)
	}

	p.monitor.Start(time.Now(), path, list)
	p.pruneFuncs()
	p.add(p.runDueChecks)
}

// pruneFuncs forgets the functions of checks that have stopped.
func (p *probeRunner) pruneFuncs() {
	maps.DeleteFunc(p.funcs, func(id uint64, _ handler.Func) bool { return !p.monitor.Runs(id) })
}

// runDueChecks runs the checks that are due, and sets the timer for the next ones.
func (p *probeRunner) runDueChecks(ctx context.Context) {
	now := time.Now()
	runs, next := p.monitor.Due(now)
	for _, r := range runs {
		f := p.funcs[r.ID]
		if f == nil {
			if p.funcs == nil {
				p.funcs = map[uint64]handler.Func{}
			}
			f = handler.New(r.Check, p.describeInstance(r.Instance))
			p.funcs[r.ID] = f
		}
		p.h.wg.Go(func() { p.runCheck(ctx, r, f) })
	}

	if p.timer != nil {
		p.timer.Stop()
	}
	if !next.IsZero() {
		p.timer = time.AfterFunc(next.Sub(now), func() { p.add(p.runDueChecks) })
	}
}

// describeInstance returns what a probe handler needs to know about the instance at path.
func (p *probeRunner) describeInstance(path string) handler.Instance {
	c := &p.h.cfg
	e := p.states[path]
	instance := handler.Instance{
		Path:      path,
		Component: e.Component,
		Dir:       files.Dir(c.Dir, e.Place.Installer, path),
		Environ:   c.Environ,
		RunAs:     c.RunAs[strings.ToLower(e.Place.Installer)],
		Deletable: []string{os.TempDir(), "/tmp", "/var/tmp"},
	}

	if c.DeleteAnywhere {
		instance.Deletable = []string{"/"}
	}

	return instance
}

// checkStopTimeout is how long an exiting agent waits for a running check.
const checkStopTimeout = 3 * time.Second

// runCheck runs a check within its time limit. A check that does not return in time blocks only itself, and its timeout
// is reported again for each run that it prevents.
func (p *probeRunner) runCheck(ctx context.Context, r probe.Run, f handler.Func) {
	limited, cancel := context.WithTimeout(ctx, r.Check.Timeout)
	defer cancel()

	report := func(measurements []probe.Measurement, err error) {
		if ctx.Err() == nil { // An error caused by the agent's exit says nothing about the instance.
			p.add(func(context.Context) { p.reportResult(r, measurements, err) })
		}
	}

	var measurements []probe.Measurement
	var err error
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		measurements, err = f(limited)
	}()

	select {
	case <-returned:
		if deadline, _ := limited.Deadline(); err != nil && !time.Now().Before(deadline) {
			err = probe.ErrTimeout
		}
		report(measurements, err)
	case <-limited.Done():
		report(nil, probe.ErrTimeout)
	}

	for ctx.Err() == nil {
		select {
		case <-returned:
			p.add(func(context.Context) { p.monitor.Returned(r.ID) })
			return
		case <-time.After(max(r.Check.Every, r.Check.Timeout)):
			report(nil, probe.ErrTimeout)
		case <-ctx.Done():
		}
	}

	select {
	case <-returned:
	case <-time.After(checkStopTimeout):
	}
}

// reportResult passes the result of a check to the monitor, and posts the resulting events to the agent.
func (p *probeRunner) reportResult(r probe.Run, measurements []probe.Measurement, err error) {
	result := p.monitor.Measured(time.Now(), r.ID, measurements, err)
	if result.Note != "" {
		level := slog.LevelDebug
		if result.Failed {
			level = slog.LevelWarn
		}
		p.h.cfg.Log.Log(context.Background(), level, "probe", "path", r.Instance, "result", result.Note)
		p.h.loop.Post(agent.ProbeNote{Path: r.Instance, Text: truncateText(result.Note), Failed: result.Failed})
	}

	if checkReport := result.Report; checkReport != nil {
		report := message.ProbeReport{
			Path:     r.Instance,
			Check:    checkReport.Check,
			Quantity: truncateText(r.Check.Quantity()),
			Value:    truncateText(checkReport.Value),
			Holds:    checkReport.Holds,
			Failure:  truncateText(checkReport.Failure),
			Every:    checkReport.Every,
		}

		if !r.Check.Gauge {
			report.Event = r.Check.Event
		}

		p.h.loop.Post(agent.Checked{Report: report})
	}

	if result.Raised {
		p.h.loop.Post(agent.Probed{
			Path:    r.Instance,
			Handler: r.Check.Handler,
			Event:   result.Event.Name,
			Once:    r.Check.OnChange,
			Info:    truncateText(result.Event.Info),
			Value:   truncateText(result.Event.Value),
		})
	}
}

// answerQuery reports what the checks of an instance have measured for an event.
func (p *probeRunner) answerQuery(e agent.ReadProbes) {
	r := p.monitor.Query(time.Now(), e.Query.Path, e.Query.Event, e.Query.Within)
	if !p.h.cfg.Probes {
		r.Reason = "its agent runs no checks"
	}

	reason := r.Reason.Mask(func(text string) string { return truncateText(process.Mask(text, p.h.textsToMask())) })
	p.h.loop.Post(agent.ProbesRead{ID: e.ID, Measured: r.Measured, Holds: r.Holds, Reason: reason})
}

// maxTextBytes limits the texts of an event, in bytes.
const maxTextBytes = 4 << 10

// truncateText returns a copy of the beginning of a text, in a form that messages accept. Because it is a copy, the
// whole text can be freed.
func truncateText(text string) string {
	text = strings.Clone(text[:min(len(text), maxTextBytes)])
	return strings.ReplaceAll(strings.ToValidUTF8(text, "\ufffd"), "\x00", "\ufffd")
}

// readChecks reads the checks for the instances of a component. It returns none if the file does not exist.
func readChecks(dir, component string) (list []measure.Check, err error) {
	text, err := os.ReadFile(filepath.Join(dir, component+message.ParsedProbes))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	if err == nil {
		err = json.Unmarshal(text, &list)
	}

	return list, err
}

// removeChecks deletes the checks in an instance's directory that are not listed in keep, because their probe file was
// deleted.
func removeChecks(dir string, keep []message.File) error {
	names, err := fs.Glob(os.DirFS(dir), "*"+message.ParsedProbes)
	for _, name := range names {
		if !slices.ContainsFunc(keep, func(f message.File) bool { return f.Name == name }) {
			err = errors.Join(err, os.Remove(filepath.Join(dir, name)))
		}
	}
	return err
}
