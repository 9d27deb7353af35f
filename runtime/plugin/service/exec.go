package service

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/sys/confine"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/balancer"
	"github.com/roboconf/workbench/runtime/plugin/environ"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/plugin/settings"
)

// ExecContext describes the environment that a command of roboconf exec gets from an instance, and the address at which
// roboconf forward reaches the instance.
type ExecContext struct {
	Dir           string
	Args          []string         // the arguments of the service
	Env           []string         `json:"-"` // not in JSON, because it need not be UTF-8
	Account       *program.Account // nil for the account of the agent
	Restrictions  confine.Restrictions
	Recipe        string // the folder of the recipe
	Setup, Client string // the values of the keys exec.setup and exec.client
	// Secrets are the secret values among the variables, which the log of a scheduled task must not show.
	Secrets []string

	// Files and Localhost are those of an image, see program.Program. A one-off container needs its own.
	Files     []program.File
	Localhost map[uint16]string
	// Pools are the addresses of the replicas that the instance imports. A one-off container serves them itself.
	Pools []balancer.Pool

	Address string // the address of the machine
	Port    uint16 // 0 if none is known
	URL     string
}

// ExecContext returns what the service of an instance would get if it started now. The instance needs no service.
func (s *Supervisor) ExecContext(c *plugin.Call) (ExecContext, error) {
	spec, err := s.buildSpec(c)
	if err != nil {
		return ExecContext{}, err
	}

	execCtx := ExecContext{
		Dir:     spec.Dir,
		Args:    spec.Args,
		Env:     spec.Env,
		Recipe:  c.Dir,
		Address: s.options.Address,
		Secrets: secretsIn(spec.Env, c.Secrets),
		Port:    exportedPort(&c.View),
		Setup:   settings.Value(c.Dir, "exec.setup"),
		Client:  settings.Value(c.Dir, "exec.client"),
	}

	for _, e := range environ.Locals(c.View.Component, c.View.Exports) {
		if _, local := model.SplitName(e.Name); local == "url" {
			execCtx.URL = e.Value.Text
		}
	}

	if spec.image != nil {
		err = spec.image.completeExecContext(&execCtx)
		return execCtx, err
	}

	uid, gid, err := process.Owner(spec.RunAs)
	if uid >= 0 {
		// An account from a directory service gets only its own group.
		known, _ := program.LookUp(os.DirFS("/"), spec.RunAs)
		execCtx.Account = &program.Account{UID: uint32(uid), GID: uint32(gid), Groups: known.Groups}
	}

	return execCtx, err
}

// completeExecContext adds the account, the arguments, the client and the port of an image to an ExecContext. It also
// creates the working folder and the files of the program if they are missing, as before the first start.
func (i *image) completeExecContext(execCtx *ExecContext) error {
	execCtx.Account = &program.Account{UID: i.direct.UID, GID: i.direct.GID, Groups: i.direct.Groups}
	execCtx.Args = i.Args
	execCtx.Restrictions = i.Restrictions

	inPath := func(name string) bool {
		_, err := program.LookPath(name, execCtx.Dir, execCtx.Env)
		return err == nil
	}

	execCtx.Client = cmp.Or(execCtx.Client, defaultClientCommand(i.Args, execCtx.Env, inPath))

	switch {
	case execCtx.Port != 0:
	case i.Web != nil:
		execCtx.Port = i.Web.Port
	case len(i.Ports) > 0:
		execCtx.Port = i.Ports[0]
	}

	execCtx.Files = slices.Clone(i.Files)
	execCtx.Localhost = i.Localhost

	i.Files = slices.DeleteFunc(i.Files, func(f program.File) bool {
		_, err := os.Stat(f.Path)
		return err == nil
	})

	return errors.Join(os.MkdirAll(execCtx.Dir, 0o755), i.writeFiles())
}

// CreateFiles creates the working folder and the files of an image, in a container that has no agent.
func (c ExecContext) CreateFiles() error {
	i := image{Program: program.Program{Files: c.Files}}

	return errors.Join(os.MkdirAll(c.Dir, 0o755), i.writeFiles())
}

// secretsIn returns the secrets that occur in some variables. It leaves out the others, such as those of the agent.
func secretsIn(env, secrets []string) []string {
	all := strings.Join(env, "\x00")
	return slices.DeleteFunc(slices.Clone(secrets), func(secret string) bool { return !strings.Contains(all, secret) })
}
