//go:build e2e

package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/deployment"
)

// behindBastion returns an application for the aliases one and two. Their hosts only talk to the third one, the
// bastion, and are trusted by their certificates. options are more lines of the configuration of ssh.
func behindBastion(t *testing.T, options string, packages ...string) *staging {
	t.Helper()

	p := &staging{dir: filepath.Join(t.TempDir(), "shop"), Hosts: hosttest.Start(t, 3, packages...)}
	p.user = newUser(t)
	writeShop(t, p.dir)
	clitest.Write(t, filepath.Join(p.dir, "instances", "model.instances"), shopWith(1))
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "environments", "staging.properties"), "target = three\n")

	authority := p.Certify(t)
	p.Hide(t, p.Addresses[2])

	direct := exec.CommandContext(t.Context(), "ssh", append(p.SSHOptions(), "root@"+p.Addresses[0], "true")...)
	if direct.Run() == nil {
		t.Fatal("a host can be reached without the bastion")
	}

	ssh, err := exec.LookPath("ssh")
	if err != nil {
		t.Fatal(err)
	}

	// The home folder of the account decides what ssh uses, so its configuration comes from a program of that name.
	tools := t.TempDir()
	clitest.Write(t, filepath.Join(tools, "known_hosts"), "@cert-authority * "+authority)
	clitest.Write(t, filepath.Join(tools, "config"), fmt.Sprintf(
		"Host one\nHostName %s\nHost two\nHostName %s\nHost bastion\nHostName %s\nUser root\n"+
			"Host one two\nProxyJump bastion\nHost *\nUserKnownHostsFile %s/known_hosts\n%s\n",
		p.Addresses[0], p.Addresses[1], p.Addresses[2], tools, options)+"IdentityFile "+p.Key+"\n")

	clitest.Write(t, filepath.Join(tools, "ssh"), fmt.Sprintf("#!/bin/sh\nexec %s -F %s/config \"$@\"\n", ssh, tools))
	if err := os.Chmod(filepath.Join(tools, "ssh"), 0o700); err != nil {
		t.Fatal(err)
	}

	p.env = append(p.env, "PATH="+tools+string(os.PathListSeparator)+os.Getenv("PATH"), "XDG_CONFIG_HOME="+t.TempDir())
	return p
}

// login starts an SSH agent with a key for the next commands.
func (p *staging) login(t *testing.T, key string) (logout func()) {
	t.Helper()

	socket := filepath.Join(t.TempDir(), "s")
	agent := exec.Command("ssh-agent", "-D", "-a", socket)
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}

	logout = func() {
		_ = agent.Process.Kill()
		_ = agent.Wait()
		_ = os.Remove(socket)
	}

	t.Cleanup(logout)

	p.env = append(p.env, "SSH_AUTH_SOCK="+socket)
	wait.Until(t, "a key in the SSH agent", func() error {
		add := exec.CommandContext(t.Context(), "ssh-add", key)
		add.Env = append(os.Environ(), p.env...)
		return add.Run()
	})

	return logout
}

// What ssh reaches, push reaches: by aliases, through a bastion, with host certificates. The key is only in an
// SSH agent, and sudo wants a password.
func TestPushThroughABastion(t *testing.T) {
	parallel(t, busy)
	p := behindBastion(t, "User admin", "systemd", "sudo")
	for _, address := range p.Addresses[:2] {
		p.Run(t, address, "useradd -m -G sudo admin && echo admin:s3cret | chpasswd && cp -r .ssh /home/admin && "+
			"chown -R admin /home/admin/.ssh")
	}
	key := filepath.Join(t.TempDir(), "key")
	if err := os.Rename(p.Key, key); err != nil {
		t.Fatal(err)
	}
	p.Key = key
	logout := p.login(t, key)
	on := deployment.In(p.dir, "staging")
	file := filepath.Join(p.dir, ".roboconf", "targets", "three.properties")
	clitest.Write(t, file, "handler = ssh\nembedded.ip = one\n")
	p.finds(t, "no free host for /web", "plan", "--to", "staging", p.dir)
	clitest.Write(t, file, "handler = ssh\nembedded.ip = one, two\nembedded.host./db = two\n"+
		"embedded.sudo.password = ${secret:sudo}\n")
	p.roboconf(t, "hosts: /db = two, /web = one", "plan", "--to", "staging", p.dir)
	set := p.command(t, "secret", "set", "sudo")
	set.Stdin = strings.NewReader("s3cret\n")
	succeeds(t, "", set)
	p.roboconf(t, "4 of 4 started", "push", "--yes", "--to", "staging", p.dir)
	p.roboconf(t, "the database is "+p.Addresses[1], "logs", "--site", on, "/web")
	p.roboconf(t, "admin", "shell", "--site", p.dir, "--at", "staging", "/db", "whoami")
	p.roboconf(t, "root", "exec", "--site", p.dir, "--at", "staging", "db", "whoami")

	clone := filepath.Join(t.TempDir(), "clone")
	if err := os.CopyFS(clone, os.DirFS(p.dir)); err != nil {
		t.Fatal(err)
	}
	other := &user{program: p.program, env: append(p.env[:len(p.env):len(p.env)], "XDG_STATE_HOME="+t.TempDir())}
	other.env = append(other.env, "XDG_CONFIG_HOME="+t.TempDir())
	set = other.command(t, "secret", "set", "sudo")
	set.Stdin = strings.NewReader("s3cret\n")
	succeeds(t, "", set)
	other.finds(t, "two serves /db of another deployment of shop, in staging", "plan", "--to", "staging", clone)

	logout()
	p.Run(t, p.Addresses[0], "pkill -u admin sshd")
	wait.Until(t, "the reason of the failed login", func() error {
		if said, _ := p.try(t, "status", on); !strings.Contains(said, "the SSH agent has ended") {
			return fmt.Errorf("the status is %s", said)
		}
		return nil
	})
	p.login(t, key)
	p.roboconf(t, "4 of 4 started", "status", "--wait", "90s", on)

	p.killManagerOf(t, on)
	wait.Until(t, "the end of all connections of the manager", func() error {
		if left := p.Run(t, p.Addresses[1], "pgrep -a -u admin sshd"); left != "" {
			return fmt.Errorf("the host has %s", left)
		}
		return nil
	})
	p.roboconf(t, "Stopped and removed", "down", on)
	p.CheckNoLeftovers(t)
}

// A manager on the bastion has no configuration of ssh, and reaches the aliases of the user.
func TestManagerOnTheBastion(t *testing.T) {
	parallel(t, busy)

	p := behindBastion(t, "User root")
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "targets", "three.properties"),
		"handler = ssh\nembedded.ip = one, two\n")
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "environments", "staging.properties"),
		"target = three\nmanager = ssh://root@bastion\n")
	p.roboconf(t, "4 of 4 started", "push", "--yes", "--to", "staging", p.dir)
	p.roboconf(t, "the database is "+p.Addresses[0], "logs", "--site", p.dir, "--at", "staging", "/web")
	p.roboconf(t, "Stopped and removed", "down", "--at", "staging", p.dir)
	p.CheckNoLeftovers(t)
}
