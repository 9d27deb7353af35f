package deployment

import (
	"sync"
	"sync/atomic"
)

// pendingTask tracks work that is requested until it has succeeded once. At most one goroutine does the work at a time.
// The zero value has no request.
type pendingTask struct {
	running     sync.Mutex
	isRequested atomic.Bool
}

// request asks for the work to be done. It does not wait for work that is in progress.
func (t *pendingTask) request() { t.isRequested.Store(true) }

// cancel waits for work that is in progress, then drops the request.
func (t *pendingTask) cancel() {
	t.running.Lock()
	defer t.running.Unlock()

	t.isRequested.Store(false)
}

// runIfRequested calls work if there is a request. After an error, the request remains.
func (t *pendingTask) runIfRequested(work func() error) error {
	t.running.Lock()
	defer t.running.Unlock()

	if !t.isRequested.Swap(false) {
		return nil
	}

	err := work()
	if err != nil {
		t.request()
	}

	return err
}
