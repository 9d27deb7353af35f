//go:build !linux

package process

import (
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/internal/sys/procmark"
)

var errNoImages = errors.New("only Linux runs the programs of images")

// Spawn fails.
func (Direct) Spawn(procmark.Mark, func(ID) error) (*Daemon, error) { return nil, errNoImages }

// Check fails.
func (Direct) Check(context.Context, time.Duration) error { return errNoImages }

// SendStop fails.
func SendStop(int, string) error { return errNoImages }
