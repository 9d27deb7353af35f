//go:build e2e

package projects

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// ledgerApp acknowledges each entry after its commit.
const ledgerApp = `import contextlib, os, flask, psycopg2
app = flask.Flask(__name__)

def execute(statement, *values):
    with contextlib.closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db, db, db.cursor() as cursor:
        cursor.execute(statement, values)

@app.get("/")
def home():
    return "ledger"

@app.put("/entries/<name>")
def add_entry(name):
    execute("INSERT INTO entries VALUES (%s)", name)
    return name

if __name__ == "__main__":
    execute("CREATE TABLE IF NOT EXISTS entries (name text)")
`

// clusterMachines are the machines of the members of a cluster.
var clusterMachines = []string{"postgresql", "postgresql2", "postgresql3"}

// entryName matches the names that a ledger writes.
var entryName = regexp.MustCompile(`entry-\d+-\d+`)

// ledgerProject is a project that stores an entry for each PUT request.
type ledgerProject struct {
	*project
	entryPath string // the path of an entry, with %s for its name

	mu           sync.Mutex
	writers      int
	acknowledged []string
	answeredAt   []time.Time // when each of those was acknowledged
	failures     int
}

// newLedger returns the ledger with a single database server. It is not deployed yet.
func newLedger(t testing.TB) *ledgerProject {
	p := newEmptyProject(t, "ledger")
	p.write("app.py", ledgerApp)
	p.write("requirements.txt", "Flask==3.1.2\ngunicorn==23.0.0\npsycopg2-binary==2.9.11\n")
	p.write("Procfile", "release: python app.py\nweb: gunicorn --threads 8 app:app\n")
	p.generate()

	return &ledgerProject{project: p, entryPath: "/entries/%s"}
}

// put writes one entry, without a retry.
func (l *ledgerProject) put(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	url := fmt.Sprintf("http://127.0.0.1:%d"+l.entryPath, l.port, name)
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, url, strings.NewReader("{}"))
	if err != nil {
		return err
	}

	request.Close = true
	request.Header.Set("Content-Type", "application/json")

	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()

	if _, err := io.Copy(io.Discard, answer.Body); err != nil || answer.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("PUT %s: %s, %v", name, answer.Status, err)
	}

	return nil
}

// startWriting starts clients that write entries until the returned function is called.
func (l *ledgerProject) startWriting() (stop func()) {
	const clients, pause = 3, 300 * time.Millisecond

	ctx, cancel := context.WithCancel(l.t.Context())
	var all sync.WaitGroup
	for range clients {
		l.writers++
		client := l.writers

		all.Go(func() {
			for n := 0; retry.Sleep(ctx, pause) == nil; n++ {
				name := fmt.Sprintf("entry-%d-%d", client, n)
				if err := l.put(ctx, name); ctx.Err() == nil {
					l.record(name, err)
				}
			}
		})
	}

	stop = func() {
		cancel()
		all.Wait()
	}
	l.t.Cleanup(stop)
	l.awaitWrites()

	return stop
}

func (l *ledgerProject) record(name string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if err != nil {
		l.failures++
		return
	}

	l.acknowledged = append(l.acknowledged, name)
	l.answeredAt = append(l.answeredAt, time.Now())
}

// counts returns the numbers of the writes that were acknowledged, and that have failed.
func (l *ledgerProject) counts() (acknowledged, failures int) {
	l.mu.Lock()
	defer l.mu.Unlock()

	return len(l.acknowledged), l.failures
}

// awaitWrites waits until some further writes have been acknowledged.
func (l *ledgerProject) awaitWrites() {
	l.t.Helper()
	const enough = 10

	before, _ := l.counts()
	l.awaitCluster("writes are acknowledged", func() bool {
		now, _ := l.counts()
		return now >= before+enough
	})
}

// awaitCluster waits for a condition that may need a failover, and so takes longer than wait.True allows.
func (l *ledgerProject) awaitCluster(what string, condition func() bool) {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), 4*time.Minute)
	defer cancel()

	for !condition() {
		if retry.Sleep(ctx, 500*time.Millisecond) != nil {
			status, _ := l.try("roboconf", "status")
			l.t.Fatalf("waited in vain until %s:\n%s", what, status)
		}
	}
}

