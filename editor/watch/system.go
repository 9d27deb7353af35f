package watch

import (
	"errors"
	"path/filepath"
	"sync"

	"github.com/fsnotify/fsnotify"
)

// notifier implements systemWatcher with fsnotify.
type notifier struct {
	fs     *fsnotify.Watcher
	budget *descriptorBudget
	wake   chan struct{}
	done   sync.WaitGroup

	mu   sync.Mutex
	kind Kind
	path string
	lost bool
}

// openSystem returns a notifier that reports the events for which classify does not return Nothing.
func openSystem(classify func(fsnotify.Event) Kind) (systemWatcher, error) {
	w, err := fsnotify.NewWatcher()
	if err != nil {
		return nil, err
	}

	n := &notifier{fs: w, budget: newDescriptorBudget(), wake: make(chan struct{}, 1)}
	n.done.Go(func() { n.drainEvents(classify) })
	return n, nil
}

func (n *notifier) add(dir string) error {
	if err := n.budget.reserve(dir); err != nil {
		n.remove(dir)
		return err
	}
	return n.fs.Add(dir)
}

func (n *notifier) remove(dir string) {
	n.budget.release(dir)
	_ = n.fs.Remove(dir) // it may not be watched
}

func (n *notifier) ready() <-chan struct{} { return n.wake }

func (n *notifier) takeEvents() (Kind, string, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	k := n.kind
	n.kind = Nothing
	return k, n.path, n.lost
}

func (n *notifier) close() {
	_ = n.fs.Close() // stops drainEvents
	n.done.Wait()
}

// drainEvents reads events as fast as they arrive, because the queue of the system would overflow.
func (n *notifier) drainEvents(classify func(fsnotify.Event) Kind) {
	for {
		select {
		case e, ok := <-n.fs.Events:
			if !ok {
				n.recordEvent(Moved, "", true)
				return
			}

			if k := classify(e); k != Nothing {
				n.recordEvent(k, e.Name, false)
			}

		case err, ok := <-n.fs.Errors:
			if !ok {
				n.recordEvent(Moved, "", true)
				return
			}
			n.recordEvent(Moved, "", !errors.Is(err, fsnotify.ErrEventOverflow))
		}
	}
}

// recordEvent combines an event with the events that were not taken yet, and wakes up the reader.
func (n *notifier) recordEvent(k Kind, path string, lost bool) {
	n.mu.Lock()
	n.kind = max(n.kind, k)
	n.path = path
	n.lost = n.lost || lost
	n.mu.Unlock()

	select {
	case n.wake <- struct{}{}:
	default: // a notification is already pending
	}
}

// classifyEvent returns the kind of an event. It returns Nothing for changed permissions and for hidden files, such as
// the backups of editors.
func classifyEvent(e fsnotify.Event) Kind {
	name := filepath.Base(e.Name)
	switch {
	case isHidden(name):
		return Nothing
	case e.Op&(fsnotify.Create|fsnotify.Rename|fsnotify.Remove) != 0:
		return Moved
	case e.Op&fsnotify.Write != 0:
		return Touched
	}

	return Nothing
}
