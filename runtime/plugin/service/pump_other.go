//go:build !linux

package service

import (
	"errors"

	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

func (svc *service) connectStreams(*process.Direct, program.Program) (func(), error) {
	return nil, errors.ErrUnsupported
}

func (svc *service) pumpPipes() {}

func (p *pump) flush() {}
