package agent

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// through encodes and decodes a journal, and checks that its JSON form is stable.
func through(t testing.TB, j *Journal) *Journal {
	t.Helper()

	once, err := EncodeJournal(j)
	if err != nil {
		t.Fatal(err)
	}

	back, err := DecodeJournal(once)
	if err != nil {
		t.Fatalf("%v\n%s", err, once)
	}

	twice, err := EncodeJournal(back)
	if err != nil || !bytes.Equal(once, twice) {
		t.Fatalf("the form is not stable: %v\n%s\n%s", err, once, twice)
	}

	return back
}

// describe returns an effect as text, without memory addresses.
func describe(t testing.TB, e fsm.Effect) string {
	t.Helper()

	switch e := e.(type) {
	case fsm.Publish:
		raw, err := message.Encode(e.Msg)
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("%v %s", e.To, raw)
	case Run:
		return fmt.Sprintf("run %d %v %v %+v %q %v", e.ID, e.Op, e.View, e.Change, e.Request(), e.Remove)
	}

	return fmt.Sprintf("%T%+v", e, e)
}

func describeAll(t testing.TB, effects []fsm.Effect) string {
	var lines []string
	for _, e := range effects {
		lines = append(lines, describe(t, e))
	}
	return strings.Join(lines, "\n")
}

// LC-104: an agent that is restored from its encoded image at any event, also during a recipe, behaves like one that
// was never restored. So does one that replays the events that are not volatile, from any image on.
func TestImageAndReplay(t *testing.T) {
	for _, seed := range seed.Sample(seed.List(t, 40), 5) {
		tellTwice(t, seed)
		if t.Failed() {
			t.Fatalf("replay with ROBOCONF_SEED=%d", seed)
		}
	}
}

// noted is an event as a journal contains it.
type noted struct {
	at     time.Time
	form   []byte
	counts Counts
	ids    []string // of the lasting messages that the agent published
}

func lasting(effects []fsm.Effect) (ids []string) {
	for _, e := range effects {
		if p, ok := e.(fsm.Publish); ok && Lasting(p.Msg.Body) {
			ids = append(ids, p.Msg.ID)
		}
	}
	return ids
}

func tellTwice(t *testing.T, seed uint64) {
	p := newTeller(t, seed)

	twin := Resume(p.cfg, through(t, p.a.Image()))
	image := through(t, p.a.Image())
	since := []noted(nil)
	chance := rand.New(rand.NewPCG(seed, 9))
	p.each = func(before Counts, ev fsm.Event, effects []fsm.Effect) {
		saves := false
		for _, e := range effects {
			_, save := e.(fsm.Save)
			saves = saves || save
		}

		if chance.IntN(3) == 0 {
			twin = Resume(p.cfg, through(t, twin.Image()))
		}

		if one, two := describeAll(t, effects), describeAll(t, twin.Step(p.now, ev)); one != two {
			t.Errorf("%T: a restored agent returns other effects:\n%s\n\n%s", ev, one, two)
		}

		one := dump(p.a)
		two := dump(twin)
		if one != two {
			t.Errorf("%T: a restored agent has another state:\n%s\n\n%s", ev, one, two)
		}

		if !Volatile(ev, saves) {
			form, err := AppendEvent(nil, ev, nil)
			if err != nil {
				t.Fatal(err)
			}
			since = append(since, noted{p.now, form, before, lasting(effects)})
		}

		if chance.IntN(20) == 0 {
			replay(t, p, image, since)
			image = through(t, p.a.Image())
			since = nil
		}
	}

	p.again = func() { // another process
		replay(t, p, image, since)
		twin = New(p.cfg, through(t, twin.Journal()))
		image = through(t, p.a.Image())
		since = nil
	}

	p.generate(80)
}

// replay applies the events since an image to an agent: the state that survives a crash is the same then.
func replay(t *testing.T, p *storyGenerator, image *Journal, since []noted) {
	t.Helper()

	a := Resume(p.before, image)
	for _, n := range since {
		ev, err := DecodeEvent(n.form)
		if err != nil {
			t.Fatal(err)
		}

		a.Recount(n.counts)
		if ids := lasting(a.Step(n.at, ev)); !slices.Equal(ids, n.ids) {
			t.Errorf("MS-72: %T publishes %v when it is replayed, %v before", ev, ids, n.ids)
		}
	}

	one, err := EncodeJournal(p.left)
	if err != nil {
		t.Fatal(err)
	}

	two, err := EncodeJournal(a.Journal())
	if err != nil {
		t.Fatal(err)
	}

	if !bytes.Equal(one, two) {
		t.Errorf("what was replayed differs:\n%s\n%s", one, two)
	}
}

