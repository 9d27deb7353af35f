//go:build e2e

package ec2_test

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/ec2test"
	"github.com/roboconf/workbench/runtime/target"
)

func up(t *testing.T, s target.Spec) target.Machine {
	t.Helper()
	m, err := target.Converge(t.Context(), newHandler(t), s, target.Up, options())
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func down(t *testing.T, s target.Spec) {
	t.Helper()
	if _, err := target.Converge(t.Context(), newHandler(t), s, target.Gone, options()); err != nil {
		t.Fatal(err)
	}
}

// wants checks the class and the words of an error.
func wants(t *testing.T, err error, class target.Class, words string) {
	t.Helper()
	if target.ClassOf(err) != class || !strings.Contains(err.Error(), words) {
		t.Errorf("want %s with %q, got %s: %v", class, words, target.ClassOf(err), err)
	}
}

// Machines use spare capacity where there is some.
func TestSpot(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{"Spot": 2})
	for n, want := range []string{"spot", ""} {
		s := spec("/vm", a.with("ec2.spot", "true"))
		s.Key.Gen = n
		up(t, s)
		if got := a.View(t).Instances[n].InstanceLifecycle; got != want {
			t.Errorf("machine %d is %q, want %q", n, got, want)
		}
	}

	_, err := newHandler(t).Create(t.Context(), spec("/other", a.with("ec2.spot", "only")))
	wants(t, err, target.Quota, "spot instance count")
}

// The next machine finds the volume that was kept, in the zone where it is. Another manager does not take it.
func TestKeptVolume(t *testing.T) {
	t.Parallel()
	a := newAccount(t, nil)
	kept := a.with("ec2.use-block-storage", "data", "ec2.ebs-size.data", "5", "ec2.ebs-type.data", "io1")
	first := spec("/db", a.with("ec2.use-block-storage", "data", "ec2.availability-zone", "eu-west-1b"))
	up(t, first)
	down(t, first)
	before := a.View(t).Volumes
	if len(before) != 1 {
		t.Fatalf("kept: %+v", before)
	}
	h := newHandler(t)
	left, err := h.Leftovers(t.Context(), kept, "d")
	if err != nil || len(left) != 1 || !left[0].Kept || left[0].Key != first.Key || left[0].ID != before[0].VolumeID {
		t.Errorf("leftovers: %+v, %v", left, err)
	}

	second := spec("/db", kept)
	second.Key.Gen = 2
	up(t, second)
	v := a.View(t)
	if v.Instances[0].Placement.AvailabilityZone != "eu-west-1b" ||
		v.Volumes[0].State != "in-use" || len(v.Volumes) != 2 {
		t.Errorf("the next machine: %+v", v)
	}
	elsewhere := spec("/db", kept)
	elsewhere.Key.Domain = "another"
	up(t, elsewhere)
	if v := a.View(t); len(v.Volumes) != 4 {
		t.Errorf("volumes of two managers: %+v", v.Volumes)
	}
	down(t, second)

	moved := spec("/db", a.with("ec2.use-block-storage", "data", "ec2.availability-zone", "eu-west-1a"))
	moved.Key.Gen = 3
	_, err = target.Converge(t.Context(), h, moved, target.Up, options())
	wants(t, err, target.Conflict, "is in eu-west-1b, the machine in eu-west-1a")
	down(t, moved)

	for range 2 {
		if err := h.Remove(t.Context(), kept, left[0]); err != nil {
			t.Error(err)
		}
	}
	if left, err := h.Leftovers(t.Context(), kept, "d"); err != nil || left != nil {
		t.Errorf("left at the end: %+v, %v", left, err)
	}
}

// A volume can be given by its id or begin as a snapshot.
func TestVolumeSources(t *testing.T) {
	t.Parallel()

	a := newAccount(t, nil)
	s := spec("/db", a.with("ec2.use-block-storage", "data", "ec2.ebs-snapshot-id.data", "snap-1"))
	up(t, s)
	down(t, s)

	id := a.View(t).Volumes[0].VolumeID
	s = spec("/other", a.with("ec2.use-block-storage", "data", "ec2.ebs-snapshot-id.data", id))
	up(t, s)
	if v := a.View(t).Volumes; v[0].State != "in-use" {
		t.Errorf("volumes: %+v", v)
	}

	if parts, err := newHandler(t).ReadParts(t.Context(), s.Properties); err != nil || parts[2].GB != 10 {
		t.Errorf("it is priced as %+v, %v", parts, err)
	}

	_, err := newHandler(t).Create(t.Context(),
		spec("/third", a.with("ec2.use-block-storage", "data", "ec2.ebs-snapshot-id.data", "vol-9")))
	wants(t, err, target.NotFound, "there is no volume vol-9")
}

