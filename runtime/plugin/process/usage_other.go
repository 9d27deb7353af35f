//go:build !linux

package process

// Usage returns known as false, because measuring needs Linux.
func (ID) Usage() (u Usage, known bool) { return u, false }