// MS-72, MS-74: every event that is not volatile can be read back from the disk.
func TestEventForms(t *testing.T) {
	asked := &message.Envelope{
		ID: noID, Type: "ping", Time: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), Domain: "default", From: noSender,
		Body: &message.Ping{Nonce: "n"},
	}

	for _, ev := range []fsm.Event{
		fsm.Delivered{Msg: asked},
		ServiceChanged{Path: "/vm/a", State: ServiceExited, Error: "exit 0", Cause: lifecycle.Cause{Output: "no"}},
		fsm.Connected{},
		fsm.Lost{Reason: "gone"},
		fsm.Woken{Timer: timerAnswer},
		Stopping{Reason: "term"},
		Ended{ID: 7, ExitCode: -1, Error: "timeout", Took: time.Second},
		FilesChecked{ID: 1, Missing: []string{"a"}},
		ChunkStored{SHA256: "a", Complete: true},
		Written{ID: 3, ExitCode: 2, Error: "no"},
		Switched{For: asked, Error: "refused"},
		Probed{Path: "/vm", Event: "busy", Handler: "rest", Info: "a\nb", Value: "7", Once: true},
	} {
		form, err := AppendEvent(nil, ev, nil)
		if err != nil {
			t.Fatal(err)
		}

		back, err := DecodeEvent(form)
		if err != nil || !reflect.DeepEqual(ev, back) {
			t.Errorf("%T came back as %+v, %v", ev, back, err)
		}
	}

	if _, err := AppendEvent(nil, 7, nil); err == nil {
		t.Error("a number is kept as an event")
	}
}

// A journal of a later version is kept as it is; an inconsistent one is rejected.
func TestJournalRefused(t *testing.T) {
	if _, err := DecodeJournal([]byte(`{"Format":3}`)); !errors.Is(err, ErrNewer) {
		t.Errorf("a newer journal: %v", err)
	}

	for _, form := range []string{
		``, `[]`, `{"Format":1,"Fetching":true}`, `{"Format":1,"Free":[0]}`,
		`{"Format":1,"Insts":[{"Path":"/a","Parent":-1}]}`,
		`{"Format":1,"Again":[3]}`, `{"Format":1,"Model":{"v":1}}`, `{"Format":1,"Mid":{"Work":[{"What":200}]}}`,
	} {
		if _, err := DecodeJournal([]byte(form)); err == nil {
			t.Errorf("%s is read", form)
		}
	}
}

// sampleJournals returns images of an agent in different situations.
func sampleJournals(t testing.TB) [][]byte {
	x := newBench()
	var list [][]byte
	add := func(j *Journal) {
		data, err := EncodeJournal(j)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, data)
	}

	add(New(Config{App: "a", Scope: "/vm", Epoch: "e"}, nil).Journal())
	add(x.a.Journal())
	x.all(lifecycle.DeployedStarted)

	x.a.Step(x.now, fsm.Delivered{Msg: &message.Envelope{
		ID:     x.ids.Next(),
		Domain: "default",
		Body:   &message.InstanceRequest{Path: "/vm/s0", Status: lifecycle.NotDeployed},
	}})

	add(x.a.Image())
	return list
}

func FuzzDecodeJournal(f *testing.F) {
	for _, data := range sampleJournals(f) {
		f.Add(data)
	}

	c := Config{App: "app", Scope: "/vm", Epoch: "f", Transfer: true}
	f.Fuzz(func(t *testing.T, data []byte) {
		j, err := DecodeJournal(data)
		if err != nil {
			return
		}

		for _, a := range []*Agent{New(c, j), Resume(c, j)} {
			a.Step(time.Time{}, fsm.Connected{})
			a.Step(time.Time{}, fsm.Delivered{
				Msg: &message.Envelope{ID: noID, Domain: "default", Body: &message.InstancesSend{}},
			})
		}

		if _, err := EncodeJournal(j); err != nil {
			t.Fatalf("what was read cannot be written: %v", err)
		}
	})
}

func FuzzDecodeEvent(f *testing.F) {
	f.Add([]byte(`E{"ID":3,"ExitCode":1}`))
	f.Add([]byte(`Wheartbeat`))
	f.Add([]byte(`k{"SHA256":"a","Complete":true}`))

	f.Fuzz(func(t *testing.T, data []byte) {
		ev, err := DecodeEvent(data)
		if err != nil {
			return
		}

		New(Config{App: "a", Scope: "/vm", Epoch: "f"}, nil).Step(time.Time{}, ev)
		if _, err := AppendEvent(nil, ev, nil); err != nil {
			t.Fatalf("what was read cannot be written: %v", err)
		}
	})
}

func BenchmarkEncodeJournal(b *testing.B) {
	x := newBench()
	x.all(lifecycle.DeployedStarted)
	b.ReportAllocs()

	for b.Loop() {
		data, err := EncodeJournal(x.a.Image())
		if err != nil {
			b.Fatal(err)
		}
		b.SetBytes(int64(len(data)))
	}
}