// An elastic address is not taken from another machine, and stays in the account.
func TestElasticAddress(t *testing.T) {
	t.Parallel()

	a := newAccount(t, nil)
	one := spec("/one", a.with("ec2.elastic.ip", "198.51.100.2"))
	two := spec("/two", a.with("ec2.elastic.ip", "198.51.100.2"))
	if m := up(t, one); m.Address != "198.51.100.2" {
		t.Errorf("the address is %s", m.Address)
	}

	o := options()
	o.Limits.Unknown = 0

	_, err := target.Converge(t.Context(), newHandler(t), two, target.Up, o)
	wants(t, err, target.Conflict, "already associated")
	down(t, one)
	if m := up(t, two); m.Address != "198.51.100.2" {
		t.Errorf("the address is %s", m.Address)
	}
}

// Only the default network knows security groups by their names.
func TestNetwork(t *testing.T) {
	t.Parallel()
	a := newAccount(t, nil)
	up(t, spec("/a", a.with("ec2.security.group", "web")))
	s := spec("/b", a.with("ec2.security.group", "web", "ec2.subnet", "subnet-b",
		"ec2.instance.profile", "machines", "ec2.launch.template", "small:2"))
	up(t, s)
	if i := a.View(t).Instances[1]; i.Placement.AvailabilityZone != "eu-west-1b" {
		t.Errorf("it is in %+v", i)
	}
	_, err := newHandler(t).Create(t.Context(),
		spec("/c", a.with("ec2.security.group", "none", "ec2.subnet", "subnet-b")))
	wants(t, err, target.NotFound, "there is no security group none")

	s.Properties["ec2.instance.type"] = "t3.large"
	s.Properties["ec2.security.group"] = "default"
	differences, err := newHandler(t).Compare(t.Context(), s)
	if err != nil || len(differences) != 2 ||
		differences[0] != (target.Difference{What: "size", Want: "t3.large", Has: "t3.small"}) {
		t.Errorf("TG-150: %+v, %v", differences, err)
	}
}

// A machine that the service took back is gone, and the user is told the reason.
func TestInterrupted(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{"Shutdown": 0})
	s := spec("/vm", a.properties())
	s.ID = up(t, s).ID
	a.ChangeInstanceState(t, s.ID, "terminated", "Server.SpotInstanceTermination")
	_, err := target.Converge(t.Context(), newHandler(t), s, target.Up, options())
	wants(t, err, target.NotFound, "Server.SpotInstanceTermination")
}

// The machine of an instance can be a program, such as a container, that boots from the user data.
func TestRealMachine(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	command := `cd "` + dir + `"; cat >"$EC2_INSTANCE"; echo "$EC2_METADATA" >metadata; echo 127.0.0.7; exec sleep 1000`

	a := accountOf(t, nil, ec2test.Start(t, nil, "-machine", command))
	s := spec("/vm", a.properties())
	m := up(t, s)
	told, err := os.ReadFile(filepath.Join(dir, m.ID))
	if err != nil || string(told) != s.UserData || m.Address != "127.0.0.7" {
		t.Errorf("the machine at %s was told %q, %v", m.Address, told, err)
	}

	at, err := os.ReadFile(filepath.Join(dir, "metadata"))
	if err != nil || strings.TrimSpace(string(at)) != a.Address+"/metadata/"+m.ID {
		t.Errorf("its metadata are at %s, %v", at, err)
	}

	down(t, s)
}

// TG-112: a new machine or volume that is in one list and missing in the next is waited for, at any point of its life.
func TestLateLists(t *testing.T) {
	t.Parallel()

	service := ec2test.Start(t, nil)
	for n := range 16 {
		late := strings.Repeat(".", n) + "xxxx"
		a := accountOf(t, set{"Boot": 0, "Shutdown": 0, "Lag": 0, "Late": late}, service)
		s := spec("/db", a.with("ec2.use-block-storage", "data", "ec2.ebs-delete-on-termination.data", "true"))
		s.ID = up(t, s).ID
		if v := a.View(t); len(v.Instances) != 1 || len(v.Volumes) != 2 || v.Volumes[1].State != "in-use" {
			t.Errorf("%s: %+v", late, v)
		}
	}
}

// TG-112: a known machine is not taken for lost or destroyed because a list lacks it.
func TestKnownMachineInLateLists(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{"Late": strings.Repeat(".", 10000)})
	s := spec("/db", a.properties())
	s.ID = up(t, s).ID
	a.Set(t, set{"Late": "xxxx.."})
	if m, err := newHandler(t).Observe(t.Context(), s); err != nil || m.Phase != target.Running {
		t.Errorf("the machine is %+v, %v", m, err)
	}

	a.Set(t, set{"Late": "xxxx"})
	down(t, s)
	if left := a.Left(t); left != nil {
		t.Errorf("left: %v", left)
	}
}

// TG-22: not even its id gives the volume of one environment to another.
func TestVolumeOfAnotherEnvironment(t *testing.T) {
	t.Parallel()

	a := newAccount(t, nil)
	s := spec("/db", a.with("ec2.use-block-storage", "data"))
	s.Origin.Environment = "production"
	up(t, s)
	down(t, s)
	s.Key.Domain = "another"
	s.Origin.Environment = "staging"
	s.Properties["ec2.ebs-snapshot-id.data"] = a.View(t).Volumes[0].VolumeID

	_, err := newHandler(t).Create(t.Context(), s)
	wants(t, err, target.Invalid, "belongs to shop in production")
}

