package deployment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/runtime/target"
)

// Shell runs a program on the machine of an instance: by default the shell of the machine. It needs no manager. It returns the exit code of
// the program.
func Shell(ctx context.Context, f Record, path string, t docker.Terminal, command ...string) (exit int, err error) {
	here := f.infrastructure(nil)
	defer here.close()
	m, err := machineOf(ctx, f, here, path)
	if err != nil {
		return 0, err
	}
	if len(command) == 0 {
		command = []string{"sh", "-c", "exec $(command -v bash || echo sh) -l"}
	}
	return here.shell(ctx, m, t, command)
}

// machineOf returns the nearest machine on which an instance runs.
func machineOf(ctx context.Context, f Record, here infrastructure, path string) (existing, error) {
	all, err := f.existing(ctx, here) // a host that does not answer matters only if no other one has the machine
	var scopes []string
	all = slices.DeleteFunc(all, func(m existing) bool {
		if m.Key.App != f.Name {
			return true
		}
		scopes = append(scopes, m.Key.Scope)
		return m.Key.Scope != path && !strings.HasPrefix(path, m.Key.Scope+"/")
	})
	if len(all) == 0 && err != nil {
		return existing{}, err
	}
	if len(all) == 0 {
		slices.Sort(scopes)
		known := "roboconf up makes them"
		if scopes != nil {
			known = "there are " + strings.Join(slices.Compact(scopes), ", ")
		}
		return existing{}, fmt.Errorf("find the machine of %s: %s has none; %s", path, f.Name, known)
	}
	return slices.MaxFunc(all, func(x, y existing) int {
		return cmp.Or(len(x.Key.Scope)-len(y.Key.Scope), x.Key.Gen-y.Key.Gen)
	}), nil
}

func (y *containerHost) shell(ctx context.Context, m existing, t docker.Terminal, command []string) (int, error) {
	return y.machines.Shell(ctx, target.Spec{Key: m.Key, ID: m.ID}, t, command...)
}

// shell runs a program on this host, in the folder of the machine.
func (h *localHost) shell(ctx context.Context, m existing, t docker.Terminal, command []string) (int, error) {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir = h.machines().Dir(target.Spec{Key: m.Key, Properties: map[string]string{"dir": h.dir}})
	cmd.Env = append(os.Environ(), "ROBOCONF_MACHINE_ADDRESS="+m.Address)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = t.In, t.Out, t.Err
	err := cmd.Run()
	if ended := (*exec.ExitError)(nil); errors.As(err, &ended) {
		return ended.ExitCode(), nil
	}
	if err != nil {
		err = fmt.Errorf("open a shell on %s: %w", m.Key.Scope, err)
	}
	return 0, err
}
