package progress

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// release is the release that the boards follow, and began is when its rollout began.
const release = 2

var began = time.Date(2026, 3, 2, 8, 30, 0, 0, time.UTC)

// replica returns a machine with a replica that has been running since before the rollout, after some edits. Its
// service is the name of the machine up to the first hyphen.
func replica(machine string, edits ...func(*api.Instance)) []api.Instance {
	service, _, _ := strings.Cut(machine, "-")
	host := api.Instance{Path: "/" + machine, Machine: true, State: lifecycle.DeployedStarted}
	host.Surge = strings.HasSuffix(machine, "-surge")

	i := api.Instance{Path: host.Path + "/" + service, ServiceName: service, State: lifecycle.DeployedStarted}
	i.Replica = i.Path
	i.Since = began.Add(-time.Hour)

	for _, edit := range edits {
		edit(&i)
	}

	return []api.Instance{host, i}
}

func fresh(i *api.Instance)    { i.Since = began.Add(time.Second) }
func outdated(i *api.Instance) { i.Upgrade = "restart" }
func job(i *api.Instance)      { i.Job = true }
func starting(i *api.Instance) { i.State = lifecycle.Starting }
func waiting(i *api.Instance)  { i.State = lifecycle.Unresolved }
func stopping(i *api.Instance) { i.State = lifecycle.Stopping }
func stopped(i *api.Instance)  { i.State = lifecycle.DeployedStopped }

// runs returns the edit that makes a replica report its release.
func runs(number int) func(*api.Instance) {
	return func(i *api.Instance) { i.Release.Number = number }
}

func crashed(i *api.Instance) {
	i.State = lifecycle.Starting
	i.Failure = &api.Failure{Reason: "exit 1", ExitCode: 1}
}

func statusOf(replicas ...[]api.Instance) api.Status {
	st := api.Status{Release: api.ReleaseName{Number: release}, Instances: slices.Concat(replicas...)}
	st.Rollout.Began = began

	return st
}

func change(name string, action api.ServiceAction, previous, replicas int) api.ServiceChange {
	return api.ServiceChange{Name: name, Action: action, Previous: previous, Replicas: replicas}
}

// describe returns rows as "+ web running; . db waiting".
func describe(rows []Row) string {
	signs := map[Mark]string{Waiting: ".", Working: ">", Done: "+", Failed: "x", Skipped: "-", Attention: "!"}

	var texts []string
	for _, r := range rows {
		texts = append(texts, fmt.Sprintf("%s %s %s", signs[r.Mark], r.Name, r.Text))
	}

	return strings.Join(texts, "; ")
}

// rowsOf returns the new results of a board, followed by its pending rows.
func rowsOf(b *Board) string { return describe(append(b.TakeResults(), b.Pending(began)...)) }

