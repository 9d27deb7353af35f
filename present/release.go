package present

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/status"
)

// resultTexts has two texts for each result: a word for the column of a table, and a label for a badge.
var resultTexts = map[api.Result]struct{ word, label i18n.Text }{
	api.ReleasePending:  {"[[release]]starting", "no result yet"},
	api.ReleaseGood:     {"[[release]]good", "good release"},
	api.ReleaseApplied:  {"[[release]]applied", "some instances kept older files"},
	api.ReleaseFailed:   {"[[release]]failed", "failed release"},
	api.ReleaseAborted:  {"[[release]]aborted", "aborted release"},
	api.ReleaseReplaced: {"[[release]]replaced", "replaced by the next one"},
}

// ReleaseLabel returns the result of a release as the label of a badge.
func ReleaseLabel(r api.Result) i18n.Text { return cmp.Or(resultTexts[r].label, i18n.Raw(string(r))) }

// ReleaseState returns the result of a release in one word, or the progress of its rollout if that is open.
func ReleaseState(r api.Release) i18n.Text {
	text := cmp.Or(resultTexts[r.Result].word, i18n.Raw(string(r.Result)))
	if open := r.Rollout; open != nil {
		text = open.State.Label()
		if open.Failed {
			text = resultTexts[api.ReleaseFailed].word
		} else if open.State == status.RolloutRunning {
			text = "rolling out"
		}

		done, all := open.Progress()
		text = i18n.Textf("%s %d/%d", text, done, all)
	}

	if r.Current {
		return i18n.Textf("%s, current", text)
	}

	return text
}

// ReleaseTitle returns a text such as "Release 3 (1.2)", or "" if there is no release.
func ReleaseTitle(n api.ReleaseName) i18n.Text {
	if n.Number == 0 {
		return ""
	}

	title := i18n.Textf("Release %d", n.Number)

	if n.Version == "" {
		return title
	}

	return i18n.Textf("%s (%s)", title, n.Version)
}

// RunningVersion returns the name of what a deployment runs, such as "v3", or "" if it has no release. A rollback is a
// release of its own, but users know its files by their first number, so it gets both: "v2 (restored as v4)".
func RunningVersion(st api.Status) i18n.Text {
	switch restored := st.RestoredRelease(); {
	case st.Release.Number == 0:
		return ""
	case restored != 0:
		return i18n.Textf("v%d (restored as v%d)", restored, st.Release.Number)
	}

	return i18n.Raw("v" + strconv.Itoa(st.Release.Number))
}

// ReleaseChanges says how a release differs from the previous release. lockFile is the generated file that lists its
// images.
func ReleaseChanges(r api.Release, lockFile string) i18n.Text {
	const limit = 2
	var changes []i18n.Text
	for _, name := range r.Changes {
		changes = append(changes, i18n.Raw(r.Origin.Path(name)))
	}

	if at := slices.Index(r.Changes, lockFile); at >= 0 { // users have no such file
		changes[at] = "images or their settings"
	}

	switch {
	case r.Returns != 0:
		return i18n.Textf("back to release %d", r.Returns)
	case r.Number > 1 && len(changes) == 0:
		return "no file; secrets or settings"
	case r.Changed > limit:
		return i18n.Textf("%s (+%d)", i18n.Join(", ", changes[:min(limit, len(changes))]...), r.Changed-limit)
	}

	return cmp.Or(i18n.Join(", ", changes...), "-")
}

// ReleaseSummary returns a few words that distinguish a release from the others: its commit, or else its changed files.
func ReleaseSummary(r api.Release) i18n.Text {
	const lockFile = ".roboconf/images.json" // clients do not import the package that writes it
	what := ReleaseChanges(r, lockFile)
	switch o := r.Origin; {
	case o.Commit != "" && ((!o.Modified && r.Returns == 0) || r.Number == 1):
		what = i18n.Raw(o.Subject)
	case r.Number == 1:
		what = "the first release"
	}

	return i18n.Join(" ", i18n.Raw(ShortCommit(r.Origin)), what)
}
