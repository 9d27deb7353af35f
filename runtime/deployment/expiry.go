package deployment

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/target"
)

// origin returns what the labels of a new machine say of the deployment. The properties are those of its target.
func (f Record) origin(properties map[string]string) target.Origin {
	if f.Environment == "" {
		return target.Origin{}
	}

	host, _ := os.Hostname() // without a name, the label is missing
	return target.Origin{
		Manager:     cmp.Or(f.Host, host),
		Environment: f.Environment,
		Began:       f.Created,
		Expires:     f.expiry(properties),
	}
}

// expiry returns when the machines of a target are not needed any more; zero for never. It is counted from the begin of
// the deployment, so that all machines of an environment end together, and a repeated request for a machine is the same
// one.
func (f Record) expiry(properties map[string]string) time.Time {
	life, err := target.Lifetime(properties[target.Expires])
	if err != nil { // there is none: environment.Read refuses others
		return time.Time{}
	}

	began := f.Created
	if began.IsZero() {
		began = time.Now().UTC().Truncate(time.Minute)
	}

	return began.Add(life)
}

// expiries returns when the targets of the environment expire, the first time first.
func (f Record) expiries() []time.Time {
	var all []time.Time
	for _, properties := range target.Each(f.Target) {
		if at := f.expiry(properties); !at.IsZero() {
			all = append(all, at)
		}
	}

	slices.SortFunc(all, time.Time.Compare)
	return slices.Compact(all)
}

// removesExpired reports whether the manager removes machines that have expired. In a protected environment it never
// does, because that needs the name of the environment.
func (f Record) removesExpired() bool { return f.asksToRemoveExpired() && !f.Protected() }

// asksToRemoveExpired reports whether the environment has expired = remove.
func (f Record) asksToRemoveExpired() bool { return f.Target[target.Expired] == target.ExpiredRemove }

// removal returns when the manager removes the machines of a target; zero for never.
func (f Record) removal(properties map[string]string) time.Time {
	if !f.removesExpired() {
		return time.Time{}
	}
	return f.expiry(properties)
}

// shortestNotice is the least time between a change of the targets and a removal that it causes.
const shortestNotice = 10 * time.Minute

// earlyRemoval returns why the planned targets cannot replace those of previous, or "" if they can. They must not make
// the manager remove machines within shortestNotice, because a manager acts on its targets without a plan.
func (p *planner) earlyRemoval(previous Record, app managerd.App, now time.Time) i18n.Text {
	if !p.asksToRemoveExpired() || p.plansProtection() {
		return ""
	}

	var paths []string
	for _, st := range app.Statuses {
		if !st.Machine || st.State == lifecycle.NotDeployed {
			continue
		}

		was := previous.expiry(target.For(previous.Target, st.Path, st.Component))
		is := p.expiry(target.For(p.Target, st.Path, st.Component))
		due := previous.asksToRemoveExpired() && !was.IsZero() && !is.Before(was)
		if !due && !is.IsZero() && is.Before(now.Add(shortestNotice)) {
			paths = append(paths, st.Path)
		}
	}

	if paths == nil {
		return ""
	}

	return i18n.Textf("expired = remove would remove %s now or within ten minutes, because expires counts from the "+
		"first push, at %s: write a longer time, or use roboconf destroy",
		strings.Join(paths, ", "), previous.Created.Local().Format("2006-01-02 15:04"))
}

// endedNotes says that machines may be gone, if their time ended while no manager saw it.
func (f Record) endedNotes(app managerd.App, now time.Time) []i18n.Text {
	const text i18n.Text = "the machines expired at %s; those that are off are started, those that are gone get a second plan"
	if ends := f.expiries(); len(ends) > 0 && len(app.SilentMachines()) > 0 && f.isOver(now) {
		return []i18n.Text{i18n.Textf(text, ends[len(ends)-1].Local().Format("2006-01-02 15:04"))}
	}
	return nil
}

// isOver reports whether the time has come at which the last machines are removed.
func (f Record) isOver(now time.Time) bool {
	for _, properties := range target.Each(f.Target) {
		if at := f.removal(properties); at.IsZero() || now.Before(at) {
			return false
		}
	}
	return f.removesExpired()
}

// expiryHint says that a deployment which does not exist may have ended by itself; "" if its environment has no end.
func expiryHint(source, name string) i18n.Text {
	e, _ := environment.Read(source, name) // there may be none
	if end := e.Target[target.Expires]; end != "" && e.Target[target.Expired] == target.ExpiredRemove {
		return i18n.Textf(" (one there ends by itself after %s)", end)
	}
	return ""
}

