package journal

import (
	"errors"
	"fmt"
	"os"
	"time"
)

// writeLoop writes the pending records until the journal closes. It runs on the goroutine that owns the file.
func (l *Log) writeLoop() {
	defer close(l.done)
	for l.waitForWork() {
		l.flush()
	}
	l.flush()
}

// waitForWork waits until there is something to write. It returns false when the journal closes.
func (l *Log) waitForWork() bool {
	select {
	case <-l.stop:
		return false
	case <-l.wake:
		return true
	case <-l.wakeSoon:
	}

	timer := time.NewTimer(l.opts.Lazy)
	defer timer.Stop()

	select {
	case <-l.stop:
		return false
	case <-l.wake:
	case <-timer.C:
	}

	return true
}

// flush writes the pending records. It retries until it succeeds or the journal closes.
func (l *Log) flush() {
	l.mu.Lock()
	chunks := l.pending
	urgent := l.urgent
	batch := l.batch
	bytes := l.pendingBytes

	l.pending = nil
	l.urgent = false
	l.batch++
	l.mu.Unlock()

	if len(chunks) == 0 && !urgent {
		return
	}

	safe := l.writeWithRetry(chunks, urgent)

	l.mu.Lock()
	l.pendingBytes -= bytes

	if len(chunks) == 1 && l.spare == nil && cap(chunks[0].data) <= 4<<20 {
		l.spare = chunks[0].data
	}

	close(l.flushed)
	l.flushed = make(chan struct{})

	if safe {
		l.synced.Store(batch)
	}
	l.mu.Unlock()

	if safe && l.opts.Synced != nil {
		l.opts.Synced(batch)
	}
}

// writeWithRetry writes chunks, and retries until it succeeds or the journal closes. It reports problems to
// Options.Trouble. It returns true if the chunks were urgent and are now synced to disk.
func (l *Log) writeWithRetry(chunks []chunk, urgent bool) bool {
	w := &writeProgress{remaining: chunks, base: l.size}
	for told := false; ; told = true {
		err := l.writeChunks(w)
		if err == nil && (urgent || l.isClosing()) {
			err = l.sync(w)
		}

		l.lastErr = err

		if err == nil {
			if told && l.opts.Trouble != nil {
				l.opts.Trouble(nil)
			}
			return urgent
		}

		if !told {
			l.opts.Log.Error("cannot write the journal; retrying every second", "dir", l.dir, "err", err)
			if l.opts.Trouble != nil {
				l.opts.Trouble(err)
			}
		}

		if !l.pauseBeforeRetry() {
			return false
		}
	}
}

func (l *Log) isClosing() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.closing
}

// pauseBeforeRetry waits before the next attempt. It returns false when the journal closes.
func (l *Log) pauseBeforeRetry() bool {
	timer := time.NewTimer(time.Second)
	defer timer.Stop()

	select {
	case <-l.stop:
		return false
	case <-timer.C:
		return true
	}
}

// writeProgress tracks which chunks of a batch have been written.
type writeProgress struct {
	remaining, done []chunk // done contains the chunks in the open file
	base            int64   // position in the file where done begins
}

// writeChunks writes the remaining chunks.
func (l *Log) writeChunks(w *writeProgress) error {
	for len(w.remaining) > 0 {
		c := w.remaining[0]
		if c.startsSegment {
			if err := l.startSegment(w, c.segment); err != nil {
				return err
			}
			w.remaining[0].startsSegment = false
		}

		if _, err := l.file.WriteAt(c.data, l.size); err != nil {
			// An incomplete record would hide the records after it.
			return errors.Join(fmt.Errorf("write the journal: %w", err), l.file.Truncate(l.size))
		}

		l.size += int64(len(c.data))
		w.remaining = w.remaining[1:]
		w.done = append(w.done, c)
	}

	return nil
}

// sync syncs the file. After an error it is unknown what is on disk, and a second sync may succeed without writing
// the data. So the data is written again.
func (l *Log) sync(w *writeProgress) error {
	err := l.file.Sync()
	if err == nil {
		return nil
	}

	for i := range w.done {
		w.done[i].startsSegment = false
	}

	w.remaining = append(w.done, w.remaining...)
	w.done = nil
	l.size = w.base

	return fmt.Errorf("sync the journal: %w", err)
}

// startSegment closes the current segment and creates a new one.
func (l *Log) startSegment(w *writeProgress, number uint64) error {
	if err := l.sync(w); err != nil {
		return err
	}

	file, err := createSegment(l.dir, number)
	if err != nil {
		return err
	}

	old := l.file
	l.file = file
	l.size = int64(len(magic))
	w.done = nil
	w.base = l.size

	if err := old.Close(); err != nil && !errors.Is(err, os.ErrClosed) {
		l.opts.Log.Warn("cannot close a segment of the journal; its data is on disk", "err", err)
	}

	return nil
}
