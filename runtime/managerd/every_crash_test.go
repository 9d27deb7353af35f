//go:build unix

package managerd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/message"
)

// shop is an application of two machines with nested software. A third machine is added and removed.
var shop = map[string]string{
	"descriptor/application.properties": "name = Shop\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
		"graph-entry-point = main.graph\ninstance-entry-point = model.instances\n",
	"graph/main.graph": `VM {
	installer: target;
	children: Tomcat, MySQL;
}

Tomcat {
	installer: script;
	children: Web;
	exports: ip, port = 8080;
}

Web {
	installer: script;
	imports: MySQL.ip, MySQL.port;
}

MySQL {
	installer: script;
	exports: ip, port = 3306;
}
`,
	"graph/VM/target.properties":    "id = the-target\nname = of the test\nhandler = outside\n",
	"graph/Tomcat/scripts/start.sh": "#!/bin/sh\n",
	"graph/Web/scripts/start.sh":    "#!/bin/sh\n",
	"graph/MySQL/scripts/start.sh":  "#!/bin/sh\n",
	"instances/model.instances": `instance of VM {
	name: db;

	instance of MySQL {
		name: mysql;
	}
}

instance of VM {
	name: app;

	instance of Tomcat {
		name: tomcat;

		instance of Web {
			name: web;
		}
	}
}
`,
}

// recipesOf is how often each recipe runs in a story, wherever a process is killed.
var recipesOf = func() map[string]int {
	runs := map[string]int{}
	for path, starts := range map[string]int{
		"/db/mysql": 2, "/app/tomcat": 1, "/app/tomcat/web": 2, "/vm3/tomcat": 1, "/vm3/tomcat/web": 2,
	} {
		for op, n := range map[string]int{"initialize": 1, "deploy": 1, "start": starts, "stop": starts} {
			runs[op+" "+path+" of machine 1"] = n
		}
	}

	return runs
}()

// TestTheProcessIsKilledAtEveryMoment kills the process of a manager with SIGKILL before and after each record that
// it writes, each call of a target or of the broker's accounts, each publication, and every fifth acknowledgement.
// There is one story for each of these moments. The next process continues with the same folder. The result must
// always be the same: correct states, no machine forgotten or created twice, no recipe run twice, no request lost,
// and a history without gaps (LC-110 to LC-113, MS-74).
func TestTheProcessIsKilledAtEveryMoment(t *testing.T) {
	source := writeShop(t)
	for _, kind := range []string{
		beforeRecord, afterRecord, beforeCall, afterCall, beforePublish, afterPublish, beforeAck, afterAck,
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()

			stride := 1
			if kind == beforeAck || kind == afterAck { // most acknowledgements are for heartbeats
				stride = 5
			}

			if testing.Short() {
				for _, n := range sampledMoments {
					if live(t, source, []death{{kind, n}}) == 0 {
						t.Errorf("no process was killed at moment %d", n)
					}
				}
				return
			}

			cuts := 0
			for n := 1; !t.Failed() && live(t, source, []death{{kind, n}}) > 0; n += stride {
				cuts++
				if n > 500 {
					t.Fatal("a small story takes more than 500 moments")
				}
			}

			t.Logf("%d cut points %s", cuts, kind)
		})
	}
}

// sampledMoments are the moments of each kind at which go test -short kills a process.
var sampledMoments = []int{3, 9}

// death is the moment at which a process is killed: the n-th event of a kind.
type death struct {
	kind string
	n    int
}

// live runs one story. Each process is killed at its moment in the plan; the process after the last one runs to the
// end. It returns how many were killed.
func live(t *testing.T, source string, plan []death) (deaths int) {
	o := newOutside(t)
	defer o.close(t)

	dir := filepath.Join(t.TempDir(), "manager")
	defer testenv.KeepLogs(t, dir)

	words := fmt.Sprint(plan)
	for turn := 0; ; turn++ {
		orders := orders{Dir: dir, Source: source, Broker: o.address, Outside: o.calls.Addr().String()}
		if turn < len(plan) {
			orders.Kind = plan[turn].kind
			orders.N = plan[turn].n
		}

		out, err := process(t, orders)
		if err == nil {
			break
		}

		if !errors.Is(err, errKilled) || turn >= len(plan) {
			t.Errorf("%s: process %d ended with %v\n%s", words, turn, err, out)
			return deaths
		}

		deaths++
	}

	o.judge(t, words)
	if left, err := os.ReadDir(filepath.Join(dir, "applications")); (err != nil && !errors.Is(err, fs.ErrNotExist)) ||
		len(left) > 0 {
		t.Errorf("%s: readable copies are left: %v, %v", words, left, err)
	}

	return deaths
}

var errKilled = errors.New("killed")

