package fake

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// handler implements target.Handler. stepsLeft counts the steps until it panics. If that is negative, it never panics.
type handler struct {
	*Infra
	stepsLeft int
}

const (
	keyImage    = "fake.image"
	keyUser     = "fake.user"
	keyPassword = "fake.password"
	keySize     = "fake.size"
)

func (h *handler) Describe() target.Description {
	return target.Description{
		Handler: h.script.Handler,
		Help:    "machines that only a test sees",
		Nested:  h.script.Nested,
		Properties: []target.Property{
			{Key: keyImage, Type: target.TypeText, Required: true, Help: "what a machine is made from"},
			{Key: keySize, Type: target.TypeInt, Default: "1", Help: "how many machines one counts for in the quota"},
			{Key: keyUser, Type: target.TypeText, Help: "the account"},
			{Key: keyPassword, Type: target.TypeText, Secret: true, Help: "its password"},
			target.Waits(),
		},
	}
}

func (h *handler) Check(properties map[string]string) []target.Finding {
	_, r := h.readSettings(properties)
	_, waits := target.LimitsOf(properties, target.DefaultLimits())
	return append(append(r.Findings(), waits...), r.Unknown()...)
}

type settings struct {
	image, user, password string
	size                  int
}

func (h *handler) readSettings(properties map[string]string) (settings, *target.Reader) {
	r := target.Read(h.Describe(), properties)
	return settings{r.Text(keyImage), r.Text(keyUser), r.Text(keyPassword), r.Int(keySize, 1)}, r
}

func (h *handler) Probe(ctx context.Context, properties map[string]string) error {
	return h.simulateCall(ctx, "probe", target.Key{}, func() (string, error) {
		return "", h.checkProperties(properties)
	})
}

func (h *handler) Create(ctx context.Context, s target.Spec) (target.Machine, error) {
	var got target.Machine
	err := h.simulateCall(ctx, "create", s.Key, func() (string, error) {
		m, err := h.create(s)
		if err == nil {
			got = m.toMachine()
		}
		return got.Phase.String(), err
	})
	if err != nil {
		return target.Machine{Key: s.Key}, err
	}

	return got, nil
}

// create returns the machine with the key of s, and adds it if it does not exist. A new machine becomes visible and
// runs after the delays of the script. It fails for an invalid spec, an exceeded quota, or a machine that is being
// destroyed.
func (h *handler) create(s target.Spec) (*machine, error) {
	if err := h.checkProperties(s.Properties); err != nil {
		return nil, err
	}

	if !h.script.Nested && strings.Count(s.Key.Scope, "/") > 1 {
		return nil, newError(target.Invalid, i18n.Errorf("only root instances can be machines here"))
	}

	m := h.machines[s.Key]
	if m != nil && (m.phase == target.Deleting || m.phase == target.Absent) {
		return nil, &target.Error{
			Class: target.Conflict,
			Retry: true,
			Err:   i18n.Errorf("the machine is being destroyed"),
		}
	}

	if m != nil {
		return m, nil
	}

	want, _ := h.readSettings(s.Properties)
	if h.script.Quota > 0 && len(h.machines)+want.size > h.script.Quota {
		return nil, newError(target.Quota,
			i18n.Errorf("%d of %d machines are used, %d more are needed", len(h.machines),
				h.script.Quota, want.size))
	}

	h.createdCount[s.Key]++
	id := fnv.New64a()
	_, _ = fmt.Fprintf(id, "%d %s %d", h.script.Seed, s.Key, h.createdCount[s.Key]) // a hash never fails
	now := h.now()

	m = &machine{
		key:      s.Key,
		origin:   s.Origin,
		id:       fmt.Sprintf("fake-%016x", id.Sum64()),
		userData: s.UserData,
		phase:    target.Creating,
		random:   rand.New(rand.NewPCG(h.script.Seed, id.Sum64())),
	}

	m.visibleAt, m.runsAt = now.Add(h.withJitter(m, h.script.Lag)), now.Add(h.withJitter(m, h.script.Boot))
	h.machines[s.Key] = m
	return m, nil
}

