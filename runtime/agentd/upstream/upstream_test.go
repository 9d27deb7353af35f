package upstream

import (
	"net"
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
	r := Routes{Servers: []Server{first, second}}
	got := map[netip.AddrPort]int{}
	for n := range 10 {
		got[r.pickServer(time.Time{}, nil, func(below int) int { return n % below })]++
	}

	if got[first.Address] != 9 || got[second.Address] != 1 {
		t.Errorf("the shares are %v", got)
	}
}

func TestConnectionWaitsForAServer(t *testing.T) {
	for name, c := range map[string]struct {
		servers     []Server
		held, waits time.Duration // held is the age of a hold
	}{
		"one refuses":          {[]Server{first, second}, 0, 0},
		"all refuse":           {[]Server{first}, 0, HoldTime},
		"the manager has died": {[]Server{second}, 20 * time.Second, 40 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			r := Routes{}.With(c.servers, began)
			if c.held > 0 {
				r = r.With(nil, began.Add(-c.held)).With(nil, began)
			}

			_, err := connect(func() Routes { return r }, func(to netip.AddrPort) (_ net.Conn, err error) {
				if to == first.Address {
					err = net.ErrClosed
				}
				return nil, err
			})

			if took := time.Since(began); took != c.waits || (err != nil) != (took == HoldTime) {
				t.Errorf("%s: %v after %v", name, err, took)
			}
		})
	}
}
