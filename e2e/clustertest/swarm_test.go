//go:build e2e && linux

package clustertest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

func TestSwarm(t *testing.T) {
	e2e.Swarm.Require(t)
	checkHost := watchHost(t)
	s := NewSwarm(t)
	t.Run("each node has SSH and its own engine", func(t *testing.T) {
		for _, n := range s.Nodes {
			if got := output(t, s.Command(t.Context(), "ssh", "-F", "none", "-i", s.Key(), "-o", "BatchMode=yes",
				"-o", "UserKnownHostsFile="+s.KnownHosts(), "root@"+n.Address, "docker info -f {{.Name}}")); got != n.Name {
				t.Errorf("%s has the engine of %s", n.Name, got)
			}
		}
	})
	t.Run("a task moves with its shared folder", func(t *testing.T) { taskMoves(t, s) })
	checkHost()
	checkRemoval(t, s.Bed)
}

// serve answers each request with the shared file and the name of the node.
const serve = `$s = IO::Socket::INET->new(LocalPort => 80, Listen => 9);
while ($c = $s->accept) {
	while (<$c>) { last if /^\r?$/ }
	print $c "HTTP/1.0 200 OK\r\n\r\n", qx(cat /data/file), " on $ENV{NODE}";
	close $c;
}`

func taskMoves(t *testing.T, s *Swarm) {
	manager, second, third, name := s.Nodes[0], s.Nodes[1], s.Nodes[2], uniqueName("test")
	onNodes, onHost := s.SharedFolder(t)
	must(t, os.WriteFile(filepath.Join(onHost, "file"), []byte("data"), 0o644))
	s.Drain(t, third)
	s.Docker(t, manager, "network", "create", "--driver=overlay", "--attachable", name)
	s.Docker(t, manager, "service", "create", "--detach", "--init", "--name", name, "--network", name,
		"--endpoint-mode=dnsrr", "--constraint=node.role==worker", "--publish=mode=host,published=8099,target=80",
		"--mount=dst=/data,volume-opt=type=none,volume-opt=o=bind,volume-opt=device="+onNodes,
		"--env=NODE={{.Node.Hostname}}", cluster.StockImage, "perl", "-MIO::Socket::INET", "-e", serve)
	defer s.Docker(t, manager, "service", "rm", name)
	awaitText(t, "data on node2", func() string { return page(s.Bed, second.Address+":8099") })
	awaitText(t, "data on node2", func() string {
		text, _ := s.NodeCommand(t.Context(), manager, "docker", "run", "--rm", "--network", name, cluster.StockImage,
			"bash", "-c", "exec 3<>/dev/tcp/"+name+"/80; echo >&3; cat <&3").CombinedOutput()
		return string(text)
	})

	s.Undrain(t, third)
	s.Cut(t, second)
	awaitText(t, "data on node3", func() string { return page(s.Bed, third.Address+":8099") })
	s.Reconnect(t, second)
	awaitText(t, "ready", func() string {
		return s.Docker(t, manager, "node", "inspect", "--format={{.Status.State}}", second.Name)
	})
}
