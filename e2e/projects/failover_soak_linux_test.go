//go:build e2e && soak

package projects

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

// setOnServers gives a variable of each member of the cluster a value.
func (l *ledgerProject) setOnServers(name, value string) {
	const header = "instance of Patroni {\n"
	l.write(instancesFile, strings.ReplaceAll(l.read(instancesFile), header, header+"\t\t"+name+": "+value+";\n"))
}

// The second half is the control: it shows that this test can detect a lost write.
func TestOnlyAnAsynchronousClusterLosesWrites(t *testing.T) {
	testenv.NoRetry(t)

	l := newLedger(t)
	l.run("roboconf", "add", "postgresql-ha", "--yes")
	l.up()
	l.startWriting()

	cutOff := clusterFault{kind: isolate, onPrimary: true}
	for _, f := range append([]clusterFault{cutOff}, seededFaults(1, 2)...) {
		l.play(f).expectPredictedOutcome(t)
		l.expectNoLostWrite(f.String())
	}

	l.setOnServers("replication", "asynchronous")
	l.up()
	l.expectNoLostWrite("a rolling update")

	l.play(cutOff).expectPredictedOutcome(t)
	if len(l.lostWrites()) == 0 {
		t.Error("an isolated primary has lost no write without synchronous replication")
	}
}

func TestLifeOfACluster(t *testing.T) {
	testenv.NoRetry(t)

	l := newLedger(t)
	l.up()
	stop := l.startWriting()

	l.checkJoin()
	l.checkRollingUpdate()
	l.checkMemberWithEmptyDisk()
	stop()

	l.checkRestoreFromAnotherMember()

	l.run("roboconf", "down")
	l.up()
	stop = l.startWriting()
	l.expectNoLostWrite("down and up")

	l.checkReturnToSingleServer()
	stop()
}

// checkJoin turns the single server into a cluster. A large file makes the standbys take a while to copy the data, during
// which commits must not wait for them.
func (l *ledgerProject) checkJoin() {
	const ballast = "/srv/postgresql/data/ballast"
	l.run("docker", "exec", "--user=postgres", l.container("postgresql"), "truncate", "--size=1G", ballast)

	l.run("roboconf", "what-if", "--fix", "failover:postgresql")
	l.up()
	l.awaitWrites()
	l.expectNoLostWrite("the server has joined a cluster")

	if log := l.run("roboconf", "logs", "/postgresql/server"); strings.Contains(log, `standby "pg_basebackup" is now`) {
		l.t.Errorf("commits have waited for the first copy of the data:\n%s", log)
	}

	for _, machine := range l.awaitWholeCluster() {
		l.run("docker", "exec", l.container(machine), "rm", ballast)
	}
}

func (l *ledgerProject) checkRollingUpdate() {
	l.setOnServers("connections", "120")
	l.up()
	l.awaitWrites()

	for _, machine := range l.awaitWholeCluster() {
		if got := l.askMember(l.container(machine), "SHOW max_connections"); got != "120" {
			l.t.Errorf("%s has max_connections = %q after the update", machine, got)
		}
	}

	l.expectNoLostWrite("a rolling update")
}

// checkMemberWithEmptyDisk replaces the machine of the primary by one without its data.
func (l *ledgerProject) checkMemberWithEmptyDisk() {
	primary := l.awaitWholeCluster()[0]
	container := l.container(primary)
	volumes := strings.Fields(l.run("docker", "inspect", "--format={{range .Mounts}}{{.Name}} {{end}}", container))

	l.run("roboconf", "fault", "destroy", "/"+primary)
	l.run("docker", append([]string{"volume", "rm"}, volumes...)...)
	l.awaitWrites()

	l.up()
	l.awaitWholeCluster()
	l.expectNoLostWrite("the loss of a disk")
}

// checkRestoreFromAnotherMember deletes all entries, and restores them from the backup of the third member.
func (l *ledgerProject) checkRestoreFromAnotherMember() {
	l.run("roboconf", "run", "postgresql-backup-postgresql3")
	l.query("postgresql", "DELETE FROM entries")
	l.run("roboconf", "run", "postgresql-restore-postgresql3", "backup=program")
	l.expectNoLostWrite("a restore")
}

// checkReturnToSingleServer leaves the cluster while another member than the first is the primary, and forms a new one
// on the volumes of the former members.
func (l *ledgerProject) checkReturnToSingleServer() {
	if l.awaitWholeCluster()[0] == clusterMachines[0] {
		l.run("roboconf", "restart", "/"+clusterMachines[0]+"/server")
	}
	if l.awaitWholeCluster()[0] == clusterMachines[0] {
		l.t.Fatal("the primary has not handed over before its restart")
	}

	l.run("roboconf", "scale", "postgresql", "1", "--yes", "--force")
	l.awaitWrites()
	l.expectNoLostWrite("the return to a single server")

	l.run("roboconf", "add", "postgresql-ha", "--yes")
	l.up()
	l.awaitWholeCluster()
	l.awaitWrites()
	l.expectNoLostWrite("a second cluster")
}
