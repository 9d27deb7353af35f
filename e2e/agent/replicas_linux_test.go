//go:build e2e

package agent

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

// caller is an agent with the service /vm/s0, which imports Users.* and writes down the URL that it gets at each start.
type caller struct {
	*fakeManager
	t      testing.TB
	dir    string
	agent  *agent
	client *http.Client
	seq    uint64
	// hasPrimary makes the replicas export primary_check.
	hasPrimary bool
}

func newCaller(t testing.TB) *caller {
	c := &caller{fakeManager: newBoss(t), t: t, client: &http.Client{Transport: &http.Transport{}, Timeout: wait.Limit}}
	c.dir = c.folder(nil)
	c.agent = c.start(c.dir)
	c.wait("a heartbeat", 0, isBeat)

	t.Cleanup(func() {
		for _, name := range []string{"balancer/status.json", "services/*/service.json"} {
			c.processIn(name).Kill()
		}
	})

	policy := model.ServicePolicy
	policy.Run = fmt.Sprintf("echo $Users_size $Users_0_url >>%s/starts; exec sleep 999", c.dir)
	policy.Reload = fmt.Sprintf("echo reloaded >>%s/starts", c.dir)
	policy.Ready = model.Ready{Kind: model.ReadyExec, Arg: "test -s " + c.dir + "/starts"}

	m := world()
	m.Graph = callerGraph().WithPolicies(map[string]model.Policy{"Server": policy})
	c.send(m)

	return c
}

func callerGraph() *model.Graph {
	return model.NewGraph([]*model.Component{
		{Name: "VM", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "Server"}}},
		{Name: "Server", Installer: model.Ref{Name: "script"}, Imports: []model.Import{{Prefix: "Users", Name: "*"}}},
	}, nil)
}

// processIn returns the process that a file of the agent records, or an invalid one.
func (c *caller) processIn(pattern string) process.ID {
	var record struct{ Process process.ID }
	files, _ := filepath.Glob(filepath.Join(c.dir, "data", pattern))
	for _, file := range files {
		text, _ := os.ReadFile(file)
		_ = json.Unmarshal(text, &record)
	}

	return record.Process
}

// replica is a server that answers with its name. Its check answers 200 while isPrimary is set.
type replica struct {
	name          string
	server, check *httptest.Server
	isPrimary     atomic.Bool
}

func newReplica(t testing.TB, name string) *replica {
	r := &replica{name: name}
	r.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, name) }))
	r.check = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !r.isPrimary.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))

	t.Cleanup(r.server.Close)
	t.Cleanup(r.check.Close)

	return r
}

// publish sends the exports of a replica.
func (c *caller) publish(r *replica, balancing model.Balancing) {
	host, port, _ := net.SplitHostPort(r.server.Listener.Addr().String())
	values := []string{"ip", host, "load_balancing", string(balancing), "port", port}
	if c.hasPrimary {
		values = append(values, "primary_check", r.check.URL+"/primary")
	}
	values = append(values, "url", r.server.URL)

	var vars []model.Variable
	for k := 0; k < len(values); k += 2 {
		vars = append(vars, model.Variable{Name: "Users." + values[k], Value: model.Text(values[k+1])})
	}

	c.seq++
	c.send(&message.ImportAdd{App: "app", Prefix: "Users", Path: "/" + r.name + "/users", Vars: vars, Gen: 1, Seq: c.seq})
}

// withdraw removes the exports of a replica, and waits until the agent has handled that.
func (c *caller) withdraw(r *replica) {
	c.seq++
	c.send(&message.ImportRemove{
		App: "app", Prefix: "Users", Path: "/" + r.name + "/users", Gen: 1, Seq: c.seq, Origin: message.FromManager,
	})
	c.request(lifecycle.DeployedStarted)
}

// request brings the service into a state.
func (c *caller) request(state lifecycle.State) {
	c.t.Helper()

	recipe := []message.File{inline("recipe.properties", "run = as in the model")}
	result := c.result(c.send(&message.InstanceRequest{Path: "/vm/s0", Status: state, Files: recipe}))
	if result.Outcome != message.Done && result.Outcome != message.Noop {
		c.t.Fatalf("%+v", result)
	}
}

// url returns the URL that the service has got. It must have been started once, with one import, and never reloaded.
func (c *caller) url() string {
	c.t.Helper()

	text, _ := os.ReadFile(filepath.Join(c.dir, "starts"))
	words := strings.Fields(string(text))
	if len(words) != 2 || words[0] != "1" {
		c.t.Fatalf("the starts of the service: %q", text)
	}

	return words[1]
}

// call sends some requests, and returns their answers or errors.
func (c *caller) call(count int) (answers string) {
	for range count {
		response, err := c.client.Get(c.url())
		if err != nil {
			return answers + err.Error()
		}

		body, _ := io.ReadAll(response.Body)
		response.Body.Close()
		answers += string(body)
	}

	return answers
}

