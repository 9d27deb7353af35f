package reconnect

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
)

var (
	errGone = errors.New("the line is gone")
	errUser = &PermanentError{errors.New("the user is refused")}
)

// moment is one row of a table: the time, the event, the actions that must follow, and the resulting state.
type moment struct {
	at   time.Duration
	what supervisorEvent
	err  error
	want []action
	then bus.Status
}

func TestSupervisorMS76(t *testing.T) {
	const s, ms = time.Second, time.Millisecond
	a := action{kind: actionDial, address: "a"}
	b := action{kind: actionDial, address: "b"}
	pause := func(d time.Duration) action { return action{kind: actionWait, after: d} }
	conf := action{kind: actionConfigure}

	run := action{kind: actionServe}
	end := action{kind: actionDisconnect}
	lost := func(err error) action { return action{kind: actionReportLoss, err: err} }
	failed := func(err error) action { return action{kind: actionReportFailure, err: err} }
	for name, c := range map[string]struct {
		addresses []string
		story     []moment
	}{
		"the broker comes late, the pauses grow to 30 s": {[]string{"a"}, []moment{
			{0, eventCreated, nil, []action{a}, bus.Connecting},
			{0, eventBroken, errGone, []action{pause(500 * ms)}, bus.Backoff},
			{1 * s, eventTimer, nil, []action{a}, bus.Connecting},
			{1 * s, eventBroken, errGone, []action{pause(1 * s)}, bus.Backoff},
			{2 * s, eventTimer, nil, []action{a}, bus.Connecting},
			{2 * s, eventBroken, errGone, []action{pause(2 * s)}, bus.Backoff},
			{4 * s, eventTimer, nil, []action{a}, bus.Connecting},
			{4 * s, eventBroken, errGone, []action{pause(4 * s)}, bus.Backoff},
			{8 * s, eventTimer, nil, []action{a}, bus.Connecting},
			{8 * s, eventBroken, errGone, []action{pause(8 * s)}, bus.Backoff},
			{16 * s, eventTimer, nil, []action{a}, bus.Connecting},
			{16 * s, eventBroken, errGone, []action{pause(16 * s)}, bus.Backoff},
			{32 * s, eventTimer, nil, []action{a}, bus.Connecting},
			{32 * s, eventBroken, errGone, []action{pause(30 * s)}, bus.Backoff},
			{62 * s, eventTimer, nil, []action{a}, bus.Connecting},
			{62 * s, eventOpened, nil, []action{conf}, bus.Configuring},
			{62 * s, eventConfigured, nil, []action{run}, bus.Ready},
		}},
		"every address is tried before a pause": {[]string{"a", "b"}, []moment{
			{0, eventCreated, nil, []action{a}, bus.Connecting},
			{0, eventBroken, errGone, []action{b}, bus.Connecting},
			{0, eventBroken, errGone, []action{pause(500 * ms)}, bus.Backoff},
		}},
		"after 60 s of ready the pauses begin anew, before they do not": {[]string{"a"}, []moment{
			{0, eventCreated, nil, []action{a}, bus.Connecting},
			{0, eventBroken, errGone, []action{pause(500 * ms)}, bus.Backoff},
			{0, eventTimer, nil, []action{a}, bus.Connecting},
			{0, eventOpened, nil, []action{conf}, bus.Configuring},
			{0, eventConfigured, nil, []action{run}, bus.Ready},
			{59 * s, eventBroken, errGone, []action{end, lost(errGone), pause(1 * s)}, bus.Backoff},
			{60 * s, eventTimer, nil, []action{a}, bus.Connecting},
			{60 * s, eventOpened, nil, []action{conf}, bus.Configuring},
			{60 * s, eventConfigured, nil, []action{run}, bus.Ready},
			{120 * s, eventBroken, errGone, []action{end, lost(errGone), pause(500 * ms)}, bus.Backoff},
		}},
		"permanent errors are reported at once, and tried again every 60 s": {[]string{"a", "b"}, []moment{
			{0, eventCreated, nil, []action{a}, bus.Connecting},
			{0, eventBroken, errUser, []action{failed(errUser), pause(60 * s)}, bus.Failing},
			{60 * s, eventTimer, nil, []action{a}, bus.Connecting},
			{60 * s, eventOpened, nil, []action{conf}, bus.Configuring},
			{60 * s, eventBroken, errUser, []action{end, failed(errUser), pause(60 * s)}, bus.Failing},
			{120 * s, eventTimer, nil, []action{a}, bus.Connecting},
			{120 * s, eventOpened, nil, []action{conf}, bus.Configuring},
			{120 * s, eventConfigured, nil, []action{run}, bus.Ready},
			{121 * s, eventBroken, errUser, []action{end, lost(errUser), failed(errUser), pause(60 * s)}, bus.Failing},
		}},
		"a passive client says so, then takes over": {[]string{"a"}, []moment{
			{0, eventCreated, nil, []action{a}, bus.Connecting},
			{0, eventOpened, nil, []action{conf}, bus.Configuring},
			{5 * s, eventPassive, bus.ErrConflict, []action{failed(bus.ErrConflict)}, bus.Failing},
			{9 * s, eventConfigured, nil, []action{run}, bus.Ready},
			{9 * s, eventClosed, nil, []action{end}, bus.Closed},
			{9 * s, eventTimer, nil, nil, bus.Closed},
		}},
		"a line lost while it is passive is hung up": {[]string{"a"}, []moment{
			{0, eventCreated, nil, []action{a}, bus.Connecting},
			{0, eventOpened, nil, []action{conf}, bus.Configuring},
			{5 * s, eventPassive, bus.ErrConflict, []action{failed(bus.ErrConflict)}, bus.Failing},
			{9 * s, eventBroken, errGone, []action{end, pause(500 * ms)}, bus.Backoff},
			{9 * s, eventClosed, nil, nil, bus.Closed},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			m := newSupervisor(c.addresses, func() float64 { return 0.5 })
			for i, now := range c.story {
				got := m.step(time.Unix(0, 0).Add(now.at), now.what, now.err)
				if !slices.Equal(got, now.want) || m.status != now.then {
					t.Fatalf("moment %d: wished %v, is %v; want %v, %v", i, got, m.status, now.want, now.then)
				}
			}
		})
	}
}

func newSupervisor(addresses []string, chance func() float64) supervisor {
	return supervisor{
		backoff:   Config{}.withDefaults().Backoff,
		addresses: addresses,
		random:    func() float64 { return min(chance(), 0.999999) },
	}
}

func TestPausesMoveByAFifthMS76(t *testing.T) {
	for chance, want := range map[float64]time.Duration{
		0:    400 * time.Millisecond,
		0.5:  500 * time.Millisecond,
		0.75: 550 * time.Millisecond,
	} {
		m := newSupervisor([]string{"a"}, func() float64 { return chance })
		m.step(time.Time{}, eventCreated, nil)
		if got := m.step(time.Time{}, eventBroken, errGone)[0].after; got != want {
			t.Errorf("with chance %v the first pause is %v, want %v", chance, got, want)
		}
	}
}

func TestAddressesAreTriedInRandomOrderMS76(t *testing.T) {
	first := map[string]bool{}
	for _, chance := range []float64{0, 0.4, 0.9} {
		m := newSupervisor([]string{"a", "b", "c"}, func() float64 { return chance })
		first[m.step(time.Time{}, eventCreated, nil)[0].address] = true
	}

	if len(first) < 2 {
		t.Errorf("whatever chance says, %v comes first", first)
	}
}