func (h *handler) Observe(ctx context.Context, s target.Spec) (target.Machine, error) {
	got := target.Machine{Key: s.Key, ID: s.ID}
	err := h.simulateCall(ctx, "observe", s.Key, func() (string, error) {
		got = target.Machine{Key: s.Key, Phase: target.Absent}
		if m := h.findVisible(s.Key); m != nil {
			got = m.toMachine()
		}
		return got.Phase.String(), nil
	})
	if err != nil {
		return target.Machine{Key: s.Key, ID: s.ID}, err // the phase is Unknown, whatever was read before (TG-112)
	}

	return got, nil
}

// findVisible returns a machine if it is already visible, and otherwise nil. A machine that is gone but still has
// resources counts as being deleted.
func (h *handler) findVisible(k target.Key) *machine {
	m := h.machines[k]
	if m == nil || h.now().Before(m.visibleAt) {
		return nil
	}
	return m
}

// Advance restarts a stopped machine, or creates the next resource of a running one. It returns whether the machine is
// ready, and otherwise when to observe it again.
func (h *handler) Advance(
	ctx context.Context, s target.Spec, _ target.Machine,
) (done bool, again time.Duration, err error) {
	err = h.simulateCall(ctx, "advance", s.Key, func() (string, error) {
		m := h.machines[s.Key]
		switch {
		case m == nil:
			return "", newError(target.NotFound, i18n.Errorf("no such machine"))
		case m.phase == target.Stopped:
			m.runsAt = h.now().Add(h.withJitter(m, h.script.Boot))
			m.phase = target.Creating
			m.reason = ""
			again = m.runsAt.Sub(h.now())
		case m.phase == target.Creating:
			again = m.runsAt.Sub(h.now())
		case m.phase == target.Running && m.parts < h.script.Parts:
			m.parts++
		case m.phase == target.Running:
			done = true
		}

		return m.phase.String(), nil
	})

	return done && err == nil, again, err
}

// Destroy removes the resources of a machine with one simulated call each, and then starts its shutdown.
func (h *handler) Destroy(ctx context.Context, s target.Spec) error {
	for {
		more := false
		err := h.simulateCall(ctx, "destroy", s.Key, func() (string, error) {
			m := h.machines[s.Key]
			switch {
			case m == nil:
				return target.Absent.String(), nil
			case m.parts > 0: // resources first, because they are found through the machine
				m.parts--
				more = true
			case m.phase != target.Deleting:
				m.goneAt = h.now().Add(h.withJitter(m, h.script.Shutdown))
				m.phase = target.Deleting
			}

			h.applyDueChanges()
			return m.phase.String(), nil
		})
		if err != nil || !more {
			return err
		}
	}
}

// List returns the machines of a domain, or of all domains if domain is "". It omits the machines that are not visible
// yet.
func (h *handler) List(ctx context.Context, _ map[string]string, domain string) ([]target.Machine, error) {
	var all []target.Machine
	err := h.simulateCall(ctx, "list", target.Key{Domain: domain}, func() (string, error) {
		for _, m := range h.sortedMachines() {
			if (domain == "" || m.key.Domain == domain) && h.findVisible(m.key) != nil {
				seen := m.toMachine()
				seen.Origin = m.origin
				all = append(all, seen)
			}
		}

		return fmt.Sprint(len(all)), nil
	})
	if err != nil {
		return nil, err
	}

	return all, nil
}

// Relabel replaces the origin of a machine.
func (h *handler) Relabel(ctx context.Context, s target.Spec) error {
	return h.simulateCall(ctx, "relabel", s.Key, func() (string, error) {
		m := h.findVisible(s.Key)
		if m == nil {
			return "", newError(target.NotFound, i18n.Errorf("no such machine"))
		}

		m.origin = s.Origin
		return m.phase.String(), nil
	})
}

