package openstack

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/openstack/openstacktest"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

func specOf(c *openstacktest.Cloud, more map[string]string) target.Spec {
	return target.Spec{
		Key:        target.Key{Domain: "d", App: "lamp", Scope: "/vm", Gen: 1},
		Properties: properties(c, more),
		UserData:   "x = 1",
	}
}

// up brings a machine up and returns it with its id in the specification.
func up(t *testing.T, h *Handler, spec target.Spec) (target.Machine, target.Spec) {
	t.Helper()

	m, err := target.Converge(t.Context(), h, spec, target.Up, fast)
	if err != nil || m.Phase != target.Running {
		t.Fatalf("the machine is %+v, %v", m, err)
	}

	spec.ID = m.ID
	return m, spec
}

func down(t *testing.T, h *Handler, spec target.Spec) {
	t.Helper()
	if _, err := target.Converge(t.Context(), h, spec, target.Gone, fast); err != nil {
		t.Fatal(err)
	}
}

func wantLeft(t *testing.T, c *openstacktest.Cloud, want ...string) {
	t.Helper()
	for range 20 { // what is deleted takes a few requests
		if slices.Equal(c.Left(), want) {
			return
		}
	}
	t.Errorf("left: %q, want %q", c.Left(), want)
}

func wantError(t *testing.T, err error, class target.Class, text string) {
	t.Helper()
	if target.ClassOf(err) != class || err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("want an error of class %s with %q, got %s: %v", class, text, target.ClassOf(err), err)
	}
}

// TG-120: the answer to a creation was lost, and its request arrives with the next one.
func TestTwoServersBecomeOne(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	spec := specOf(c, nil)
	c.Repeat()
	if _, err := h.Create(t.Context(), spec); !target.MayRetry(err) {
		t.Errorf("it must be tried again: %v", err)
	}
	m, err := h.Create(t.Context(), spec)
	if err != nil || m.ID == "" {
		t.Errorf("the other server is not found: %+v, %v", m, err)
	}
	if again, _ := up(t, h, spec); again.ID != m.ID {
		t.Errorf("%s became %s", m.ID, again.ID)
	}
	down(t, h, spec)
	wantLeft(t, c)

	// The process died before it saw one of them.
	c.Repeat()
	for n := 1; len(c.Left()) == 0; n += 2 { // an answer is lost
		dies(t, n, targettest.OpCreate, spec)
	}
	if len(c.Left()) != 2 {
		t.Fatalf("there are %v", c.Left())
	}
	_, spec = up(t, h, spec)
	wantLeft(t, c, "address 203.0.113.1", "server "+spec.Key.Name(63), "volume roboconf-lamp-vm")
	down(t, h, spec)
	wantLeft(t, c)
}

// TG-143: a volume with data waits for the next machine.
func TestAVolumeThatStays(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	spec := specOf(c, map[string]string{
		"openstack.delete-volume-on-termination.data": "false",
		"openstack.volume-name.data":                  "%APP%-data",
	})

	_, one := up(t, h, spec)
	two := spec
	two.Key.Gen = 2

	o := fast
	o.Limits.Unknown = 1

	_, err := target.Converge(t.Context(), h, two, target.Up, o)
	wantError(t, err, target.Conflict, "another server uses the volume lamp-data")
	down(t, h, one)
	_, two = up(t, h, two)
	wantLeft(t, c, "address 203.0.113.2", "server "+two.Key.Name(63), "volume lamp-data")
	if left, err := h.Leftovers(t.Context(), spec.Properties, "d"); err != nil || len(left) > 0 {
		t.Errorf("the volume is used, but left: %+v, %v", left, err)
	}

	down(t, h, two)
	wantLeft(t, c, "volume lamp-data")

	left, err := h.Leftovers(t.Context(), spec.Properties, "d")
	if err != nil || len(left) != 1 || !left[0].Kept || left[0].Key != spec.Key || left[0].Created.IsZero() {
		t.Fatalf("left: %+v, %v", left, err)
	}

	if other, err := h.Leftovers(t.Context(), spec.Properties, "other"); err != nil || len(other) > 0 {
		t.Errorf("left in another domain: %+v, %v", other, err)
	}

	remove := func() {
		if err := h.Remove(t.Context(), spec.Properties, left[0]); err != nil {
			t.Error(err)
		}
	}

	remove()
	remove()
	if ending, err := h.Leftovers(t.Context(), spec.Properties, "d"); err != nil || len(ending) != 1 {
		t.Errorf("while the volume is deleted: %+v, %v", ending, err)
	}

	wantLeft(t, c)
	remove()
}

