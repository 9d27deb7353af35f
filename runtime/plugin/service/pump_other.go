//go:build !linux

package service

import (
	"errors"

	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

func (v *service) connect(*process.Direct, program.Program) (func(), error) {
	return nil, errors.ErrUnsupported
}

func (v *service) readPipes() {}

func (p *pump) flush() {}
