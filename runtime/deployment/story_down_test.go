package deployment_test

import (
	"fmt"
	"maps"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/target"
)

func TestDownCancelsAHangingStart(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, fixture.Files{startScript: sh(), stopScript: sh("echo stops"), fixture.Instances: twoServers})
		s.Infra.Hold(lifecycle.Start, "/vm2/server")
		s.Expect("/vm2/server")
		s.Request()
		s.Reach(lifecycle.DeployedStarted, "/vm/server")
		s.Reach(lifecycle.Starting, "/vm2/server")
		wantNot(t, strings.Join(s.Remove(), "\n"), "by force|did not shut down cleanly")
		synctest.Wait()
		wantedState(t, fmt.Sprint(s.Events.Since(0)), `/vm2/server .*start: cancelled`,
			`/vm/server UNDEPLOYING -> NOT_DEPLOYED`)
		s.wantRemoved()
	})
}

// A stop recipe without progress is killed after the grace period, which is longer in an environment.
func TestDownKillsAHangingStop(t *testing.T) {
	t.Parallel()

	for name, grace := range map[string]time.Duration{"lab": removal.Grace, "environment": 5 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				s := shop(t, fixture.Files{stopScript: sh()})
				s.Options.Beat = 5 * time.Second

				if name == "environment" {
					s.inEnvironment()
				}

				s.Up()
				s.Infra.Hold(lifecycle.Stop, "/vm/server")
				began := time.Now()

				wantedState(t, strings.Join(s.Remove(), "\n"),
					`^waiting for server to stop; it will be killed after `+
						grace.String()+` without progress$`,
					`^server did not shut down cleanly: its recipe took too long$`)

				if took := time.Since(began); took < grace || took > grace+5*time.Second {
					t.Errorf("it took %s, want %s", took, grace)
				}

				s.wantRemoved()
			})
		})
	}
}

func TestDownWithASilentAgent(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, fixture.Files{stopScript: sh(), fixture.Instances: twoServers})
		s.Up()
		s.Expect("/vm2")
		s.Infra.Unplug("/vm2")
		s.Reach(lifecycle.Problem, "/vm2")
		wantedState(t, strings.Join(s.Remove(), "\n"), `^no response from server; skipping`, `^stopping server$`)
		s.wantRemoved()
	})
}

func TestDownWithoutAManager(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, nil)
		s.Up()
		s.Close()

		var progress string
		_, err := s.Host().Down(t.Context(), "shop", s.Options.Log, func(r api.Report) {
			progress += r.Text.String() + "\n"
		})
		s.Must(err)
		wantedState(t, progress,
			"the manager is not running, so the services are removed without their stop and cleanup scripts")
		s.wantRemoved()
		if s.Memory.Exists(brokers.Embedded) {
			t.Error("the broker is left")
		}
	})
}

// A manager keeps the lock after its response, for as long as hosts that are away delay the removal of the remains.
func TestDownWaitsForASlowManager(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, nil)
		s.Up()
		s.Close()

		lock, err := filelock.Open(filepath.Join(s.Current().Dir, "lock"))
		s.Must(err)
		time.AfterFunc(time.Minute, func() { _ = lock.Close() })

		at, err := s.Current().MakeSocket()
		s.Must(err)
		socket, err := net.Listen("unix", at)
		s.Must(err)
		defer socket.Close()

		answerOnce := func(http.ResponseWriter, *http.Request) { _ = socket.Close() } // an open socket stops the time
		go func() { _ = http.Serve(socket, http.HandlerFunc(answerOnce)) }()
		_, err = s.Host().Down(t.Context(), "shop", s.Options.Log, func(api.Report) {})
		s.Must(err)
		s.wantRemoved()
	})
}

// Manager and broker are away while a recipe ends. What its agent says then is applied when they are back, in order
// (MS-72); what waited for it continues; no recipe runs twice.
func TestManagerIsAwayWhileARecipeEnds(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := sample(t, "lamp")
		ran := s.RecordRecipes()
		release := s.Infra.Hold(lifecycle.Start, "/back/mysql")
		guestbooks := []string{"/app1/tomcat/guestbook", "/app2/tomcat/guestbook"}

		s.Request()
		s.Reach(lifecycle.DeployedStarted, "/app1/tomcat", "/app2/tomcat")
		s.Reach(lifecycle.Unresolved, guestbooks[0], guestbooks[1], "/front/haproxy")
		s.Reach(lifecycle.Starting, "/back/mysql")
		s.Close()
		release()
		wait.True(t, "the database to start without a manager", func() bool {
			return ran.Counts()["start /back/mysql"] == 1
		})

		s.Up()

		counts := ran.Counts()
		delete(counts, "update /front/haproxy")
		if len(counts) != 12 || slices.Max(slices.Collect(maps.Values(counts))) != 1 { // deploy and start of six
			t.Errorf("these recipes ran: %v", counts)
		}

		s.Events.Sync(t)
		var started []string
		for _, e := range s.Events.Since(0) {
			if e.What == feed.Changed && e.From != e.To && e.To == lifecycle.DeployedStarted {
				started = append(started, e.Path)
			}
		}

		first := slices.Index(started, "/back/mysql")
		if first < 0 || first > slices.Index(started, guestbooks[0]) || first > slices.Index(started, guestbooks[1]) {
			t.Errorf("the next manager hears of these starts: %q", started)
		}

		s.Remove()
	})
}

