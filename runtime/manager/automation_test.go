package manager_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// elastic returns the lamp application with scripts, given as name and text.
func elastic(scripts ...string) *model.Application {
	app := fsmtest.Lamp()
	for i := 0; i < len(scripts); i += 2 {
		app.Scripts = append(app.Scripts, model.Script{Name: scripts[i], Text: scripts[i+1]})
	}
	return app
}

var growAndShrink = []string{
	"commands/grow.commands",
	"define m = tc-vm-$(SMART_INDEX)\nreplicate /tc-vm-1 as $(m)\ndeploy and start all /$(m)\n",
	"commands/shrink.commands", "define m = tc-vm-$(EXISTING_INDEX MAX > 1)\nundeploy all /$(m)\ndelete /$(m)\n",
	"rules.autonomic/grow.drl", "rule \"grow\"\nsleep period is 120s\nwhen\nbusy\nthen\ngrow\nend\n",
	"rules.autonomic/shrink.drl", "rule \"shrink\"\nsleep period is 300s\nwhen\nidle\nthen\nshrink\nend\n",
}

// probed reports an event of a probe on a machine.
func (d *tester) probed(event, path string) {
	machine := "/" + strings.Split(path, "/")[1]
	d.asked++

	body := &message.ProbeEvent{Path: path, Event: event, Value: "7"}
	d.step(fsm.Delivered{Msg: &message.Envelope{
		ID: fmt.Sprintf("probe-%d", d.asked), Type: body.Type(), Time: d.now, Domain: "default", Body: body,
		From: message.From{Kind: message.FromAgent, App: "app", Scope: machine, Epoch: "e1", Seq: 1},
	}})
}

// ended returns the commands that ended in the last step: their name, and the error if any.
func (d *tester) ended() string {
	var list []string
	for _, e := range d.last {
		switch e := e.(type) {
		case manager.CommandEnded:
			text := e.Command
			for _, l := range e.Lines {
				if l.Skipped {
					text += " skipped"
				}
			}

			if e.Error != "" {
				text += ": " + e.Error.String()
			}

			list = append(list, text)

		case manager.RuleRan:
			if e.Observed {
				list = append(list, "observed "+e.Rule)
			}
		}
	}

	return strings.Join(list, ", ")
}

// deployed returns a tester whose load balancer has an agent, so that its probes are heard.
func deployed(t *testing.T, app *model.Application) *tester {
	d := newTester(t, app)
	d.step(fsm.Connected{})
	d.do(manager.DeployAndStart{Path: "/lb-vm"})
	d.beat("/lb-vm", "e1", 0, message.AgentHeartbeat{ModelRequired: true, Address: "1.2.3.4"})
	return d
}

// target creates and terminates the machines that the last step requested.
func (d *tester) target() {
	for _, e := range slices.Clone(d.last) {
		switch e := e.(type) {
		case manager.CreateMachine:
			d.step(manager.MachineCreated{App: e.App, Path: e.Path, Gen: e.Gen, MachineID: "i" + e.Path})
		case manager.TerminateMachine:
			d.step(manager.MachineTerminated{App: e.App, Path: e.Path, Gen: e.Gen})
		}
	}
}

// AU-21, AU-22: an event runs the commands of its rule, at most once in its sleep period. A new rule only observes.
func TestElasticity(t *testing.T) {
	d := deployed(t, elastic(growAndShrink...))
	d.probed("busy", "/lb-vm/apache")
	if d.ended() != "observed grow" {
		t.Fatalf("a new rule: %q", d.ended())
	}

	if errs := d.do(manager.SetRule{Do: manager.Accept}); errs != nil {
		t.Fatal(errs)
	}

	d.now = d.now.Add(2 * time.Minute)
	var at []string
	for second := range 400 {
		if second%20 == 0 {
			d.probed("busy", "/lb-vm/apache")
			if d.ended() != "" {
				at = append(at, fmt.Sprint(second, " ", d.ended()))
			}
		}
		d.now = d.now.Add(time.Second)
	}

	if got := strings.Join(at, "; "); got != "0 grow; 120 grow; 240 grow" { // none starts, so there is no fourth
		t.Errorf("executions at %s", got)
	}

	if got := d.paths(); !strings.Contains(got, "/tc-vm-4/tomcat") {
		t.Errorf("instances: %s", got)
	}
}

