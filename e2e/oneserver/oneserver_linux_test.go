//go:build e2e && soak

// Package oneserver_test creates the one server of an environment in the fake of each cloud.
package oneserver_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/ec2test"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/environment/setup/setuptest"
	"github.com/roboconf/workbench/runtime/platform/cloud/oneserver"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ec2"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

func TestServerOnEC2(t *testing.T) {
	u, account := onEC2(t)
	host := u.create("23.64 a month", "data of the server: new", "SSH and the ports 80, 443", "id_ed25519")
	u.checkSecondClone(host)
	u.checkFirewall(host)
	u.remove(true)
	if left := account.Left(t); left != nil {
		t.Errorf("left in the cloud: %q", left)
	}
}

func onEC2(t *testing.T) (*user, *ec2test.Account) {
	u := newUser(t)
	account := ec2test.Start(t, u.cloud)
	u.add("ec2", account.Login(t, t.TempDir()), func() target.Handler { return ec2.New(nil) })
	return u, account
}

type user struct {
	oneserver.Server
	t     *testing.T
	cloud hosttest.Cloud
	disk  hosttest.Disk
	home  string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newUser(t *testing.T) *user {
	packages, err := hosttest.SamplePackages("lamp") // that image is ready
	must(t, err)
	u := &user{t: t, disk: hosttest.NewDisk(t)}
	home := t.TempDir()
	u.cloud, _ = hosttest.NewCloud(t, packages...)
	u.cloud.Mounts = true

	u.Server = oneserver.Server{
		Dir:         t.TempDir(),
		App:         "shop",
		Environment: "staging",
		Keys:        t.TempDir(),
		Run:         u.run,
		OwnKeys:     sshtarget.OwnKeys,
	}

	must(t, os.Mkdir(filepath.Join(home, ".ssh"), 0o700))
	hosttest.WriteKey(t, filepath.Join(home, ".ssh", "id_ed25519"))
	u.home = home

	return u
}

// run lets the disk appear under the first name that the cloud has reported.
func (u *user) run(ctx context.Context, h environment.Host, script string, arguments ...string) (string, error) {
	if at := slices.IndexFunc(arguments, func(a string) bool { return strings.HasPrefix(a, "/dev/") }); at >= 0 {
		must(u.t, u.cloud.Attach(u.disk, h.Name(), arguments[at]))
	}
	return oneserver.RunOverSSH(ctx, h, script, arguments...)
}

// add writes the environment as env add does. login has the variables that lead to the fake.
func (u *user) add(on string, login []string, open func() target.Handler) {
	for _, variable := range append(login, "HOME="+u.home, "SSH_AUTH_SOCK=") {
		name, value, _ := strings.Cut(variable, "=")
		u.t.Setenv(name, value)
	}

	store := setuptest.New()
	a := store.Application(u.Dir, diag.English)
	a.Open = func(string) target.Proposer { return open().(target.Proposer) }
	u.Open = func(string) target.Handler { return open() }
	u.Secrets = func(string) (string, error) { return store.Secrets["staging-"+on], nil }

	kind, _ := setup.FindKind(on)
	d := a.Propose(u.t.Context(), setup.Draft{Kind: kind}, target.Answers{setup.TopicLayout: setup.OneServer})
	u.t.Log(d.Summary)
	_, err := a.Write(d)
	must(u.t, err)
}

func (u *user) progress(text i18n.Text) { u.t.Log(text.String()) }

// create checks the plan for some texts, and applies it.
func (u *user) create(wanted ...string) environment.Host {
	u.t.Helper()

	r, err := u.Review(u.t.Context())
	must(u.t, err)

	plan := ""
	for _, l := range r.Lines {
		plan += l.Text.String() + "\n"
	}

	u.t.Log(plan)

	lacks := func(want string) bool { return !strings.Contains(plan, want) }
	if len(r.Blockers) > 0 || slices.ContainsFunc(wanted, lacks) || !lacks("differs") {
		u.t.Fatalf("the plan is refused or lacks one of %q: %v", wanted, r.Blockers)
	}

	host, err := u.Create(u.t.Context(), u.progress)
	must(u.t, err)
	return host.Host
}

func (u *user) remove(volume bool) {
	u.t.Helper()
	must(u.t, u.Remove(u.t.Context(), volume, u.progress))
	if machine, left, err := u.Left(u.t.Context()); err != nil || machine != "" || volume != (len(left) == 0) {
		u.t.Fatalf("left are %q and %v: %v", machine, left, err)
	}
}

// checkSecondClone goes on without the state of this host.
func (u *user) checkSecondClone(host environment.Host) {
	u.Keys = u.t.TempDir()
	host.Login.KeyFile = ""

	if found, err := u.Find(u.t.Context()); err != nil || found.Host != host {
		u.t.Fatalf("found %+v, want %+v: %v", found, host, err)
	}

	u.t.Setenv("HOME", u.t.TempDir())
	if _, err := u.Find(u.t.Context()); !strings.Contains(fmt.Sprint(err), "ssh-copy-id") {
		u.t.Errorf("without a key: %v", err)
	}

	u.t.Setenv("HOME", u.home)
	file := filepath.Join(u.Dir, ".roboconf", "environments", "staging.properties")
	text, err := os.ReadFile(file)
	must(u.t, errors.Join(err, os.WriteFile(file, append(text, "publish = 1883\n"...), 0o600)))
	if again := u.create("expires at", "~ update"); again != host || u.cloud.Running(u.t) != 1 {
		u.t.Fatalf("a second server: %v", again)
	}
}

// checkFirewall relies on this: the server refuses a connection, but the firewall drops it.
func (u *user) checkFirewall(host environment.Host) {
	for port, open := range map[string]bool{"80": true, "443": true, "1883": true, "5432": false} {
		_, err := net.DialTimeout("tcp", net.JoinHostPort(host.Name(), port), time.Second)
		if errors.Is(err, syscall.ECONNREFUSED) != open {
			u.t.Errorf("port %s: %v", port, err)
		}
	}
}
