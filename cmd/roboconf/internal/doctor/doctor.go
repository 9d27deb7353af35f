// Package doctor checks whether this host has what the workbench needs.
package doctor

import (
	"context"
	"errors"
	"os"
	"runtime"

	"github.com/charmbracelet/x/term"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/aptconfig"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/disk"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/internal/sys/online"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/tui/theme"
)

// Host gives the checks access to this host, or to a fake in tests.
type Host struct {
	// HasKit means that the user works from a kit, and so needs no mirror.
	HasKit bool

	getenv        func(string) string
	readAptConfig func(ctx context.Context, dir string) (*aptconfig.Config, error)
	connectEngine func(context.Context) (Engine, error) // connects to one
	freeSpace     func(dir string) (bytes uint64, known bool)
	isOnline      func(ctx context.Context, servers []string) bool
	terminalSize  func() (w, h int, terminal bool)

	programs linuxbin.Finder
}

// Engine is the part of a container engine that the checks use.
type Engine interface {
	Host() string
	Version() string
	Has(ctx context.Context, tag string) (bool, error)
	Processor(ctx context.Context) (string, error)
	TryAgent(ctx context.Context, deployment string, agent []string) (apart i18n.Text, err error)
	TryMirrors(ctx context.Context, image string) error
	TryRegistry(ctx context.Context, image string) error
	RemoveNetwork(ctx context.Context, deployment string) error
	Close() error
}

// Local returns the host of this program. out is checked for a terminal.
func Local(out any, programs linuxbin.Finder) Host {
	return Host{
		getenv:        os.Getenv,
		readAptConfig: aptconfig.FromHost,
		freeSpace:     disk.Free,
		isOnline:      online.Any,
		programs:      programs,
		connectEngine: func(ctx context.Context) (Engine, error) {
			return docker.Connect(ctx, docker.HostDiscovery(), "")
		},
		terminalSize: func() (int, int, bool) {
			f, ok := out.(*os.File)
			if !ok || !term.IsTerminal(f.Fd()) {
				return 0, 0, false
			}

			w, h, err := term.GetSize(f.Fd())
			return w, h, err == nil
		},
	}
}

// Check checks everything that the workbench uses. It removes the containers that it starts for that.
func Check(ctx context.Context, h Host) []api.Requirement {
	e, err := h.connectEngine(ctx)
	engine := container.CheckEngine(e, err)
	if err != nil {
		e = nil
	} else {
		defer e.Close()
	}

	if err := deployment.CheckSystem(runtime.GOOS); err != nil {
		e = nil
		engine.Problem = i18n.FromError(err)
		engine.Found = ""
		engine.Fix = i18n.Raw("wsl --install")
	}

	t := h.tryAgent(ctx, e)
	return []api.Requirement{
		h.checkTerminal(), engine, h.checkBroker(ctx, t), h.checkPackages(ctx, e), h.checkDisk(), t.requirement(),
	}
}

// checkTerminal checks the size and the character set of the terminal.
func (h Host) checkTerminal() api.Requirement {
	n := api.Requirement{Name: "terminal"}
	w, height, ok := h.terminalSize()
	switch {
	case !ok:
		n.Found = "this is not a terminal; commands work without one"
	case w < 60 || height < 15:
		n.Problem = i18n.Textf("the window is %d by %d; the workbench needs at least 60 by 15", w, height)
		n.Fix = "enlarge the window, or use a smaller font"
	case theme.Choose(h.getenv, true).Glyphs().H == theme.Basic().H:
		n.Problem = "it shows only ASCII characters, so borders and symbols are simplified"
		n.Fix = "set LANG to a UTF-8 locale such as C.UTF-8, and TERM to the type of your terminal"
	default:
		n.Found = i18n.Textf("%s, %d by %d", h.getenv("TERM"), w, height)
	}

	return n
}

// minDiskSpace is the minimum disk space for journals, logs and images of a lab.
const minDiskSpace = 1 << 30

// checkDisk checks whether deployments can be stored.
func (h Host) checkDisk() api.Requirement {
	n := api.Requirement{Name: "disk"}
	root, err := deployment.Root(h.getenv)
	if err == nil {
		err = os.MkdirAll(root, 0o700)
	}

	var probe *os.File
	if err == nil {
		probe, err = os.CreateTemp(root, ".doctor-*")
	}

	if err != nil {
		n.Problem = i18n.FromError(err)
		n.Fix = "set XDG_STATE_HOME to a writable folder"
		return n
	}

	_ = errors.Join(probe.Close(), os.Remove(probe.Name())) // it was writable
	bytes, known := h.freeSpace(root)
	switch {
	case !known:
		n.Found = i18n.Textf("%s is writable", root)
	case bytes < minDiskSpace:
		n.Problem = i18n.Textf("%d MiB free in %s", bytes>>20, root)
		n.Fix = "remove deployments with roboconf down, and images with roboconf image remove"
	default:
		n.Found = i18n.Textf("%d GiB free in %s", bytes>>30, root)
	}

	return n
}
