//go:build linux

// Package story tests the behavior that all cluster orchestrators share, by running the roboconf program.
package story

import (
	"cmp"
	"errors"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
)

// Cluster describes an orchestrator on its test bed, and gives the tests the operations that are specific to it.
type Cluster struct {
	Bed *clustertest.Bed
	// Env has the environment variables with which roboconf finds the orchestrator.
	Env []string
	// Flags are passed to roboconf env add. They publish the ports and select clustertest.LampImage.
	Flags []string
	// Target has additional lines for the target file.
	Target string
	// Safe and Victim are the only nodes on which machines can run. The tests drain Victim and cut it off, and the
	// manager does not run there.
	Safe, Victim clustertest.Node

	// Cordon keeps new containers off a node until the end of t. Drain also moves the containers that already run
	// there.
	Cordon, Drain func(t testing.TB, n clustertest.Node)
	// AwaitLoss waits until the orchestrator has noticed that a node is cut off.
	AwaitLoss func(t testing.TB, n clustertest.Node)
	// Replaces is true if the orchestrator automatically replaces the containers of a node that is cut off.
	Replaces bool
	// KillManager kills the manager of the deployment that st describes.
	KillManager func(t testing.TB, st api.Status)
	// RestartsManager is true if a killed manager comes back without a push.
	RestartsManager bool
	// Left lists what the orchestrator still has of a deployment: the volumes of its machines, and all other objects.
	Left func(t testing.TB, domain string) (volumes, others []string)
}

// newUser returns a user for the application in dir, after adding an environment that deploys to this cluster.
func (c Cluster) newUser(t testing.TB, dir string) *User {
	u := NewUser(t, c.Bed, dir, c.Env...)
	u.AddEnvironment(t, c.Flags...)
	u.Edit(t, TargetFile, "", c.Target+"\n")
	return u
}

// story is the state that the consecutive steps of one end-to-end test share.
type story struct {
	Cluster
	*User
	// pageURL is the address of the application's web page.
	pageURL string
	// startRevision is the revision before the first event of the first push.
	startRevision uint64
	// writerLog is the content of the writer's file at the previous call of checkWriter.
	writerLog string
}

const (
	instancesFile  = "instances/main.instances"
	guestBookEntry = "written-before-the-faults"
)

// Run tests the lamp sample from roboconf env add to roboconf destroy, in a series of subtests. It stops at the first
// subtest that fails.
func Run(t *testing.T, c Cluster) {
	s := &story{Cluster: c, User: c.newUser(t, deploymenttest.Sample(t, "lamp"))}
	runChapters(t, []chapter{
		{"a push ends with the page", s.testFirstPush},
		{"the console has the states in the simulated order", s.testConsole},
		{"status, logs, shell", s.testInspection},
		{"a rollout under load", s.testRollout},
		{"a third Tomcat and a writer", func(t *testing.T) {
			s.addWriter(t)
			s.scaleUp(t)
		}},
		{"a node is cut off", s.testNodeCutOff},
		{"the node returns", s.testRecovery},
		{"scaling down and up", func(t *testing.T) {
			s.scaleDown(t)
			s.scaleUp(t)
		}},
		{"a node is drained", s.testDrain},
		{"the node is used again", s.testRecovery},
		{"the manager is killed", s.testManagerKill},
		{"destroy leaves only the volume", s.testDestroy},
	}...)
}

// testFirstPush deploys the application to the safe node, records the page's URL and the start revision in s, and
// writes an entry into the guest book.
func (s *story) testFirstPush(t *testing.T) {
	s.Cordon(t, s.Victim)

	type line struct {
		Event    *feed.Event
		Endpoint string
	}

	for _, l := range decodeJSONLines[line](s.Run(t, `"endpoint":"http`, "push", "--yes", "--format", "json")) {
		s.pageURL = cmp.Or(l.Endpoint, s.pageURL)
		if l.Event != nil && (s.startRevision == 0 || l.Event.Rev <= s.startRevision) {
			s.startRevision = l.Event.Rev - 1
		}
	}

	s.awaitServing(t, "This line comes from the database", "/app1", "/app2")

	if _, err := s.fetchText(t.Context(), http.MethodPost, s.pageURL+"?words="+guestBookEntry, ""); err != nil {
		t.Fatal(err)
	}
}

// planAndApply pushes the application by confirming the digest of its plan, which also works for plans that stop
// something.
func (s *story) planAndApply(t *testing.T) {
	t.Helper()
	output := s.Run(t, "--apply ", "push", "--plan")
	s.Run(t, "", "push", "--apply", regexp.MustCompile(`--apply (\w*)`).FindStringSubmatch(output)[1])
}

// testInspection runs the commands that inspect a deployment: status, logs, shell, drift and orphans.
func (s *story) testInspection(t *testing.T) {
	s.Run(t, s.pageURL, "status")
	database := Instance(s.Await(t, "the status", Started), "/back").Address
	s.Run(t, "reads guestbook at "+database+":3306", "logs", "/app1")
	s.Run(t, database, "shell", "/back", "--", "cat", "/etc/hosts")

	_, err := s.Try("shell", "/app1", "--", "sh", "-c", "exit 7")
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 7 {
		t.Errorf("the shell ends with %v, want the code 7", err)
	}

	s.Run(t, "", "drift")
	s.Run(t, "no orphans found", "orphans")
}

