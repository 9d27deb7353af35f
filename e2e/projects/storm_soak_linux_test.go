//go:build e2e && soak

package projects

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

// storm is a copy of the sample. Its first up or push builds the image, without a time limit.
type storm struct {
	*project
	url string
}

const (
	stormInstances = "instances/main.instances"
	stormCounting  = "The supervisors are counting"
)

func newStorm(t *testing.T) *storm {
	t.Parallel()

	e2e.Curl.Require(t)
	p := newEmptyProject(t, "storm")
	p.must(os.CopyFS(p.dir, os.DirFS(testenv.Path(t, "samples", "storm"))))
	p.replace("descriptor/application.properties", "name = Storm", "name = "+filepath.Base(p.dir))
	p.replace(stormInstances, `ports: [\d-]+:`, fmt.Sprintf("ports: %d:", p.port))

	return &storm{p, fmt.Sprintf("http://127.0.0.1:%d", p.port)}
}

func TestStormInALab(t *testing.T) {
	s := newStorm(t)
	s.step("up", func() {
		s.expect(s.up(), s.url)
		s.countsOn("worker1", "worker2")
		s.expect(s.page("-i", "-H", "Accept-Language: de, fr-CA;q=0.8, en;q=0.5"), "text/plain", "nosniff", "TÂCHES")
		s.expect(s.page("-H", "Accept-Language: -;q=x"), "TASKS")
	})

	s.step("Nimbus restarts", func() { s.restart("/master/nimbus") })
	s.step("ZooKeeper restarts", func() { s.restart("/zk/zookeeper") })

	s.step("a changed Split.java is submitted", func() {
		s.replace("topology/Split.java", "toLowerCase", "toUpperCase")
		nimbus := s.container("master")
		plan := s.up()
		s.expect(plan, "replace /client")
		s.countsOn("worker1", "worker2")
		if page := s.page(); !strings.Contains(page, "\nSTORM ") || strings.Contains(page, "\nstorm ") {
			t.Fatalf("the old topology counts:\n%s", page)
		}

		if s.container("master") != nimbus {
			t.Fatalf("Nimbus was replaced too:\n%s", plan)
		}
	})

	s.step("a command adds a supervisor", func() {
		s.run("roboconf", "do", "execute", "add-supervisor")
		s.awaitCounts("worker1", "worker2", "worker3")
	})

	s.step("a command removes a supervisor", func() {
		s.run("roboconf", "do", "execute", "remove-supervisor")
		s.awaitCounts("worker1", "worker2")
	})

	s.step("a rule replaces the lost /worker2", func() {
		s.run("roboconf", "do", "accept", "rules")
		rebalances := s.logged("storm rebalance")
		s.run("docker", "rm", "--force", s.container("worker2"))
		s.await("a rebalance", func() bool { return s.logged("storm rebalance") > rebalances })
		s.awaitCounts("worker1", "worker2")

		history := s.run("roboconf", "rules", "--history=10")
		s.expect(history, "replace-lost")
		t.Log("\n" + history)
	})

	s.step("an edit of the instances adds a supervisor", func() {
		s.replace(stormInstances, "count: 2", "count: 3")
		s.up()
		s.countsOn("worker1", "worker2", "worker3")
	})
}

func TestStormOnOneServer(t *testing.T) {
	s := newStorm(t)
	b := &bed{project: s.project, hosts: hosttest.StartServers(t, 1), tools: t.TempDir()}
	server := b.hosts.Addresses[0]
	b.installSSH()
	b.run(b.tool("ssh"), "-o", "StrictHostKeyChecking=accept-new", "root@"+server, "true")

	s.url = "http://" + server + "/"
	s.step("push to a bare server", func() {
		s.run("roboconf", "env", "add", "prod", "--yes", "--on=ssh", "--hosts="+hosttest.ServerAccount+"@"+server)
		out := s.run("roboconf", "push", prod, "--yes")
		t.Log("\n" + out)
		s.expect(out, s.url+"\n$")
		s.countsOn("worker1", "worker2")
	})
}

// step logs the page after a change.
func (s *storm) step(name string, change func()) {
	s.t.Helper()
	begun := time.Now()
	change()
	s.t.Logf("== %s (%s)\n%s", name, time.Since(begun).Round(time.Second), s.page())
}

func (s *storm) page(flags ...string) string {
	s.t.Helper()
	return s.run("curl", append(flags, "-fsS", "--noproxy", "*", s.url)...)
}

func (s *storm) logged(text string) int {
	return strings.Count(s.run("roboconf", "logs", "/client/wordcount"), text)
}

// wordsByMachine returns the counts of the supervisors that have tasks.
func wordsByMachine(page string) map[string]int {
	words := map[string]int{}
	for _, row := range regexp.MustCompile(`(?m)^/?([\w.]+)\S* +(\d+) +\d count`).FindAllStringSubmatch(page, -1) {
		words[row[1]], _ = strconv.Atoi(row[2]) // these are digits
	}
	return words
}

func showsCounting(page string, machines []string) bool {
	return strings.Contains(page, stormCounting) &&
		slices.Equal(slices.Sorted(maps.Keys(wordsByMachine(page))), machines)
}

// countsOn requires that exactly these machines count now, then sees the count of each one grow.
func (s *storm) countsOn(machines ...string) {
	s.t.Helper()

	page := s.page()
	if !showsCounting(page, machines) {
		s.t.Fatalf("%q should count:\n%s", machines, page)
	}

	before := wordsByMachine(page)
	s.await("more words on each supervisor", func() bool {
		now := wordsByMachine(s.page())
		return !slices.ContainsFunc(machines, func(m string) bool { return now[m] <= before[m] })
	})
}

// awaitCounts is countsOn after a change whose end no command reports.
func (s *storm) awaitCounts(machines ...string) {
	s.t.Helper()
	s.await(fmt.Sprint("counts on ", machines), func() bool { return showsCounting(s.page(), machines) })
	s.countsOn(machines...)
}

func (s *storm) restart(path string) {
	for _, op := range [][2]string{{"stop", "stopped"}, {"start", "started"}} {
		s.run("roboconf", "do", op[0], path)
		s.await(path+" "+op[1], func() bool {
			status, _ := s.try("roboconf", "status")
			return regexp.MustCompile(`(?m)^` + path + ` +\w+ +` + op[1]).MatchString(status)
		})
	}

	s.awaitCounts("worker1", "worker2")
}

// await has more patience than package wait, because one change starts up to seven JVMs on a busy host.
func (s *storm) await(what string, holds func() bool) {
	s.t.Helper()

	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Minute)
	defer cancel()

	for !holds() {
		if ctx.Err() != nil {
			logs, _ := s.try("roboconf", "logs")
			s.t.Fatalf("waiting for %s:\n%s\n%s", what, s.page(), logs)
		}
		pace, done := context.WithTimeout(ctx, 2*time.Second)
		<-pace.Done()
		done()
	}
}
