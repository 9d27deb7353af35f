//go:build linux

package clustertest

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// UseSwarm calls use to run tests on a Swarm. It then tests the bed itself: that its nodes work, that it can be
// removed, and that this host is unchanged. Both groups of tests share one bed, because it takes a minute to start. The
// subtests of use must have finished when use returns.
func UseSwarm(t *testing.T, use func(*Swarm)) {
	e2e.Swarm.Require(t)
	checkHost := watchHost(t)

	s := NewSwarm(t)
	use(s)
	t.Run("each node has SSH and its own engine", func(t *testing.T) {
		for _, n := range s.Nodes {
			if got := mustRun(t, s.Command(t.Context(), "ssh", "-F", "none", "-i", s.Key(), "-o", "BatchMode=yes",
				"-o", "UserKnownHostsFile="+s.KnownHosts(), "root@"+n.Address,
				"docker info -f {{.Name}}")); got != n.Name {
				t.Errorf("%s has the engine of %s", n.Name, got)
			}
		}
	})

	t.Run("a task moves with its shared folder", func(t *testing.T) { checkTaskMoves(t, s) })
	checkHost()
	checkRemoval(t, s.Bed)
}

// perlWebServer answers each request with the content of the shared file and the name of the node.
const perlWebServer = `$s = IO::Socket::INET->new(LocalPort => 80, Listen => 9);
while ($c = $s->accept) {
	while (<$c>) { last if /^\r?$/ }
	print $c "HTTP/1.0 200 OK\r\n\r\n", qx(cat /data/file), " on $ENV{NODE}";
	close $c;
}`

// checkTaskMoves cuts off the node that runs a service, and checks that the service restarts on another node with the
// same shared folder.
func checkTaskMoves(t *testing.T, s *Swarm) {
	manager := s.Nodes[0]
	second := s.Nodes[1]
	third := s.Nodes[2]
	name := uniqueName("test")
	onNodes, onHost := s.SharedFolder(t)
	must(t, os.WriteFile(filepath.Join(onHost, "file"), []byte("data"), 0o644))
	s.Drain(t, third)
	s.Docker(t, manager, "network", "create", "--driver=overlay", "--attachable", name)
	s.Docker(t, manager, "service", "create", "--detach", "--init", "--name", name, "--network", name,
		"--endpoint-mode=dnsrr", "--constraint=node.role==worker", "--publish=mode=host,published=8099,target=80",
		"--mount=dst=/data,volume-opt=type=none,volume-opt=o=bind,volume-opt=device="+onNodes,
		"--env=NODE={{.Node.Hostname}}", cluster.StockImage, "perl", "-MIO::Socket::INET", "-e", perlWebServer)
	defer s.Docker(t, manager, "service", "rm", name)
	awaitText(t, "data on node2", func() string { return fetchPage(s.Bed, second.Address+":8099") })
	awaitText(t, "data on node2", func() string {
		text, _ := s.NodeCommand(t.Context(), manager, "docker", "run", "--rm", "--network", name, cluster.StockImage,
			"bash", "-c", "exec 3<>/dev/tcp/"+name+"/80; echo >&3; cat <&3").CombinedOutput()
		return string(text)
	})

	s.Undrain(t, third)
	s.Cut(t, second)
	awaitText(t, "data on node3", func() string { return fetchPage(s.Bed, third.Address+":8099") })
	s.Reconnect(t, second)
	awaitText(t, "ready", func() string {
		return s.Docker(t, manager, "node", "inspect", "--format={{.Status.State}}", second.Name)
	})
}

// hostStateScript prints the parts of this host's state that a bed could change. Other tests create networks and
// containers at the same time, so it prints only the routes, firewall rules and mounts that appear to belong to a bed.
const hostStateScript = `set -e; hostname; cat /etc/hosts /etc/resolv.conf; ls -i /etc/shadow
docker info --format '{{.ID}} {{.Swarm.LocalNodeState}}'
cd /proc/sys
grep -s . vm/{overcommit_memory,panic_on_oom} kernel/panic* kernel/keys/* net/ipv4/{ip_forward,conf/all/*} \
	net/ipv4/neigh/default/gc_thresh* net/netfilter/nf_conntrack_{max,buckets,tcp_timeout*} net/bridge/* || true
all=$(ip route && ip -br address && iptables-save && cat /proc/self/mountinfo && ls /var/lib /var/log /run /etc)
grep -iE '\b10\.(77|96|244)\.|kube|\bcni|\bpods|gwbridge|ingress|\bbed\b|node[0-9]' <<<"$all" || true`

// watchHost records the state of this host, and returns a function that checks that the state has not changed. The
// check also runs at the end of the test.
func watchHost(t *testing.T) (check func()) {
	before := mustRun(t, exec.Command("bash", "-c", hostStateScript))
	check = func() {
		if now := mustRun(t, exec.Command("bash", "-c", hostStateScript)); now != before {
			t.Errorf("the host had\n%s\nand has\n%s", before, now)
		}
	}

	t.Cleanup(check)

	return check
}

// awaitText waits until read returns a text that contains part.
func awaitText(t *testing.T, part string, read func() string) {
	t.Helper()
	wait.Until(t, part, func() error {
		if text := read(); !strings.Contains(text, part) {
			return fmt.Errorf("got %s", text)
		}
		return nil
	})
}

// fetchPage returns the web page at an address in the bed, or the text of the error if the request fails.
func fetchPage(b *Bed, address string) string {
	client := b.HTTPClient()
	client.Timeout = 3 * time.Second

	request, err := http.NewRequest("GET", "http://"+address, nil)
	if err != nil {
		return err.Error()
	}

	text, _, err := sendRequest(client, request)
	if err != nil {
		return err.Error()
	}

	return string(text)
}

func isRemoved(path string) bool {
	_, err := os.Stat(path)
	return os.IsNotExist(err)
}

// checkRemoval checks that the containers of a bed have run in its control groups. It then closes the bed and checks
// that nothing is left, unless another process owns the bed or the test has already failed.
func checkRemoval(t *testing.T, b *Bed) {
	if len(listCgroups(b.Dir)) == 0 {
		t.Error("the containers are not in control groups of the bed")
	}

	if b.closers == nil || t.Failed() {
		return
	}

	must(t, b.Close())

	if left := listCgroups(b.Dir); left != nil || !isRemoved(b.Dir) || !isRemoved(b.namespaceFile) {
		t.Errorf("left: %s, %s or %q", b.Dir, b.namespaceFile, left)
	}
}
