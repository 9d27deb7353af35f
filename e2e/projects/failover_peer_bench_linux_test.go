//go:build e2e

package projects

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/retry"
)

// handSubnet is the network of the cluster that is set up by hand, without the last number of its addresses.
const handSubnet = "10.213.7."

// handMember starts etcd and Patroni as their manuals do, with the settings of the package but without TLS.
const handMember = `peers=m1=http://${net}11:2380,m2=http://${net}12:2380,m3=http://${net}13:2380 ip=${net}1$n
etcd --name m$n --data-dir /tmp/etcd --initial-cluster $peers --initial-advertise-peer-urls http://$ip:2380 \
	--listen-peer-urls http://$ip:2380 --listen-client-urls http://$ip:2379 --advertise-client-urls http://$ip:2379 2>/dev/null &
cat >/tmp/patroni.yml <<END
scope: hand
name: m$n
etcd3: {hosts: "${net}11:2379,${net}12:2379,${net}13:2379"}
restapi: {listen: "$ip:8008", connect_address: "$ip:8008"}
watchdog: {mode: "off"}
bootstrap:
  initdb: [data-checksums]
  dcs: {ttl: 20, loop_wait: 2, retry_timeout: 8, failsafe_mode: true, synchronous_mode: quorum, synchronous_mode_strict: true,
    check_timeline: true, postgresql: {use_pg_rewind: true}}
postgresql:
  listen: $ip:5432
  connect_address: $ip:5432
  data_dir: /tmp/data
  bin_dir: $(echo /usr/lib/postgresql/*/bin)
  authentication: {superuser: {username: postgres}, replication: {username: postgres}}
  pg_hba: [local all all trust, host all all all trust, host replication all all trust]
  parameters: {unix_socket_directories: /tmp}
END
exec patroni /tmp/patroni.yml`

// handBalancer runs HAProxy on the client's loopback address.
const handBalancer = `cat >/tmp/haproxy.cfg <<END
listen primary
	bind 127.0.0.1:5432
	timeout connect 2s
	timeout client 1m
	timeout server 1m
	option httpchk GET /primary
	default-server check port 8008 inter 1s fall 2 rise 1 on-marked-down shutdown-sessions
	server m1 ${net}11:5432
	server m2 ${net}12:5432
	server m3 ${net}13:5432
END
exec haproxy -db -f /tmp/haproxy.cfg`

// handClient prints the time of each acknowledged write. It gives up on a connection that hangs.
const handClient = `while sleep 0.1; do
	timeout 1 psql -q -h 127.0.0.1 -U postgres \
		-c 'CREATE TABLE IF NOT EXISTS entries (); INSERT INTO entries DEFAULT VALUES' 2>/dev/null &&
		date +%s.%N
done`

// BenchmarkFailoverByHand is the peer of BenchmarkFailover. It reports the mean time without writes when a cluster that
// is set up by hand loses the machine of its primary.
func BenchmarkFailoverByHand(b *testing.B) {
	l := newLedger(b)
	l.run("roboconf", "add", "postgresql-ha", "--yes")
	images := l.run("roboconf", "image", "build")
	memberImage := regexp.MustCompile(`roboconf/machine:\S*patroni\S*`).FindString(images)
	balancerImage := regexp.MustCompile(`roboconf/machine:\S*haproxy\S*`).FindString(images)

	network := filepath.Base(l.dir)
	l.run("docker", "network", "create", "--subnet", handSubnet+"0/24", network)
	b.Cleanup(func() { l.try("docker", "network", "rm", network) })

	var members []string
	for n := range 3 {
		number := strconv.Itoa(n + 1)
		members = append(members, l.runByHand(memberImage, handMember,
			"--network", network, "--ip", handSubnet+"1"+number, "--env", "n="+number, "--user", "postgres"))
	}

	balancer := l.runByHand(balancerImage, handBalancer, "--network", network)
	client := l.runByHand(memberImage, handClient, "--network", "container:"+balancer)

	var total time.Duration
	kinds := slices.Repeat([]faultKind{killMachine, pause, partition}, 2)
	for b.Loop() {
		total = 0
		for _, kind := range kinds {
			gap := l.playByHand(kind, members, client)
			fmt.Printf("%s: %.1f s\n", kind, gap.Seconds())
			total += gap
		}
	}

	b.ReportMetric(total.Seconds()/float64(len(kinds)), "s/failover")
}

// runByHand starts a container that runs a script, and returns its id.
func (p *project) runByHand(image, script string, options ...string) string {
	options = append(options, "--detach", "--init", "--env", "net="+handSubnet, "--entrypoint", "sh", image, "-c", script)
	id := strings.TrimSpace(p.run("docker", append([]string{"run"}, options...)...))
	p.t.Cleanup(func() { p.try("docker", "rm", "--force", "--volumes", id) })

	return id
}

// playByHand causes a fault of the primary, and returns the longest time without a write.
func (l *ledgerProject) playByHand(kind faultKind, members []string, client string) (gap time.Duration) {
	const standbys = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"

	// A former primary lists its standbys until it notices the failover, so the others must be standbys too.
	primary := -1
	l.awaitCluster("the primary has two standbys", func() bool {
		var answers []string
		for _, member := range members {
			out, _ := l.try("docker", "exec", member, "psql", "--host=/tmp", "--no-align", "--tuples-only",
				"--command", "SELECT pg_is_in_recovery(), ("+standbys+")")
			answers = append(answers, strings.TrimSpace(out))
		}

		primary = slices.Index(answers, "f|2")
		slices.Sort(answers)

		return slices.Equal(answers, []string{"f|2", "t|0", "t|0"})
	})

	writes := func() []string { return strings.Fields(l.run("docker", "logs", client)) }
	awaitWrites := func() {
		before := len(writes())
		l.awaitCluster("writes are acknowledged", func() bool { return len(writes()) > before+10 })
	}

	awaitWrites()
	first := len(writes())

	heal := l.injure(kind, members[primary], members)
	l.must(retry.Sleep(l.t.Context(), faultDuration))
	awaitWrites()
	heal()

	times := writes()[first-1:]
	for k := 1; k < len(times); k++ {
		previous, _ := strconv.ParseFloat(times[k-1], 64) // date has printed it
		next, _ := strconv.ParseFloat(times[k], 64)
		gap = max(gap, time.Duration((next-previous)*float64(time.Second)))
	}

	return gap
}
