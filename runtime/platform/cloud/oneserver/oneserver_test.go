package oneserver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
)

const ownKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

// account is a cloud whose machines run at once. Its change number cut succeeds, but reports an error.
type account struct {
	target.Handler
	machines     []target.Machine
	first, timer string
	cut          int
}

func (a *account) changed() error {
	a.cut--
	if a.cut == 0 {
		return &target.Error{Class: target.Invalid, Err: errors.New("interrupted")}
	}
	return nil
}

func (a *account) List(context.Context, map[string]string, string) ([]target.Machine, error) {
	return a.machines, nil
}

func (a *account) Observe(context.Context, target.Spec) (target.Machine, error) {
	if a.machines == nil {
		return target.Machine{Phase: target.Absent}, nil
	}
	return a.machines[0], nil
}

func (a *account) Create(_ context.Context, s target.Spec) (target.Machine, error) {
	m := target.Machine{Key: s.Key, ID: "i-1", Phase: target.Running, Address: "192.0.2.1", Origin: s.Origin}
	label, _ := parseLabel(s.Origin.HostKey)
	a.machines = append(a.machines, m)
	a.first = label.temporary
	return m, a.changed()
}

func (a *account) Advance(context.Context, target.Spec, target.Machine) (bool, time.Duration, error) {
	return true, 0, nil
}

func (a *account) Relabel(_ context.Context, s target.Spec) error {
	a.machines[0].Origin = target.OriginOf(s.Labels())
	if len(s.Origin.HostKey) > 255 {
		return errors.New("the label is too long")
	}
	return a.changed()
}

func (a *account) Parts(map[string]string) []target.Part {
	return []target.Part{{Kind: target.PartMachine, Name: "small"}}
}

func (a *account) run(_ context.Context, h environment.Host, _ string, arguments ...string) (string, error) {
	switch key := h.Login.HostKey; {
	case key == "", key != a.first && key != ownKey:
		return "", errors.New("another host key")
	case slices.Contains(arguments, "replace") && slices.Contains(arguments, a.first):
		a.first = ""
	case len(arguments) == 3:
		a.timer = arguments[2]
	}

	return ownKey + " root@server\n", a.changed()
}

// clone returns the server as a new host sees it, with more lines in its environment.
func (a *account) clone(t *testing.T, lines string) Server {
	dir := t.TempDir()
	const keys = "handler = iaas-ec2\nec2.profile = test\nec2.region = eu-west-1\nec2.ami = ami-0123abcd\n" +
		"ec2.instance.type = t3.small\nconnect = ssh"
	if err := os.CopyFS(dir, fstest.MapFS{
		".roboconf/environments/prod.properties": {Data: []byte("target = prod\none-server = true\n" + lines)},
		".roboconf/targets/prod.properties":      {Data: []byte(keys)},
		".roboconf/prices/iaas-ec2.properties": {
			Data: []byte("date = 2026-12-01\ncurrency = USD\nmachine.small = 1"),
		},
	}); err != nil {
		t.Fatal(err)
	}

	return Server{
		Dir: dir, App: "shop", Environment: "prod", Keys: t.TempDir(), Run: a.run,
		Open: func(string) target.Handler { return a }, OwnKeys: func() map[string]string { return nil },
	}
}

func (a *account) push(t *testing.T, lines string) error {
	_, err := a.clone(t, lines).Create(t.Context(), func(i18n.Text) {})
	return err
}

func TestAnotherHostCompletesAnInterruptedServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for cut := 1; ; cut++ {
			a := &account{cut: cut}
			if a.push(t, "") == nil {
				return
			}

			if host, err := a.clone(t, "").Find(t.Context()); err != nil || (host.Name() != "" && a.timer == "") {
				t.Fatalf("cut %d: found %v too early: %v", cut, host, err)
			}

			failed := a.push(t, "")
			host, err := a.clone(t, "").Find(t.Context())
			if failed != nil || err != nil || host.Login.HostKey != ownKey || a.first != "" || len(a.machines) != 1 {
				t.Fatalf("cut %d: %v, %v: %+v", cut, failed, err, a)
			}
		}
	})
}

func TestEndCountsFromTheCreation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &account{}
		if err := a.push(t, ""); err != nil {
			t.Fatal(err)
		}

		began := time.Now().Add(-3 * time.Hour)
		a.machines[0].Origin.Began = began
		for lines, want := range map[string]string{
			"expires = 8h\nexpired = remove": fmt.Sprint(began.Add(8*time.Hour + 2*time.Minute).
				Unix()),
			"expires = 8h\nexpired = remove\nprotected = true": "0", "expires = 1h": "0",
			"expires = 1h\nexpired = remove": "",
		} {
			a.timer = ""
			if err := a.push(t, lines); a.timer != want || (err != nil) != (want == "") {
				t.Errorf("%q: the timer is %q: %v", lines, a.timer, err)
			}
		}
	})
}

func TestFindReturnsThePushedEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &account{}
		failed := a.push(t, "expires = 8h\nexpired = remove")
		edited := a.clone(t, "expires = 2d")
		if m, err := edited.Find(t.Context()); failed != nil || err != nil || time.Until(m.Expires) != 8*time.Hour {
			t.Fatal(m, failed, err)
		}

		a.machines[0].Phase = target.Stopped
		a.machines[0].Origin.Expires = time.Now().Add(-time.Hour)

		if _, err := edited.Find(t.Context()); !strings.Contains(fmt.Sprint(err), "i-1 expired at") {
			t.Error(err)
		}
	})
}

func TestRefusalsChangeNothing(t *testing.T) {
	server := target.Machine{Key: target.ServerKey("shop", "prod"), Origin: target.Origin{HostKey: "2___key"}}
	other := target.Machine{Key: target.Key{App: "shop", Scope: "/db"}, Origin: target.Origin{Environment: "prod"}}
	for want, machines := range map[string][]target.Machine{
		"a budget of 5": nil, "such as /db": {other}, "newer roboconf": {server}, "two machines": {server, server},
	} {
		a := &account{machines: machines}
		if err := a.push(t, "budget = 5"); !strings.Contains(fmt.Sprint(err), want) || a.cut != 0 {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestOpenPorts(t *testing.T) {
	for listen, want := range map[string]int{"": 2, "localhost:8181": 2, "[::1]:8181": 2, "0.0.0.0:8181": 3} {
		if got := openPorts(environment.Environment{Web: environment.Web{Listen: listen}}); len(got) != want {
			t.Errorf("%q: %v", listen, got)
		}
	}
}

func FuzzParseLabel(f *testing.F) {
	f.Add("1___" + ownKey)
	f.Fuzz(func(t *testing.T, text string) {
		if l, valid := parseLabel(text); valid && (l.String() != text || l == hostKeyLabel{}) {
			t.Errorf("%q is read as %q", text, l)
		}
	})
}
