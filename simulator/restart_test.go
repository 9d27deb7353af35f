package simulator

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/property"
)

// undying is a manager that crashes repeatedly: after it has saved a step and before it executes the effects. It
// continues from its saved state, which is an encoded snapshot and the events since then.
type undying struct {
	w    *World
	luck rng
	// deaths is the probability of a crash for each step that saves. After a crash, the manager asks for the state of
	// each machine and saves the answers, so a higher value would cause an endless loop.
	deaths float64
	diesIn int // it also crashes at this one of the next steps that save; 0 for none
	lives  int
	shot   []byte
	log    [][]byte
	times  []time.Time
}

func (u *undying) install(w *World) {
	u.w = w
	u.luck = newRNG(w.options.Seed, "undying", "")
	u.shot = u.bytes(w.manager)
	w.clients[0].stateMachine = u
}

func (u *undying) bytes(m *manager.Manager) []byte {
	data, err := manager.EncodeJournal(m.Journal())
	if err != nil {
		panic(err)
	}
	return data
}

// Step calls the current state machine.
func (u *undying) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	effects := u.w.manager.Step(now, ev)
	if len(effects) == 0 {
		return effects
	}

	if _, saves := effects[0].(fsm.Save); !saves {
		return effects
	}

	u.record(now, manager.JournalEvent(ev, effects))

	if u.luck.happens(0.01) {
		u.shot = u.bytes(u.w.manager)
		u.log = nil
		u.times = nil
	}

	u.diesIn--
	if !u.luck.happens(u.deaths) && u.diesIn != 0 {
		return effects
	}

	return u.rise(now, effects)
}

func (u *undying) record(now time.Time, ev fsm.Event) {
	data, err := manager.EncodeEvent(ev)
	if err != nil {
		panic(err)
	}

	u.log = append(u.log, data)
	u.times = append(u.times, now)
}

// replay creates a state machine from the record.
func (u *undying) replay() *manager.Manager {
	j, err := manager.DecodeJournal(u.shot)
	if err != nil {
		panic(err)
	}

	u.lives++
	m := manager.Restore(u.w.options.managerConfig(fmt.Sprintf("manager/%d#%d", u.w.options.Seed, u.lives)), j)
	for i, data := range u.log {
		ev, err := manager.DecodeEvent(data)
		if err != nil {
			panic(err)
		}
		m.Step(u.times[i], ev)
	}

	return m
}

// rise returns the effects of a new process. Notices of the old process's last step still count, because the world
// reads them; a real manager stores them with the step.
func (u *undying) rise(now time.Time, lost []fsm.Effect) []fsm.Effect {
	told := slices.DeleteFunc(slices.Clone(lost), func(e fsm.Effect) bool {
		switch e.(type) {
		case manager.Answer, manager.Changed, manager.RuleRan, fsm.Wait:
			return false
		}
		return true
	})

	m := u.replay()
	if !bytes.Equal(u.bytes(m), u.bytes(u.w.manager)) {
		u.w.reportViolation("a replay is the living mind", "", i18n.Textf("after %d events", len(u.log)))
	}

	u.w.manager = m
	told = append(told, m.Start(now)...)
	for _, ev := range []fsm.Event{m.Restored(), fsm.Connected{}} {
		if _, connected := ev.(fsm.Connected); connected && !u.w.clients[0].link.connected {
			continue
		}
		u.record(now, ev)
		told = append(told, m.Step(now, ev)...)
	}

	return told
}

// The manager crashes repeatedly in scenarios with other faults. The properties hold at the end, and each replay, from
// any snapshot, has the same state as the crashed manager.
func TestManagerDiesInChaos(t *testing.T) {
	t.Parallel()

	failures := 0
	for n, seed := range seeds(t) {
		if n%4 != 0 {
			continue
		}

		tr := newTrial(t, seed, true, func(w *World) []property.Broken {
			w.clients[0].stateMachine.(*undying).deaths = 0 // otherwise the world would not settle
			return judgeChaos(w)
		})

		tr.begin = func(w *World) { (&undying{deaths: 0.06}).install(w) }

		if !tr.run(t) {
			failures++
			if failures == 3 {
				t.Fatal("more stories fail: mend these first")
			}
		}
	}
}

// A manager that restarts at any moment of a deployment finishes it, with or without its broker.
func TestRestartManager(t *testing.T) {
	app := sampleApp(t, "lamp")
	for at := time.Duration(0); at < 20*time.Second; at += 500 * time.Millisecond {
		for _, away := range []string{"", "broker stop"} {
			w := New(app, Options{Seed: 1, Strict: true})
			play(t, w, fmt.Sprintf("deploy all\nrun %s\n%s\nrun 1ms", at+time.Millisecond, away))

			old := w.manager
			w.RestartManager()
			if w.manager == old {
				t.Fatal("it is the same process")
			}

			play(t, w, "heal\nsettle\nexpect /app2/tomcat/guestbook started\nexpect /front/haproxy started")
		}
	}
}
