package saves

import "os"

// ignoreJobOutput clears Migrate in the changes that the job may have written itself. Otherwise its output would run it
// again, in an endless loop.
func (t *task) ignoreJobOutput() {
	for i, c := range t.changes {
		if c.MayBeOutput && !t.finishedBeforeChangeOf(c.file) {
			t.changes[i].Migrate = false
		}
	}
}

// finishedBeforeChangeOf reports whether the last run of the job had finished before a file was modified.
func (t *task) finishedBeforeChangeOf(file string) bool {
	info, err := os.Lstat(file)

	return err == nil && !t.Starting && info.ModTime().After(t.Since)
}