// D-13: only free addresses of the pool are used, and only allocated ones are released.
func TestFloatingAddresses(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	free := c.AddAddress()
	spec := specOf(c, map[string]string{keyAllocate: "false", keyVolumes: ""})
	m, spec := up(t, h, spec)
	if m.Address != free {
		t.Errorf("it has the address %s, %s was free", m.Address, free)
	}
	other := spec
	other.ID = ""
	other.Key.Scope = "/other"
	_, err := target.Converge(t.Context(), h, other, target.Up, fast)
	wantError(t, err, target.Quota, keyAllocate)
	down(t, h, other)
	down(t, h, spec)
	wantLeft(t, c, "address "+free)

	// Somebody takes the address between the list and the change.
	taken := false
	c.Refuse(func(r *http.Request) *openstacktest.Refusal {
		if r.Method != http.MethodPut || taken {
			return nil
		}
		taken = true
		r.Header.Set("If-Match", "revision_number=0")
		return nil
	})
	spec.ID = ""
	m, spec = up(t, h, spec)
	if m.Address != free || !taken {
		t.Errorf("it has the address %s, %t", m.Address, taken)
	}
	down(t, h, spec)
}

func TestStates(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	m, spec := up(t, h, specOf(c, nil))
	set := func(status string) {
		c.Change(m.ID, func(s *openstacktest.Server) { s.Status = status })
	}
	for _, status := range []string{"SHUTOFF", "PAUSED", "SUSPENDED", "SHELVED", "SHELVED_OFFLOADED"} {
		set(status)
		if seen, err := h.Observe(t.Context(), spec); err != nil ||
			seen.Phase != target.Stopped || !strings.Contains(seen.Reason, status) {
			t.Errorf("%s is %+v, %v", status, seen, err)
		}
		up(t, h, spec)
	}
	c.Change(m.ID, func(s *openstacktest.Server) {
		s.Status = "ERROR"
		s.Fault = "No valid host was found."
	})
	_, err := target.Converge(t.Context(), h, spec, target.Up, fast)
	wantError(t, err, target.Other, "No valid host was found.")

	// Nova does not know the state of a part of the cloud: nothing is absent, and nothing is created.
	c.Change(m.ID, func(s *openstacktest.Server) { s.Hidden = true })
	for _, id := range []string{m.ID, ""} {
		lost := spec
		lost.ID = id
		if seen, err := h.Observe(t.Context(), lost); seen.Phase != target.Unknown {
			t.Errorf("with the id %q: %+v, %v", id, seen, err)
		}
	}
	if _, err := h.Create(t.Context(), spec); target.ClassOf(err) != target.Unavailable {
		t.Errorf("created: %v", err)
	}
	c.Change(m.ID, func(s *openstacktest.Server) { s.Hidden = false })

	set("SOFT_DELETED")
	down(t, h, spec)
	wantLeft(t, c)
}

func TestAccounts(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	writeClouds(t, c, "paris")
	none := map[string]string{keyURL: "", keyProject: "", keyUser: "", keyPassword: ""}

	with := func(more map[string]string) map[string]string { return properties(c, more) }
	for name, p := range map[string]map[string]string{
		"clouds.yaml": with(map[string]string{
			keyCloud:    "paris",
			keyURL:      "",
			keyProject:  "",
			keyUser:     "",
			keyPassword: "",
		}),
		"credential": with(map[string]string{
			keyCredential:       openstacktest.Credential,
			keyCredentialSecret: openstacktest.Password,
			keyProject:          "",
			keyUser:             "",
			keyPassword:         "",
		}),
		"without a path": with(map[string]string{keyURL: strings.TrimSuffix(c.URL, "v3")}),
		"historical":     with(map[string]string{keyURL: strings.TrimSuffix(c.URL, "v3") + "v2.0"}),
	} {
		if err := h.Probe(t.Context(), p); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}

	wantError(t, h.Probe(t.Context(), with(none)), target.Invalid, keyURL+" is required")
	wantError(t, h.Probe(t.Context(), with(map[string]string{keyCloud: "rome"})), target.Invalid, "rome")
	wantError(t, h.Probe(t.Context(), with(map[string]string{keyPassword: "x"})),
		target.Credentials, "requires authentication")
	wantError(t, h.Probe(t.Context(), with(map[string]string{keyRegion: "Mars"})), target.NotFound, keyRegion)

	for _, key := range []string{
		keyImage, keyFlavor, keyKeyPair, keyNetwork, keyPool, keySecurityGroup, keyServerGroup,
	} {
		if err := h.Probe(t.Context(), with(map[string]string{key: "absent"})); target.ClassOf(err) != target.NotFound {
			t.Errorf("%s: %v", key, err)
		}
	}

	c.SetQuota(0)
	wantError(t, h.Probe(t.Context(), with(nil)), target.Quota, "0 of 0 cores are used, a machine needs 2")
}

// Each request of the life of a machine is refused once for its token, and repeated whole with a new one.
func TestExpiredTokensAreReplaced(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	c.ExpireTokens(1)

	var logins atomic.Int32
	c.Refuse(func(r *http.Request) *openstacktest.Refusal {
		if strings.HasSuffix(r.URL.Path, "/auth/tokens") {
			logins.Add(1)
		}
		return nil
	})

	_, withVolumes := up(t, h, specOf(c, nil))
	down(t, h, withVolumes)

	_, withNetwork := up(t, h, sshSpec(c, "/vm"))
	wantEqual(t, "created", kinds(c), "address group group network router server")
	end(t, c, h, withNetwork)
	if n := logins.Load(); n < 20 {
		t.Errorf("%d logins, want one for each request", n)
	}
}