func TestRowsFollowTheStatuses(t *testing.T) {
	type step struct {
		status api.Status
		want   string
	}

	migration := change("migrate", api.ServiceUpdate, 1, 1)
	migration.Job = true

	tests := map[string]struct {
		change api.ServiceChange
		steps  []step
	}{
		"create": {change("web", api.ServiceCreate, 0, 1), []step{
			{statusOf(), ". web waiting"},
			{statusOf(replica("web", waiting)), ". web waiting"},
			{statusOf(replica("web", starting)), "> web starting"},
			{statusOf(replica("web", crashed)), "> web exited with code 1"},
			{statusOf(replica("web", fresh)), "+ web running"},
			{statusOf(replica("web", fresh)), ""},
		}},
		"create two replicas": {change("web", api.ServiceCreate, 0, 2), []step{
			{statusOf(replica("web-1", fresh)), "> web scaling"},
			{statusOf(replica("web-1", fresh), replica("web-2", starting)), "> web starting, 1/2 ready"},
			{statusOf(replica("web-1", fresh), replica("web-2", fresh)), "+ web 2/2 running"},
		}},
		"restart in place": {change("web", api.ServiceUpdate, 1, 1), []step{
			{statusOf(replica("web")), ". web waiting"},
			{statusOf(replica("web", outdated)), ". web waiting"},
			{statusOf(replica("web", outdated, fresh)), ". web waiting"}, // the old version has restarted after a crash
			{statusOf(replica("web", stopping)), "> web updating"},
			{statusOf(replica("web", starting, fresh)), "> web updating"},
			{statusOf(replica("web", fresh)), "+ web updated"},
		}},
		"hand over to a successor": {change("web", api.ServiceUpdate, 1, 1), []step{
			{statusOf(replica("web"), replica("web-surge", starting, fresh)), "> web updating"},
			{statusOf(replica("web"), replica("web-surge", fresh)), "> web updating"},
			{statusOf(replica("web-surge", fresh)), "> web updating"},
			{statusOf(replica("web", fresh), replica("web-surge", fresh)), "> web updating"},
			{statusOf(replica("web", fresh)), "+ web updated"},
		}},
		"the old container restarts before it is replaced": {change("web", api.ServiceUpdate, 1, 1), []step{
			{statusOf(replica("web", fresh, runs(release-1))), ". web waiting"},
			{statusOf(replica("web", fresh, runs(release))), "+ web updated"},
		}},
		"update in turn": {change("web", api.ServiceUpdate, 2, 2), []step{
			{statusOf(replica("web-1", starting), replica("web-2", outdated)), "> web 0/2 updated"},
			{statusOf(replica("web-1", fresh), replica("web-2", outdated)), "> web 1/2 updated"},
			{statusOf(replica("web-1", fresh)), "> web 1/2 updated"},
			{statusOf(replica("web-1", fresh), replica("web-2", fresh)), "+ web 2/2 updated"},
		}},
		"job": {migration, []step{
			{statusOf(replica("migrate", job)), ". migrate waiting"},
			{statusOf(replica("migrate", job, starting)), "> migrate running the job"},
			{statusOf(replica("migrate", job, fresh)), "+ migrate job finished"},
		}},
		"start": {change("web", api.ServiceStart, 1, 1), []step{
			{statusOf(replica("web", stopped)), "> web stopped"},
			{statusOf(replica("web", fresh)), "+ web running"},
		}},
		"scale up": {change("web", api.ServiceScale, 1, 2), []step{
			{statusOf(replica("web-1")), "> web scaling"},
			{statusOf(replica("web-1"), replica("web-2", fresh)), "+ web 2/2 running"},
		}},
		"scale down": {change("web", api.ServiceScale, 2, 1), []step{
			{statusOf(replica("web-1"), replica("web-2")), "> web scaling"},
			{statusOf(replica("web-1"), replica("web-2", stopping)), "> web stopping, 1/2 ready"},
			{statusOf(replica("web-1")), "+ web running"},
		}},
		"remove": {change("web", api.ServiceRemove, 1, 0), []step{
			{statusOf(replica("web"), replica("db")), ". web waiting"},
			{statusOf(replica("web", stopping), replica("db")), "> web removing"},
			{statusOf(replica("db")), "+ web removed"},
		}},
	}

	for name, test := range tests {
		b := NewBoard([]api.ServiceChange{test.change}, release, began)

		for k, step := range test.steps {
			b.Update(step.status, began)
			if got := rowsOf(b); got != step.want {
				t.Errorf("%s, status %d: got %q, want %q", name, k+1, got, step.want)
			}
		}
	}
}

func TestStatusOfAnotherReleaseIsIgnored(t *testing.T) {
	changes := []api.ServiceChange{change("web", api.ServiceUpdate, 1, 1), change("db", api.ServiceRemove, 1, 0)}

	for _, number := range []int{release - 1, release + 1} { // before the release, and during its rollback
		st := statusOf(replica("web", fresh))
		st.Release.Number = number

		b := NewBoard(changes, release, began)
		b.Update(st, began)

		if got := rowsOf(b); got != ". web waiting; . db waiting" {
			t.Errorf("release %d: got %q", number, got)
		}
	}
}