// A machine can be created again after its predecessor has left the lists, while the client token is still used.
func TestForgottenMachine(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{"Forget": 0})
	day := time.Date(2026, 12, 1, 8, 0, 0, 0, time.UTC)
	for n, began := range []time.Time{{}, {}, day, day.AddDate(0, 0, 1), day.AddDate(0, 0, 1)} {
		s := spec("/vm", a.properties())
		s.Origin.Began = began
		s.UserData = strconv.Itoa(n)
		if m := up(t, s); a.userData(t, m.ID) != s.UserData || len(a.View(t).Instances) != 1 {
			t.Fatalf("machine %d: %+v", n, a.View(t))
		}
		down(t, s)
	}
}

// A request with other user data does not double a machine that is not listed yet.
func TestOtherUserDataForALateMachine(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{"Late": strings.Repeat("x", 20)})
	s := spec("/vm", nil)
	s.Properties = a.properties()

	first, err := newHandler(t).Create(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}

	s.UserData = "another"

	if again, err := newHandler(t).Create(t.Context(), s); err != nil || again.ID != first.ID {
		t.Errorf("%s, then %s, %v", first.ID, again.ID, err)
	}
}

// A machine with an end terminates when it powers off. Without one it stops, and comes back with another address.
func TestPowerOff(t *testing.T) {
	t.Parallel()
	a := newAccount(t, set{"Shutdown": 0})
	h := newHandler(t)
	s := spec("/vm", a.with("connect", "ssh"))
	s.EndsItself = true
	s.Origin = target.Origin{Began: time.Now(), Expires: time.Now().Add(time.Hour)}
	first := up(t, s)
	s.ID = first.ID
	if a.View(t).Instances[0].ShutdownBehavior != "terminate" {
		t.Errorf("%+v", a.View(t).Instances)
	}
	powerOff := func(s target.Spec, want target.Phase) {
		t.Helper()
		if err := h.Relabel(t.Context(), s); err != nil {
			t.Fatal(err)
		}
		a.ChangeInstanceState(t, s.ID, "poweroff", "")
		if m, err := h.Observe(t.Context(), s); err != nil || m.Phase != want {
			t.Fatalf("%+v, %v; want %s", m, err, want)
		}
	}
	endless := s
	endless.EndsItself = false
	endless.Origin.Expires = time.Time{}
	powerOff(endless, target.Stopped)
	if m := up(t, endless); m.Address == first.Address || a.View(t).Instances[0].Tags.Get(target.LabelExpires) != "" {
		t.Errorf("it was at %s, and is %+v", first.Address, a.View(t).Instances)
	}
	powerOff(s, target.Absent)
	clean(t, a, s.Properties)

	s.ID = ""
	s.Properties["ec2.spot"] = "only"
	s.Key.Gen++
	s.ID = up(t, s).ID
	powerOff(s, target.Absent)
}

// The volumes of a model get names and devices of their own, beside those of the target.
func TestVolumesOfAModel(t *testing.T) {
	t.Parallel()

	a := newAccount(t, nil)
	h := newHandler(t)
	s := spec("/db", a.with("ec2.use-block-storage", "logs", "ec2.ebs-size.a-b", "7"))
	names := []string{"logs", "a-b", "a_b", "a.b", strings.Repeat("long", 12)}
	for _, name := range slices.Concat(names, names) {
		h.AddVolume(s.Properties, name, 5)
	}

	if devices, err := h.Devices(t.Context(), s, "a-b"); err != nil || devices != nil {
		t.Errorf("before the machine: %q, %v", devices, err)
	}

	up(t, s)

	volumes := a.View(t).Volumes[1:]
	if len(volumes) != len(names) {
		t.Fatalf("%+v", volumes)
	}

	for n, size := range []int{2, 7, 5, 5, 5} {
		letter := string(rune('f' + n))
		want := []string{
			"/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_vol" + volumes[n].VolumeID[4:],
			"/dev/xvd" + letter, "/dev/sd" + letter,
		}

		got, err := h.Devices(t.Context(), s, names[n])
		if err != nil || !slices.Equal(got, want) || volumes[n].Size != size {
			t.Errorf("%s: %q, %v, %+v", names[n], got, err, volumes[n])
		}
	}

	down(t, s)
	left, err := h.Leftovers(t.Context(), s.Properties, "d")
	if err != nil || len(left) != len(names) || !left[4].Kept {
		t.Errorf("%+v, %v", left, err)
	}
}

// Without machines, the fake gives addresses that a manager must not dial.
func TestFakeWithoutMachinesRefusesSSH(t *testing.T) {
	t.Parallel()
	a := newAccount(t, nil)
	for _, padding := range []int{0, 20_000} { // long user data are compressed
		s := spec("/vm", a.with("connect", "ssh"))
		s.UserData = "#!/bin/sh\n# zz-roboconf-access" + strings.Repeat(" ", padding)
		_, err := target.Converge(t.Context(), newHandler(t), s, target.Up, options())
		wants(t, err, target.Invalid, "this fake runs no machines")
	}
}
