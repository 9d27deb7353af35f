package release

import (
	"os"
	"strings"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
)

// planOfAction precedes the digest of a plan in the audit log entry that applied it.
const planOfAction = ", plan "

// readLegacyReleases returns the releases that were stored by versions without an index, such as commit 7c6d33f. The
// folder "applied" has the latest files, and "good" has the latest other files with which everything was started. Both
// folders stay where they are. The file "started" has the digest of the applied files if they were good, and "unproven"
// lists the instances that did not run them.
func (s *Store) readLegacyReleases() (list List) {
	actions, _ := outputlog.Read(s.config.Actions, "") // Without the log, the time is still known.
	for _, folder := range []string{"good", "applied"} {
		dir := s.path(folder)
		info, err := os.Stat(dir)
		if err != nil {
			continue
		}

		r := Release{Folder: folder}
		r.Number = len(list) + 1

		r.Applied = info.ModTime()
		r.Result = api.ReleaseGood
		for _, a := range actions {
			if _, digest, applies := strings.Cut(a.Text, planOfAction); applies && a.Time.Equal(r.Applied) {
				r.By = a.Op
				r.Plan = digest
			}
		}

		if t, err := s.config.Read(dir); err == nil { // A rollback to this release reports the error.
			r.Content = contentDigest(t)
			r.Version = t.Version
		}

		if len(list) > 0 {
			changes := changedFiles(s.path(list[0].Folder), dir)
			r.Changes = changes[:min(len(changes), maxChanges)]
			r.Changed = len(changes)
		}

		started, _ := os.ReadFile(s.path("started")) // The file may not exist.
		if digest, _ := FilesDigest(dir); folder == "applied" && digest != string(started) {
			unproven, _ := os.ReadFile(s.path("unproven"))
			r.Result = api.ReleasePending
			r.Unproven = strings.FieldsFunc(string(unproven), func(c rune) bool { return c == '\n' })
		}

		list = append(list, r)
	}

	return list
}
