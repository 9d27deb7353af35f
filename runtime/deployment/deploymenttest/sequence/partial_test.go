package sequence_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/sequence"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

const workerPath = "/worker/worker"

// upOnly deploys the named services, or all services if there is no name.
func (l *lab) upOnly(services ...string) error {
	l.build()

	return l.deploy(release.Wanted{Services: services}, 0)
}

// setShared changes the variable that all services get.
func (l *lab) setShared(value string) {
	l.Must(os.WriteFile(filepath.Join(l.dir, ".env"), []byte("SHARED="+value+"\nWEB=0\nJOB=0\n"), 0o644))
}

func (l *lab) breakJob() { l.Must(os.WriteFile(filepath.Join(l.dir, sequence.FailFile), nil, 0o644)) }

// wantValues checks what web and worker run with. "" means that the service has no container.
func (l *lab) wantValues(web, worker string) {
	l.t.Helper()

	if gotWeb, gotWorker := l.Values(sequence.Web), l.Values(sequence.Worker); gotWeb != web || gotWorker != worker {
		l.t.Fatalf("web has %q and worker has %q, want %q and %q", gotWeb, gotWorker, web, worker)
	}
}

func (l *lab) wantResult(want api.Result) {
	l.t.Helper()

	list, err := l.ReleaseStore().List(l.Present())
	l.Must(err)

	if got := list.Current(); got.Result != want || !l.Running.Status().Settled() {
		l.t.Fatalf("release %d is %s with the barrier %v, want %s", got.Number, got.Result, l.Barrier(), want)
	}
}

func (l *lab) worker() api.Instance {
	l.t.Helper()

	instances := l.Running.Status().Instances
	at := slices.IndexFunc(instances, func(i api.Instance) bool { return i.Path == workerPath })
	if at < 0 {
		l.t.Fatal("there is no worker")
	}

	return instances[at]
}

func runInLab(t *testing.T, story func(l *lab)) {
	fixture.Run(t, func(t *testing.T) { story(newLab(t)) })
}

func TestUpOfOneServiceStartsOnlyWhatItNeeds(t *testing.T) {
	runInLab(t, func(l *lab) {
		l.Must(l.upOnly(sequence.Web))
		l.wantValues("0-0", "")
		l.wantResult(api.ReleaseGood)

		st := l.Running.Status()
		if len(st.Services()) != 2 || !slices.Equal(st.Omitted, []string{sequence.Worker}) {
			l.t.Fatalf("the services are %v, and %v are omitted", st.Services(), st.Omitted)
		}

		l.setShared("1")
		l.build()
		l.Must(l.deploy(release.Wanted{Live: true, Restart: true}, 0))
		l.wantValues("1-0", "")

		l.Must(l.upOnly())
		l.wantValues("1-0", "1")
		l.wantResult(api.ReleaseGood)

		if omitted := l.Running.Status().Omitted; omitted != nil {
			l.t.Fatalf("%v are still omitted", omitted)
		}
	})
}

func TestUpOfOneServiceDoesNotUpdateTheOthers(t *testing.T) {
	runInLab(t, func(l *lab) {
		l.Must(l.upOnly())
		l.setShared("1")
		l.build()

		proposed, err := l.Propose(l.t.Context(), release.Wanted{Services: []string{sequence.Web}})
		l.Must(err)
		if got := proposed.Summary().NotUpdated; !slices.Equal(got, []string{sequence.Worker}) {
			l.t.Fatalf("the plan does not update %v", got)
		}

		l.Must(l.upOnly(sequence.Web))
		l.wantValues("1-0", "0")
		l.wantResult(api.ReleaseApplied)

		l.KillManager()
		l.Must(l.upOnly(sequence.Web))
		if worker := l.worker(); worker.Release.Number != 1 || worker.Upgrade == "" {
			l.t.Fatalf("the worker runs release %d, and needs the upgrade %q", worker.Release.Number, worker.Upgrade)
		}

		l.Must(l.upOnly())
		l.wantValues("1-0", "1")
		l.wantResult(api.ReleaseGood)

		if worker := l.worker(); worker.Release.Number != 2 || worker.Upgrade != "" {
			l.t.Fatalf("the worker runs release %d, and needs the upgrade %q", worker.Release.Number, worker.Upgrade)
		}
	})
}