// testRollout deploys a changed page while clients keep requesting it.
func (s *story) testRollout(t *testing.T) {
	stop := s.startLoad(t)
	defer stop()
	s.Edit(t, "graph/GuestBook/files/guestbook/index.jsp", "<h1>Guest book", "<h1>Second edition")
	s.planAndApply(t)
	s.awaitServing(t, "Second edition", "/app1", "/app2")
}

// scaleUp adds /app3, and checks that it serves the page. /app3 and any other new machines are placed on the victim
// node.
func (s *story) scaleUp(t *testing.T) {
	s.Cordon(t, s.Safe)
	s.Edit(t, instancesFile, "count: 2;", "count: 3;")
	s.planAndApply(t)
	s.awaitServing(t, guestBookEntry, "/app1", "/app2", "/app3")
	s.Run(t, "", "drift")
	s.Await(t, "the node of /app3", func(st api.Status) bool { return Instance(st, "/app3").Node == s.Victim.Name })
}

// scaleDown removes /app3, and checks that it is gone from the status.
func (s *story) scaleDown(t *testing.T) {
	s.Edit(t, instancesFile, "count: 3;", "count: 2;")
	s.planAndApply(t)
	if i := Instance(s.Await(t, "the status", Started), "/app3"); i.Path != "" {
		t.Fatalf("/app3 is still %s", i.State)
	}
}

// testNodeCutOff disconnects the victim node, and checks that the machines on the safe node still serve the page. If
// the orchestrator replaces lost containers, /app3 must also move.
func (s *story) testNodeCutOff(t *testing.T) {
	s.checkWriter(t)
	s.Run(t, "", "shell", "/store", "--", "touch", "/tmp/slow")
	before := s.Await(t, "the status", Started)
	s.Bed.Cut(t, s.Victim)
	s.AwaitLoss(t, s.Victim)

	if s.Replaces {
		s.awaitMove(t, before)
	}

	s.awaitServingAgain(t, guestBookEntry, "/app1", "/app2")
}

// testDrain drains the victim node, and checks that /app3 moves.
func (s *story) testDrain(t *testing.T) {
	before := s.Await(t, "the status", Started)
	s.Drain(t, s.Victim)
	s.awaitMove(t, before)
}

// awaitMove waits until /app3 serves the page from another address than before. All machines must keep their IDs.
func (s *story) awaitMove(t *testing.T, before api.Status) {
	t.Helper()
	after := s.Await(t, "/app3 to start elsewhere", func(st api.Status) bool {
		const book = "/app3/tomcat/guestbook"
		return isStarted(Instance(st, book)) && Instance(st, book).Since.After(Instance(before, book).Since) &&
			Instance(st, "/app3").Address != Instance(before, "/app3").Address
	})
	s.awaitServingAgain(t, guestBookEntry, "/app3")
	checkSameMachines(t, before, after)
}

// checkSameMachines checks that each instance has the same machine ID in both statuses.
func checkSameMachines(t *testing.T, before, after api.Status) {
	t.Helper()
	for _, i := range before.Instances {
		if id := Instance(after, i.Path).MachineID; id != i.MachineID {
			t.Errorf("%s was the machine %q, and is %q", i.Path, i.MachineID, id)
		}
	}
}

// testRecovery checks that, after a fault, the writer has lost no data and all three application servers serve the page
// again.
func (s *story) testRecovery(t *testing.T) {
	s.checkWriter(t)
	s.Await(t, "everything to start", Started)
	s.awaitServingAgain(t, guestBookEntry, "/app1", "/app2", "/app3")
}

// testManagerKill kills the manager under load. It checks that no request fails, and that no machine is replaced and
// the writer is not restarted when the manager comes back.
func (s *story) testManagerKill(t *testing.T) {
	before := s.Await(t, "the status", Started)
	writers := s.checkWriter(t)
	stop := s.startLoad(t)
	defer stop()

	s.KillManager(t, before)
	s.awaitServing(t, guestBookEntry, "/app1", "/app2", "/app3")

	if !s.RestartsManager {
		s.Await(t, "the end of the manager", func(st api.Status) bool { return !st.Running })
		s.Run(t, "", "push", "--yes")
	}

	checkSameMachines(t, before, s.Await(t, "the manager to hear all agents", Started))

	if s.checkWriter(t) != writers {
		t.Error("the writer was restarted")
	}

	s.Run(t, "no orphans found", "orphans")
}

// testDestroy checks that roboconf destroy leaves only the writer's volume, that the next push reuses the volume, and
// that destroy --volumes removes it.
func (s *story) testDestroy(t *testing.T) {
	domain := s.Await(t, "the status", Started).Domain
	s.Run(t, "volume", "destroy")
	s.checkLeftovers(t, domain, 1)
	s.Fails(t, "holds data for a future machine", "orphans")

	clitest.Write(t, filepath.Join(s.Dir, instancesFile), writerInstance)
	s.Run(t, "of /store: the one of", "push", "--yes")
	s.checkWriter(t)
	s.Run(t, "", "destroy", "--volumes")
	s.checkLeftovers(t, domain, 0)
}

// checkLeftovers checks that the orchestrator has exactly wantVolumes volumes of a deployment, and nothing else.
func (c Cluster) checkLeftovers(t *testing.T, domain string, wantVolumes int) {
	t.Helper()
	if volumes, others := c.Left(t, domain); len(volumes) != wantVolumes || len(others) > 0 {
		t.Fatalf("there are %q and %q, want %d volumes and nothing else", volumes, others, wantVolumes)
	}
}
