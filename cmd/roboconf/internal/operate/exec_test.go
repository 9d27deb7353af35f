package operate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/roboconf/workbench/cmd/roboconf/internal/names/namestest"
	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

func TestForwardKeepsItsCopyUntilThatIsGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		states := []string{"/w1 /w1/web:Web", "/w1 /w1/web:Web:stopped /w2 /w2/web:Web", "", "/w2 /w2/web:Web"}
		var tried []string

		f := &forwarder{name: "web", report: func(i18n.Text) {}}
		f.status = func(context.Context) (api.Status, error) { return namestest.Status(states[min(len(tried), 3)]), nil }
		f.openSession = func(_ context.Context, q execwire.Request) (*execwire.Session, error) {
			tried = append(tried, q.Path)
			if q.Path != "/w2/web" || q.Args[0] != "80" {
				return nil, errors.New("closed")
			}
			return &execwire.Session{}, nil
		}

		_ = f.chooseInstance(t.Context())

		if _, err := f.connect(t.Context(), 80); err != nil || slices.Index(tried, "/w2/web") != 3 {
			t.Errorf("tried %v: %v", tried, err)
		}

		if _, err := f.connect(t.Context(), 81); err == nil {
			t.Error("a closed port was connected")
		}
	})
}

func TestLocalPorts(t *testing.T) {
	take := func(p portPair, network string) (net.Listener, uint16) {
		all, err := listenAll([]portPair{p}, execwire.Info{Network: network})
		if err != nil {
			return nil, 0
		}
		t.Cleanup(func() { _ = all[0].Close() })

		return all[0], uint16(all[0].Addr().(*net.TCPAddr).Port)
	}

	first, busy := take(portPair{}, "")
	if _, got := take(portPair{0, busy}, ""); got == 0 {
		t.Error("no free port replaces a busy one")
	}

	if _, got := take(portPair{busy, 80}, ""); got != 0 {
		t.Errorf("%d replaces a port that the user chose", got)
	}

	_ = first.Close()

	if _, got := take(portPair{busy, busy}, execwire.Network()); got != 0 {
		t.Error("a port leads to itself")
	}
}

func TestLocalURL(t *testing.T) {
	for show, want := range map[bool]string{false: "sql://me@here:1/db", true: "sql://me:p%40ss@here:1/db?key=k"} {
		if got, hidden := localURL("sql://me:p%40ss@db:2/db?key=k", "here:1", show); got != want || hidden == show {
			t.Errorf("got %s, %t", got, hidden)
		}
	}
}

func FuzzParsePorts(f *testing.F) {
	for seed := range strings.FieldsSeq("80 1:2 0 :80 80: 1:2:3 65536 53/udp -1") {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, arg string) {
		got, err := parsePorts([]string{arg})
		if err != nil {
			return
		}

		written := strings.TrimPrefix(fmt.Sprintf("%d:%d", got[0].local, got[0].remote), "0:")
		if got[0].remote == 0 || strings.ReplaceAll(written, "0", "") != strings.ReplaceAll(arg, "0", "") {
			t.Errorf("%q is read as %v", arg, got)
		}
	})
}