// checkProperties checks the properties as a real infrastructure would.
func (h *handler) checkProperties(properties map[string]string) error {
	want, r := h.readSettings(properties)
	if err := r.Err("read the properties", ""); err != nil {
		return newError(target.Invalid, err)
	}

	if h.script.User != "" && (want.user != h.script.User || want.password != h.script.Password) {
		return newError(target.Credentials, i18n.Errorf("the account %q has no access", want.user))
	}
	if h.script.Images != nil && !slices.Contains(h.script.Images, want.image) {
		return newError(target.NotFound, i18n.Errorf("there is no image %q", want.image))
	}

	return nil
}

func newError(c target.Class, err error) *target.Error { return &target.Error{Class: c, Err: err} }

// countStep panics with Died if the handler has no steps left. It is called with the lock held, before each external
// step.
func (h *handler) countStep() {
	if h.stepsLeft == 0 {
		panic(Died{})
	}
	h.stepsLeft--
}

// simulateCall simulates one request: the network, the rate limit, scripted failures, the work and the answer.
func (h *handler) simulateCall(ctx context.Context, op string, k target.Key, work func() (string, error)) error {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.clock = h.clock.Add(h.script.Tick)
	h.applyDueChanges()
	h.countStep() // dies before the request is sent
	answer := ""

	err := ctx.Err()
	if err != nil {
		err = newError(target.Timeout, err)
	}

	late := error(nil)
	if err == nil {
		err, late = h.scriptedFailure(op, k)
	}

	if err == nil {
		answer, err = work()
		h.countStep() // dies before the answer arrives
	}

	if err == nil {
		err = late
	}

	if err == nil {
		h.calls = append(h.calls, Call{h.now(), op, k, answer})
		return nil
	}

	h.calls = append(h.calls, Call{h.now(), op, k, target.ClassOf(err).String()})
	return h.withDetails(op, k, err)
}

// withDetails adds the details that TG-114 requires to an error.
func (h *handler) withDetails(op string, k target.Key, err error) error {
	var e *target.Error
	if !errors.As(err, &e) {
		return err
	}

	full := *e
	full.Op = op + " the machine"
	full.Target = h.script.Handler
	full.Scope = k.Scope
	full.Code = "Fake" + strings.ReplaceAll(e.Class.String(), " ", "")
	full.Request = fmt.Sprintf("req-%d", len(h.calls))
	full.Retry = target.MayRetry(e)

	return &full
}

// scriptedFailure counts a call, and returns the error that the script has for it. now is returned instead of doing the
// work, and late is returned after the work was done.
func (h *handler) scriptedFailure(op string, k target.Key) (now, late error) {
	if h.networkDown {
		return newError(target.Unavailable, i18n.Errorf("the network is gone")), nil
	}

	if second := h.now().Truncate(time.Second); h.script.Rate > 0 {
		if second != h.second {
			h.second = second
			h.callsInSecond = 0
		}

		h.callsInSecond++
		if h.callsInSecond > h.script.Rate {
			return &target.Error{
				Class: target.Throttled,
				Err:   i18n.Errorf("too many calls"),
				Wait:  second.Add(time.Second).Sub(h.now()),
			}, nil
		}
	}

	for n, f := range h.script.Failures {
		if (f.Op != "" && f.Op != op) || (f.Scope != "" && f.Scope != k.Scope) {
			continue
		}

		h.failureCounts[n]++
		if at := h.failureCounts[n]; at <= f.Skip || (f.Times > 0 && at > f.Skip+f.Times) {
			continue
		}

		err := &target.Error{
			Class: f.Class,
			Retry: f.Retry,
			Wait:  f.Wait,
			Err:   i18n.Errorf("scripted failure: %s", f.Class),
		}

		if f.Late {
			return nil, err
		}

		return err, nil
	}

	return nil, nil
}