// awaitAnswers waits until two requests in a row get one of the given answers.
func (c *caller) awaitAnswers(what string, want ...string) {
	c.t.Helper()
	wait.True(c.t, what, func() bool { return strings.Contains(" "+strings.Join(want, " ")+" ", " "+c.call(2)+" ") })
}

func TestReplicasShareOneAddress(t *testing.T) {
	t.Parallel()

	c := newCaller(t)
	a, b := newReplica(t, "a"), newReplica(t, "b")
	c.publish(a, model.BalanceHTTP)
	c.request(lifecycle.DeployedStarted)
	c.publish(b, model.BalanceHTTP)
	c.awaitAnswers("both replicas get requests", "ab", "ba")

	balancer := c.processIn("balancer/status.json")
	t.Logf("the load balancer takes %d KiB of memory", resident(t, balancer.PID))

	c.withdraw(a)
	c.awaitAnswers("the withdrawn replica gets none", "bb")
	c.publish(a, model.BalanceHTTP)
	c.awaitAnswers("it gets requests again", "ab", "ba")

	c.agent.end(syscall.SIGKILL)
	a.server.Close()
	if got := c.call(4); got != "bbbb" {
		t.Errorf("without an agent and with a dead replica, the answers are %q", got)
	}

	from := c.got.Revision()
	c.agent = c.start(c.dir)
	c.wait("a heartbeat", from, isBeat)
	c.request(lifecycle.DeployedStarted)
	if adopted := c.processIn("balancer/status.json"); adopted != balancer || !balancer.Alive() {
		t.Errorf("the next agent has replaced the load balancer %v by %v", balancer, adopted)
	}

	balancer.Kill()
	wait.True(t, "the load balancer has exited", func() bool { return !balancer.Alive() })
	c.awaitAnswers("it is started again at the same address", "bb")

	balancer = c.processIn("balancer/status.json")
	c.request(lifecycle.NotDeployed)
	wait.True(t, "the load balancer ends with its last importer", func() bool { return !balancer.Alive() })
}

func TestConnectionsFollowThePrimary(t *testing.T) {
	t.Parallel()

	c := newCaller(t)
	a, b := newReplica(t, "a"), newReplica(t, "b")
	b.isPrimary.Store(true)
	c.hasPrimary = true
	c.publish(a, model.BalanceTCP)
	c.publish(b, model.BalanceTCP)
	c.request(lifecycle.DeployedStarted)

	c.withdraw(b)
	c.client.CloseIdleConnections()
	if got := c.call(2); got != "bb" {
		t.Errorf("with a withdrawn primary, the answers are %q", got)
	}

	c.agent.end(syscall.SIGKILL)
	b.isPrimary.Store(false)
	a.isPrimary.Store(true)
	c.awaitAnswers("the open connection is closed, and the next goes to the new primary", "aa")

	from := c.got.Revision()
	c.agent = c.start(c.dir)
	c.wait("a heartbeat", from, isBeat)

	balancer := c.processIn("balancer/status.json")
	c.send(&message.AgentReset{})
	if code := c.agent.code(); code != 0 || balancer.Alive() {
		t.Errorf("exit code %d, or the load balancer is left\n%s", code, &c.agent.err)
	}
}

// A job is a recipe, so the imports that arrive while it runs wait in the queue of the agent.
func TestAJobReachesAPrimaryThatIsImportedLater(t *testing.T) {
	t.Parallel()

	c := newCaller(t)
	c.hasPrimary = true

	m := world()
	m.Revision++
	m.Graph = callerGraph().WithPolicies(map[string]model.Policy{"Server": {Job: true}})
	c.send(m)

	standby := newReplica(t, "standby")
	c.publish(standby, model.BalanceTCP)

	script := fmt.Sprintf("#!/bin/sh\necho $Users_size $Users_0_url >%s/starts\n"+
		"until [ -e %[1]s/done ] || [ ! -d %[1]s ]; do sleep 0.1; done\n", c.dir)
	job := c.send(&message.InstanceRequest{
		Path: "/vm/s0", Status: lifecycle.DeployedStarted, Files: []message.File{inline("scripts/start.sh", script)},
	})
	wait.True(t, "the job runs", func() bool {
		text, _ := os.ReadFile(filepath.Join(c.dir, "starts"))
		return len(text) > 0
	})

	first := newReplica(t, "a")
	first.isPrimary.Store(true)
	c.publish(first, model.BalanceTCP)
	c.awaitAnswers("the job reaches the primary", "aa")

	second := newReplica(t, "b")
	first.isPrimary.Store(false)
	second.isPrimary.Store(true)
	c.publish(second, model.BalanceTCP)
	c.awaitAnswers("the job reaches the next primary", "bb")

	if err := os.WriteFile(filepath.Join(c.dir, "done"), nil, 0o600); err != nil {
		t.Fatal(err)
	}

	if result := c.result(job); result.Outcome != message.Done {
		t.Errorf("%+v", result)
	}
}