// The hold of a push is stored, so that a replay decides the same. The next process ends it, because it applies no
// plan.
func TestHoldEndsWithItsProcess(t *testing.T) {
	d := deployed(t, elastic(growAndShrink...))
	d.do(manager.SetRule{Do: manager.Hold})

	data, err := manager.EncodeJournal(d.m.Journal())
	if err != nil {
		t.Fatal(err)
	}

	j, err := manager.DecodeJournal(data)
	if err != nil {
		t.Fatal(err)
	}

	m := manager.Restore(manager.Config{Epoch: "n"}, j)
	held := func(ev fsm.Event) bool {
		m.Step(d.now, ev)
		return m.Automation("app").Rules[0].Hold == "a plan is being applied"
	}

	replayed := held(fsm.Connected{})
	restored := held(m.Restored())
	if !replayed || restored {
		t.Errorf("held during the replay: %v, afterwards: %v", replayed, restored)
	}
}

// MG-92: a rollout holds the rules while it runs, also in the next process, and releases them when it is paused.
func TestRolloutHoldsRules(t *testing.T) {
	d := deployed(t, elastic(growAndShrink...))
	held := func() bool { return d.m.Automation("app").Rules[0].Hold == "a plan is being applied" }
	d.must(t, manager.Rollout{Steps: []manager.RolloutStep{{Op: manager.Restart{Path: "/lb-vm/apache"}}}})
	begun := held()
	d.m = manager.Restore(manager.Config{Epoch: "n"}, d.m.Journal())
	d.step(d.m.Restored())

	restored := held()
	d.must(t, manager.PauseRollout{})
	if !begun || !restored || held() {
		t.Errorf("held at first: %v, after a restart: %v, during the pause: %v", begun, restored, held())
	}
}

// AU-30, AU-51: the first machine is never removed, and rules stay below the limit of machines.
func TestLimits(t *testing.T) {
	d := deployed(t, elastic(growAndShrink...))
	d.do(manager.SetRule{Do: manager.Accept})
	d.do(manager.SetLimits{Limited: true, Machines: 1})

	var got []string
	for _, event := range []string{"busy", "busy", "idle", "busy", "idle", "idle"} {
		d.now = d.now.Add(10 * time.Minute)
		d.probed(event, "/lb-vm/apache")
		got = append(got, d.ended())
		d.target()
	}

	want := "grow|grow: line 2: rules have created 1 machines, and may have 1|shrink|grow|shrink|"
	if strings.Join(got, "|") != want {
		t.Errorf("got  %s\nwant %s", strings.Join(got, "|"), want)
	}
}

// commands returns a tester for an application with commands: pairs of a name and a text.
func commands(t *testing.T, list ...string) *tester {
	var scripts []string
	for i := 0; i < len(list); i += 2 {
		scripts = append(scripts, "commands/"+list[i]+".commands", list[i+1])
	}
	return deployed(t, elastic(scripts...))
}

// lines returns the instructions of the commands that ended in the last step.
func (d *tester) lines() string {
	var list []string
	for _, e := range d.last {
		if e, ok := e.(manager.CommandEnded); ok {
			for _, l := range e.Lines {
				list = append(list, l.String())
			}
		}
	}

	return strings.Join(list, "; ")
}

// A command with parameters, conditions and repetitions.
func TestCommandWithParameters(t *testing.T) {
	d := commands(t,
		"main", "if exists /nowhere delete /nowhere\nrepeat 2 times execute grow with kind=tc-vm\n",
		"grow", "define m = $(kind)-$(SMART_INDEX)\nreplicate /tc-vm-1 as $(m)\n",
	)

	if errs := d.do(manager.RunCommand{Command: "main"}); errs != nil {
		t.Fatal(errs)
	}

	if got := d.paths(); !strings.Contains(got, "/tc-vm-3/tomcat") || strings.Contains(got, "/tc-vm-4") {
		t.Errorf("%s\n%s", d.lines(), got)
	}

	if errs := d.do(manager.RunCommand{Command: "grow", Given: map[string]string{"kind": "spare"}}); errs != nil {
		t.Fatal(errs)
	}

	if got := d.lines(); got != "line 1: define m = spare-$(SMART_INDEX); line 2: replicate /tc-vm-1 as spare-1" {
		t.Errorf("lines: %s", got)
	}
}

