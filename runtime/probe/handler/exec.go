package handler

import (
	"context"
	"errors"
	"os/exec"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/probe"
)

// killAfter is the time between SIGTERM and SIGKILL for a program that exceeds its time limit.
const killAfter = time.Second

// newExecCheck returns a Func that runs a command line with sh in the directory of the instance. It measures the exit
// code, or the standard output.
func newExecCheck(c *probe.Check, instance *Instance) Func {
	environ := append([]string{}, instance.Environ...)
	meta := model.MetaVariables(instance.Path, instance.Component)
	for i := 0; i < len(meta); i += 2 {
		environ = append(environ, meta[i]+"="+meta[i+1])
	}

	return func(ctx context.Context) ([]probe.Measurement, error) {
		shell, err := exec.LookPath("sh")
		if err != nil {
			return nil, err
		}

		var out, complaint strings.Builder
		r := process.Run(ctx, process.Command{
			Path:  shell,
			Args:  []string{"-c", c.Source},
			Dir:   instance.Dir,
			Env:   environ,
			RunAs: instance.RunAs,
			Grace: killAfter,
			Drain: killAfter,
			Output: func(l plugin.Line) {
				if l.Stream == "out" {
					out.WriteString(l.Text + "\n")
				} else {
					complaint.WriteString(l.Text + "\n")
				}
			},
		})
		if r.ExitCode == 0 && r.Error != "" {
			return nil, errors.New(r.Error)
		}

		text := strings.TrimSpace(out.String())

		if c.Name == "output" {
			if r.ExitCode != 0 && (text == "" || !c.ComparesText()) {
				return nil, errors.New(strings.TrimSuffix(r.Error+": "+strings.TrimSpace(complaint.String()), ": "))
			}
			return singleResult(probe.Text("", text), text)
		}

		return singleResult(probe.Number("", float64(r.ExitCode)), text)
	}
}