func TestSucceedFinishesEveryRow(t *testing.T) {
	b := NewBoard([]api.ServiceChange{
		change("proxy", api.ServiceUpdate, 1, 1),
		change("web", api.ServiceUpdate, 1, 1),
		change("worker", api.ServiceCreate, 0, 1),
	}, release, began)

	// The proxy has only reloaded its configuration.
	b.Succeed(statusOf(replica("proxy"), replica("web", outdated), replica("worker", waiting)), began)

	if got, want := rowsOf(b), "+ proxy updated; ! web still runs the previous version; ! worker waiting"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFailFinishesEveryRow(t *testing.T) {
	updateWeb := change("web", api.ServiceUpdate, 1, 1)

	tests := map[string]struct {
		changes []api.ServiceChange
		status  api.Status
		want    string
	}{
		"a job fails first": {
			[]api.ServiceChange{change("migrate", api.ServiceUpdate, 1, 1), updateWeb},
			statusOf(replica("migrate", job, crashed), replica("web", outdated)),
			"x migrate exited with code 1; - web not updated",
		},
		"the successor fails": {
			[]api.ServiceChange{updateWeb},
			statusOf(replica("web"), replica("web-surge", crashed)),
			"x web exited with code 1",
		},
		"a service fails that the plan does not change": {
			[]api.ServiceChange{updateWeb},
			statusOf(replica("web", starting), replica("db", crashed)),
			"x db exited with code 1; - web update not finished",
		},
		"the other actions": {
			[]api.ServiceChange{
				change("db", api.ServiceCreate, 0, 1),
				change("web", api.ServiceCreate, 0, 1),
				change("cache", api.ServiceCreate, 0, 1),
				change("old", api.ServiceRemove, 1, 0),
				change("worker", api.ServiceScale, 1, 2),
			},
			statusOf(replica("db", crashed), replica("cache", fresh), replica("old"), replica("worker")),
			"+ cache running; x db exited with code 1; - web not started; - old not removed; - worker running",
		},
		"an older manager sends no status": {
			[]api.ServiceChange{updateWeb, change("old", api.ServiceRemove, 1, 0)},
			api.Status{},
			"- web not updated; - old not removed",
		},
	}

	for name, test := range tests {
		b := NewBoard(test.changes, release, began)
		b.Fail(test.status, began)

		if got := rowsOf(b); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestServiceThatFailsAfterItsUpdateGetsAnotherRow(t *testing.T) {
	b := NewBoard([]api.ServiceChange{change("web", api.ServiceUpdate, 1, 1)}, release, began)
	b.Update(statusOf(replica("web", fresh)), began)
	b.Fail(statusOf(replica("web", crashed)), began)

	if got := rowsOf(b); got != "+ web updated; x web exited with code 1" {
		t.Errorf("got %q", got)
	}
}

func TestPlanWithoutServicesFollowsThoseThatAreDown(t *testing.T) {
	b := NewBoard(nil, 0, began)

	b.Update(statusOf(replica("web", starting), replica("db")), began)
	if got := rowsOf(b); got != "> web starting" {
		t.Errorf("got %q", got)
	}

	b.Update(statusOf(replica("web", fresh), replica("db")), began)
	if got := rowsOf(b); got != "+ web running" {
		t.Errorf("got %q", got)
	}
}

func TestOrderAndTimesOfRows(t *testing.T) {
	var changes []api.ServiceChange
	for _, name := range []string{"web", "db", "worker", "proxy"} {
		changes = append(changes, change(name, api.ServiceCreate, 0, 1))
	}

	later := func(i *api.Instance) { i.Since = began.Add(2 * time.Second) }
	b := NewBoard(changes, release, began)
	b.Update(statusOf(replica("web", later), replica("db", fresh), replica("worker", starting)), began.Add(3*time.Second))

	var got []string
	for _, r := range append(b.TakeResults(), b.Pending(began.Add(5*time.Second))...) {
		got = append(got, fmt.Sprint(r.Name, " ", r.Took))
	}

	if want := []string{"db 3s", "web 3s", "worker 5s", "proxy 0s"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestARollbackDoesNotClaimToRunAJob(t *testing.T) {
	b := NewBoard([]api.ServiceChange{change("migrate", api.ServiceUpdate, 1, 1)}, release, began)
	b.MarkRollback()
	b.Succeed(statusOf(replica("migrate", job, fresh)), began)

	if got, want := rowsOf(b), "+ migrate job not run"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
