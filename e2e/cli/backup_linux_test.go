//go:build e2e

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/deployment"
)

// The manager moves twice: from a host that dies to this one, then to another one while it is still alive.
func TestRestoredManagerTakesOver(t *testing.T) {
	parallel(t, busy)
	testenv.NoRetry(t)
	p := newStaging(t, 2)
	on := deployment.In(p.dir, "staging")
	files := t.TempDir()
	first := filepath.Join(files, "1")
	second := filepath.Join(files, "2")
	phrase := filepath.Join(files, "phrase")
	write := func(name, text string) { clitest.Write(t, filepath.Join(p.dir, name), text) }
	const service = "run = exec sleep infinity\nready = none\n"
	write("graph/Db/recipe.properties", service)
	write("graph/Web/recipe.properties", service)
	write("instances/model.instances", shopWith(1))
	clitest.Write(t, phrase, "open sesame\n")
	p.manageOn(t, p.Addresses[3])
	p.roboconf(t, "4 of 4 started", "push", "--yes", "--to", "staging", p.dir)
	p.roboconf(t, "", "token", "add", "ci", "--role", "reader", "--site", on)
	p.underLoad(t, func() {
		p.roboconf(t, "contains the backup", "manage", "backup", first, "--site", on, "--passphrase-file", phrase)
	})
	write("instances/model.instances",
		shopWith(1)+"instance of VM {\nname: late;\ninstance of Web {\nname: site;\n}\n}\n")
	p.push(t)
	before := p.processes(t)
	p.Restart(t, 3) // nothing starts its manager again

	write(".roboconf/environments/staging.properties", "target = three\n")
	said := p.roboconf(t, "4 of 4 started", "manage", "restore", first, "--site", on, "--passphrase-file", phrase)
	t.Log(said)
	if !strings.Contains(said, "the machine /late") || !strings.Contains(said, "after the backup: ci") {
		t.Error("the machine and the token are not named")
	}
	const previous = ".local/share/roboconf/manager/program/roboconf "
	p.Run(t, p.Addresses[3], previous+"manage")
	wait.True(t, "the end of the manager that returned", func() bool {
		return strings.Contains(p.Run(t, p.Addresses[3], previous+"status shop@staging"), "not managed here any more")
	})
	if said := p.Run(t, p.Addresses[3], previous+"down shop@staging"); !strings.Contains(said, "not managed here") {
		t.Errorf("down on the former host: %s", said)
	}
	p.push(t)

	f, _ := p.managed(t, on)
	p.roboconf(t, "is not encrypted", "manage", "backup", second, "--site", on)
	p.manageOn(t, p.Addresses[4])
	t.Log(p.roboconf(t, "6 of 6 started", "manage", "restore", second, "--site", on))
	if _, err := f.WaitExit(t.Context()); err != nil || os.RemoveAll(f.Dir) != nil {
		t.Fatalf("the former manager stays: %v", err)
	}
	if now := p.processes(t); now != before || len(strings.Fields(now)) != 6 {
		t.Errorf("agents and services were %q, and are %q", before, now)
	}
	p.roboconf(t, "", "do", "--site", on, "stop", "/db/data")
	wait.True(t, "the end of all services", func() bool { return len(strings.Fields(p.processes(t))) == 3 })
	p.push(t)
	p.roboconf(t, "Stopped and removed", "down", on)
}

// processes returns the ids of the agents and the services.
func (p *staging) processes(t *testing.T) (ids string) {
	for _, address := range p.Addresses[:3] {
		ids += p.Run(t, address, "cat .roboconf/machine/pid; pgrep -xf 'sleep infinity'")
	}
	return ids
}

// underLoad calls a function while two clients stop and start the database.
func (p *staging) underLoad(t *testing.T, do func()) {
	var clients sync.WaitGroup
	var ended atomic.Bool
	var sent atomic.Int32
	defer clients.Wait()
	defer ended.Store(true)

	for range 2 {
		clients.Go(func() {
			for !ended.Load() {
				for _, verb := range []string{"stop", "start"} {
					if said, err := p.try(t, "do", "--site", p.dir, "--at",
						"staging", verb, "/db/data"); exitCode(err) > 1 {
						t.Errorf("%s: %v\n%s", verb, err, said)
					}
					sent.Add(1)
				}
			}
		})
	}

	wait.True(t, "the load", func() bool { return sent.Load() >= 2 })
	do()
}
