package editor

import (
	"path"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// showHistory lists all revisions that the current file has had since it was opened, including undone revisions. The
// newest comes first.
func (p *Pane) showHistory() []pane.Intent {
	t := p.currentTab()
	if t == nil {
		return []pane.Intent{pane.ShowStatus{Text: noFile}}
	}

	name := path.Base(t.file)
	now := t.buf.Text().String()
	list := pane.Preview{Title: i18n.Textf("Earlier versions of %s", name), Hint: "You can undo this choice."}
	for _, r := range slices.Backward(t.buf.Revisions()) {
		if r.ID == t.buf.Revision() {
			continue
		}

		list.Sights = append(list.Sights, pane.PreviewItem{
			Title:  p.revisionAge(r),
			Detail: describeRevision(r, t.buf.Descends(t.buf.Revision(), r.ID)),
			Rows: func() []text.Row {
				then, _ := t.buf.TextAtRevision(r.ID)
				return text.Compare(now, then.String(), 3)
			},
			Take: func() []pane.Intent { return p.restoreRevision(t, r) },
		})
	}

	if list.Sights == nil {
		return []pane.Intent{pane.ShowStatus{Text: i18n.Textf("%s has not changed since it was opened", name)}}
	}

	return []pane.Intent{list}
}

// restoreRevision restores an earlier text in one undo step.
func (p *Pane) restoreRevision(t *tab, r text.Revision) []pane.Intent {
	if t.readOnly != "" || p.currentTab() != t {
		return nil
	}

	then, _ := t.buf.TextAtRevision(r.ID)
	intents := p.edit(func(b *text.Buffer) {
		holds := t.versions.includedBy(b, r.ID)
		if b.ReplaceText(then.String()) && t.versions.all != nil {
			// the restored text includes the same version on disk as the revision did
			t.versions.byRevision[b.Revision()] = holds
		}
	})

	return append(intents, pane.ShowStatus{Text: "Restored the earlier version; ^Z undoes it."})
}

// describeRevision describes the edit that created a revision. If isAncestor is false, undo does not reach the
// revision, and it is marked as undone.
func describeRevision(r text.Revision, isAncestor bool) i18n.Text {
	var what i18n.Text = "when opened"
	if e := r.Edit; r.Parent >= 0 {
		what = i18n.Textf("typed %s", firstWords(e.New))
		if strings.TrimSpace(e.New) == "" {
			what = i18n.Textf("deleted %s", firstWords(e.Old))
		}
	}

	if !isAncestor {
		what = i18n.Join("  ", what, "(undone)")
	}

	return what
}

// firstWords returns the first words of a text.
func firstWords(s string) i18n.Text {
	const limit = 48

	s = strings.Join(strings.Fields(s), " ")
	if s == "" {
		return "blanks"
	}

	if r := []rune(s); len(r) > limit {
		s = string(r[:limit])
	}

	return i18n.Textf("%q", s)
}

// revisionAge returns the age of a revision.
func (p *Pane) revisionAge(r text.Revision) i18n.Text {
	ago := p.options.Now().Sub(r.When)
	switch {
	case r.When.IsZero():
		return "at the beginning  "
	case ago < time.Minute:
		return i18n.Textf("%s, %2d s ago  ", r.When.Format("15:04:05"), int(ago.Seconds()))
	case ago < time.Hour:
		return i18n.Textf("%s, %2d min ago", r.When.Format("15:04:05"), int(ago.Minutes()))
	}

	return i18n.Textf("%s, %2d h ago  ", r.When.Format("15:04:05"), int(ago.Hours()))
}
