//go:build e2e

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

// A password of sudo that comes after the first push is needed before the manager restarts, and helps only new
// machines.
func TestPasswordAfterTheFirstPush(t *testing.T) {
	parallel(t, busy)
	e2e.Docker.Require(t)
	p := &staging{dir: filepath.Join(t.TempDir(), "shop"), Hosts: hosttest.Start(t, 2, "systemd", "sudo")}
	p.user = newUser(t)
	p.env = append(p.env, "XDG_CONFIG_HOME="+t.TempDir())
	for _, address := range p.Addresses {
		p.Run(t, address, "useradd -m -G sudo admin && echo admin:s3cret | chpasswd && cp -r .ssh /home/admin && "+
			"chown -R admin /home/admin/.ssh")
	}
	writeShop(t, p.dir)
	p.serveOn(t, 2)
	clitest.Write(t, filepath.Join(p.dir, "instances", "model.instances"), shopWith(1))
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "environments", "staging.properties"), "target = three\n")
	file := filepath.Join(p.dir, ".roboconf", "targets", "three.properties")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	plain := strings.Replace(string(text), "scp.user = root", "", 1) + "\nscp.user = admin\n"
	clitest.Write(t, file, plain)
	push := []string{"push", "--yes", "--to", "staging", p.dir}
	if said, _ := p.try(t, push...); !strings.Contains(said, "has no sudo") { // its recipes may need root
		t.Fatal(said)
	}

	clitest.Write(t, file, plain+"embedded.sudo.password = ${secret:sudo}\n")
	said, err := p.try(t, push...)
	if err == nil || !strings.Contains(said, " -e staging sudo") || strings.Contains(said, "manager again") ||
		!strings.Contains(said, "without it: /db, /web; to use sudo, remove all machines with roboconf destroy shop") {
		t.Fatalf("%v:\n%s", err, said)
	}
	set := p.command(t, "secret", "set", "sudo")
	set.Stdin = strings.NewReader("s3cret\n")
	succeeds(t, "", set)
	p.roboconf(t, "Stopped and removed", "destroy", "shop", "--at", "staging")
	p.roboconf(t, "4 of 4 started", push...)
	if said := p.roboconf(t, "", "push", "--plan", "--to", "staging", p.dir); strings.Contains(said, "sudo") {
		t.Error(said)
	}
	p.roboconf(t, "Stopped and removed", "destroy", "shop", "--at", "staging")
}
