// Package doctor checks whether this host has what the workbench needs.
package doctor

import (
	"context"
	"debug/elf"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/charmbracelet/x/term"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/aptconfig"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/broker/rabbit"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/tui/theme"
)

// Host gives the checks access to this host, or to a fake in tests.
type Host struct {
	env    func(string) string
	self   func() (string, error)                // the path of this program
	engine func(context.Context) (Engine, error) // connects to one
	free   func(dir string) (bytes uint64, known bool)
	size   func() (w, h int, terminal bool)

	agentArg string
}

// Engine is the part of a container engine that the checks use.
type Engine interface {
	Host() string
	Version() string
	Has(ctx context.Context, tag string) (bool, error)
	Close() error
}

// Local returns the host of this program. out is checked for a terminal.
// agentArg starts this program as an agent.
func Local(out any, agentArg string) Host {
	return Host{
		env: os.Getenv, self: os.Executable, free: free, agentArg: agentArg,
		engine: func(ctx context.Context) (Engine, error) { return docker.Connect(ctx, docker.HostDiscovery(), "") },
		size: func() (int, int, bool) {
			f, ok := out.(*os.File)
			if !ok || !term.IsTerminal(f.Fd()) {
				return 0, 0, false
			}
			w, h, err := term.GetSize(f.Fd())
			return w, h, err == nil
		},
	}
}

// Check checks everything that the workbench uses. It changes nothing.
func Check(ctx context.Context, h Host) []api.Requirement {
	e, err := h.engine(ctx)
	needs := []api.Requirement{
		h.terminal(), container.CheckEngine(e, err), h.broker(ctx), h.packages(ctx, e, err == nil), h.disk(),
		h.agent(ctx),
	}
	if err == nil {
		_ = e.Close() // it was only queried
	}
	return needs
}

// terminal checks the size and the character set of the terminal.
func (h Host) terminal() api.Requirement {
	n := api.Requirement{Name: "terminal"}
	w, height, is := h.size()
	switch {
	case !is:
		n.Found = "this is not a terminal; commands do not need one"
	case w < 60 || height < 15:
		n.Problem, n.Fix = i18n.Textf("its size is %d by %d; the workbench needs 60 by 15", w, height),
			"enlarge the window, or use a smaller font"
	case theme.Choose(h.env, true).Glyphs().H == theme.Basic().H:
		n.Problem, n.Fix = "it shows only ASCII characters, so borders and symbols are simplified", "set LANG to a UTF-8 locale such as C.UTF-8, and TERM to the type of your terminal"
	default:
		n.Found = i18n.Textf("%s, %d by %d", h.env("TERM"), w, height)
	}
	return n
}

// broker checks whether the built-in broker can listen, and whether RabbitMQ is installed.
func (h Host) broker(ctx context.Context) api.Requirement {
	n := api.Requirement{Name: "broker", Found: "the built-in broker works"}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		n.Found, n.Problem, n.Fix = "", i18n.Textf("the built-in broker cannot listen: %s", err),
			"allow programs to listen on 127.0.0.1, or use another broker: roboconf up --broker"
		return n
	}
	_ = l.Close() // nobody connected
	if _, err := rabbit.Find(); err == nil {
		n.Found = "the built-in broker works; RabbitMQ is also installed: roboconf up --broker rabbitmq"
	}
	return n
}

// packages checks the sources of packages for containers: the base image, or the mirrors of this host.
func (h Host) packages(ctx context.Context, e Engine, answers bool) api.Requirement {
	n := api.Requirement{Name: "packages"}
	way, err := aptconfig.FromHost(ctx, "/")
	if err != nil {
		n.Problem, n.Fix = i18n.FromError(err), "fix the configuration of apt; apt-config dump shows the error"
		return n
	}
	base := docker.Base().Tag
	there := false
	if answers {
		there, _ = e.Has(ctx, base) // an error counts as missing
	}
	switch {
	case way.Release != "" && there:
		n.Found = i18n.Textf("from the mirrors of %s; the image %s exists", way.Release, base)
	case way.Release != "":
		n.Found = i18n.Textf("from the mirrors of %s; the first start builds images, or build them now with "+
			"roboconf image build", way.Release)
	case there:
		n.Found = i18n.Textf("the image %s exists", base)
	default:
		n.Problem, n.Fix = "this host has neither apt nor an image for machines", "load an image that was built on another host: roboconf image load"
	}
	return n
}

// minDiskSpace is the minimum disk space for journals, logs and images of a lab.
const minDiskSpace = 1 << 30

// disk checks whether deployments can be stored.
func (h Host) disk() api.Requirement {
	n := api.Requirement{Name: "disk"}
	root, err := deployment.Root(h.env)
	if err == nil {
		err = os.MkdirAll(root, 0o700)
	}
	var probe *os.File
	if err == nil {
		probe, err = os.CreateTemp(root, ".doctor-*")
	}
	if err != nil {
		n.Problem, n.Fix = i18n.FromError(err), "set XDG_STATE_HOME to a writable folder"
		return n
	}
	_ = errors.Join(probe.Close(), os.Remove(probe.Name())) // it was writable
	bytes, known := h.free(root)
	switch {
	case !known:
		n.Found = i18n.Textf("%s is writable", root)
	case bytes < minDiskSpace:
		n.Problem, n.Fix = i18n.Textf("%d MiB free in %s", bytes>>20, root),
			"remove deployments with roboconf down, and images with roboconf image remove"
	default:
		n.Found = i18n.Textf("%d GiB free in %s", bytes>>30, root)
	}
	return n
}

// agent checks whether this program can run as the agent in containers, which lack the libraries of this host.
func (h Host) agent(ctx context.Context) api.Requirement {
	n := api.Requirement{Name: "agent"}
	self, err := h.self()
	var said []byte
	if err == nil {
		said, err = exec.CommandContext(ctx, self, h.agentArg, "--version").Output()
	}
	if err != nil {
		n.Problem, n.Fix = i18n.Textf("this program cannot start itself: %s", err),
			"install roboconf in a folder where programs can be executed"
		return n
	}
	if why := containerProblem(self); why != "" {
		n.Problem, n.Fix = why, "build it for Linux with CGO_ENABLED=0 (make build); machines "+
			"that are processes do not need this"
		return n
	}
	n.Found = i18n.Textf("%s, version %s, runs in any container", filepath.Base(self), strings.TrimSpace(string(said)))
	return n
}

// containerProblem explains why a program cannot run in containers; "" if it can.
func containerProblem(program string) i18n.Text {
	f, err := elf.Open(program)
	if err != nil {
		return "it cannot run in containers, because it is not a Linux program"
	}
	defer f.Close()
	for _, p := range f.Progs {
		if p.Type == elf.PT_INTERP {
			return "it may not run in containers, because it needs libraries of this host"
		}
	}
	return ""
}
