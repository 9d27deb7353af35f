package cloud

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/fake"
)

// guest is the one machine of a cloud, as its SSH server shows it.
type guest struct {
	target.Handler
	infra      *fake.Infra
	reachable  time.Time // its server runs from then on
	first, own string    // its host keys; first is "" before cloud-init is done, and after it was replaced
	booted     func() string
	replaced   bool
	timer      string
	agent      target.Phase
	settings   []string // that it got
	left       int      // how many calls succeed before the manager is killed; negative for all
}

var errKilled = errors.New("killed")

// login checks the key that the manager expects, then does something.
func (g *guest) login(p map[string]string, do func()) error {
	if g.infra.Now().Before(g.reachable) {
		return &target.Error{Class: target.Unavailable, Err: errors.New("no answer")}
	}

	if !g.replaced && g.infra.Now().After(g.reachable.Add(20*time.Second)) {
		g.first = g.booted()
	}

	_, address, _ := strings.Cut(strings.TrimSuffix(p["embedded.ip"], ":22"), "@")
	if key := p["hostkey."+address]; key == "" || (key != g.first && key != g.own) {
		return &target.Error{Class: target.Credentials, Err: errors.New("it has another key")}
	}

	do()

	g.left--
	if g.left == -1 {
		return errKilled
	}

	return nil
}

func (g *guest) Run(_ context.Context, p map[string]string, _ string, arguments ...string) (printed string, err error) {
	err = g.login(p, func() {
		if arguments[0] == "show" {
			printed = g.own + " root@guest\n"
			return
		}

		if arguments[1] == g.first {
			g.first = ""
			g.replaced = true
		}

		g.timer = arguments[3]
	})

	return printed, err
}

func (g *guest) Observe(_ context.Context, s target.Spec) (m target.Machine, err error) {
	err = g.login(s.Properties, func() { m.Phase = g.agent })
	return m, err
}

func (g *guest) Create(_ context.Context, s target.Spec) (target.Machine, error) {
	return target.Machine{Phase: target.Creating}, g.login(s.Properties, func() {
		if !g.replaced {
			s.UserData = "sent while others know a host key"
		}
		g.agent = target.Creating
		g.settings = append(g.settings, s.UserData)
	})
}

func (g *guest) Advance(_ context.Context, s target.Spec, _ target.Machine) (bool, time.Duration, error) {
	return false, 0, g.login(s.Properties, func() { g.agent = target.Running })
}

// promotion is a cloud with one machine, and the folder of its manager.
type promotion struct {
	*guest
	dir  string
	spec target.Spec
	end  time.Time
}

func newPromotion(t *testing.T) *promotion {
	infra := fake.New(fake.Script{Boot: 10 * time.Second, Parts: 1})

	own, err := ssh.NewPublicKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)).Public())
	if err != nil {
		t.Fatal(err)
	}

	p := &promotion{dir: t.TempDir(), spec: target.Spec{
		Key:        target.Key{Domain: "d", App: "shop", Scope: "/vm", Gen: 1},
		Properties: map[string]string{"handler": fake.Name, "fake.image": "any", target.ConnectKey: target.ConnectSSH},
	}}

	p.guest = &guest{
		infra:     infra,
		reachable: infra.Now().Add(30 * time.Second),
		own:       authorizedKeyLine(own),
		agent:     target.Absent,
		left:      -1,
	}

	p.booted = func() string {
		keys, _ := (&keyStore{dir: p.dir}).keysFor(p.spec.Key) // without a key, no login succeeds
		return keys.hostPublic
	}

	return p
}

// manager returns the handler of a new process.
func (p *promotion) manager() *machineHandler {
	return &machineHandler{
		Mux: target.Mux{fake.Name: p.infra.Handler()}, hosts: p.guest, keys: &keyStore{dir: p.dir},
		expiryOf: func(map[string]string) time.Time { return p.end }, observations: map[target.Key]observation{},
		agentSettings: func(context.Context, target.Spec) (string, error) { return "settings", nil },
	}
}

// up lets a new manager bring the machine up. It returns what the machine was waiting for.
func (p *promotion) up(t *testing.T) (activities []string, err error) {
	o := p.infra.Options()
	o.Tell = func(step target.Progress) {
		if a := step.Machine.Waiting; a != "" && (activities == nil || activities[len(activities)-1] != a.String()) {
			activities = append(activities, a.String())
		}
	}

	m, err := target.Converge(t.Context(), p.manager(), p.spec, target.Up, o)
	p.spec.ID = m.ID
	return activities, err
}

