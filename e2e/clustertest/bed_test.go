//go:build e2e && linux

package clustertest

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/wait"
)

// hostState prints what a bed could change. Other tests create networks and containers meanwhile, so of routes, rules
// and mounts it prints only those that look like a bed's.
const hostState = `set -e; hostname; cat /etc/hosts /etc/resolv.conf; ls -i /etc/shadow
docker info --format '{{.ID}} {{.Swarm.LocalNodeState}}'
cd /proc/sys
grep -s . vm/{overcommit_memory,panic_on_oom} kernel/panic* kernel/keys/* net/ipv4/{ip_forward,conf/all/*} \
	net/ipv4/neigh/default/gc_thresh* net/netfilter/nf_conntrack_{max,buckets,tcp_timeout*} net/bridge/* || true
all=$(ip route && ip -br address && iptables-save && cat /proc/self/mountinfo && ls /var/lib /var/log /run /etc)
grep -iE '\b10\.(77|96|244)\.|kube|\bcni|\bpods|gwbridge|ingress|\bbed\b|node[0-9]' <<<"$all" || true`

// watchHost returns a function that checks that the host is as it is now. It also runs at the end of the test.
func watchHost(t *testing.T) (check func()) {
	before := output(t, exec.Command("bash", "-c", hostState))
	check = func() {
		if now := output(t, exec.Command("bash", "-c", hostState)); now != before {
			t.Errorf("the host had\n%s\nand has\n%s", before, now)
		}
	}
	t.Cleanup(check)
	return check
}

// awaitText waits until a text contains a part.
func awaitText(t *testing.T, part string, read func() string) {
	t.Helper()
	wait.Until(t, part, func() error {
		if text := read(); !strings.Contains(text, part) {
			return fmt.Errorf("got %s", text)
		}
		return nil
	})
}

// page returns the page at an address of the bed, or the error.
func page(b *Bed, address string) string {
	client := b.HTTPClient()
	client.Timeout = 3 * time.Second
	request, err := http.NewRequest("GET", "http://"+address, nil)
	if err != nil {
		return err.Error()
	}
	text, _, err := send(client, request)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// smallBed starts a Swarm of one node without images.
func smallBed(t *testing.T) *Bed {
	b, small := new(Bed), kind{script: swarm.script, nodes: 1}
	t.Cleanup(func() { must(t, b.Close()) })
	must(t, b.create(small, ""))
	if err := b.boot(t.Context(), small); err != nil {
		t.Fatal(err, b.lastLogs())
	}
	return b
}

func TestNextBedRemovesOnlyAKilledOne(t *testing.T) {
	e2e.Swarm.Require(t)
	if os.Getenv("HOLD_BED") != "" {
		fmt.Println(smallBed(t).Dir)
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	holder := exec.CommandContext(t.Context(), os.Args[0], "-test.run", t.Name())
	holder.Env = append(os.Environ(), "HOLD_BED=1")
	_, err := holder.StdinPipe()
	must(t, err)
	printed, err := holder.StdoutPipe()
	must(t, err)
	must(t, holder.Start())
	other, killed := smallBed(t), new(Bed)
	_, err = fmt.Fscanln(printed, &killed.Dir)
	must(t, err)
	node, err := killed.read("node1.pid")
	must(t, err)

	must(t, holder.Process.Kill())
	_ = holder.Wait() // it was killed
	wait.True(t, "the end of its node", func() bool { return gone("/proc/" + node) })
	next := new(Bed)
	must(t, next.create(swarm, ""))
	must(t, next.Close())
	if !gone(killed.Dir) || !gone(next.Dir) {
		t.Errorf("%s or %s is left", killed.Dir, next.Dir)
	}
	other.Run(t, other.Nodes[0], "docker node ls")
}

func gone(path string) bool {
	_, err := os.Stat(path)
	return os.IsNotExist(err)
}

// checkRemoval closes a bed that has run containers, unless another process holds it.
func checkRemoval(t *testing.T, b *Bed) {
	if len(cgroups(b.Dir)) == 0 {
		t.Error("the containers are not in control groups of the bed")
	}
	if b.closers == nil || t.Failed() {
		return
	}
	must(t, b.Close())
	if left := cgroups(b.Dir); left != nil || !gone(b.Dir) || !gone(b.network) {
		t.Errorf("left: %s, %s or %q", b.Dir, b.network, left)
	}
}
