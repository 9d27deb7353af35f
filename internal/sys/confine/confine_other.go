//go:build !linux

package confine

import "errors"

// Do calls start if there are no restrictions, because only Linux can enforce them.
func (r Restrictions) Do(start func() error) error {
	if r != (Restrictions{}) {
		return errors.ErrUnsupported
	}
	return start()
}

// CanSetGroups reports whether root may set its supplementary groups, which it always may here.
func CanSetGroups() bool { return true }
