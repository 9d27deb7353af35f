//go:build unix

package agentd

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/broker"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// fakeManager plays the manager of one agent whose process is killed and restarted.
type fakeManager struct {
	t     *testing.T
	about string // describes the crashes
	bus   bus.Bus
	blobs map[string][]byte

	mu     sync.Mutex
	ids    message.IDs
	seq    uint64
	models int

	got  wait.Log[received] // it ends when the story cannot continue
	from wait.Revision      // earlier messages are forgotten
}

// received is the body of a message that prints as one line.
type received struct{ message.Body }

func (r received) String() string { return fmt.Sprintf("%s %+v", r.Type(), r.Body) }

func (c *fakeManager) Connected()                                 {}
func (c *fakeManager) Lost(error)                                 {}
func (c *fakeManager) Confirmed(*message.Envelope)                {}
func (c *fakeManager) Returned(message.Target, *message.Envelope) {}
func (c *fakeManager) Blocked(string)                             {}
func (c *fakeManager) Failed(error)                               {}

func (c *fakeManager) Delivered(d bus.Delivery) {
	d.Ack()

	switch body := d.Msg.Body.(type) {
	case *message.AgentHeartbeat:
		if body.ModelRequired {
			c.mu.Lock()
			c.models++
			c.mu.Unlock()
			c.send(machine())
		}
	case *message.BlobWant:
		for _, digest := range body.Items {
			data := c.blobs[digest]
			for at := 0; at < len(data); at += 1000 {
				c.send(&message.BlobChunk{
					SHA256: digest,
					Offset: int64(at),
					Total:  int64(len(data)),
					Data:   data[at:min(at+1000, len(data))],
				})
			}
		}
	}

	c.got.Add(received{d.Msg.Body})
}

func machine() *message.ModelSet {
	g := model.NewGraph([]*model.Component{
		{Name: "VM", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "Server"}, {Name: "Page"}}},
		{
			Name:      "Server",
			Installer: model.Ref{Name: "script"},
			Exports:   []model.Variable{{Name: "ip"}, {Name: "port", Value: model.Text("80")}},
		},
		{Name: "Page", Installer: model.Ref{Name: "script"}, Imports: []model.Import{{Prefix: "Db", Name: "*"}}},
	}, nil)

	return &message.ModelSet{Revision: 1, Gen: 1, Graph: g, Root: &model.Instance{
		Name:      "vm",
		Component: "VM",
		Children:  []*model.Instance{{Name: "server", Component: "Server"}, {Name: "page", Component: "Page"}},
	}}
}

func (c *fakeManager) send(body message.Body) (id string) {
	c.mu.Lock()
	c.seq++
	e := &message.Envelope{
		ID: c.ids.Next(), Type: body.Type(), Time: time.Now(), Domain: "default", Body: body,
		From: message.From{Kind: message.FromManager, Epoch: "chief", Seq: c.seq},
	}
	c.mu.Unlock()

	if err := c.bus.Publish(message.Agent("app", "/vm"), e); err != nil {
		c.t.Errorf("%s: %v", c.about, err)
	}

	return e.ID
}

func (c *fakeManager) file(name string, size int) message.File {
	data := bytes.Repeat([]byte(name), size/len(name))
	sum := sha256.Sum256(data)
	digest := hex.EncodeToString(sum[:])
	c.blobs[digest] = data
	return message.File{Name: name, SHA256: digest, Size: int64(len(data)), Mode: "0755"}
}

// want requests a state until it is reached. It repeats the request after a crash interrupted the recipe, as users
// would.
func (c *fakeManager) want(path string, s lifecycle.State, files ...message.File) {
	for range 10 {
		id := c.send(&message.InstanceRequest{Path: path, Status: s, Files: files})
		var r *message.RequestResult
		c.got.For(c.t, c.from, fmt.Sprintf("the result for %s %s, %s", path, s, c.about), func(m received) (ok bool) {
			r, ok = m.Body.(*message.RequestResult)
			return ok && r.Request == id
		})

		switch {
		case r.Outcome == message.Done, r.Outcome == message.Noop: // an interrupted stop counts as stopped
			return
		case r.Outcome != message.Failed || !strings.HasPrefix(r.Reason, "interrupted"):
			c.t.Fatalf("%s: %s %s: %+v", c.about, path, s, r)
		}
	}

	c.t.Fatalf("%s: %s never becomes %s", c.about, path, s)
}

// reached waits until an instance reports one of the states, and returns it.
func (c *fakeManager) reached(path string, states ...lifecycle.State) lifecycle.State {
	var i *message.InstanceChanged
	c.got.For(c.t, c.from, fmt.Sprintf("%s %v, %s", path, states, c.about), func(m received) (ok bool) {
		i, ok = m.Body.(*message.InstanceChanged)
		return ok && i.Path == path && slices.Contains(states, i.Status)
	})
	return i.Status
}