// writeClouds makes a cloud known by its name.
func writeClouds(t *testing.T, c *openstacktest.Cloud, name string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "clouds.yaml")
	if err := os.WriteFile(file, []byte(c.CloudsYAML(name)), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("OS_CLIENT_CONFIG_FILE", file)
}

func TestExpenses(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	spec := specOf(c, map[string]string{
		keyBootVolume:                "20",
		keyServerGroup:               "APART",
		keyContainers:                "backups",
		"openstack.volume-type.data": "ssd",
	})

	parts := fmt.Sprint(h.Parts(spec.Properties))
	if want := "[{machine small  0} {volume   20} {volume ssd  5} {address public  0}]"; parts != want {
		t.Errorf("it consists of %s, want %s", parts, want)
	}

	m, spec := up(t, h, spec)
	usages, err := h.Usages(t.Context(), spec.Properties)
	for i := range usages {
		if usages[i].Account == "" {
			t.Errorf("whose quota is %+v?", usages[i])
		}
		usages[i].Account = ""
	}

	if want := "[{ machines 50 1 1} { cores 100 2 2} { MB of memory -1 4096 4096} { volumes 50 1 2} { GB of volumes " +
		"1000 5 25}]"; fmt.Sprint(usages) != want {
		t.Errorf("used: %v, %v; want %s", usages, err, want)
	}

	if differences, err := h.Compare(t.Context(), spec); err != nil || len(differences) > 0 {
		t.Errorf("different: %v, %v", differences, err)
	}

	open := c.Permit("open")
	c.Change(m.ID, func(s *openstacktest.Server) {
		s.Flavor = "large"
		s.Groups = []string{open}
		delete(s.Metadata, target.LabelGen)
	})

	differences, err := h.Compare(t.Context(), spec)
	if want := "[{label rbc.gen 1 } {security group default open} {size small large}]"; fmt.Sprint(differences) !=
		want {
		t.Errorf("different: %v, %v; want %s", differences, err, want)
	}

	down(t, h, spec)
	wantLeft(t, c)
}

// TG-150: a volume that was detached is reported. It is attached again when the machine is repaired.
func TestDetachedVolume(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)

	m, spec := up(t, h, specOf(c, nil))
	c.Detach(m.ID)
	if differences, err := h.Compare(t.Context(), spec); err != nil || len(differences) != 1 ||
		!strings.HasPrefix(differences[0].What, "volume ") || differences[0].Want == "" {
		t.Errorf("different: %v, %v", differences, err)
	}

	up(t, h, spec)
	if differences, err := h.Compare(t.Context(), spec); err != nil || len(differences) > 0 {
		t.Errorf("after the repair: %v, %v", differences, err)
	}

	down(t, h, spec)
	wantLeft(t, c)
}

// TG-22.
func TestCheck(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	for _, one := range []struct{ key, value, problem string }{
		{"openstack.volume-size.data", "many", "openstack.volume-size.data"},
		{"openstack.delete-volume-on-termination.data", "perhaps", "openstack.delete-volume-on-termination.data"},
		{keyVolumes, "data, more", "openstack.volume-name.more openstack.volume-mount-point.more"},
		{keyPool, "", keyAllocate},
		{keyCredential, "x", keyCredentialSecret},
	} {
		var problems []string
		for _, f := range h.Check(properties(c, map[string]string{one.key: one.value})) {
			if f.Severe {
				problems = append(problems, f.Key)
			}
		}

		slices.Sort(problems)
		want := strings.Fields(one.problem)
		slices.Sort(want)
		if !slices.Equal(problems, want) {
			t.Errorf("%s = %s: %v is wrong, want %v", one.key, one.value, problems, want)
		}
	}

	long := specOf(c, nil)

	random := make([]byte, 60_000)
	chance := seed.Rand(t)
	for i := range random {
		random[i] = byte(chance.Uint32())
	}

	long.UserData = hex.EncodeToString(random)
	var e *target.Error
	if _, err := h.Create(t.Context(), long); !errors.As(err, &e) || e.Class != target.Invalid {
		t.Errorf("too much user data: %v", err)
	}
}

// TG-112: a server or a volume that another service does not know yet is waited for.
func TestLateResources(t *testing.T) {
	c := openstacktest.Start(t)
	c.AddAddress()

	late := map[string]bool{}
	c.Refuse(func(r *http.Request) *openstacktest.Refusal {
		changes := r.Method == http.MethodPut || strings.HasSuffix(r.URL.Path, "/os-volume_attachments")
		if !changes || late[r.URL.Path] {
			return nil
		}

		late[r.URL.Path] = true
		return &openstacktest.Refusal{Status: http.StatusNotFound, Kind: "itemNotFound", Text: "It could not be found."}
	})

	up(t, newHandler(t), specOf(c, nil))
	if len(late) != 2 {
		t.Errorf("late were %v", late)
	}
}
