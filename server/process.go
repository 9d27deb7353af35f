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

// hostBeat is the interval between two heartbeats of an agent in an environment. All managers of a deployment need the
// same, because its agents keep it.
const hostBeat = 5 * time.Second

// launch describes a deployment to the process that manages it.
type launch struct {
	api.ManagerRequest
	Root, Source, Environment string
	Target                    map[string]string
}

func (l launch) reference() string { return deployment.In(l.Source, l.Environment) }

// options returns those of a program, with the deployment.
func (l launch) options(p Program, progress func(i18n.Text)) deployment.Options {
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
		o.Beat = hostBeat
	}

	return o
}

// opening is a line of a process in the background, until it manages the deployment.
type opening struct {
	Text  i18n.Text  `json:"text,omitempty"` // progress
	Ready bool       `json:"ready,omitempty"`
	Error *api.Error `json:"error,omitempty"`
}

func writeOpening(w io.Writer, line opening) error {
	text, err := i18n.Marshal(line)
	if err != nil {
		return err
	}

	_, err = w.Write(append(text, '\n'))
	return err
}

// RunManager is the main function of a manager in the background. It reads from a gateway which deployment it manages,
// and returns when that is removed or left.
func (p Program) RunManager(ctx context.Context, in io.Reader, w io.Writer) error {
	var l launch
	if err := json.NewDecoder(in).Decode(&l); errors.Is(err, io.EOF) {
		return nil // it is not needed
	} else if err != nil {
		return i18n.Errorf("read what to manage: %w", err)
	}

	if err := l.leaveWorkingDir(); err != nil {
		return writeOpening(w, opening{Error: errorOf(err)})
	}

	log, err := deployment.ManagerLog(l.Root, l.Domain, l.reference())
	if err != nil {
		return writeOpening(w, opening{Error: errorOf(err)})
	}
	defer log.Close()

	_ = debug.SetCrashOutput(log, debug.CrashOptions{}) // it only fails for a file that is closed
	o := l.options(p, func(text i18n.Text) { _ = writeOpening(w, opening{Text: text}) })
	o.Log = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))

	d, err := p.open(ctx, o, true)
	if err != nil {
		return writeOpening(w, opening{Error: errorOf(err)})
	}

	if err := writeOpening(w, opening{Ready: true}); err != nil { // nothing is written after that: the other end closes
		o.Log.Warn("the command that started this manager has ended", "error", err)
	}

	return d.Manage(ctx)
}

// leaveWorkingDir lets users remove or unmount the folder in which they started the manager.
func (l *launch) leaveWorkingDir() (err error) {
	if _, err := os.Stat(l.Source); err != nil && !filepath.IsAbs(l.Source) {
		return nil // deployment.Open refuses the folder, as the user wrote it
	}

	l.Source, err = filepath.Abs(l.Source)
	if err != nil {
		return err
	}

	return daemon.LeaveWorkingDir()
}

// Process waits until a gateway tells it which deployment to manage.
type Process struct {
	cmd      *exec.Cmd
	in       io.WriteCloser
	out      io.ReadCloser
	released sync.Once
}

// StartProcess starts a process that manages a deployment later. The start of the program is most of the time that a
// manager needs.
func (p Program) StartProcess() (process *Process, err error) {
	daemon.HideInheritedFiles()
	process = &Process{cmd: exec.Command(p.Manage[0], p.Manage[1:]...)} // no context: it outlives this command
	process.cmd.SysProcAttr = background
	process.cmd.Env = append(os.Environ(), api.TokenVariable+"=") // it is that of another manager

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

// Release closes the connection to the process. One that manages nothing ends.
func (p *Process) Release() {
	p.released.Do(func() {
		_ = p.in.Close()                 // it was told everything
		go func() { _ = p.cmd.Wait() }() // how it ends is in its log
	})
}

// manage lets the process manage a deployment. It returns when that does.
func (p *Process) manage(ctx context.Context, l launch, progress func(i18n.Text)) error {
	defer p.Release()

	if err := json.NewEncoder(p.in).Encode(l); err != nil { // only a process that has ended closes its input
		return i18n.Errorf("start the manager: %w", api.ErrManagerEnded)
	}

	defer context.AfterFunc(ctx, func() { _ = p.cmd.Process.Signal(os.Interrupt) })()

	lines := bufio.NewScanner(p.out)
	lines.Buffer(nil, 1<<20) // an error may list many findings, each also as a value
	for lines.Scan() {
		var line opening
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