// story runs two instances through all operations: deploy, start, update, stop, undeploy.
func (c *fakeManager) story() {
	add := func(path, ip string) {
		c.send(&message.ImportAdd{
			App:    "app",
			Prefix: "Db",
			Path:   path,
			Gen:    1,
			Seq:    1,
			Vars:   []model.Variable{{Name: "Db.ip", Value: model.Text(ip)}},
		})
	}

	c.reached("/vm", lifecycle.DeployedStarted)
	recipe := []message.File{c.file("start.sh", 2500), c.file("update.sh", 300)}
	for _, path := range []string{"/vm/server", "/vm/page"} {
		c.want(path, lifecycle.DeployedStopped, recipe...)
		c.want(path, lifecycle.DeployedStarted)
	}

	c.from = c.got.Revision()
	add("/a", "1.1.1.1")

	if c.reached("/vm/page", lifecycle.DeployedStarted, lifecycle.DeployedStopped) == lifecycle.DeployedStopped {
		c.want("/vm/page", lifecycle.DeployedStarted) // its start was interrupted
	}

	add("/b", "2.2.2.2")
	c.want("/vm/page", lifecycle.DeployedStopped)
	c.want("/vm/page", lifecycle.NotDeployed)
	c.want("/vm/server", lifecycle.NotDeployed)
}

// sampledMoments are the moments of each kind at which go test -short kills a process.
var sampledMoments = []int{3, 9}

// death is a moment: the n-th event of a kind in a process.
type death struct {
	kind string
	n    int
}

var errKilled = errors.New("killed")

// keep runs processes of the agent, one after another, until life is closed. It returns how many were killed.
func keep(o orders, plan []death, life <-chan struct{}) (deaths int, err error) {
	for turn := 0; ; turn++ {
		o.Kind = ""
		if turn < len(plan) {
			o.Kind = plan[turn].kind
			o.N = plan[turn].n
		}

		out, err := onePass(o, life)
		switch {
		case err == nil:
			return deaths, nil
		case !errors.Is(err, errKilled) || turn >= len(plan):
			return deaths, fmt.Errorf("process %d ended with %w\n%s", turn, err, out)
		}

		deaths++
	}
}

// onePass runs an agent until it is killed, which returns errKilled, or until life is closed.
func onePass(o orders, life <-chan struct{}) (out string, err error) {
	text, err := json.Marshal(o)
	if err != nil {
		return "", err
	}

	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), childEnv+"="+string(text))
	var all bytes.Buffer
	cmd.Stdout = &all
	cmd.Stderr = &all

	in, err := cmd.StdinPipe() // also closed when this process crashes
	if err != nil {
		return "", err
	}

	if err := cmd.Start(); err != nil {
		return "", err
	}

	over := make(chan struct{})
	var asking sync.WaitGroup
	asking.Go(func() {
		select {
		case <-life:
			_ = in.Close() // asks the agent to end
		case <-over:
		}
	})

	err = cmd.Wait()
	close(over)
	asking.Wait()

	var exit *exec.ExitError
	if errors.As(err, &exit) {
		if s, ok := exit.Sys().(syscall.WaitStatus); ok && s.Signaled() && s.Signal() == syscall.SIGKILL {
			err = errKilled
		}
	}

	return all.String(), err
}

// live runs one story. It returns how many processes were killed.
func live(t *testing.T, plan []death) (deaths int) {
	b, err := broker.Open(broker.Config{
		Users: []broker.User{{Name: "u", Password: "p", Configure: ".*", Write: ".*", Read: ".*"}},
	})
	if err != nil {
		t.Fatal(err)
	}

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	var serving sync.WaitGroup
	serving.Go(func() { _ = b.Serve(listener) }) // ends with the broker
	defer func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
		serving.Wait()
	}()

	c := &fakeManager{t: t, about: fmt.Sprint(plan), blobs: map[string][]byte{}, ids: message.NewIDs("chief", 0)}
	line, err := amqp.Open(wired(listener.Addr().String()), bus.Identity{}, c)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := line.Close(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	}()

	c.mu.Lock()
	c.bus = line
	c.mu.Unlock()

	line.Bind(message.Manager("app"))

	o := orders{
		Dir:    filepath.Join(t.TempDir(), "agent"),
		Broker: listener.Addr().String(),
		Marks:  filepath.Join(t.TempDir(), "marks"),
	}

	defer testenv.KeepLogs(t, o.Dir)

	life := make(chan struct{})
	var running sync.WaitGroup
	var failure error
	running.Go(func() {
		if deaths, failure = keep(o, plan, life); failure != nil {
			c.got.End(failure)
		}
	})

	end := sync.OnceFunc(func() {
		close(life)
		running.Wait()
	})

	defer end()

	c.story()
	end()
	if failure != nil {
		t.Fatalf("%s: %v", c.about, failure)
	}

	c.judge(o.Marks, plan, deaths)
	return deaths
}

