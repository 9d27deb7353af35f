package ssh

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// dataLocation says where the latest data of a new machine are. It is zero for a machine that never had any.
type dataLocation struct {
	home    string    // the host that has them, and that the machine must get
	missing i18n.Text // why the machine cannot get them
	doubt   i18n.Text // why they may be elsewhere
}

// findData compares the volumes that hosts report with the known ones.
func findData(of Owner, w hostChoice, answers map[string]found, known []Volume) (d dataLocation) {
	if len(w.folders) == 0 {
		return d
	}

	var reported []Volume
	var silent []string
	for _, id := range slices.Sorted(maps.Keys(answers)) {
		reported = append(reported, answers[id].state.volumes...)
		if answers[id].silent() && slices.Contains(w.hosts, id) {
			silent = append(silent, id)
		}
	}

	if _, ok := latest(of, known); !ok && silent != nil {
		d.doubt = i18n.Textf("it may have data on a host that does not answer: %s", strings.Join(silent, ", "))
	}

	last, ok := latest(of, slices.Concat(reported, known)) // a host may have got another name
	f := answers[last.Host]
	switch _, still := latest(of, f.state.volumes); {
	case !ok:
	case !slices.Contains(w.hosts, last.Host):
		d.missing = i18n.Textf("its data are on %s, which the target does not give to it", last.Host)
	case f.silent():
		d.missing = i18n.Textf("its data are on %s, which does not answer", last.Host)
	case f.err == nil && !still:
		d.missing = i18n.Textf("its data were on %s, which does not have them any more", last.Host)
	default:
		d.home = last.Host
	}

	return d
}

// otherData returns a volume that a machine would find in its folders on a host, although its data are not there.
func (w hostChoice) otherData(id string, st state) (Volume, bool) {
	for _, v := range st.volumes {
		if id != w.data.home && slices.ContainsFunc(w.folders, v.overlaps) {
			return v, true
		}
	}
	return Volume{}, false
}

// meetsOthers reports whether the folders of a machine on a host have data that were never its own.
func (w hostChoice) meetsOthers(of Owner, st state) bool {
	return slices.ContainsFunc(st.volumes, func(v Volume) bool {
		return v.Owner != of && slices.ContainsFunc(w.folders, v.overlaps)
	})
}

// loss returns what the user must confirm before a machine gets a host; "" for nothing.
func (w hostChoice) loss(id string, st state) i18n.Text {
	reason := i18n.Join("; ", w.data.missing, w.data.doubt)
	switch v, ok := w.otherData(id, st); {
	case ok:
		return i18n.Join("; ", reason,
			i18n.Textf("on %s it gets other data: those that %s of %s in %s had there from %s on",
				id, v.Scope, v.App, v.Environment, v.Since.Local().Format(time.DateOnly)))
	case reason != "" && id != w.data.home:
		return i18n.Textf("%s; it starts empty on %s", reason, id)
	}

	return reason
}

var errNoData = i18n.Errorf("it is not created without its data")

// usableHosts returns the candidates for a new machine on which it neither lacks its data nor gets others, unless the
// user has allowed that. A host stays free for the machine of the last plan whose data it has.
func (s settings) usableHosts(
	answers []found, key target.Key, of Owner, planned map[string]string, l ledger,
) ([]host, error) {
	byID := map[string]found{}
	for i, f := range answers {
		byID[s.hosts[i].ID()] = f
	}

	w := s.hostsFor(key.Scope)
	w.data = findData(of, w, byID, l.Volumes)
	if to := l.moveOf(key.App, key.Scope); to != "" && w.data.home == "" { // a move ends when the data are back
		w.data = dataLocation{home: to}
	}

	if w.data.missing != "" {
		return nil, i18n.Errorf("%w: %s", errNoData, w.data.missing)
	}

	list := slices.DeleteFunc(s.candidates(answers, key, planned), func(on host) bool {
		id := on.ID()
		st := byID[on.ID()].state

		if w.data.home != "" {
			return id != w.data.home
		}

		_, other := w.otherData(id, st)
		return other || slices.ContainsFunc(st.volumes, func(v Volume) bool {
			return v.App == of.App && v.Environment == of.Environment && v.Scope != of.Scope && planned[v.Scope] == id
		})
	})
	if len(list) == 0 && w.data.home != "" {
		return nil, i18n.Errorf("%w: its volumes need the host %s", errNoHost, w.data.home)
	}

	return list, nil
}
