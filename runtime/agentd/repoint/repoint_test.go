package repoint

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const engineHosts = "127.0.0.1\tlocalhost\n"

// step is the state of the service api in a cluster, and what its caller should make of it.
type step struct {
	name string
	// These list addresses. A replica that is unready refuses the question for its names, and a slow one ignores it.
	inDNS, exported, unready, slow string

	lasts time.Duration // a minute, if it is zero

	wantPinned  string
	wantReloads int
}

// play runs a watcher through the steps.
func play(t *testing.T, hasProxy bool, steps []step) {
	t.Helper()
	hostsFile := newHostsFile(t)

	synctest.Test(t, func(t *testing.T) {
		var (
			mu      sync.Mutex
			now     step
			reloads int
			w       Watcher
		)

		current := func() step {
			mu.Lock()
			defer mu.Unlock()
			return now
		}
		reload := func() error {
			mu.Lock()
			defer mu.Unlock()
			reloads++
			return nil
		}
		if !hasProxy {
			reload = nil
		}

		go w.Run(t.Context(), Container{
			HostsFile: hostsFile,
			Lookup: func(_ context.Context, name string) ([]string, error) {
				if name != "api" || current().inDNS == "" {
					return nil, errors.New("no such host")
				}
				return strings.Fields(current().inDNS), nil
			},
			AskNames: func(_ context.Context, address string) ([]string, error) {
				switch address {
				case current().unready:
					return nil, errors.New("connection refused")
				case current().slow:
					return nil, os.ErrDeadlineExceeded
				}

				return []string{"api"}, nil
			},
			FindProxy: func() func() error { return reload },
		}, slog.New(slog.DiscardHandler))

		time.Sleep(pollInterval / 10) // A step never begins at the moment of a poll.

		for _, s := range steps {
			mu.Lock()
			now = s
			reloads = 0
			mu.Unlock()

			w.SetExporters(exportersAt(s.exported))
			time.Sleep(cmp.Or(s.lasts, time.Minute))

			mu.Lock()
			if got := pinnedIn(t, hostsFile); got != s.wantPinned || reloads != s.wantReloads {
				t.Errorf("%s: pinned %q with %d reloads, want %q with %d", s.name, got, reloads, s.wantPinned, s.wantReloads)
			}
			mu.Unlock()
		}
	})
}

func newHostsFile(t *testing.T) string {
	file := filepath.Join(t.TempDir(), "hosts")
	if err := os.WriteFile(file, []byte(engineHosts), 0o644); err != nil {
		t.Fatal(err)
	}

	return file
}

func exportersAt(addresses string) (all []Exporter) {
	for address := range strings.FieldsSeq(addresses) {
		all = append(all, Exporter{Path: "/api/api", Address: netip.MustParseAddr(address)})
	}

	return all
}

// pinnedIn returns the sorted addresses of the name api in a hosts file.
func pinnedIn(t *testing.T, file string) string {
	text, err := os.ReadFile(file)
	if err != nil || !strings.HasPrefix(string(text), engineHosts) {
		t.Fatalf("the hosts file has %q: %v", text, err)
	}

	var addresses []string
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[1] == "api" {
			addresses = append(addresses, fields[0])
		}
	}

	slices.Sort(addresses)
	return strings.Join(addresses, " ")
}

func TestAProxyOnlyCallsReadyReplicas(t *testing.T) {
	const old, temporary, next = "10.0.0.1", "10.0.0.2", "10.0.0.3"

	play(t, true, []step{
		{name: "the start", inDNS: old, exported: old, wantPinned: old, wantReloads: 1},
		{name: "no change", inDNS: old, exported: old, wantPinned: old},
		{
			name: "a temporary replica is starting", inDNS: old, exported: old + " " + temporary, unready: temporary,
			wantPinned: old,
		},
		{
			name: "it is ready", inDNS: old, exported: old + " " + temporary,
			wantPinned: old + " " + temporary, wantReloads: 1,
		},
		{name: "the original is drained", inDNS: old, exported: temporary, wantPinned: temporary, wantReloads: 1},
		{name: "its replacement has an address", inDNS: next, exported: temporary, wantPinned: temporary},
		{
			name: "the temporary replica is busy", inDNS: next, exported: temporary, slow: temporary,
			lasts: silenceLimit - recheckInterval, wantPinned: temporary,
		},
		{name: "it has taken over", inDNS: next, exported: next, wantPinned: next, wantReloads: 1},
	})
}

