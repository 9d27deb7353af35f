package deployment

import (
	"os"
	"strings"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
)

// planOfAction precedes the digest in the action that applies a plan.
const planOfAction = ", plan "

// unnumberedReleases returns the files that versions without an index kept, such as 7c6d33f. The folder "applied" has
// the last ones, and "good" the last other ones with which everything was started. Both stay where they are. The file
// "started" has the digest of the applied files if they were good, and "unproven" lists the instances that did
// not run them.
func (f *Record) unnumberedReleases() (list releases) {
	actions, _ := outputlog.Read(f.path(f.actionsName()), "") // without them, the time is still known
	for _, folder := range []string{"good", "applied"} {
		dir := f.releasesDir(folder)
		info, err := os.Stat(dir)
		if err != nil {
			continue
		}
		r := release{Folder: folder}
		r.Number, r.Applied, r.Result = len(list)+1, info.ModTime(), api.ReleaseGood
		for _, a := range actions {
			if _, digest, applies := strings.Cut(a.Text, planOfAction); applies && a.Time.Equal(r.Applied) {
				r.By, r.Plan = a.Op, digest
			}
		}
		if t, err := ReadTemplate(dir, f.Environment); err == nil { // a plan that returns to it reports the error
			r.Version, r.Content = t.Version, contentOf(t)
		}
		if len(list) > 0 {
			changes := changedFiles(f.releasesDir(list[0].Folder), dir)
			r.Changes, r.Changed = changes[:min(len(changes), mostChanges)], len(changes)
		}
		started, _ := os.ReadFile(f.releasesDir("started")) // there may be none
		if digest, _ := filesDigest(dir); folder == "applied" && digest != string(started) {
			unproven, _ := os.ReadFile(f.releasesDir("unproven"))
			r.Result = api.ReleasePending
			r.Unproven = strings.FieldsFunc(string(unproven), func(c rune) bool { return c == '\n' })
		}
		list = append(list, r)
	}
	return list
}
