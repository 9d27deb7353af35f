package server

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/daemon"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/managerd"
)

// environmentHeartbeat is the interval between two heartbeats of an agent in an environment. All managers of a
// deployment must use the same interval, because its agents keep the interval that they were given.
const environmentHeartbeat = 5 * time.Second

// launchConfig tells a manager process which deployment to manage, and with which settings.
type launchConfig struct {
	api.ManagerRequest
	Root, Source, Environment string
	Target                    map[string]string
}

func (l launchConfig) reference() string { return deployment.In(l.Source, l.Environment) }

// deploymentOptions returns the program's options, completed with the settings of this deployment.
func (l launchConfig) deploymentOptions(p Program, progress func(i18n.Text)) deployment.Options {
	o := p.Options
	o.Root = l.Root
	o.Source = l.Source
	o.Environment = l.Environment
	o.Target = l.Target
	o.Known = l.Known
	o.Domain = l.Domain
	o.Machines = l.Machines
	o.Recipes = l.Recipes
	o.Broker = brokers.Choice(l.Broker)
	o.Beat = l.Beat
	o.Grace = l.Grace
	o.Progress = progress
	o.Trust = deployment.TrustIn(l.Root)
	o.Trust.Environment = l.Environment
	o.Reports = managerd.Reports{Templates: l.Reports, Output: l.ReportsTo}

	if l.Environment != "" {
		o.Beat = environmentHeartbeat
	}

	return o
}

// startupMessage is a line that a background manager writes to the gateway while it starts. The last message has Ready
// or Error set.
type startupMessage struct {
	Text  i18n.Text  `json:"text,omitempty"` // a progress message
	Ready bool       `json:"ready,omitempty"`
	Error *api.Error `json:"error,omitempty"`
}

// writeStartupMessage writes a message as one line of JSON.
func writeStartupMessage(w io.Writer, line startupMessage) error {
	text, err := i18n.Marshal(line)
	if err != nil {
		return err
	}

	_, err = w.Write(append(text, '\n'))
	return err
}

// RunManager is the main function of a background manager. It reads from a gateway which deployment to manage, and
// returns when that deployment is removed or the manager is told to leave it.
func (p Program) RunManager(ctx context.Context, in io.Reader, w io.Writer) error {
	var l launchConfig
	if err := json.NewDecoder(in).Decode(&l); errors.Is(err, io.EOF) {
		return nil // the gateway did not need this process
	} else if err != nil {
		return i18n.Errorf("read what to manage: %w", err)
	}

	if err := l.leaveWorkingDir(); err != nil {
		return writeStartupMessage(w, startupMessage{Error: toAPIError(err)})
	}

	log, err := deployment.ManagerLog(l.Root, l.Domain, l.reference())
	if err != nil {
		return writeStartupMessage(w, startupMessage{Error: toAPIError(err)})
	}
	defer log.Close()

	_ = debug.SetCrashOutput(log, debug.CrashOptions{}) // only fails for a closed file
	o := l.deploymentOptions(p, func(text i18n.Text) { _ = writeStartupMessage(w, startupMessage{Text: text}) })
	o.Log = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))

	d, err := p.openDeployment(ctx, o, true)
	if err != nil {
		return writeStartupMessage(w, startupMessage{Error: toAPIError(err)})
	}

	// Nothing is written after this message, because the gateway closes its end of the pipe.
	if err := writeStartupMessage(w, startupMessage{Ready: true}); err != nil {
		o.Log.Warn("the command that started this manager has ended", "error", err)
	}

	return d.Manage(ctx)
}

// leaveWorkingDir makes l.Source absolute and changes the working directory, so that users can remove or unmount the
// folder in which they started the manager.
func (l *launchConfig) leaveWorkingDir() (err error) {
	if _, err := os.Stat(l.Source); err != nil && !filepath.IsAbs(l.Source) {
		return nil // deployment.Open rejects the folder, with the path that the user wrote
	}

	l.Source, err = filepath.Abs(l.Source)
	if err != nil {
		return err
	}

	return daemon.LeaveWorkingDir()
}

// Process is a background process that waits until a gateway tells it which deployment to manage.
type Process struct {
	cmd         *exec.Cmd
	in          io.WriteCloser
	out         io.ReadCloser
	releaseOnce sync.Once
}

// StartProcess starts a process that will manage a deployment later. Starting it in advance saves time, because
// launching the program is the slowest part of starting a manager.
func (p Program) StartProcess() (process *Process, err error) {
	daemon.HideInheritedFiles()
	// The command has no context, because the process outlives this command.
	process = &Process{cmd: exec.Command(p.Manage[0], p.Manage[1:]...)}
	process.cmd.SysProcAttr = backgroundProcAttr
	process.cmd.Env = append(os.Environ(), api.TokenVariable+"=") // an inherited token belongs to another manager

	process.in, err = process.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}

	process.out, err = process.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}

	return process, process.cmd.Start()
}

// Release closes the connection to the process. The process then exits if it does not manage a deployment.
func (p *Process) Release() {
	p.releaseOnce.Do(func() {
		_ = p.in.Close()                 // everything has been sent
		go func() { _ = p.cmd.Wait() }() // the process logs why it exits
	})
}

// startManaging tells the process which deployment to manage, and relays its progress. It returns when the manager is
// ready or has failed to start.
func (p *Process) startManaging(ctx context.Context, l launchConfig, progress func(i18n.Text)) error {
	defer p.Release()

	if err := json.NewEncoder(p.in).Encode(l); err != nil { // only a process that has exited closes its input
		return i18n.Errorf("start the manager: %w", api.ErrManagerEnded)
	}

	defer context.AfterFunc(ctx, func() { _ = p.cmd.Process.Signal(os.Interrupt) })()

	lines := bufio.NewScanner(p.out)
	lines.Buffer(nil, 1<<20) // an error may list many findings, each also as a value
	for lines.Scan() {
		var line startupMessage
		switch err := i18n.Unmarshal(lines.Bytes(), &line); {
		case err != nil:
			return i18n.Errorf("start the manager: it says %q", lines.Text())
		case line.Ready:
			return nil
		case line.Error != nil:
			return line.Error
		}

		progress(line.Text)
	}

	return cmp.Or(ctx.Err(), i18n.Errorf("start the manager: %w", api.ErrManagerEnded))
}