// process runs a manager until it is killed (errKilled) or has finished the story.
func process(t *testing.T, o orders) (out string, err error) {
	text, err := json.Marshal(o)
	if err != nil {
		return "", err
	}

	c := exec.Command(os.Args[0])
	c.Env = append(os.Environ(), childEnv+"="+string(text))
	var all bytes.Buffer
	c.Stdout = &all
	c.Stderr = &all

	managerCtx, err := c.StdinPipe() // it is closed when this process ends, for any reason
	if err != nil {
		return "", err
	}
	defer managerCtx.Close()

	err = c.Run()
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		if s, ok := exit.Sys().(syscall.WaitStatus); ok && s.Signaled() && s.Signal() == syscall.SIGKILL {
			err = errKilled
		}
	}

	return all.String(), err
}

// judge checks the result of the story.
func (o *outside) judge(t *testing.T, words string) {
	if left := o.living(); len(left) != 0 {
		t.Errorf("%s: machines are forgotten: %v", words, left)
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	scopes := map[string]int{}
	for k, n := range o.made {
		scopes[k.Scope] += n
	}

	if want := map[string]int{"/db": 1, "/app": 1, "/vm3": 1}; !maps.Equal(scopes, want) {
		t.Errorf("%s: machines made: %v, want %v", words, scopes, want)
	}

	if !maps.Equal(o.runs, recipesOf) {
		t.Errorf("%s: recipes run: %v", words, difference(o.runs, recipesOf))
	}
	if len(o.users) != 0 {
		t.Errorf("%s: accounts of agents are left: %v", words, o.users)
	}

	own := message.Manager("").Queue("default")
	for _, q := range o.broker.Status().Queues {
		switch {
		case q.Name == own && q.Ready+q.Unacked == 0:
		case q.Name == own:
			t.Errorf("%s: the manager's queue holds %d and %d messages", words, q.Ready, q.Unacked)
		case q.Name != message.DeadQueue("default"): // dead checks this queue
			t.Errorf("%s: the queue %s is left, with %d messages", words, q.Name, q.Ready+q.Unacked)
		}
	}

	for _, err := range o.errs {
		t.Errorf("%s: %v", words, err)
	}

	o.dead(t, words)
}

// dead reports the dead letters. Heartbeats that expired before a manager received them are allowed.
func (o *outside) dead(t *testing.T, words string) {
	settings := bus.Settings{Addresses: []string{o.address}, User: managerName, Password: managerPass}
	letters, err := amqp.OpenDeadLetters(wired(settings), "")
	if err != nil {
		t.Fatal(err)
	}

	list, err := letters.List(t.Context(), 100)
	if err != nil {
		t.Error(err)
	}

	for _, l := range list {
		if l.Type == (*message.AgentHeartbeat)(nil).Type() && l.Reason == "expired" {
			continue
		}
		l, err = letters.Show(t.Context(), l.Ref)
		t.Errorf("%s: a dead letter: %+v, %s, %v", words, l, l.Body, err)
	}
}

func difference(got, want map[string]int) map[string]string {
	d := map[string]string{}
	for k, n := range got {
		if want[k] != n {
			d[k] = fmt.Sprintf("%d, want %d", n, want[k])
		}
	}

	for k, n := range want {
		if _, ok := got[k]; !ok {
			d[k] = fmt.Sprintf("0, want %d", n)
		}
	}

	return d
}

func writeShop(t *testing.T) string {
	t.Helper()

	dir := filepath.Join(t.TempDir(), "shop")
	for name, text := range shop {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755),
			os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}

	return dir
}

// TestAProcessThatLives runs the story without a kill: the result that the other tests expect.
func TestAProcessThatLives(t *testing.T) {
	live(t, writeShop(t), nil)
}

// TestTheProcessIsKilledAgainAndAgain also kills the processes that recover from an earlier kill (LC-113).
func TestTheProcessIsKilledAgainAndAgain(t *testing.T) {
	from := seed.First(t)
	source := writeShop(t)
	kinds := []string{
		beforeRecord, afterRecord, beforeCall, afterCall, beforePublish, afterPublish, beforeAck, afterAck,
	}

	maximum := map[string]int{
		beforeRecord:  12,
		afterRecord:   12,
		beforeCall:    6,
		afterCall:     6,
		beforePublish: 6,
		afterPublish:  6,
		beforeAck:     15,
		afterAck:      15,
	}

	stories := 8
	if testing.Short() {
		stories = 2
	}

	var deaths atomic.Int64
	t.Run("stories", func(t *testing.T) {
		for n := range stories {
			t.Run(fmt.Sprint(n), func(t *testing.T) {
				t.Parallel()

				chance := rand.New(rand.NewPCG(from, uint64(n)))
				plan := make([]death, 3+chance.IntN(6))
				for i := range plan {
					kind := kinds[chance.IntN(len(kinds))]
					plan[i] = death{kind, 1 + chance.IntN(maximum[kind])}
				}

				deaths.Add(int64(live(t, source, plan)))
			})
		}
	})

	t.Logf("%d deaths in %d stories", deaths.Load(), stories)
}
