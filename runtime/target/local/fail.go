package local

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// errNoProgram is returned when the program of the agent cannot be started.
var errNoProgram = i18n.Errorf("the agent's program cannot be run")

// resolveProgram returns the absolute path of the agent's program. A name without a slash is searched for in PATH.
func resolveProgram(name string) (string, error) {
	path, err := exec.LookPath(name)
	if err != nil {
		return "", i18n.Errorf("%w: %w", errNoProgram, err)
	}
	return filepath.Abs(path)
}

// isDiskFull reports whether err says that the disk or the quota of the account is full.
func isDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// classifyError converts a system error to a target.Error with its class (TG-114). It returns nil for nil.
func classifyError(op i18n.Text, s target.Spec, err error) error {
	if err == nil {
		return nil
	}

	if done := (*target.Error)(nil); errors.As(err, &done) {
		return err
	}

	e := &target.Error{Op: i18n.Key(op), Target: Name, Scope: s.Key.Scope, Err: err}
	if code := syscall.Errno(0); errors.As(err, &code) {
		e.Code = code.Error()
	}

	is := func(codes ...error) bool {
		for _, c := range codes {
			if errors.Is(err, c) {
				return true
			}
		}
		return false
	}

	switch {
	case is(errUnsupported):
		e.Class = target.Invalid
		e.Fix = "use another handler on this system"
	case is(errNoProgram) && !is(fs.ErrNotExist, exec.ErrNotFound):
		e.Class = target.Invalid
		e.Fix = "set the property agent to a program that this account may run"
	case is(errNoProgram):
		e.Class = target.NotFound
		e.Fix = "set the property agent to the program roboconf-agent"
	case is(context.DeadlineExceeded, context.Canceled, os.ErrDeadlineExceeded):
		e.Class = target.Timeout
		e.Retry = true
	case isDiskFull(err):
		e.Class = target.Quota
		e.Fix = "free some disk space, or set the property dir to another folder"
	case is(syscall.EMFILE, syscall.ENFILE, syscall.EAGAIN, syscall.ENOMEM):
		e.Class = target.Quota
		e.Retry = true
		e.Fix = "this host or account has reached its limit of processes, files or memory"
	case is(fs.ErrPermission, syscall.EROFS):
		e.Class = target.Credentials
		e.Fix = "give this account write access, or set the property dir to another folder"
	case is(errNotFolder, syscall.ENOTDIR, syscall.ENAMETOOLONG):
		e.Class = target.Invalid
		e.Fix = "set the property dir to a folder"
	case is(errGone):
		e.Class = target.Conflict
		e.Retry = true
	case is(syscall.EIO, syscall.EBUSY, syscall.ESTALE):
		e.Class = target.Unavailable
		e.Retry = true
	}

	return e
}
