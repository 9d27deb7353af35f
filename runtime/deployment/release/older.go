package release

import (
	"os"
	"strings"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
)

// planOfAction preceded the digest in the action that applied a plan.
const planOfAction = ", plan "

// unnumbered returns the files that versions without an index kept, such as 7c6d33f. The folder "applied" has
// the last ones, and "good" the last other ones with which everything was started. Both stay where they are. The file
// "started" has the digest of the applied files if they were good, and "unproven" lists the instances that did
// not run them.
func (s *Store) unnumbered() (list List) {
	actions, _ := outputlog.Read(s.config.Actions, "") // without them, the time is still known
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

		if t, err := s.config.Read(dir); err == nil { // a plan that returns to it reports the error
			r.Content = contentOf(t)
			r.Version = t.Version
		}

		if len(list) > 0 {
			changes := changedFiles(s.path(list[0].Folder), dir)
			r.Changes = changes[:min(len(changes), maxChanges)]
			r.Changed = len(changes)
		}

		started, _ := os.ReadFile(s.path("started")) // there may be none
		if digest, _ := FilesDigest(dir); folder == "applied" && digest != string(started) {
			unproven, _ := os.ReadFile(s.path("unproven"))
			r.Result = api.ReleasePending
			r.Unproven = strings.FieldsFunc(string(unproven), func(c rune) bool { return c == '\n' })
		}

		list = append(list, r)
	}

	return list
}
