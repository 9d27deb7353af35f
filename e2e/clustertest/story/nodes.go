//go:build linux

package story

import (
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
)

// Nodes tests an application with a domain whose nodes are drained and lost, and its alerts and scheduled tasks.
func Nodes(t *testing.T, c Cluster, in Ingress) {
	s := c.newSite(t)
	s.useDomain(t, in)

	alerts := s.receiveAlerts(t)
	s.Run(t, "Added the task", "cron", "add", "* * * * *", "--tz", "Europe/Paris", "--", "cat", "/missing-file")

	runChapters(t,
		chapter{"everything starts on the safe node", s.deployToSafeNode},
		chapter{"a failed task raises an alert", func(t *testing.T) { alerts.Containing(t, 0, "missing-file") }},
		chapter{"the only replica moves to the other node", s.moveToVictim},
		chapter{"its node is drained", s.drainVictim},
		chapter{"two replicas are spread", s.spreadReplicas},
		chapter{"the node of one is lost", s.loseVictim},
	)
}

// receiveAlerts gives the environment a webhook in the outer network, and returns the bodies of its requests.
func (s *site) receiveAlerts(t *testing.T) *clitest.Lines {
	listener, err := s.Bed.Listen(clustertest.Gateway + ":0")
	if err != nil {
		t.Fatal(err)
	}

	alerts := &clitest.Lines{}
	server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // A broken alert is a missing one.
		_, _ = alerts.Write(append(body, '\n'))
	})}

	go func() { _ = server.Serve(listener) }() // It ends with the test.
	t.Cleanup(func() { _ = server.Close() })

	s.Edit(t, environmentFile, "", "alarm.webhook = http://"+listener.Addr().String()+"/\n")
	return alerts
}

func (s *site) deployToSafeNode(t *testing.T) {
	s.Cordon(t, s.Victim)
	s.Run(t, s.url, "deploy", "--yes")
	s.expectVersion(t)
}

// nodesOfWeb returns the sorted nodes of the machines of the web service whose programs are started.
func nodesOfWeb(st api.Status) (nodes []string) {
	for _, i := range st.Instances {
		machine, isProgram := strings.CutSuffix(i.Path, "/web")
		if isProgram && machine != "" && isStarted(i) && i.Unreachable == nil {
			nodes = append(nodes, Instance(st, machine).Node)
		}
	}

	slices.Sort(nodes)
	return nodes
}

func (s *site) awaitWebOn(t *testing.T, nodes ...clustertest.Node) {
	t.Helper()

	var names []string
	for _, n := range nodes {
		names = append(names, n.Name)
	}

	s.Await(t, "the web service on "+strings.Join(names, ", "), func(st api.Status) bool {
		return slices.Equal(nodesOfWeb(st), names)
	})
}

func (s *site) moveToVictim(t *testing.T) {
	s.Cordon(t, s.Safe)
	s.update(t)
	s.awaitWebOn(t, s.Victim)
}

// drainVictim checks that requests wait for the only replica of a service.
func (s *site) drainVictim(t *testing.T) {
	s.underLoad(t, func() {
		s.Drain(t, s.Victim)
		s.awaitWebOn(t, s.Safe)
		s.expectVersion(t)
	})
}

func (s *site) spreadReplicas(t *testing.T) {
	// roboconf scale would also add a load balancer, whose image takes long to build.
	const replica = "instance of WebMachine {\n\tname: web2;\n\tinstance of Web {\n\t\tname: web;\n\t}\n}\n"
	s.Edit(t, "roboconf/instances/main.instances", "", replica)
	s.underLoad(t, func() { s.Run(t, "4 of 4 started", "deploy", "--yes") })

	s.Await(t, "a replica on each node", func(st api.Status) bool {
		return slices.Equal(nodesOfWeb(st), []string{s.Safe.Name, s.Victim.Name})
	})
}

// loseVictim checks that the replica of a lost node is replaced without any command.
func (s *site) loseVictim(t *testing.T) {
	s.Bed.Cut(t, s.Victim)
	s.AwaitLoss(t, s.Victim)
	s.awaitWebOn(t, s.Safe, s.Safe)

	// No command has reported that the ingress controller and the load balancer have noticed.
	wait.True(t, "twenty good requests in a row", func() bool {
		for range 20 {
			if !strings.HasPrefix(s.get(s.url), "200 version") {
				return false
			}
		}

		return true
	})
}

// PublishedPort tests that updates lose no request at a published port, without a domain. It calls whileBroken when the
// only machine has a dead program.
func PublishedPort(t *testing.T, c Cluster, whileBroken func(*testing.T)) {
	s := c.newSite(t)
	s.addEnvironment(t)

	output := s.Run(t, "2 of 2 started", "deploy", "--yes")
	s.url = strings.TrimSpace(regexp.MustCompile(`http://\S+/\n$`).FindString(output))
	s.expect(t, s.url, "200 ")

	runChapters(t,
		chapter{"a good update", s.update},
		chapter{"a broken update", s.deployBrokenVersion},
		chapter{"a dead program is not ready", func(t *testing.T) {
			s.Edit(t, pagesDockerfile, `CMD ["httpd"`, `CMD ["false"`)
			s.Fails(t, "start: exit 1", "deploy", "--yes", "--at-once", "--no-rollback")
			whileBroken(t)
		}},
	)
}