func TestAMachineBecomesAHost(t *testing.T) {
	p := newPromotion(t)
	p.end = time.Unix(4e9, 0)

	activities, err := p.up(t)
	want := fmt.Sprintf("[waiting for SSH at %s waiting for cloud-init]", p.infra.Machines()[0].Address)
	if err != nil || fmt.Sprint(activities) != want {
		t.Errorf("it was %q: %v", activities, err)
	}

	if p.agent != target.Running || fmt.Sprint(p.settings) != "[settings]" || p.timer != "4000000120" {
		t.Errorf("the agent is %s with %q, the timer %s", p.agent, p.settings, p.timer)
	}

	for end, timer := range map[time.Time]string{time.Unix(5e9, 0): "5000000120", {}: "0"} {
		p.end = end
		if err := p.manager().Relabel(t.Context(), p.spec); err != nil || p.timer != timer {
			t.Errorf("the timer is %s, not %s: %v", p.timer, timer, err)
		}
	}
}

// TG-120: the next manager finishes what a killed one began, whichever answer was lost.
func TestAKillAfterEachCommandOnTheMachine(t *testing.T) {
	for n := 0; ; n++ {
		p := newPromotion(t)
		p.left = n
		_, _ = p.up(t) // it fails, unless only an observation was lost
		killed := p.left < 0
		p.left = -1

		if _, err := p.up(t); err != nil || p.agent != target.Running || fmt.Sprint(p.settings) != "[settings]" {
			t.Errorf("after %d commands the agent is %s with %q: %v", n, p.agent, p.settings, err)
		}

		if len(p.infra.Machines()) != 1 {
			t.Errorf("after %d commands there are %v", n, p.infra.Machines())
		}

		if !killed {
			return
		}
	}
}

// Others may read user data, so their host key must be worthless after the first connection.
func TestTheFirstHostKeyIsNotTrustedAgain(t *testing.T) {
	p := newPromotion(t)
	if _, err := p.up(t); err != nil {
		t.Fatal(err)
	}

	// another host answers at its address
	p.own = ""
	p.replaced = false
	p.agent = target.Absent

	p.settings = nil
	if _, err := p.up(t); target.ClassOf(err) != target.Credentials || p.settings != nil {
		t.Errorf("it got %q: %v", p.settings, err)
	}
}

func TestAFirewallThatKeepsTheManagerOutIsNamed(t *testing.T) {
	p := newPromotion(t)
	p.reachable = p.reachable.Add(time.Hour)
	p.spec.Properties[target.AllowKey] = "203.0.113.7"

	if _, err := p.up(t); err == nil || !strings.Contains(err.Error(), "which is only open to 203.0.113.7") {
		t.Errorf("the error is %v", err)
	}
}

// A manager that wakes up starts no machine whose time is over. It does after the end was moved.
func TestAMachineThatPoweredOffAtItsEnd(t *testing.T) {
	p := newPromotion(t)
	if _, err := p.up(t); err != nil {
		t.Fatal(err)
	}

	p.infra.Kill(p.spec.Key, target.Stopped, "it powered off")
	p.end = time.Now().Add(-time.Hour)
	p.agent = target.Stopped

	if _, err := p.up(t); !errors.Is(err, errEnvironmentExpired) || p.infra.Machines()[0].Phase != target.Stopped {
		t.Errorf("it is %s: %v", p.infra.Machines()[0].Phase, err)
	}

	p.end = time.Now().Add(time.Hour)

	if _, err := p.up(t); err != nil || p.agent != target.Running {
		t.Errorf("its agent is %s: %v", p.agent, err)
	}
}

// A cloud refuses a repeated request with other user data.
func TestUserDataAreTheSameForEachRequest(t *testing.T) {
	dir := t.TempDir()
	text := func(gen int) string {
		keys, err := (&keyStore{dir: dir}).keysFor(target.Key{App: "shop", Scope: "/vm", Gen: gen})
		if err != nil {
			t.Fatal(err)
		}

		if _, err := ssh.ParsePrivateKey([]byte(keys.hostPrivate)); err != nil {
			t.Error(err)
		}

		data, err := firstBootUserData("", nil, keys, time.Unix(4e9, 0))
		if err != nil {
			t.Fatal(err)
		}

		return data
	}

	if first := text(1); text(1) != first || text(2) == first {
		t.Error("user data must depend on the machine, and on nothing else")
	}
}
