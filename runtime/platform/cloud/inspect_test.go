package cloud

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// sky is a cloud that makes a firewall. Its questions can fail.
type sky struct {
	account
	probe, quotas error
	probes        int
	left          []target.Leftover
	usedUntil     time.Time // its network cannot be removed before
}

func (*sky) Describe() target.Description {
	return target.Description{UserData: 16384, AfterPowerOff: "terminate"}
}

func (s *sky) Probe(context.Context, map[string]string) error {
	s.probes++
	return s.probe
}

func (s *sky) Usages(context.Context, map[string]string) ([]target.Usage, error) {
	return nil, s.quotas
}

func (*sky) Review(context.Context, target.Spec) (target.Review, error) {
	return target.Review{OwnFirewall: true, Creates: []string{"a network"}}, nil
}

func (s *sky) Leftovers(context.Context, map[string]string, string) ([]target.Leftover, error) {
	return slices.Clone(s.left), nil
}

func (s *sky) Remove(_ context.Context, _ map[string]string, l target.Leftover) error {
	if l.Kind == "network" && time.Now().Before(s.usedUntil) {
		return &target.Error{Class: target.Conflict, Retry: true, Err: errors.New("it is in use")}
	}
	s.left = slices.DeleteFunc(s.left, func(o target.Leftover) bool { return o == l })
	return nil
}

func (s *sky) provider(more map[string]string) *provider {
	d := platform.Deployment{
		Domain: "d",
		Target: map[string]string{"handler": "sky", target.ConnectKey: target.ConnectSSH},
	}

	d.End = func(map[string]string) time.Time { return time.Now().Add(time.Hour) }
	maps.Copy(d.Target, more)
	return newProvider(d, Handlers{"sky": func() target.Handler { return s }})
}

// inspect returns the notes and the blockers of a first plan of the lamp.
func (s *sky) inspect(t *testing.T, more map[string]string) (notes, blockers string) {
	c := s.provider(more)
	n, b := c.Inspect(t.Context(), platform.Inspection{
		Template: &template.Template{App: sample(t, "lamp")}, Properties: c.Targets()[0],
	})
	return strings.Join(i18n.Strings(n), "\n"), strings.Join(i18n.Strings(b), "\n")
}

func TestThePlanSaysWhatIsOpen(t *testing.T) {
	s := &sky{}

	const want = `open to the whole internet: SSH; port 80 of /front
also created, and removed with the machines: a network
if the manager is off at the end, machines terminate
while this host sleeps, no rule acts; manager = ssh://HOST avoids that`

	if notes, blockers := s.inspect(t, nil); notes != want || blockers != "" || s.probes != 1 {
		t.Errorf("after %d probes:\n%s\n%s", s.probes, notes, blockers)
	}

	notes, _ := s.inspect(t, map[string]string{target.AllowKey: "203.0.113.9/24, 192.0.2.7"})
	if !strings.HasPrefix(notes, "open to 192.0.2.7/32, 203.0.113.0/24: SSH;") {
		t.Error(notes)
	}

	if _, blockers := s.inspect(t, map[string]string{
		target.AddressKey: "public",
	}); !strings.Contains(blockers, "keeps it out") {
		t.Errorf("members that use public addresses: %q", blockers)
	}
}

// K8, K9: a wrong target refuses the plan, once. What cannot be read does not.
func TestThePlanProbesTheTarget(t *testing.T) {
	s := &sky{probe: &target.Error{Op: "probe", Class: target.NotFound, Err: errors.New("there is no such image")}}
	if _, blockers := s.inspect(t, nil); blockers != "probe: there is no such image" {
		t.Errorf("a wrong image: %q", blockers)
	}

	s.probe = &target.Error{Class: target.Throttled, Err: errors.New("too many requests")}

	if notes, blockers := s.inspect(t, nil); blockers != "" || !strings.Contains(notes, "could not be checked") {
		t.Errorf("a throttled probe: %q, %q", notes, blockers)
	}

	s.quotas = &target.Error{Class: target.Credentials, Err: errors.New("not allowed")}

	lamp := &template.Template{App: sample(t, "lamp")}
	e, err := s.provider(nil).Estimate(t.Context(), t.TempDir(), lamp, func(string) bool { return false })
	if err != nil || e.Expenses.Refused != nil || !strings.Contains(fmt.Sprint(e.Expenses.Unread), "not allowed") {
		t.Errorf("quotas that cannot be read: %+v, %v", e.Expenses, err)
	}
}

// K3: the plan does not promise that machines reach any address.
func TestThePlanDoubtsTheAddressOfTheManager(t *testing.T) {
	for address, doubted := range map[string]bool{"127.0.0.1:28568": false, "203.0.113.7:28568": true} {
		notes, _ := new(sky).inspect(t, map[string]string{target.ConnectKey: "join", target.ManagerAddress: address})
		if strings.Contains(notes, "is no address of this host") != doubted {
			t.Errorf("%s: %s", address, notes)
		}
	}
}

func TestRemoveWaitsForWhatIsStillUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		own := target.Key{Domain: "d"}
		stay := []target.Leftover{
			{Key: own, Kind: "volume", Kept: true},
			{Key: target.Key{Domain: "other"}, Kind: "group"},
		}

		s := &sky{usedUntil: time.Now().Add(15 * time.Minute)}
		s.left = append([]target.Leftover{{Key: own, Kind: "network", ID: "n-1"}, {Key: own, Kind: "group"}}, stay...)
		if err := s.provider(nil).Remove(t.Context()); err == nil || !strings.Contains(err.Error(), "network n-1") {
			t.Errorf("after ten minutes: %v", err)
		}

		if err := s.provider(nil).Remove(t.Context()); err != nil || !slices.Equal(s.left, stay) {
			t.Errorf("%+v is left: %v", s.left, err)
		}
	})
}
