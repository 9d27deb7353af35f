package model

import (
	"sync"
	"sync/atomic"
)

// lazy is a value that is computed on first use. Graphs for which the value is the same share it.
type lazy[T any] struct {
	once    sync.Once
	compute func() T
	value   T
	ready   atomic.Bool
}

func newLazy[T any](compute func() T) *lazy[T] { return &lazy[T]{compute: compute} }

func (l *lazy[T]) get() T {
	l.once.Do(func() {
		l.value = l.compute()
		l.compute = nil // release what the function refers to, which may include an earlier graph
		l.ready.Store(true)
	})
	return l.value
}

// getIfComputed returns the value if it was computed already.
func (l *lazy[T]) getIfComputed() (value T, ok bool) {
	if !l.ready.Load() {
		return value, false
	}
	return l.value, true
}
