//go:build e2e

package projects

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/simulator/weak"
)

// faultDuration is how long the fault of a machine lasts. It outlasts the leader lock.
const faultDuration = 30 * time.Second

// faultKind says what happens to a member of a cluster.
type faultKind string

const (
	killMachine faultKind = "kill the machine"
	killPatroni faultKind = "kill Patroni"
	killEtcd    faultKind = "kill etcd"
	pause       faultKind = "pause"
	partition   faultKind = "partition"
	// isolate cuts a member off from the others, but not from its consumers. An asynchronous primary then loses writes.
	isolate faultKind = "isolate"
)

var faultKinds = []faultKind{isolate, killMachine, killPatroni, killEtcd, pause, partition}

// clusterFault is a fault of the primary or of a standby.
type clusterFault struct {
	kind                      faultKind
	onPrimary, withoutManager bool
}

func (f clusterFault) String() string {
	text := string(f.kind) + ", standby"
	if f.onPrimary {
		text = string(f.kind) + ", primary"
	}
	if f.withoutManager {
		text += ", no manager"
	}

	return text
}

// seededFaults returns faults in a random order. Each run of twelve has each kind on the primary and on a standby.
func seededFaults(seed uint64, count int) (faults []clusterFault) {
	random := rand.New(rand.NewPCG(seed, 0))
	for len(faults) < count {
		for _, n := range random.Perm(2 * len(faultKinds)) {
			faults = append(faults, clusterFault{faultKinds[n/2], n%2 == 0, random.IntN(3) == 0})
		}
	}

	return faults[:count]
}

// faultResult compares the prediction for a fault with what has happened.
type faultResult struct {
	clusterFault
	predicted  weak.Outcome
	gap        time.Duration // the longest time without an acknowledged write
	failures   int
	failedOver bool
}

func (r faultResult) String() string {
	return fmt.Sprintf("%-38s predicted %-22s failover %-5t seen %4.1f s, %3d failed, failover %t", r.clusterFault,
		r.predicted.Words(), r.predicted.FailsOver, r.gap.Seconds(), r.failures, r.failedOver)
}

// isOutcomeRight reports whether the prediction was right about the failover, and about an outage that users notice.
// Writes have resumed in any case.
func (r faultResult) isOutcomeRight() bool {
	isNoticed := r.failures > 0 || r.gap > r.tolerance()
	return !r.predicted.Lasting && r.predicted.FailsOver == r.failedOver && (r.predicted.Noticed() || !isNoticed)
}

// tolerance returns by how much the predicted outage may differ from the measured one.
func (r faultResult) tolerance() time.Duration { return max(5*time.Second, r.gap*3/10) }

// expectPredictedOutcome checks the part of a prediction that does not depend on the speed of this host.
func (r faultResult) expectPredictedOutcome(t testing.TB) {
	t.Helper()
	t.Log(r)

	if r.predicted.Lasting || (r.predicted.FailsOver && !r.failedOver) {
		t.Errorf("the prediction is wrong for %s", r.clusterFault)
	}
}

// forecast returns what the simulator predicts for a fault. Its primary is the first member.
func (l *ledgerProject) forecast(f clusterFault) weak.Outcome {
	files := os.DirFS(filepath.Join(l.dir, "roboconf"))
	loaded, _ := check.Dir(files, load.Options{}) // it is deployed, so it has no errors
	subject, err := weak.Read(files, loaded, weak.Options{})
	l.must(err)

	machine := "/" + clusterMachines[1]
	if f.onPrimary {
		machine = "/" + clusterMachines[0]
	}

	simulated := map[faultKind]fault.Fault{
		killMachine: fault.Crash{Machine: machine},
		killPatroni: fault.Crash{Machine: machine + "/server"},
		killEtcd:    fault.Crash{Machine: machine + "/peer/etcd"},
		pause:       fault.Pause{Machine: machine},
		partition:   fault.Partition{Machine: machine},
		isolate:     fault.Partition{Machine: machine},
	}

	trial := weak.Trial{Fault: simulated[f.kind], For: faultDuration, ManagerStopped: f.withoutManager}
	outcome, err := subject.Forecast(l.t.Context(), trial)
	l.must(err)

	return outcome
}

