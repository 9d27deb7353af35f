//go:build !linux

package handler

import (
	"errors"

	"github.com/roboconf/workbench/runtime/probe"
)

var errNeedsLinux = errors.New("this handler needs a machine with Linux")

func newProcessCheck(*probe.Check, *Instance) Func { return alwaysFail(errNeedsLinux) }
func newSystemCheck(*probe.Check, *Instance) Func  { return alwaysFail(errNeedsLinux) }