func TestAProxyFollowsTheDNSWithoutAReadyReplica(t *testing.T) {
	const old, moved, foreign = "10.0.0.1", "10.0.0.2", "10.9.9.9"

	play(t, true, []step{
		{name: "the start", inDNS: old, exported: old, wantPinned: old, wantReloads: 1},
		{name: "the machine has moved while the manager is away", inDNS: moved, exported: old, slow: old, wantReloads: 1},
		{name: "the manager is back", inDNS: moved, exported: moved, wantPinned: moved},
		{name: "the machine is gone"},
		{name: "it is back at its address", inDNS: moved, wantReloads: 1},
		{name: "it does not tell its names", inDNS: foreign, exported: foreign, unready: foreign, wantReloads: 1},
	})
}

func TestOtherProgramsAreSpreadByTheDNSBetweenUpdates(t *testing.T) {
	const two, three = "10.0.0.1 10.0.0.2", "10.0.0.1 10.0.0.2 10.0.0.3"

	play(t, false, []step{
		{name: "one replica", inDNS: "10.0.0.1", exported: "10.0.0.1", wantPinned: "10.0.0.1"},
		{name: "three replicas", inDNS: three, exported: three},
		{name: "one fails its health check", inDNS: three, exported: three, unready: "10.0.0.3", wantPinned: two},
		{name: "it is being replaced", inDNS: three, exported: two, wantPinned: two},
		{name: "long after that", inDNS: three, exported: three, lasts: replacementTime},
	})
}

func TestTheLinesOfOthersStayInTheHostsFile(t *testing.T) {
	file := newHostsFile(t)
	write := func(book addressBook) string {
		if err := writeHosts(file, book); err != nil {
			t.Fatal(err)
		}

		text, _ := os.ReadFile(file)
		return string(text)
	}

	const added = "10.1.1.1 added-by-the-program"
	long := write(addressBook{"api": {"10.0.0.1", "10.0.0.2"}}) + added
	if err := os.WriteFile(file, []byte(long), 0o644); err != nil {
		t.Fatal(err)
	}

	got := write(addressBook{"api": {"10.0.0.2"}})
	want := engineHosts + added + "\n10.0.0.2\tapi" + marker
	if strings.TrimRight(got, "\n")+"\n" != want || len(got) != len(long) {
		t.Errorf("the file has %q, want %q with the length %d", got, want, len(long))
	}
}

func TestOnlyACallerOfTheSameDeploymentGetsTheNames(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	api := Identity{Domain: "prod", App: "shop", HostNames: []string{"api", "#comment", "shop_api"}}
	wasAsked := make(chan bool, 1)

	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			wasAsked <- api.Answer(conn)
		}
	}()

	probe, err := net.Dial("tcp", listener.Addr().String())
	if err != nil || probe.Close() != nil || <-wasAsked {
		t.Fatalf("a probe counts as a caller: %v", err)
	}

	for domain, want := range map[string][]string{"prod": {"api", "shop_api"}, "staging": nil} {
		caller := Identity{Domain: domain, App: "shop"}

		names, err := caller.askNames(t.Context(), listener.Addr().String(), time.Minute)
		if err != nil || !slices.Equal(names, want) || <-wasAsked != (want != nil) {
			t.Errorf("a caller in %s gets %q, %v", domain, names, err)
		}
	}
}
