package process

import (
	"context"
	"errors"
	"os"

	"github.com/roboconf/workbench/internal/sys/procmark"
	"github.com/roboconf/workbench/runtime/plugin"
)

var errNoDaemons = errors.New("Windows has no services of recipes; use scripts instead of run")

// Spawn returns an error, because Windows has no daemons. So the other functions of this file find no process.
func Spawn(Command, *os.File, procmark.Mark, func(ID) error) (*Daemon, error) {
	return nil, errNoDaemons
}

// SpawnHelper returns an error.
func SpawnHelper(_, _ []string) (*Daemon, error) { return nil, errNoDaemons }

// OwnID returns an invalid ID.
func OwnID() ID { return ID{} }

// Signal returns an error.
func Signal(int, string) error { return errNoDaemons }

// Busy returns false.
func Busy(int) bool { return false }

// Name returns "".
func Name(int) string { return "" }

// Expects returns true.
func Expects(int, string) bool { return true }

// Alive returns false.
func (ID) Alive() bool { return false }

// Kill returns false.
func (ID) Kill() bool { return false }

// Members returns nothing.
func (ID) Members() []int { return nil }

// Main returns the leader and no workers.
func (id ID) Main(string) (pid int, workers []int) { return id.PID, nil }

func (ID) terminate(string) bool                     { return false }
func (ID) waitForExit(context.Context) plugin.Result { return unknownStatus }
