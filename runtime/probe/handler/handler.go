// Package handler measures what probes check: files, addresses, containers, programs, the machine.
package handler

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strconv"

	"github.com/roboconf/workbench/runtime/probe"
)

// Instance is the instance that a check is about.
type Instance struct {
	Path, Component string
	Dir             string   // its directory, in which relative paths begin
	Environ         []string // the environment of the programs that are run, as "KEY=value"
	RunAs           string   // the user that runs them; "" for the user of this process
	Deletable       []string // the folders in which checks may delete files, besides Dir
	Direct          bool     // requests use no proxy and follow no redirection
}

// absPath returns the absolute path of a file.
func (instance *Instance) absPath(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(instance.Dir, name)
}

// Func measures once. It returns soon after the context ends. Calls are sequential. A result without measurements means
// that there is nothing to compare yet.
type Func func(ctx context.Context) ([]probe.Measurement, error)

// New returns the function for a check. Functions share no state.
func New(c probe.Check, instance Instance) Func {
	create := map[string]func(*probe.Check, *Instance) Func{
		"docker":     newDockerCheck,
		"exec":       newExecCheck,
		"file":       newFileCheck,
		"log":        newLogCheck,
		"nagios":     newNagiosCheck,
		"process":    newProcessCheck,
		"prometheus": newPrometheusCheck,
		"rest":       newRESTCheck,
		"system":     newSystemCheck,
		"tcp":        newTCPCheck,
	}[c.Handler]
	if create == nil {
		return alwaysFail(fmt.Errorf("agents have no handler %s", c.Handler))
	}

	return create(&c, &instance)
}

// alwaysFail returns a Func for a check that can never be made.
func alwaysFail(err error) Func {
	return func(context.Context) ([]probe.Measurement, error) { return nil, err }
}

// singleResult returns a result that consists of one measurement with an info text.
func singleResult(m probe.Measurement, info string) ([]probe.Measurement, error) {
	m.Info = info
	return []probe.Measurement{m}, nil
}

// boolMeasurement returns 1 for true and 0 for false.
func boolMeasurement(b bool) probe.Measurement {
	if b {
		return probe.Number("", 1)
	}
	return probe.Number("", 0)
}

// roundedMeasurement returns a computed number with six significant digits.
func roundedMeasurement(n float64) probe.Measurement {
	n, _ = strconv.ParseFloat(strconv.FormatFloat(n, 'g', 6, 64), 64)
	return probe.Number("", n)
}

// withoutLocalPort removes the local port from a network error. The port differs each time, so the same failure would
// look new.
func withoutLocalPort(err error) error {
	var op *net.OpError
	if errors.As(err, &op) {
		op.Source = nil
	}
	return err
}
