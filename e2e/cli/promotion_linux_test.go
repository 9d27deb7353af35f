//go:build e2e

package cli

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/ec2test"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// laptop is a user behind a router, with the lamp in the fake of EC2.
type laptop struct {
	*user
	cloud    hosttest.Cloud
	account  *ec2test.Account
	dir, url string
}

// smallLamp returns a copy of the sample lamp without Java and MariaDB. TestPromotionFromALaptop has the real one.
func smallLamp(t *testing.T) string {
	t.Helper()
	dir := deploymenttest.Sample(t, "lamp")
	hosttest.ShrinkLamp(t, dir)
	return dir
}

func newLaptop(t *testing.T, dir string) *laptop {
	t.Helper()

	packages, err := hosttest.SamplePackages("lamp")
	if err != nil {
		t.Fatal(err)
	}

	l := &laptop{dir: dir}
	l.cloud, _ = hosttest.NewCloud(t, packages...)
	l.account = ec2test.Start(t, l.cloud)
	l.user = newUser(t) // after the fake, because its cleanup needs that
	l.env = append(l.env, l.account.Login(t, t.TempDir())...)

	return l
}

// change edits a file, and pushes that.
func (l *laptop) change(t *testing.T, file, old, line string) {
	t.Helper()
	l.edit(t, file, old, line)
	l.push(t)
}

// edit replaces a line of a file of the environment.
func (l *laptop) edit(t *testing.T, file, old, line string) {
	t.Helper()

	path := filepath.Join(l.dir, ".roboconf", file, "staging.properties")
	text, err := os.ReadFile(path)
	if err != nil || !strings.Contains(string(text), "\n"+old+"\n") {
		t.Fatalf("%s lacks %q: %v\n%s", file, old, err, text)
	}

	clitest.Write(t, path, strings.Replace(string(text), "\n"+old+"\n", "\n"+line+"\n", 1))
}

// push pushes, and keeps the address in the last line.
func (l *laptop) push(t *testing.T) {
	t.Helper()
	said := strings.Fields(l.roboconf(t, "10 of 10 started", "push", "--yes", "--to", "staging", l.dir))
	l.url = said[len(said)-1]
	testenv.NoRetry(t)
}

func (l *laptop) page() error {
	answer, err := (&http.Client{
		Timeout:   5 * time.Second,
		Transport: &http.Transport{DisableKeepAlives: true},
	}).Get(l.url)
	if err != nil {
		return err
	}
	defer answer.Body.Close()

	if answer.StatusCode != http.StatusOK {
		return errors.New(answer.Status)
	}

	return nil
}

func (l *laptop) machine(t *testing.T, path string) ec2test.Instance {
	t.Helper()

	all := l.account.View(t).Instances
	at := slices.IndexFunc(all, func(i ec2test.Instance) bool { return i.Tags.Get("rbc.scope") == path })
	if at < 0 {
		t.Fatalf("%s has no machine: %+v", path, all)
	}

	return all[at]
}

func (l *laptop) isOpen(t *testing.T, path, port string) bool {
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(l.machine(t, path).PublicIPAddress, port), time.Second)
	return err == nil && conn.Close() == nil
}

// pass puts the clocks of the machines ahead, for their timers.
func (l *laptop) pass(t *testing.T, d time.Duration) {
	t.Helper()
	date := fmt.Sprintf("#!/bin/sh\nexec /bin/date -d '+%d seconds' \"$@\"\n", int(d.Seconds()))
	if err := l.cloud.WriteOnEach("/usr/local/sbin/date", date); err != nil {
		t.Fatal(err)
	}
}

