//go:build !linux && !darwin

package session

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/runtime/plugin/service"
)

func detach() {}

func (*helper) runCommand(context.Context, service.ExecContext, string, []string) (int, error) {
	return 0, errors.ErrUnsupported
}