// longestGap returns the longest time without an acknowledgement since the write with an index.
func (l *ledgerProject) longestGap(from int) (gap time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for k := max(from, 1); k < len(l.answeredAt); k++ {
		gap = max(gap, l.answeredAt[k].Sub(l.answeredAt[k-1]))
	}

	return gap
}

// lostWrites returns the acknowledged entries that the database lacks.
func (l *ledgerProject) lostWrites() []string {
	l.t.Helper()
	l.mu.Lock()
	acknowledged := slices.Clone(l.acknowledged)
	l.mu.Unlock()

	stored := map[string]bool{}
	for _, name := range entryName.FindAllString(l.run("roboconf", "exec", "postgresql", "--", "pg_dump", "--data-only"), -1) {
		stored[name] = true
	}

	return slices.DeleteFunc(acknowledged, func(name string) bool { return stored[name] })
}

func (l *ledgerProject) expectNoLostWrite(after string) {
	l.t.Helper()
	if lost := l.lostWrites(); len(lost) > 0 {
		l.t.Fatalf("%d acknowledged writes are lost after %s, such as %s", len(lost), after, lost[0])
	}
}

// askMember runs a query as the administrator in a container, and returns its result, or "" if it has failed.
func (l *ledgerProject) askMember(container, query string) string {
	out, code := l.try("docker", "exec", container, "timeout", "5", "psql", "--host=/srv/postgresql", "--username=postgres",
		"--no-align", "--tuples-only", "--command", query)
	if code != 0 {
		return ""
	}

	return strings.TrimSpace(out)
}

// awaitWholeCluster waits until a primary has two standbys and all instances are started. It returns the machines of the
// members, the primary first.
func (l *ledgerProject) awaitWholeCluster() (machines []string) {
	l.t.Helper()
	const standbys = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND NOT pg_is_in_recovery()"

	l.awaitCluster("the primary has two standbys", func() bool {
		at := slices.IndexFunc(clusterMachines, func(machine string) bool {
			return l.askMember(l.container(machine), standbys) == "2"
		})
		if at < 0 {
			return false
		}

		machines = slices.Concat(clusterMachines[at:], clusterMachines[:at])
		_, code := l.try("roboconf", "status", "--wait=20s")
		return code == 0
	})

	return machines
}

// killManager ends the manager, and its broker with it.
func (l *ledgerProject) killManager() {
	var status struct{ Pid int }
	l.must(json.Unmarshal([]byte(l.run("roboconf", "status", "--json")), &status))
	if status.Pid <= 0 {
		l.t.Fatal("the status names no manager")
	}

	l.must(syscall.Kill(status.Pid, syscall.SIGKILL))
	wait.True(l.t, "the manager has ended", func() bool { return syscall.Kill(status.Pid, 0) != nil })
}

// expectOnlyMembersChangeTheCluster sends changes to etcd and to Patroni without the certificate of a member, and with
// one of another authority.
func (l *ledgerProject) expectOnlyMembersChangeTheCluster() {
	const script = `cd /tmp && host=https://postgresql2.patroni.internal
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O=postgresql -keyout other.pem -out other.pem 2>/dev/null
send() { curl --silent --insecure --http1.1 --max-time 10 --output /dev/null --write-out '%{http_code} ' "$@"; }
for who in '' '--cert other.pem' '--cert /srv/postgresql/cluster/member.pem'; do
	send $who --data '{"key": "dGVzdA==", "value": "dGVzdA=="}' $host:2379/v3/kv/put
	send $who $host:2380/members
	send $who --request PATCH --data '{"ttl": 20}' $host:8008/config
	echo
done`

	got := l.run("docker", "exec", l.container("postgresql"), "sh", "-c", script)
	if want := "000 000 403 \n000 000 000 \n200 200 200 \n"; got != want {
		l.t.Errorf("a stranger, another authority and a member get the statuses\n%swant\n%s", got, want)
	}
}

// The long tests have the other faults, and the life of a cluster.
func TestFailoverWithoutAManager(t *testing.T) {
	t.Parallel()
	testenv.NoRetry(t)

	l := newLedger(t)
	l.run("roboconf", "add", "postgresql-ha", "--yes")
	l.up()
	l.expectOnlyMembersChangeTheCluster()

	stop := l.startWriting()
	result := l.play(clusterFault{kind: killMachine, onPrimary: true, withoutManager: true})
	stop()

	result.expectPredictedOutcome(t)
	l.expectNoLostWrite("the loss of the primary")
}