func BenchmarkDecodeJournal(b *testing.B) {
	x := newBench()
	x.all(lifecycle.DeployedStarted)

	data, err := EncodeJournal(x.a.Image())
	if err != nil {
		b.Fatal(err)
	}

	b.SetBytes(int64(len(data)))
	b.ReportAllocs()

	for b.Loop() {
		if _, err := DecodeJournal(data); err != nil {
			b.Fatal(err)
		}
	}
}

// dump prints all fields of an agent except computed ones, so that the test notices a field missing in the JSON form.
func dump(a *Agent) string {
	c := a.Clone()
	var b strings.Builder
	for i := range c.instances {
		inst := &c.instances[i]
		if inst.component != nil {
			fmt.Fprintf(&b, "%+v %s %+v", *inst.component, inst.decl.Component, inst.decl.Overrides)
		}
		if inst.problem != nil {
			fmt.Fprintf(&b, " %+v", *inst.problem)
		}

		for _, p := range inst.publications {
			fmt.Fprintf(&b, " %+v %v", *p.add, p.external)
		}

		if r := inst.restart; r != nil {
			fmt.Fprintf(&b, " restarts %+v %v %v", r.change, r.withdrawn, r.until)
			inst.restart = nil
		}

		if inst.pendingUpdate != nil {
			fmt.Fprintf(&b, " owes %+v", *inst.pendingUpdate)
		}

		fmt.Fprintf(&b, " keeps %+v %+v", inst.policy, inst.previousValues)
		inst.decl = nil
		inst.component = nil
		inst.problem = nil
		inst.pendingUpdate = nil
		inst.policy = nil
		inst.previousValues = nil
		inst.publications = nil
		inst.cachedImports = nil
		inst.exports = nil
		inst.groups = nil
		inst.cachedAncestors = nil
		inst.exportsValid = false

		for k := range inst.imports {
			inst.imports[k] = slices.Clone(inst.imports[k])
		}

		fmt.Fprintf(&b, " %+v\n", *inst)
	}

	for _, it := range c.queue {
		if it.msg != nil {
			b.WriteString(it.msg.ID)
		} else {
			fmt.Fprint(&b, *it.unconfirmed)
		}
		b.WriteString(" waits\n")
	}

	if c.current != nil {
		fmt.Fprintln(&b, c.current.ID)
	}

	for k := range c.work {
		if update := c.work[k].update; update != nil {
			fmt.Fprintf(&b, "%+v\n", *update)
		}
		c.work[k].update = nil
	}

	for _, seen := range []map[string]*message.RequestResult{c.recentIDs, c.olderIDs} {
		for _, id := range slices.Sorted(maps.Keys(seen)) {
			if seen[id] != nil {
				fmt.Fprintf(&b, "%s %+v\n", id, *seen[id])
			}
		}
	}

	fmt.Fprintln(&b, c.ids.Given(), len(c.recentIDs), len(c.olderIDs),
		slices.Sorted(maps.Keys(c.components)), c.importers)
	c.ids = message.IDs{}
	c.model = nil
	c.components = nil
	c.instances = nil
	c.queue = nil
	c.current = nil
	c.recentIDs = nil
	c.olderIDs = nil
	c.importers = nil
	c.digest = ""
	fmt.Fprintf(&b, "%+v", c.pendingSync)
	c.pendingSync = nil
	c.effects = nil
	c.lastHeartbeat = nil
	c.now = time.Time{}
	c.dirty = false
	c.mayNeedFollowUp = false
	fmt.Fprintf(&b, "%+v", *c)

	return b.String()
}

// Situations that random stories seldom reach are encoded too.
func TestImageKeepsTheRare(t *testing.T) {
	x := newBench()
	x.all(lifecycle.DeployedStopped)
	x.a.Step(x.now, fsm.Delivered{Msg: &message.Envelope{
		ID:     x.ids.Next(),
		Domain: "default",
		Body:   &message.InstanceRequest{Path: "/vm/s0", Status: lifecycle.DeployedStarted},
	}})

	if x.a.running.id == 0 {
		t.Fatal("no recipe runs")
	}

	x.a.instances[1].autoStartFailed = true
	x.a.maxRemovedPubSeq = 7
	x.a.running.outputBytes = 3
	x.a.running.cancelled = true
	x.a.resetting = true
	x.a.queue = append(x.a.queue, queueItem{unconfirmed: &source{"a", "p", "/x"}})
	x.a.received = map[source]exportRecord{{"a", "p", "/x"}: {gen: 2, seq: 9, withdrawn: true, final: true}}

	one := dump(x.a)
	two := dump(Resume(x.a.cfg, through(t, x.a.Image())))
	if one != two {
		t.Errorf("something is lost:\n%s\n\n%s", one, two)
	}
}