// The lamp goes to a cloud whose machines cannot reach the manager. It outlives changes of addresses on both sides, and
// ends on time without its manager.
func TestPromotionFromALaptop(t *testing.T) {
	parallel(t, heavy)
	l := newLaptop(t, deploymenttest.Sample(t, "lamp"))
	l.roboconf(t, "roboconf deploy", "env", "add", "staging", "--on", "ec2", "--yes", l.dir)
	l.push(t)
	if err := l.page(); err != nil {
		t.Fatalf("%s: %v", l.url, err)
	}
	if l.isOpen(t, "/back", "3306") || l.isOpen(t, "/app1", "8080") {
		t.Error("a port is open that the model does not publish")
	}
	const firstKey = `sudo sh -c 'grep -qF "$(sed -n 2p /etc/ssh/ssh_host_ecdsa_key)" /var/lib/cloud/instance/scripts/zz-*; echo found $?'`
	l.roboconf(t, "found 1", "shell", "--site", l.dir, "--at", "staging", "/back", "--", "sh", "-c", firstKey)

	l.change(t, "environments", "expires = 8h", "expires = 2d")
	l.pass(t, 24*time.Hour)
	l.losesItsState(t)
	l.moves(t)
	l.restartsFront(t)

	l.killManagerOf(t, deployment.In(l.dir, "staging"))
	l.pass(t, 49*time.Hour)
	wait.Until(t, "the end of the machines", func() error {
		if left := l.account.View(t).Instances; len(left) > 0 {
			return fmt.Errorf("%d are left", len(left))
		}
		return nil
	})
	l.roboconf(t, "removed", "destroy", "--at", "staging", l.dir)
	if left := l.account.Left(t); left != nil {
		t.Errorf("left in the cloud: %q", left)
	}
}

// losesItsState continues with a manager that is restored from a backup.
func (l *laptop) losesItsState(t *testing.T) {
	on := deployment.In(l.dir, "staging")
	file := filepath.Join(t.TempDir(), "backup")
	l.roboconf(t, "contains the backup", "manage", "backup", file, "--site", on)

	f, _ := l.managed(t, on)
	l.killManagerOf(t, on)
	if err := os.RemoveAll(f.Dir); err != nil {
		t.Fatal(err)
	}

	l.roboconf(t, "10 of 10 started", "manage", "restore", file, "--site", on)
}

// moves takes the laptop to another network, which the firewall does not know at first.
func (l *laptop) moves(t *testing.T) {
	l.change(t, "targets", "allow = 0.0.0.0/0", "allow = "+l.cloud.Laptop().String())
	const pids = "cat /proc/[0-9]*/stat 2>/dev/null | grep -F '(java)' | cut -d ' ' -f 1"
	tomcat := func() string {
		return l.roboconf(t, "", "shell", "--site", l.dir, "--at", "staging", "/app1", "--", "sh", "-c", pids)
	}
	before := tomcat()
	f, st := l.managed(t, deployment.In(l.dir, "staging"))
	events := follow(t, f, st.Revision)
	events.Expect("/")
	l.cloud.Disconnect(t)

	moved := l.cloud.Reconnect(t)
	events.For(t, 0, "a silent machine", func(e feedtest.Event) bool { return e.To == lifecycle.Problem })
	if l.isOpen(t, "/front", "80") {
		t.Error("the firewall still admits other addresses")
	}

	l.change(t, "targets", "allow = "+l.cloud.Laptop().String(), "allow = "+moved.String())

	err := l.page()
	after := tomcat()
	if err != nil || after != before || strings.TrimSpace(before) == "" {
		t.Errorf("Tomcat was the process %q, and is %q: %v", before, after, err)
	}
}

// restartsFront stops a machine in the cloud. The manager starts it, and finds it at its new address.
func (l *laptop) restartsFront(t *testing.T) {
	front := l.machine(t, "/front")
	f, st := l.managed(t, deployment.In(l.dir, "staging"))
	events := follow(t, f, st.Revision)
	events.Expect("/")
	l.account.ChangeInstanceState(t, front.InstanceID, "stopped", "Client.UserInitiatedShutdown")
	events.For(t, 0, "the balancer again", reaches("/front/haproxy", lifecycle.DeployedStarted))
	l.push(t)
	if now := l.machine(t, "/front").PublicIPAddress; now == front.PublicIPAddress || !strings.Contains(l.url, now) {
		t.Errorf("the address is %s, the machine moved from %s to %s", l.url, front.PublicIPAddress, now)
	}

	if err := l.page(); err != nil {
		t.Error(err)
	}
}
