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

// machineOrigin returns the facts about the deployment that go into the labels of a new machine. properties belong to
// the target of that machine.
func (f Record) machineOrigin(properties map[string]string) target.Origin {
	if f.Environment == "" {
		return target.Origin{}
	}

	host, _ := os.Hostname() // Without a host name, the label is omitted.
	return target.Origin{
		Manager:     cmp.Or(f.Host, host),
		Environment: f.Environment,
		Began:       f.Created,
		Expires:     f.expiryTime(properties),
	}
}

// expiryTime returns when the machines of a target expire, or the zero time if they never do. The lifetime counts from
// the creation of the deployment, so that all machines of an environment expire together, and so that a repeated
// request for a machine is identical.
func (f Record) expiryTime(properties map[string]string) time.Time {
	life, err := target.Lifetime(properties[target.Expires])
	if err != nil { // No lifetime is set, because environment.Read rejects invalid values.
		return time.Time{}
	}

	began := f.Created
	if began.IsZero() {
		began = time.Now().UTC().Truncate(time.Minute)
	}

	return began.Add(life)
}

// expiryTimes returns the distinct times at which the targets of the environment expire, earliest first.
func (f Record) expiryTimes() []time.Time {
	var all []time.Time
	for _, properties := range target.Each(f.Target) {
		if at := f.expiryTime(properties); !at.IsZero() {
			all = append(all, at)
		}
	}

	slices.SortFunc(all, time.Time.Compare)
	return slices.Compact(all)
}

// removesExpired reports whether the manager removes expired machines. It never does in a protected environment,
// because a removal there must be confirmed with the name of the environment.
func (f Record) removesExpired() bool { return f.asksToRemoveExpired() && !f.Protected() }

// asksToRemoveExpired reports whether the environment has expired = remove.
func (f Record) asksToRemoveExpired() bool { return f.Target[target.Expired] == target.ExpiredRemove }

// removalTime returns when the manager removes the machines of a target, or the zero time if it never does.
func (f Record) removalTime(properties map[string]string) time.Time {
	if !f.removesExpired() {
		return time.Time{}
	}
	return f.expiryTime(properties)
}

// minRemovalNotice is the minimum time between a change of the targets and a removal that the change causes.
const minRemovalNotice = 10 * time.Minute

// earlyRemovalBlocker returns why the planned targets cannot replace the targets of previous, or "" if they can. They
// must not make the manager remove machines within minRemovalNotice, because the manager removes expired machines
// without a plan.
func (p *planner) earlyRemovalBlocker(previous Record, app managerd.App, now time.Time) i18n.Text {
	if !p.asksToRemoveExpired() || p.plansProtection() {
		return ""
	}

	var paths []string
	for _, st := range app.Statuses {
		if !st.Machine || st.State == lifecycle.NotDeployed {
			continue
		}

		was := previous.expiryTime(target.For(previous.Target, st.Path, st.Component))
		is := p.expiryTime(target.For(p.Target, st.Path, st.Component))
		due := previous.asksToRemoveExpired() && !was.IsZero() && !is.Before(was)
		if !due && !is.IsZero() && is.Before(now.Add(minRemovalNotice)) {
			paths = append(paths, st.Path)
		}
	}

	if paths == nil {
		return ""
	}

	return i18n.Textf("expired = remove would remove %s now or within ten minutes, because expires counts from the "+
		"first deployment, at %s: write a longer time, or use roboconf destroy",
		strings.Join(paths, ", "), previous.Created.Local().Format("2006-01-02 15:04"))
}

// expiredNotes warns that machines may be gone, if they expired while no manager was watching them.
func (f Record) expiredNotes(app managerd.App, now time.Time) []i18n.Text {
	const text i18n.Text = "the machines expired at %s; those that are off are started, those that are gone get a second plan"
	if ends := f.expiryTimes(); len(ends) > 0 && len(app.SilentMachines()) > 0 && f.isPastRemovalTime(now) {
		return []i18n.Text{i18n.Textf(text, ends[len(ends)-1].Local().Format("2006-01-02 15:04"))}
	}
	return nil
}

// isPastRemovalTime reports whether the machines of all targets are due for removal.
func (f Record) isPastRemovalTime(now time.Time) bool {
	for _, properties := range target.Each(f.Target) {
		if at := f.removalTime(properties); at.IsZero() || now.Before(at) {
			return false
		}
	}
	return f.removesExpired()
}