func TestManagerWithoutInstancesEnds(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := sample(t, "hello")
		s.Open()
		s.Must(<-s.manage())
		s.wantRemoved()
	})
}

func TestExpiredEnvironmentIsRemoved(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, fixture.Files{stopScript: sh()})
		s.inEnvironment("expires", "70m", "expired", "remove")
		s.Options.Beat = time.Minute
		s.Open()
		wantedState(t, s.succeed(forward, 2).lines, "machines expire at .*; then their manager removes them")
		s.Must(<-s.manage())
		if age := time.Since(s.Created); age < 70*time.Minute || age > 71*time.Minute {
			t.Errorf("it is removed after %s", age)
		}

		synctest.Wait()
		wantedState(t, fmt.Sprint(s.Events.Since(0)),
			`expire in 1h0m; .*expire in 10m; .*have expired; their manager removes them.*/vm/server STOPPING`)
		s.wantRemoved()
	})
}

// Without expired = remove, and in a protected environment, machines outlive their end.
func TestExpiredEnvironmentStays(t *testing.T) {
	t.Parallel()

	for _, expired := range []string{"keep", "remove"} {
		t.Run(expired, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				s := shop(t, nil)
				s.inEnvironment("expires", "1m", "expired", expired)

				if expired == "remove" {
					s.Edit(".roboconf/environments/prod.properties", "\n", "\nprotected = true\n")
				}

				s.Up()
				s.manage()
				s.awaitText("machines have expired; they stay")
				time.Sleep(2 * time.Minute)
				s.wantStarted(2, 2)
			})
		})
	}
}

// An end that is added to an environment does not remove it at once.
func TestNewEndOfAnEnvironment(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, nil)
		s.inEnvironment()
		s.Up()
		s.Close()
		s.Options.Target = targetWith("expires", "1m", "expired", "remove")

		p, err := deployment.Preview(t.Context(), s.Options, release.Wanted{})
		s.Must(err)
		wantError(t, p.Summary().Blocked(), "expired = remove would remove /vm now or within ten minutes")
		s.Options.Target = targetWith("expires", "8h", "expired", "remove")
		p, err = deployment.Preview(t.Context(), s.Options, release.Wanted{})
		s.Must(err)
		wantedState(t, strings.Join(planline.Strings(p.Notes), "\n"),
			"machines expire at .*; then their manager removes them")
		s.Open()
		s.manage()

		wait.True(t, "the new label of the machine", func() bool {
			list, _ := s.Infra.Handler().List(t.Context(), nil, "")
			return len(list) == 1 && list[0].Origin.Expires.Equal(s.Created.Add(8*time.Hour))
		})
	})
}

// A machine that the manager does not know is an orphan; one that it knows is none.
func TestOrphanIsFoundAndRemoved(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := sample(t, "hello")
		s.Up()
		s.Close()

		lost := target.Key{Domain: s.Domain, App: s.Name, Scope: "/lost", Gen: 1}
		spec := target.Spec{Key: lost, Properties: targetWith("fake.image", "any")}
		_, err := s.Infra.Handler().Create(t.Context(), spec)
		s.Must(err)

		list, err := deployment.Orphans(t.Context(), s)
		if err != nil || len(list) != 1 || list[0].Path != "/lost" || !list[0].Certain {
			t.Fatalf("the orphans are %+v, %v", list, err)
		}

		s.Must(list[0].Remove(t.Context()))
		if left := s.Infra.Machines(); len(left) != 1 || left[0].Key.Scope != "/vm" {
			t.Errorf("these machines are left: %v", left)
		}
	})
}

// A machine that others removed is a drift. Its replacement gets the instances again.
func TestRemovedMachineIsReplaced(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := sample(t, "hello")
		s.Up()
		s.Close()
		first := s.Infra.Machines()[0]
		s.Infra.Unplug("/vm")
		s.Infra.Kill(first.Key, target.Absent, "")

		list, err := s.Drifts(t.Context())
		if err != nil || len(list) != 1 || list[0].Path != "/vm" || list[0].Has != api.Gone {
			t.Fatalf("the drifts are %+v, %v", list, err)
		}

		s.Expect("/vm")
		s.Open()
		s.Must(s.ResolveDrift(t.Context(), api.DriftRequest{Drift: list[0], Choice: api.DriftReplace}))
		s.Reach(lifecycle.DeployedStarted)
		if now := s.Infra.Machines(); len(now) != 1 || now[0].Key.Gen <= first.Key.Gen {
			t.Errorf("the machines are %v", now)
		}
	})
}