// A wait ends with the last try of a start, but not with a failure from before it.
func TestWaitEndsWithFailure(t *testing.T) {
	const path = "/lb-vm/apache"
	d := deployed(t, elastic("commands/hope.commands", "wait until "+path+" is deployed and started for at most 1h\n"))
	seq := uint64(1)
	fails := func(next time.Time) string {
		seq++
		body := &message.InstanceChanged{
			Path: path, Status: lifecycle.DeployedStopped, StateSeq: seq,
			Problem: &lifecycle.Failure{
				Time: d.now, Operation: "start", Message: "exit code 3", Next: next,
				Cause: lifecycle.Cause{Output: "the disk is full"},
			},
		}

		d.step(fsm.Delivered{Msg: &message.Envelope{
			ID: fmt.Sprint("changed-", seq), Type: body.Type(), Time: d.now, Domain: "default", Body: body,
			From: message.From{Kind: message.FromAgent, App: "app", Scope: "/lb-vm", Epoch: "e1", Seq: seq},
		}})

		return d.ended()
	}

	fails(time.Time{})
	d.now = d.now.Add(time.Second)
	d.do(manager.RunCommand{Command: "hope"})

	got := []string{d.ended(), fails(d.now.Add(time.Second)), fails(time.Time{})}
	want := []string{"", "", "hope: line 1: " + path + ": start: exit code 3; the disk is full"}
	if !slices.Equal(got, want) {
		t.Errorf("ended: %q, want %q", got, want)
	}
}

// A command waits for a time, or for a state. The next one waits for its turn, and both can be cancelled.
func TestWait(t *testing.T) {
	d := commands(t,
		"pause", "wait 90s\ncreate VM as after\n",
		"hope", "wait until /tc-vm-1 is deployed and started for at most 5m\n",
		"next", "create VM as next\n",
	)

	pass := func(after time.Duration) string {
		d.now = d.now.Add(after)
		d.step(fsm.Woken{Timer: "react"})
		return d.ended()
	}

	d.do(manager.RunCommand{Command: "pause"})
	d.do(manager.RunCommand{Command: "next"})
	if got := []string{pass(89 * time.Second), pass(time.Second)}; fmt.Sprint(got) != "[ pause, next]" {
		t.Errorf("ended: %q", got)
	}

	d.do(manager.RunCommand{Command: "hope"})
	if got := []string{
		pass(time.Minute), pass(4 * time.Minute),
	}; fmt.Sprint(got) != "[ hope: line 1: /tc-vm-1 is still not deployed after 5m0s]" {
		t.Errorf("ended: %q", got)
	}

	d.do(manager.RunCommand{Command: "hope"})
	id := d.m.Automation("app").Runs[0].ID
	if errs := d.do(manager.Cancel{ID: id}); errs != nil || d.ended() != "hope: cancelled" {
		t.Errorf("%v, ended: %q", errs, d.ended())
	}

	if left := d.m.Automation("app").Runs; len(left) > 0 {
		t.Errorf("%+v", left)
	}
}

// AU-60: a job runs its command at its times, and not again while the previous run goes on.
func TestJobs(t *testing.T) {
	d := deployed(t, elastic(
		"commands/slow.commands", "wait 90m\n",
		"scheduler/hourly.properties", "job-name = hourly\ncommand-file-name = slow\ncron = 0 0 * * * ?\n",
	))

	d.step(fsm.Woken{Timer: "react"})
	var got []string
	for range 5 * 60 {
		d.now = d.now.Add(time.Minute)
		d.step(fsm.Woken{Timer: "react"})
		for _, e := range d.last {
			if e, ok := e.(manager.CommandEnded); ok {
				got = append(got, fmt.Sprint(e.Origin, " ", e.Took.Minutes(), " ", e.Error))
			}
		}
	}

	if want := "[schedule 0 its previous run has not ended schedule 90  schedule 0 its previous run has not ended " +
		"schedule 90 ]"; fmt.Sprint(got) != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}

	jobs := d.m.Automation("app").Jobs
	if len(jobs) != 1 || jobs[0].Last.IsZero() || !jobs[0].Next.After(d.now) {
		t.Errorf("%+v", jobs)
	}
}

