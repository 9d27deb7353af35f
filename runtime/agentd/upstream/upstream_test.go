package upstream

import (
	"encoding/json"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

var (
	first  = Server{netip.MustParseAddrPort("192.0.2.1:80"), 9}
	second = Server{netip.MustParseAddrPort("192.0.2.2:80"), 1}
)

func TestSharesFollowWeights(t *testing.T) {
	p := Pool{Servers: []Server{first, second}}
	got := map[netip.AddrPort]int{}
	for n := range 10 {
		got[p.pickServer(time.Time{}, nil, func(below int) int { return n % below })]++
	}

	if got[first.Address] != 9 || got[second.Address] != 1 {
		t.Errorf("the shares are %v", got)
	}
}

func TestRequestWaitsForAServer(t *testing.T) {
	const never = time.Hour

	for name, c := range map[string]struct {
		servers []Server
		held    time.Duration // the age of a hold
		downAt  time.Duration
		waits   time.Duration
		fails   bool
	}{
		"one refuses":          {[]Server{first, second}, 0, never, 0, false},
		"all refuse":           {[]Server{first}, 0, never, HoldTime, true},
		"the manager has died": {[]Server{second}, 20 * time.Second, never, 40 * time.Second, false},
		"it is down":           {[]Server{second}, 0, 0, 0, true},
		"it does not return":   {[]Server{second}, time.Second, 3 * time.Second, 3 * time.Second, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			p := Pool{Servers: c.servers}
			if c.held > 0 {
				p = p.Held(began.Add(-c.held)).Held(began)
			}

			current := func() Pool {
				p.Down = time.Since(began) >= c.downAt
				return p
			}

			err := new(Gate).Send(t.Context(), current, func(to netip.AddrPort) bool { return to != first.Address })
			if took := time.Since(began); took != c.waits || (err != nil) != c.fails {
				t.Errorf("%s: %v after %v", name, err, took)
			}
		})
	}
}

func TestRoutesOfOneServiceKeepTheirOldForm(t *testing.T) {
	const old = `{"version":1,"servers":[{"address":"192.0.2.1:80","weight":9}],"holdUntil":"2030-01-01T00:01:00Z"}`

	held := Pool{Servers: []Server{first}}.Held(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
	want := Routes{}.With(Web, held)

	var got Routes
	if err := json.Unmarshal([]byte(old), &got); err != nil || !got.Equal(want) {
		t.Errorf("got %+v, %v", got, err)
	}

	if text, _ := json.Marshal(want); string(text) != old {
		t.Errorf("got %s", text)
	}
}