// play causes a fault while clients write, ends it, and waits until the cluster is whole again.
func (l *ledgerProject) play(f clusterFault) faultResult {
	result := faultResult{clusterFault: f, predicted: l.forecast(f)}

	before := l.awaitWholeCluster()
	var containers []string
	for _, machine := range before {
		containers = append(containers, l.container(machine))
	}

	victim := 1
	if f.onPrimary {
		victim = 0
	}

	if f.withoutManager {
		l.killManager()
	}

	acknowledged, failures := l.counts()

	var heal func()
	if f.kind == killMachine && !f.withoutManager { // a manager starts a container again that was killed without it
		l.run("roboconf", "fault", "crash", "/"+before[victim])
		heal = func() { l.run("roboconf", "fault", "heal") }
	} else {
		heal = l.injure(f.kind, containers[victim], containers)
	}

	if heal != nil {
		l.must(retry.Sleep(l.t.Context(), faultDuration))
	}

	l.awaitWrites()
	if heal != nil {
		heal()
	}

	if f.withoutManager {
		l.try("roboconf", "up", "--detach") // it may give up on a member that is still catching up
	}

	after := l.awaitWholeCluster()
	l.awaitWrites()

	_, failuresAfter := l.counts()
	result.gap = l.longestGap(acknowledged)
	result.failures = failuresAfter - failures
	result.failedOver = after[0] != before[0]

	return result
}

// injure causes a fault in the container of a member. It returns the function that ends it, or nil if the agent does.
func (p *project) injure(kind faultKind, victim string, members []string) (heal func()) {
	switch kind {
	case killPatroni:
		p.killProcess(victim, "/usr/bin/patroni")
	case killEtcd:
		p.killProcess(victim, "--listen-peer-urls")

	case killMachine:
		p.run("docker", "kill", victim)
		return func() { p.run("docker", "start", victim) }

	case pause:
		p.run("docker", "pause", victim)
		return func() { p.run("docker", "unpause", victim) }

	case partition:
		own := p.addressOf(victim)
		return p.dropPackets(victim, own[:strings.LastIndexByte(own, '.')]+".0/16")

	case isolate:
		var others []string
		for _, member := range slices.DeleteFunc(slices.Clone(members), func(c string) bool { return c == victim }) {
			others = append(others, p.addressOf(member))
		}

		return p.dropPackets(victim, others...)
	}

	return nil
}

// killProcess kills the process of a container whose command line contains a text.
func (p *project) killProcess(container, text string) {
	for line := range strings.Lines(p.run("docker", "top", container, "-o", "pid,args")) {
		if strings.Contains(line, text) {
			p.run("sh", "-c", "kill -KILL "+strings.Fields(line)[0])
			return
		}
	}

	p.t.Fatalf("no process of %s has %q", container, text)
}

func (p *project) addressOf(container string) string {
	const format = "--format={{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}"
	return strings.Fields(p.run("docker", "inspect", format, container))[0]
}

// dropPackets makes a container silently drop what it exchanges with some addresses, until heal is called.
func (p *project) dropPackets(container string, addresses ...string) (heal func()) {
	pid := strings.TrimSpace(p.run("docker", "inspect", "--format={{.State.Pid}}", container))
	iptables := func(args ...string) {
		p.run("nsenter", append([]string{"--target", pid, "--net", "iptables"}, args...)...)
	}

	change := func(verb string) {
		for _, address := range addresses {
			iptables(verb, "INPUT", "--source", address, "--jump", "DROP")
			iptables(verb, "OUTPUT", "--destination", address, "--jump", "DROP")
		}
	}

	change("--append")
	return func() { change("--delete") }
}