// judge compares the lines written by recipes with the story. A crash may come between the journal and the start of a
// recipe in its goroutine: that recipe counts as started and does not run again by itself.
func (c *fakeManager) judge(marks string, plan []death, deaths int) {
	text, err := os.ReadFile(marks)
	if err != nil {
		c.t.Errorf("%s: %v", c.about, err)
	}

	c.judgeUpdates(strings.Split(string(text), "\n"), plan[:deaths])

	lines := map[string]int{}
	recipes := map[string]int{}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)

		// only updates run again by themselves
		lines[line]++
		if lines[line] > 1 && !strings.HasPrefix(line, "update") {
			c.t.Errorf("%s: a recipe ran twice for one request: %s", c.about, line)
		}

		recipe := strings.Join(strings.Fields(line)[:2], " ")
		recipes[recipe]++
	}

	for _, of := range []string{
		"initialize /vm/server", "deploy /vm/server", "start /vm/server", "stop /vm/server", "undeploy /vm/server",
		"initialize /vm/page", "deploy /vm/page", "start /vm/page",
		"update /vm/page", "stop /vm/page", "undeploy /vm/page",
	} {
		switch n := recipes[of]; {
		case n == 0 && deaths > 0 && strings.HasPrefix(of, "stop"): // it is not requested again
		case n == 0, n > 1+deaths:
			c.t.Errorf("%s: %s ran %d times, after %d deaths:\n%s", c.about, of, n, deaths, text)
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	if c.models > 1+deaths {
		c.t.Errorf("%s: the agent asked %d times for its model", c.about, c.models)
	}
}

// judgeUpdates checks that an update interrupted by a crash is the first recipe of the next process, because its
// instance would otherwise continue with outdated imports. After crashes outside of recipes it cannot tell which
// recipe was interrupted.
func (c *fakeManager) judgeUpdates(recipes []string, deaths []death) {
	begun := 0
	for _, d := range deaths {
		if d.kind != inRecipe {
			return
		}

		begun += d.n
		if last := recipes[begun-1]; strings.HasPrefix(last, "update") && recipes[begun] != last {
			c.t.Errorf("%s: LC-25: it died in %q, then came %q", c.about, last, recipes[begun])
		}
	}
}

// TestTheAgentIsKilledAtEveryMoment kills the process of an agent with SIGKILL before and after each record of its
// journal, each acknowledgement, each recipe and every third effect, in one story each. The next process continues
// with the folder. Acknowledged requests are answered. An interrupted recipe is reported and runs again only on
// request. Updates are the exception, because they are never requested (LC-25, LC-104, LC-131, MS-65, MS-72, MS-74).
func TestTheAgentIsKilledAtEveryMoment(t *testing.T) {
	for _, kind := range []string{
		beforeRecord, afterRecord, beforeEffect, afterEffect, beforeAck, afterAck, beforeRecipe, inRecipe,
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()

			stride := 1
			if kind == beforeEffect || kind == afterEffect { // there are many, most of them executed together
				stride = 5
			}

			if testing.Short() {
				for _, n := range sampledMoments {
					if live(t, []death{{kind, n}}) == 0 {
						t.Errorf("no process was killed at moment %d", n)
					}
				}
				return
			}

			cuts := 0
			for n := 1; !t.Failed() && live(t, []death{{kind, n}}) > 0; n += stride {
				cuts++
				if n > 500 {
					t.Fatal("a small story takes more than 500 moments")
				}
			}

			t.Logf("%d cut points %s", cuts, kind)
		})
	}
}

// TestTheAgentIsKilledAgainAndAgain also kills the processes that recover (LC-104).
func TestTheAgentIsKilledAgainAndAgain(t *testing.T) {
	from := seed.First(t)
	kinds := []string{beforeRecord, afterRecord, beforeEffect, afterEffect, beforeAck, afterAck, beforeRecipe, inRecipe}

	stories := 12
	if testing.Short() {
		stories = 3
	}

	for n := range stories {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()

			chance := rand.New(rand.NewPCG(from, uint64(n)))
			plan := make([]death, 3+chance.IntN(5))
			for i := range plan {
				plan[i] = death{kinds[chance.IntN(len(kinds))], 1 + chance.IntN(8)}
			}

			live(t, plan)
		})
	}
}

// TestAnAgentThatLives runs the story without a crash.
func TestAnAgentThatLives(t *testing.T) {
	live(t, nil)
}