// previewExpiry says in a plan how long new machines are needed, or that this time is over.
func (f Record) previewExpiry(now time.Time, isProtected bool) (notes []planline.Line, blockers []i18n.Text) {
	by := planline.ByClean
	what := i18n.Text("then roboconf clean removes them")
	if f.asksToRemoveExpired() && !isProtected {
		by = planline.ByManager
		what = "then their manager removes them"
	} else if isProtected {
		by = planline.ByDestroy
		what = "they stay until roboconf destroy, because the environment is protected"
	}

	for _, at := range f.expiries() {
		text := at.Local().Format("2006-01-02 15:04")

		if !now.Before(at) {
			blockers = append(blockers, i18n.Textf("the time of this environment ended at %s: "+
				"use roboconf destroy first, or change expires in the environment", text))
			continue
		}

		note := planline.Notef("machines expire at %s; %s", text, what).About(planline.Expiry)
		note.RemovedBy = by
		notes = append(notes, note)
	}

	return notes, blockers
}

// warnings are how long before the end a manager warns, the shortest time first.
var warnings = []time.Duration{0, 10 * time.Minute, time.Hour}

// expiryNotices are the warnings that were given, by the time that they are about.
type expiryNotices map[time.Time]time.Duration

// news returns what to report now; "" for nothing. A warning that is late replaces the earlier ones.
func (n expiryNotices) news(now time.Time, expiries []time.Time, removes bool) i18n.Text {
	for _, at := range expiries {
		for _, before := range warnings {
			if now.Before(at.Add(-before)) {
				continue
			}

			if last, told := n[at]; told && last <= before {
				break
			}

			n[at] = before
			return expiryText(at, now, removes)
		}
	}

	return ""
}

func expiryText(at, now time.Time, removes bool) i18n.Text {
	left := strings.TrimSuffix(max(at.Sub(now), time.Minute).Round(time.Minute).String(), "0s")
	when := i18n.Textf("machines expire in %s", left)
	if !now.Before(at) {
		when = "machines have expired"
	}

	if removes {
		return i18n.Textf("%s; their manager removes them", when)
	}

	return i18n.Textf("%s; they stay until roboconf destroy or clean, and cost money. "+
		"To keep them longer, change expires in the environment", when)
}

// expired returns the machines that have expired and are not undeployed yet, by application. all reports that there are
// no others.
func (f Record) expired(now time.Time, app func(name string) managerd.App) (paths map[string][]string, all bool) {
	paths = map[string][]string{}
	all = true
	for _, a := range f.Applications() {
		for _, st := range app(a.Name).Statuses {
			if !st.Machine || st.State == lifecycle.NotDeployed {
				continue
			}

			if at := f.expiry(target.For(f.Target, st.Path, st.Component)); at.IsZero() || now.Before(at) {
				all = false
			} else {
				paths[a.Name] = append(paths[a.Name], st.Path)
			}
		}
	}

	return paths, all && len(paths) > 0
}

// undeployEvery is how often machines that have expired are undeployed again, if they are still there.
const undeployEvery = time.Minute

// expiryWatch is what a manager does about the end of its machines.
type expiryWatch struct {
	notices expiryNotices
	next    time.Time // of undeploying
	removes bool      // as the timers of machines have it
}

// check warns users, and undeploys what has expired if the environment wants that. It reports whether the deployment is
// not needed any more.
func (w *expiryWatch) check(ctx context.Context, s *Running, now time.Time) (over bool) {
	f := s.Current()
	removes := f.removesExpired()
	if removes != w.removes { // a file has protected the environment
		w.removes = removes
		s.relabeling.request()
	}

	if _, deployed := s.deployed(); !deployed { // a user may be reading the first plan
		return false
	}

	if news := w.notices.news(now, f.expiries(), removes); news != "" {
		s.log.Warn(news.String())
		s.progress(news)
	}

	if !removes || now.Before(w.next) {
		return false
	}

	paths, all := f.expired(now, func(name string) managerd.App {
		app, _ := s.manager.App(name)
		return app
	})
	if all {
		return true
	}

	for name, list := range paths {
		w.next = now.Add(undeployEvery)
		for _, path := range list {
			if _, err := s.manager.Do(ctx, name, manager.UndeployAll{Path: path}); err != nil {
				s.log.Warn("undeploy a machine that has expired", "instance", path, "error", err)
			}
		}
	}

	return false
}
