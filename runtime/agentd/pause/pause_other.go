//go:build !linux

package pause

import (
	"context"
	"errors"
)

// Container needs Linux.
func Container(context.Context) (*Paused, error) { return nil, errors.ErrUnsupported }

// ResumeContainer needs Linux.
func ResumeContainer() error { return errors.ErrUnsupported }

// Resume has nothing to continue on this system.
func (p *Paused) Resume() error {
	p.stopped = nil
	return nil
}

// Sync needs Linux.
func Sync(string) error { return errors.ErrUnsupported }