// expiryHint returns a hint that a missing deployment may have expired, or "" if its environment does not remove
// expired machines.
func expiryHint(source, name string) i18n.Text {
	e, _ := environment.Read(source, name) // The environment may not exist.
	if end := e.Target[target.Expires]; end != "" && e.Target[target.Expired] == target.ExpiredRemove {
		return i18n.Textf(" (one there ends by itself after %s)", end)
	}
	return ""
}

// previewExpiry returns plan notes that say when new machines expire, and a blocker for each expiry time that has
// already passed.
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

	for _, at := range f.expiryTimes() {
		text := at.Local().Format("2006-01-02 15:04")

		if !now.Before(at) {
			blockers = append(blockers, i18n.Textf("this environment expired at %s: use roboconf destroy first, or "+
				"change expires in the environment", text))
			continue
		}

		note := planline.Notef("machines expire at %s; %s", text, what).About(planline.Expiry)
		note.RemovedBy = by
		notes = append(notes, note)
	}

	return notes, blockers
}

// expiryWarningLeads lists how long before an expiry the manager warns, shortest first.
var expiryWarningLeads = []time.Duration{0, 10 * time.Minute, time.Hour}

// expiryNotices maps each expiry time to the lead time of the latest warning about it.
type expiryNotices map[time.Time]time.Duration

// nextWarning returns the warning that is due now and records it in n, or returns "" if none is due. If several
// warnings are overdue, only the latest one is given.
func (n expiryNotices) nextWarning(now time.Time, expiries []time.Time, removes bool) i18n.Text {
	for _, at := range expiries {
		for _, before := range expiryWarningLeads {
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

// expiredMachines returns, by application, the paths of the expired machines that are still deployed. all is true if
// there are such machines and no other deployed ones.
func (f Record) expiredMachines(
	now time.Time, app func(name string) managerd.App,
) (paths map[string][]string, all bool) {
	paths = map[string][]string{}
	all = true
	for _, a := range f.Applications() {
		for _, st := range app(a.Name).Statuses {
			if !st.Machine || st.State == lifecycle.NotDeployed {
				continue
			}

			if at := f.expiryTime(target.For(f.Target, st.Path, st.Component)); at.IsZero() || now.Before(at) {
				all = false
			} else {
				paths[a.Name] = append(paths[a.Name], st.Path)
			}
		}
	}

	return paths, all && len(paths) > 0
}

// expiredRetryInterval is how often the manager tries again to undeploy expired machines that still exist.
const expiredRetryInterval = time.Minute

// expiryWatch holds the state with which a manager warns about expiring machines and removes them.
type expiryWatch struct {
	notices expiryNotices
	// nextUndeploy is the earliest time for the next attempt to undeploy expired machines.
	nextUndeploy time.Time
	// removesExpired is the setting that the timers on the machines were last given.
	removesExpired bool
}

// enforce warns users, and undeploys expired machines if the environment asks for that. It returns true if all machines
// have expired, in which case the caller removes the deployment.
func (w *expiryWatch) enforce(ctx context.Context, s *Running, now time.Time) (over bool) {
	f := s.Current()
	removes := f.removesExpired()
	if removes != w.removesExpired { // A saved file has protected the environment.
		w.removesExpired = removes
		s.relabeling.request()
	}

	if _, deployed := s.deploymentState(); !deployed { // A user may be reading the first plan.
		return false
	}

	if news := w.notices.nextWarning(now, f.expiryTimes(), removes); news != "" {
		s.log.Warn(news.String())
		s.reportProgress(news)
	}

	if !removes || now.Before(w.nextUndeploy) {
		return false
	}

	paths, all := f.expiredMachines(now, func(name string) managerd.App {
		app, _ := s.manager.App(name)
		return app
	})
	if all {
		return true
	}

	for name, list := range paths {
		w.nextUndeploy = now.Add(expiredRetryInterval)
		for _, path := range list {
			if _, err := s.manager.Do(ctx, name, manager.UndeployAll{Path: path}); err != nil {
				s.log.Warn("undeploy a machine that has expired", "instance", path, "error", err)
			}
		}
	}

	return false
}
