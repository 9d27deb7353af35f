package watch

import (
	"os"
	"runtime"

	"github.com/roboconf/workbench/internal/i18n"
)

// maxDescriptors is how many files one watch may keep open. On macOS and BSD, fsnotify opens each file of a watched
// folder ("kqueue" in its README), and a process of macOS may have as few as 10,240 (OPEN_MAX in setrlimit(2)). The
// workbench has several watches, and needs the rest for its files and connections.
const maxDescriptors = 3000

var errDescriptors = i18n.Errorf("this system needs an open file for each watched file, and there are too many")

// descriptorBudget counts the files that the watches of folders keep open. A nil budget has no limit.
type descriptorBudget struct {
	remaining int
	folders   map[string]int
}

func newDescriptorBudget() *descriptorBudget {
	if runtime.GOOS == "linux" || runtime.GOOS == "windows" {
		return nil
	}
	return &descriptorBudget{remaining: maxDescriptors, folders: map[string]int{}}
}

// reserve charges the budget with the current content of a folder. After an error the folder is no longer counted, and
// must not be watched.
func (d *descriptorBudget) reserve(dir string) error {
	if d == nil {
		return nil
	}

	d.release(dir)

	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if len(entries) >= d.remaining {
		return errDescriptors
	}

	d.folders[dir] = len(entries) + 1
	d.remaining -= len(entries) + 1
	return nil
}

// release returns the descriptors of a folder to the budget.
func (d *descriptorBudget) release(dir string) {
	if d != nil {
		d.remaining += d.folders[dir]
		delete(d.folders, dir)
	}
}
