//go:build !linux

package process

import (
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/internal/sys/procmark"
)

var errNoImages = errors.New("only Linux runs the programs of images")

// Spawn returns an error, because it needs Linux.
func (Direct) Spawn(procmark.Mark, func(ID) error) (*Daemon, error) { return nil, errNoImages }

// Check returns an error, because it needs Linux.
func (Direct) Check(context.Context, time.Duration) error { return errNoImages }

// SendStop returns an error, because it needs Linux.
func SendStop(int, string) error { return errNoImages }

// FirstID returns an invalid ID, because containers run Linux.
func FirstID(procmark.Mark) ID { return ID{} }
