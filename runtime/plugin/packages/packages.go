// Package packages installs the Debian packages of a recipe or a machine.
package packages

import (
	"bufio"
	"context"
	_ "embed"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

// System is the operating system on which packages are installed.
type System struct {
	// Shared means that the system does not belong to the agent alone, so nothing is installed.
	Shared bool
	// Root is the folder that stands for "/" in a test, with its own apt-get in the PATH of the call.
	Root string
}

//go:embed install.sh
var installScript string

// Install installs the missing packages among those that the policy of the instance lists.
func (s System) Install(ctx context.Context, c *plugin.Call) plugin.Result {
	wanted := strings.Fields(c.View.Policy.Packages)
	if len(wanted) == 0 {
		return plugin.Result{}
	}

	missing, err := s.findMissing(wanted)
	names := strings.Join(missing, " ")
	switch {
	case errors.Is(err, fs.ErrNotExist) && s.Shared:
		c.Print("this host has no Debian packages; it must have the programs of: " + names)
		return plugin.Result{}
	case errors.Is(err, fs.ErrNotExist):
		err = i18n.Errorf("this system has no apt; use Debian or Ubuntu, or install them in a deploy script instead")
	case err != nil:
	case len(missing) == 0:
		return plugin.Result{}
	case s.Shared:
		return plugin.Fail(i18n.Textf("this host lacks packages, and nothing is installed on it for a machine; "+
			"use containers, or run: sudo apt-get install %s", names))
	case os.Getuid() != 0 && s.Root == "":
		err = i18n.Errorf(i18n.Textf("only root can do that; give its account sudo (embedded.sudo.password, "+
			"if that asks for one), or run there: sudo apt-get install %s", names))
	default:
		err = s.runAptGet(ctx, c, missing)
	}

	if err != nil {
		return plugin.Fail(i18n.Textf("install the packages %s: %v", names, err))
	}

	return plugin.Result{}
}

// InstallForMachine installs the wanted packages that a machine lacks. Where that is impossible it only warns, because
// the system may have the programs from another source.
func (s System) InstallForMachine(ctx context.Context, c *plugin.Call, wanted []string) error {
	missing, err := s.findMissing(wanted)
	names := strings.Join(missing, " ")
	switch {
	case errors.Is(err, fs.ErrNotExist):
		c.Warning("this system has no apt; it must have the programs of: " + names)
		return nil
	case err != nil:
	case len(missing) == 0:
	case s.Shared, os.Getuid() != 0 && s.Root == "":
		c.Warning("the agent may not install packages; run there: sudo apt-get install " + names)
	default:
		err = s.runAptGet(ctx, c, missing)
	}

	if err != nil {
		return i18n.Errorf("install the packages of the machine, %s: %w", names, err)
	}

	return nil
}

// runAptGet installs packages with apt-get.
func (s System) runAptGet(ctx context.Context, c *plugin.Call, names []string) (err error) {
	c.Print("installing " + strings.Join(names, " "))

	cmd := process.Of(c)
	cmd.Path, err = exec.LookPath("sh")
	if err != nil {
		return err
	}

	cmd.Args = append([]string{"-c", installScript, "packages", s.Root}, names...)
	cmd.RunAs = ""

	if r := process.Run(ctx, cmd); r.Failed() {
		return i18n.Errorf("apt-get: %s", r.Reason())
	}

	return nil
}

// findMissing returns the wanted packages that are neither installed nor provided by an installed package. If the
// status file of dpkg cannot be opened, it returns all of them with the error.
func (s System) findMissing(wanted []string) ([]string, error) {
	f, err := os.Open(s.Root + "/var/lib/dpkg/status")
	if err != nil {
		return wanted, err
	}
	defer f.Close()

	return missingFromStatus(f, wanted)
}

// missingFromStatus returns the wanted packages that the status file of dpkg lists neither as installed nor as
// provided. It relies on Package and Status coming first in each entry (deb-control(5), dpkg(1)).
func missingFromStatus(status io.Reader, wanted []string) ([]string, error) {
	missing := slices.Clone(wanted)
	name := ""
	installed := false
	found := func(name string) { missing = slices.DeleteFunc(missing, func(p string) bool { return p == name }) }

	lines := bufio.NewScanner(status)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() && len(missing) > 0 {
		switch key, value, _ := strings.Cut(lines.Text(), ": "); {
		case key == "Package":
			name = value
			installed = false
		case key == "Status" && strings.HasSuffix(value, " installed"):
			installed = true
			found(name)
		case key == "Provides" && installed:
			for provided := range strings.SplitSeq(value, ", ") {
				provided, _, _ = strings.Cut(provided, " ")
				found(provided)
			}
		}
	}

	return missing, lines.Err()
}