func TestUpOfOneServiceLeavesAStoppedServiceStopped(t *testing.T) {
	runInLab(t, func(l *lab) {
		l.Must(l.upOnly())
		l.Must(l.Running.Do(l.t.Context(), manager.Request{Path: workerPath, State: lifecycle.DeployedStopped}))
		if err := l.Running.Started(l.t.Context()); !errors.Is(err, api.ErrStuck) {
			l.t.Fatalf("waiting for a stopped worker: %v", err)
		}

		l.Must(l.upOnly(sequence.Web)) // This plan has no steps.
		l.setShared("1")
		l.Must(l.upOnly(sequence.Web))
		l.wantValues("1-0", "0")

		if state := l.worker().State; state != lifecycle.DeployedStopped {
			l.t.Fatalf("the worker is %s", state)
		}

		l.Must(l.upOnly())
		l.wantValues("1-0", "1")
		l.wantResult(api.ReleaseGood)
	})
}

func TestAFailedServiceDoesNotRollBackAnotherOne(t *testing.T) {
	runInLab(t, func(l *lab) {
		l.breakJob()
		if err := l.upOnly(); !errors.Is(err, api.ErrStuck) {
			l.t.Fatalf("up with a broken job: %v", err)
		}

		l.setShared("1")
		l.Must(l.upOnly(sequence.Worker))
		l.wantValues("<nil>", "1")
		l.wantResult(api.ReleaseApplied)
	})
}

func TestRollbackOfOneServiceLeavesTheOthers(t *testing.T) {
	for name, first := range map[string][]string{"worker is missing": {sequence.Web}, "worker is behind": nil} {
		t.Run(name, func(t *testing.T) {
			runInLab(t, func(l *lab) {
				l.Must(l.upOnly(first...))
				worker := l.Values(sequence.Worker)

				l.setShared("1")
				l.Must(l.upOnly(sequence.Web))

				l.setShared("2")
				l.breakJob()
				if err := l.upOnly(sequence.Web); !errors.Is(err, api.ErrStuck) && !errors.Is(err, api.ErrReplaced) {
					l.t.Fatalf("up with a broken job: %v", err)
				}

				l.wantValues("1-0", worker)
				if rollback := l.Running.Status().Rollback; rollback == nil || rollback.To != 2 {
					l.t.Fatalf("the rollback is %+v", rollback)
				}
			})
		})
	}
}

func TestUpOfAnUnknownServiceListsTheServices(t *testing.T) {
	runInLab(t, func(l *lab) {
		const want = "no such service: wbe; the services are migrate, web, worker"
		if err := l.upOnly("wbe"); err == nil || !strings.Contains(err.Error(), want) {
			l.t.Fatalf("got %v, want %s", err, want)
		}

		l.wantValues("", "")
	})
}

func TestNoDepsLeavesOutWhatAServiceNeeds(t *testing.T) {
	runInLab(t, func(l *lab) {
		l.Must(l.upOnly())
		l.setShared("1")
		l.breakJob()
		l.build()

		l.Must(l.deploy(release.Wanted{Services: []string{sequence.Web}, NoDeps: true}, 0))
		l.wantValues("1-0", "0")
	})
}

func TestPlanForOneOffStartsOnlyTheMissingDependencies(t *testing.T) {
	runInLab(t, func(l *lab) {
		l.Must(l.upOnly(sequence.Worker))
		l.setShared("1")
		l.build()

		err := l.deploy(release.Wanted{Services: []string{sequence.Web}, ForOneOff: true}, 0)
		if !errors.Is(err, api.ErrStuck) {
			l.t.Fatalf("waiting for a service that is not started: %v", err)
		}

		l.wantValues("", "0")

		web, exists := l.Present().Status("/web/web")
		job, _ := l.Present().Status("/migrate/migrate")
		if !exists || web.State != lifecycle.NotDeployed || job.State != lifecycle.DeployedStarted {
			l.t.Fatalf("web exists: %t, and is %s; the job is %s", exists, web.State, job.State)
		}

		releases, err := l.ReleaseStore().List(l.Present())
		if err != nil || len(releases) != 1 || releases[0].Result != api.ReleaseGood {
			l.t.Fatalf("the releases are %+v, %v", releases, err)
		}

		l.Must(l.upOnly())
		l.wantValues("1-0", "1")
	})
}
