package barrier

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

var (
	db, web = Agent{"app", "/db"}, Agent{"app", "/web"}
	ofDB    = []Topic{{App: "app", Prefix: "DB"}}
)

func publish(b *Barrier, seq uint64) {
	b.Ask(db, "db", nil)
	b.Answer(&message.ImportsSynced{
		Request: "db", Exports: []message.ExportVersion{{App: "app", Prefix: "DB", Path: "/db/it", Gen: 1, Seq: seq}},
	})
}

func TestAnswerCountsForTheVersionsOfItsQuestion(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(*Barrier)
		current   bool
	}{
		"nothing":               {func(*Barrier) {}, true},
		"the same version":      {func(b *Barrier) { publish(b, 1) }, true},
		"a newer version":       {func(b *Barrier) { publish(b, 2) }, false},
		"a withdrawal":          {func(b *Barrier) { b.Advance(ofDB[0]) }, false},
		"another topic":         {func(b *Barrier) { b.Advance(Topic{App: "app", Prefix: "Cache"}) }, true},
		"a report of the agent": {func(b *Barrier) { b.RecordChange(web) }, true},
		"a new process":         {func(b *Barrier) { b.Reset(web) }, false},
	} {
		var first, b Barrier
		publish(&first, 1)
		first.Ask(web, "web", ofDB)
		c.meanwhile(&first)

		data, _ := first.MarshalJSON()
		if err := b.UnmarshalJSON(data); err != nil {
			t.Fatal(err)
		}

		b.Answer(&message.ImportsSynced{Request: "web"})
		if b.IsUpToDate(web) != c.current {
			t.Errorf("after %s: current is %v", name, !c.current)
		}

		b.RecordChange(web)
		if b.IsUpToDate(web) {
			t.Errorf("after %s: a later report does not count", name)
		}
	}
}

func TestVersionsOfReachableExporters(t *testing.T) {
	var b Barrier
	for seq := range uint64(2) {
		publish(&b, seq)
		if got := b.Versions(ofDB, func(Agent) bool { return true }); len(got) != 1 || got[0].Seq != seq {
			t.Errorf("%+v, want version %d", got, seq)
		}
	}

	if got := b.Versions(ofDB, func(Agent) bool { return false }); got != nil {
		t.Errorf("an importer would wait for %+v", got)
	}
}

func TestMissingVersionIsNotAskedForEver(t *testing.T) {
	var b Barrier
	for try := 1; try <= maxMisses; try++ {
		b.Ask(web, fmt.Sprint(try), ofDB)
		b.Answer(&message.ImportsSynced{Request: fmt.Sprint(try), Missing: []string{"/db/it"}})
		if last := try == maxMisses; b.IsUpToDate(web) != last || b.LacksExport(web) != last {
			t.Errorf("try %d: current %v, lacks %v", try, b.IsUpToDate(web), b.LacksExport(web))
		}
	}
}

func TestJudge(t *testing.T) {
	now := time.Unix(1000, 0)

	endless := &lifecycle.Failure{Time: now, Next: now, Operation: "start", Tries: 6, Persistent: true}
	earlier := &lifecycle.Failure{Time: now.Add(-time.Hour), Next: now, Operation: "start", Tries: 6, Persistent: true}
	started := Instance{State: lifecycle.DeployedStarted}
	waits := Instance{State: lifecycle.Unresolved}
	for name, c := range map[string]struct {
		list  []Instance
		state State
		cause Cause
	}{
		"all started":           {[]Instance{started}, Settled, ""},
		"files are transferred": {[]Instance{{Requested: true}}, Waiting, Working},
		"imports on their way": {
			[]Instance{waits, {State: lifecycle.DeployedStarted, Updating: true}}, Waiting, Updating,
		},
		"no exporter": {[]Instance{waits, started}, Failed, NotStarted},
		"a silent recipe": {
			[]Instance{waits, {State: lifecycle.Starting, Link: Unreachable}}, Waiting, Unreachable,
		},
		"endless tries": {
			[]Instance{waits, {State: lifecycle.Starting, Image: true, Failure: endless}}, Failed, StartFailed,
		},
		"a try after a start": {[]Instance{{State: lifecycle.Unresolved, Failure: earlier}}, Waiting, Working},
		"a failed update": {
			[]Instance{
				{State: lifecycle.DeployedStarted, Failure: &lifecycle.Failure{Operation: "update"}},
			}, Failed, UpdateFailed,
		},
	} {
		got := Evaluate(slices.Values(c.list), func() time.Time { return now.Add(-time.Minute) })
		if got.State != c.state || got.Cause != c.cause {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func FuzzUnmarshal(f *testing.F) {
	var b Barrier
	publish(&b, 1)
	b.Ask(web, "web", ofDB)

	seed, _ := b.MarshalJSON()
	f.Add(seed)
	f.Fuzz(func(t *testing.T, data []byte) {
		var b Barrier
		if b.UnmarshalJSON(data) != nil {
			return
		}

		if again, err := b.MarshalJSON(); err != nil || (bytes.Equal(data, seed) && !bytes.Equal(again, seed)) {
			t.Errorf("%v: %s", err, again)
		}

		publish(&b, 2)
		if b.Question(db) != "" {
			t.Error("the answer is ignored")
		}
	})
}