// A rule with other events or commands must be accepted again, and users are told. One with another pace stays
// accepted.
func TestRewrittenRule(t *testing.T) {
	for _, tt := range []struct {
		old, now string
		accepted bool
	}{
		{"120s", "600s", true},
		{"when\nbusy", "when\nslow", false},
		{"then\ngrow", "then\ngrow; grow", false},
		{"replicate /tc-vm-1 as $(m)", "delete /tc-vm-1", false},
	} {
		d := deployed(t, elastic(growAndShrink...))
		d.do(manager.SetRule{Do: manager.Accept})

		scripts := elastic(growAndShrink...).Scripts
		for i := range scripts {
			scripts[i].Text = strings.Replace(scripts[i].Text, tt.old, tt.now, 1)
		}

		d.do(manager.SetScripts{Scripts: scripts})

		told := slices.ContainsFunc(d.last, func(e fsm.Effect) bool {
			_, ok := e.(manager.Alarm)
			return ok
		})

		if rules := d.m.Automation("app").Rules; rules[0].Accepted != tt.accepted ||
			told == tt.accepted || !rules[1].Accepted {
			t.Errorf("%q: told %v, %+v", tt.now, told, rules)
		}
	}
}

// AU-30: the limit also holds for the commands that those of a rule execute. If it is not strict, a run of the rule
// that began below it may finish, with all its commands.
func TestLimitsOfNestedCommands(t *testing.T) {
	for _, tt := range []struct {
		lenient bool
		want    int // machines of rules after two runs
	}{{false, 1}, {true, 3}} {
		d := deployed(t, elastic(
			growAndShrink[0], growAndShrink[1], "commands/twice.commands", "repeat 2 times execute grow\n",
			"rules.autonomic/grow.drl", "rule \"grow\"\nsleep period is 1s\nwhen\nbusy\nthen\ntwice; grow\nend\n",
		))

		d.do(manager.SetRule{Do: manager.Accept})
		d.do(manager.SetLimits{Limited: true, Machines: 1, Lenient: tt.lenient})

		for range 2 {
			d.now = d.now.Add(time.Minute)
			d.probed("busy", "/lb-vm/apache")
		}

		added := slices.DeleteFunc(slices.Clone(d.m.Instances("app")), func(i *model.Instance) bool {
			return i.Data[manager.ByRule] == ""
		})
		if len(added) != tt.want || !strings.Contains(d.ended(), "and may have 1") {
			t.Errorf("lenient %v: %d machines, %s", tt.lenient, len(added), d.ended())
		}
	}
}

// SCH-3: a job whose new expression is invalid stays as it was. One whose file is removed ends.
func TestInvalidChangeOfAJob(t *testing.T) {
	scripts := func(cron string) *model.Application {
		return elastic("commands/c.commands", "wait 1s\n", "scheduler/j.properties",
			"job-name = j\ncommand-file-name = c\ncron = "+cron+"\n")
	}

	d := deployed(t, scripts("0 3 * * *"))
	errs := d.do(manager.SetScripts{Scripts: scripts("0 25 * * *").Scripts})
	if jobs := d.m.Automation("app").Jobs; len(errs) != 1 || len(jobs) != 1 || jobs[0].Next.Hour() != 3 {
		t.Errorf("%v, %+v", errs, jobs)
	}

	if errs := d.do(manager.SetScripts{}); errs != nil || len(d.m.Automation("app").Jobs) > 0 {
		t.Errorf("without its file: %v, %+v", errs, d.m.Automation("app").Jobs)
	}
}
