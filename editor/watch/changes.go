package watch

import (
	"context"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/fsnotify/fsnotify"

	"github.com/roboconf/workbench/internal/i18n"
)

// The limits of a Burst. An editor needs far less than burstDelay between the steps of a save.
const (
	burstDelay = 10 * time.Millisecond
	burstLimit = 2 * time.Second
	// maxPathsPerSave is how many paths one save touches: the file, a backup, a temporary file and a swap file.
	maxPathsPerSave = 4
	// maxPaths is the number of paths above which reading all files is faster than going through a list.
	maxPaths = 2000
)

// Burst is a group of changes that happened in quick succession.
type Burst struct {
	At    time.Time // the time of the first change
	Paths []string  // files and folders, sorted
	All   bool      // other paths may have changed too
}

// Changes reports which paths change in a set of folders, so that the cost of a save does not depend on the size of the
// folders.
type Changes struct {
	wake         chan struct{}
	lastFullScan time.Time // the time of the last burst with All; only Next uses it

	mu           sync.Mutex
	sys          systemWatcher // nil while there is no watcher of the operating system
	folders      []string      // the folders of the last call of Watch
	paths        map[string]bool
	firstChange  time.Time
	all          bool
	pollInterval time.Duration          // the time between bursts with All; 0 if the system reports every change
	isUrgent     func(path string) bool // may be nil
}

// NewChanges returns a Changes that watches nothing yet.
func NewChanges() *Changes { return &Changes{wake: make(chan struct{}, 1), paths: map[string]bool{}} }

// Watch sets the folders to watch, without their subfolders. The most important folders must come first, because
// operating systems limit the number of watches. It returns the reason why not all changes can be reported, or "" if
// they can. If they cannot, a burst with All set follows after each interval.
func (c *Changes) Watch(folders []string, interval time.Duration) (cause i18n.Text) {
	c.mu.Lock()
	var err error
	if c.sys == nil {
		c.sys, err = openSystem(c.recordEvent)
	}

	sys := c.sys
	before := c.folders
	now := slices.Sorted(slices.Values(folders))
	c.folders = now
	c.mu.Unlock()

	if err != nil {
		cause = explainError(err)
		folders = nil
		before = nil
	}

	for _, dir := range before { // fsnotify would report a folder whose parent has moved under its old name
		if _, stays := slices.BinarySearch(now, dir); !stays {
			sys.(*notifier).remove(dir)
		}
	}

	for _, dir := range folders {
		if err := sys.add(dir); err != nil && !os.IsNotExist(err) && !os.IsPermission(err) && cause == "" {
			cause = explainError(err)
		}
	}

	if cause == "" && len(folders) > 0 && isNetworkFileSystem(folders[0]) {
		cause = networkFileSystemReason
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	c.pollInterval = 0
	if cause != "" {
		c.pollInterval = interval
	}

	c.signal()
	return cause
}

// SetUrgent sets the test for files whose saves are reported without any delay. A save in several steps may then be
// reported several times. The test is called with a lock held, so it must not call c.
func (c *Changes) SetUrgent(isUrgent func(path string) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isUrgent = isUrgent
}

// signal wakes up Next without blocking.
func (c *Changes) signal() {
	select {
	case c.wake <- struct{}{}:
	default: // a signal is already pending
	}
}

// recordEvent adds the path of an event to the current burst. The notifier itself only has to report errors.
func (c *Changes) recordEvent(e fsnotify.Event) Kind {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.firstChange.IsZero() {
		c.firstChange = time.Now()
	}

	c.all = c.all || len(c.paths) >= maxPaths
	if !c.all {
		c.paths[e.Name] = true
	}

	c.signal()
	return Nothing
}

// Next waits for the next burst. It returns false when ctx is canceled. Only one goroutine may call it.
func (c *Changes) Next(ctx context.Context) (Burst, bool) {
	pace := Pace{Quiet: debounceDelay, Limit: burstLimit, lastRescan: c.lastFullScan}
	for k := Nothing; ; {
		c.mu.Lock()
		sys := c.sys
		pending := len(c.paths) > 0 || c.all
		pace.Poll = c.pollInterval
		pace.Polling(c.pollInterval > 0)
		saved := c.savedFile()
		pace.Saved(saved != "")
		pace.Brief = c.delayAfter(saved)
		c.mu.Unlock()

		if !pending {
			k = Nothing
		}

		look, wait := pace.Step(time.Now(), k)
		if look {
			return c.takeBurst(!pending || (pace.Poll > 0 && time.Since(c.lastFullScan) >= pace.Poll)), true
		}

		var timer <-chan time.Time
		if wait > 0 {
			timer = time.After(wait)
		}

		var failed <-chan struct{}
		if sys != nil {
			failed = sys.ready()
		}

		select {
		case <-ctx.Done():
			return Burst{}, false
		case <-timer:
			k = Nothing
		case <-c.wake:
			k = Touched
		case <-failed: // events were lost
			if _, _, lost := sys.takeEvents(); lost {
				c.Close() // the next call of Watch opens a new watcher
			}
			return c.takeBurst(true), true
		}
	}
}

// delayAfter returns how long to wait for more changes after the completed save of a file.
func (c *Changes) delayAfter(saved string) time.Duration {
	if saved != "" && c.isUrgent != nil && c.isUrgent(saved) {
		return 0
	}

	return burstDelay
}

// savedFile returns the file if the changed paths look like a completed save of one file, and "" otherwise. Editors
// first empty or remove the file.
func (c *Changes) savedFile() string {
	if len(c.paths) > maxPathsPerSave {
		return ""
	}

	var written []string
	for path := range c.paths { // the order does not matter
		if info, err := os.Lstat(path); err == nil &&
			info.Mode().IsRegular() && info.Size() > 0 && !isHidden(info.Name()) {
			written = append(written, path)
		}
	}

	if len(written) != 1 {
		return ""
	}

	return written[0]
}

// takeBurst returns the changes that were collected so far, and starts a new burst.
func (c *Changes) takeBurst(all bool) Burst {
	c.mu.Lock()
	defer c.mu.Unlock()

	b := Burst{At: c.firstChange, Paths: slices.Sorted(maps.Keys(c.paths)), All: all || c.all}
	if b.All {
		c.lastFullScan = time.Now()
	}
	if b.At.IsZero() {
		b.At = time.Now()
	}

	c.paths = map[string]bool{}
	c.firstChange = time.Time{}
	c.all = false

	return b
}

// Close stops watching.
func (c *Changes) Close() {
	c.mu.Lock()
	sys := c.sys
	c.sys = nil
	c.mu.Unlock()

	if sys != nil {
		sys.close()
	}
}
