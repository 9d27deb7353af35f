//go:build e2e

package embedded_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ssh"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// shell runs commands in the folder of the farm.
func (f *farm) shell(t *testing.T, script string) string {
	t.Helper()

	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir = f.dir

	said, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, said)
	}

	return strings.TrimSpace(string(said))
}

// expand replaces the names that the cases of a test use for what belongs to the farm.
func (f *farm) expand(t *testing.T, text string) string {
	t.Helper()

	text = strings.NewReplacer("DIR", f.dir, "PORT", f.port).Replace(text)
	return regexp.MustCompile(`<[\w.]+>`).ReplaceAllStringFunc(text, func(name string) string {
		content, err := os.ReadFile(f.path(strings.Trim(name, "<>")))
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(content))
	})
}

// user gives the test a home folder with a configuration of ssh and known hosts, and no SSH agent.
func (f *farm) user(t *testing.T, config, known string) {
	t.Helper()

	dir := filepath.Join(t.TempDir(), ".ssh")
	t.Setenv("HOME", filepath.Dir(dir))
	t.Setenv("SSH_AUTH_SOCK", "")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}

	config += "\nHost *\nUserKnownHostsFile " + dir + "/known_hosts\n"
	for name, text := range map[string]string{"config": config, "known_hosts": known + "\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(f.expand(t, text)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// startAgent starts an SSH agent with some keys of the farm.
func (f *farm) startAgent(t *testing.T, keys string) (socket string, stop func()) {
	t.Helper()

	dir, err := os.MkdirTemp("", "agent") // that of the test is too long for a socket
	if err != nil {
		t.Fatal(err)
	}

	socket = filepath.Join(dir, "s")
	agent := exec.Command("ssh-agent", "-D", "-a", socket)
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}

	stop = func() {
		_ = agent.Process.Kill()
		_ = agent.Wait()
		_ = os.RemoveAll(dir)
	}

	t.Cleanup(stop)

	wait.Until(t, "the SSH agent", func() error {
		c, err := net.Dial("unix", socket)
		if err != nil {
			return err
		}
		return c.Close()
	})

	f.shell(t, "SSH_AUTH_SOCK="+socket+" ssh-add -q "+keys)
	return socket, stop
}

// makeKeys gives a farm more keys, an authority, and certificates.
const makeKeys = `ssh-keygen -y -f host_key >host_key.pub
ssh-keygen -q -N '' -t ecdsa -f ecdsa_key
for key in ca certified other1 other2 other3 other4 other5 other6 other7
do ssh-keygen -q -N '' -t ed25519 -f $key; done
ssh-keygen -q -s ca -I host -h -n 127.0.1.1 host_key.pub
ssh-keygen -q -s ca -I user -n root certified.pub
cp client_key locked && ssh-keygen -q -p -N passphrase -f locked
cp client_key open && chmod 644 open
cp client_key '100% key'
for key in host_key ecdsa_key other1; do ssh-keygen -l -f $key.pub | cut -d ' ' -f 2 >$key.sum; done`

const (
	direct   = "Host web\nHostName 127.0.1.1\nPort PORT\nUser root\n"
	ownKey   = "Host *\nIdentityFile DIR/client_key\n"
	bastion  = "Host bastion\nHostName 127.0.1.2\nPort PORT\nUser root\n"
	jumps    = "Host web 127.0.1.1\nProxyJump bastion\n" + bastion
	knownWeb = "[127.0.1.1]:PORT <host_key.pub>\n"
	knownAll = knownWeb + "[127.0.1.2]:PORT <host_key.pub>\n"
	manyKeys = "other1 other2 other3 other4 other5 other6 other7"
	byTarget = "embedded.ip=root@127.0.1.1:PORT;scp.keyfile=DIR/client_key;"
)

var logins = []struct {
	name, config, known, agent string
	target                     string // KEY=VALUE;…, besides embedded.ip=web
	noSSH, jumps               bool
	want                       string // in the error; "" for none
	class                      target.Class
}{
	{name: "alias", config: direct + ownKey, known: knownWeb},
	{name: "jump", config: direct + jumps + ownKey, known: knownAll, jumps: true},
	{
		name: "proxy command", known: knownAll, jumps: true,
		config: direct + "ProxyCommand ssh -F $HOME/.ssh/config -W %h:%p bastion\n" + bastion + ownKey,
	},
	{name: "account of ssh", config: ownKey, known: knownWeb, target: "embedded.ip=127.0.1.1:PORT"},
	{name: "user certificate", config: direct + "IdentityFile DIR/certified", known: knownWeb},
	{
		name: "certificate of the key file", config: direct,
		target: "scp.keyfile=DIR/certified;hostkey.web=<host_key.sum>",
	},
	{name: "host certificate", config: direct + ownKey, known: "@cert-authority * <ca.pub>"},
	{name: "known without its port", config: direct + ownKey, known: "127.0.1.1 <host_key.pub>"},
	{name: "files of the target", config: direct, target: "scp.keyfile=DIR/100% key;scp.known.hosts.file=DIR/known"},
	{name: "key that others can read", config: direct, known: knownWeb, target: "scp.keyfile=DIR/open"},
	{name: "identities only", config: direct + ownKey + "IdentitiesOnly yes", known: knownWeb, agent: manyKeys},
	{
		name: "locked key in the agent", config: direct, known: knownWeb, agent: "client_key",
		target: "scp.keyfile=DIR/locked",
	},
	{name: "pinned ed25519", config: direct + ownKey, target: "hostkey.web=<host_key.sum>"},
	{name: "pinned ecdsa", config: direct + jumps + ownKey, known: knownAll, target: "hostkey.web=<ecdsa_key.sum>"},
	{
		name: "whole key", config: jumps + ownKey, known: knownAll, jumps: true,
		target: byTarget + "hostkey.127.0.1.1=<ecdsa_key.pub>",
	},
	{name: "without ssh", noSSH: true, known: knownWeb, target: byTarget},
	{name: "broken configuration", config: "NoSuchOption yes", known: knownWeb, target: byTarget},

	{name: "too many keys", config: direct + ownKey, known: knownWeb, agent: manyKeys, want: "IdentitiesOnly"},
	{name: "locked key", config: direct + "IdentityFile DIR/locked", known: knownWeb, want: "DIR/locked is locked"},
	{
		name: "locked key without ssh", noSSH: true, known: knownWeb,
		target: byTarget + "scp.keyfile=DIR/locked", want: "is locked",
	},
	{
		name: "wrong key", config: direct + "IdentityFile DIR/other1", known: knownWeb,
		want: "as root or ubuntu: the login is refused; add",
	},
	{name: "unknown", config: direct + ownKey, want: "hostkey.web = <host_key.sum>"},
	{name: "changed", config: direct + ownKey, known: "[127.0.1.1]:PORT <other1.pub>", want: "-R '[127.0.1.1]:PORT'"},
	{
		name: "changed without ssh", noSSH: true, known: "[127.0.1.1]:PORT <other1.pub>",
		target: byTarget, want: "-R '[127.0.1.1]:PORT'",
	},
	{name: "revoked", config: direct + ownKey, known: knownWeb + "@revoked * <host_key.pub>", want: "revoked"},
	{
		name: "wrong pin", config: direct + ownKey, known: knownWeb,
		target: "hostkey.web=<other1.sum>", want: "is <host_key.sum>, not",
	},
	{
		name: "wrong whole key", config: direct + ownKey, known: knownWeb,
		target: "hostkey.web=<other1.pub>", want: "not <other1.sum>",
	},
	{name: "unknown jump host", config: direct + jumps + ownKey, known: knownWeb, want: "that of its jump host"},
	{
		name: "closed behind the jump host", config: "Host web\nPort 9\n" + direct + jumps + ownKey, known: knownAll,
		want: "from its jump host: connect failed", class: target.Unavailable,
	},
	{name: "closed", config: "Host web\nPort 9\n" + direct, want: "Connection refused", class: target.Unavailable},
	{
		name: "route", target: "embedded.route.web=root@127.0.1.1:9",
		want: "does not use your jump hosts", class: target.Unavailable,
	},
}

// What ssh reaches, the handler reaches. Otherwise its error says why not.
func TestLogins(t *testing.T) {
	f := newFarm(t, 2, "HostKey DIR/ecdsa_key", "HostCertificate DIR/host_key-cert.pub", "TrustedUserCAKeys DIR/ca.pub",
		"LogLevel DEBUG1")
	f.shell(t, makeKeys+"\necho \"[127.0.1.1]:"+f.port+" $(cat host_key.pub)\" >known")
	program := f.server.Path
	f.stop()
	f.start(t, program) // with these keys

	jumped := func() int { return strings.Count(f.shell(t, "cat sshd.log"), "server_request_direct_tcpip") }
	for _, tt := range logins {
		t.Run(tt.name, func(t *testing.T) {
			f.user(t, tt.config, tt.known)
			if tt.agent != "" {
				socket, _ := f.startAgent(t, tt.agent)
				t.Setenv("SSH_AUTH_SOCK", socket)
			}

			p := map[string]string{"embedded.ip": "web"}
			for pair := range strings.SplitSeq(f.expand(t, tt.target), ";") {
				key, value, _ := strings.Cut(pair, "=")
				p[key] = value
			}

			before := jumped()

			if tt.noSSH {
				t.Setenv("PATH", t.TempDir())
			}

			h := ssh.New()
			defer h.Close()

			said, err := h.Run(t.Context(), p, "echo hello")
			class := tt.class
			if class == target.Other {
				class = target.Credentials
			}

			switch want := f.expand(t, tt.want); {
			case want == "" && (err != nil || said != "hello\n" || (tt.jumps && jumped() == before)):
				t.Errorf("got %q, %v", said, err)
			case want != "" && (!strings.Contains(fmt.Sprint(err), want) || target.ClassOf(err) != class):
				t.Errorf("got %v (%s), want %q", err, target.ClassOf(err), want)
			}
		})
	}
}

// A manager uses the SSH agent of the last command, after its own has ended.
func TestAgentOfTheLastCommand(t *testing.T) {
	f := newFarm(t, 1)
	f.user(t, direct+"IdentityFile DIR/none\nStrictHostKeyChecking accept-new", "")

	first, logout := f.startAgent(t, "client_key")
	t.Setenv("SSH_AUTH_SOCK", first)
	logout()
	offered := ""
	h := ssh.NewWith(ssh.Options{SSHAgent: func() string { return offered }})
	defer h.Close()

	p := map[string]string{"embedded.ip": "web"}
	if _, err := h.Run(t.Context(), p, "true"); !strings.Contains(fmt.Sprint(err), "the SSH agent has ended") {
		t.Errorf("without an agent: %v", err)
	}

	offered, _ = f.startAgent(t, "client_key")

	if _, err := h.Run(t.Context(), p, "true"); err != nil {
		t.Error(err)
	}
}

// A machine lives on a host that allows one session, through ssh. Its tunnel can be opened again, and ends with the
// connection. It does not run in parallel, because it takes the port of the broker.
func TestOneSessionThroughSSH(t *testing.T) {
	settings := []string{"MaxSessions 1"}
	if tcsh, err := exec.LookPath("tcsh"); err == nil { // as if it were the login shell
		settings = append(settings, "ForceCommand exec "+tcsh+` -c "$SSH_ORIGINAL_COMMAND"`)
	}

	f := newFarm(t, 1, settings...)
	f.user(t, direct+ownKey+"StrictHostKeyChecking accept-new", "")
	h := ssh.New()
	defer h.Close()

	p := map[string]string{"embedded.ip": "web", "embedded.agent": targettest.AgentScript(t)}
	if err := h.Probe(t.Context(), p); err != nil {
		t.Fatal(err)
	}

	spec := target.Spec{Key: keyOf(t, "/vm"), Properties: p, UserData: "x"}
	if m, err := target.Converge(t.Context(), h, spec, target.Up, target.Options{}); err != nil || m.ID != "web" {
		t.Fatalf("the machine is %+v, %v", m, err)
	}

	for _, end := range []string{"cancel", "close"} {
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() {
			ended <- h.Tunnel(ctx, spec, func(context.Context) (net.Conn, error) {
				here, there := net.Pipe()
				go func() {
					_, _ = io.WriteString(there, end)
					_ = there.Close()
				}()
				return here, nil
			})
		}()

		wait.True(t, "the moment when an agent reaches the broker", func() bool {
			c, err := net.Dial("tcp", "127.0.0.1:"+ssh.BrokerPort)
			if err != nil {
				return false
			}
			defer c.Close()

			said, _ := io.ReadAll(c)
			return string(said) == end
		})

		map[string]func(){"cancel": cancel, "close": h.Close}[end]()
		if err := <-ended; !target.MayRetry(err) {
			t.Errorf("the tunnel ends with %v", err)
		}

		cancel()
	}

	if _, err := target.Converge(t.Context(), h, spec, target.Gone, target.Options{}); err != nil {
		t.Error(err)
	}
}

// The check names what would keep an agent away, with both clients.
func TestUnfitHosts(t *testing.T) {
	f := newFarm(t, 2, "AllowTcpForwarding no")
	f.user(t, "Host web again\nHostName 127.0.1.1\nPort PORT\nUser root\n"+ownKey+"StrictHostKeyChecking accept-new",
		"")
	h := ssh.New()
	defer h.Close()

	for _, tt := range []struct {
		properties map[string]string
		want       []string
	}{
		{f.properties(""), []string{"AllowTcpForwarding", "announces the address 127.0.1.2"}},
		{map[string]string{"embedded.ip": "web, again"}, []string{"AllowTcpForwarding", "same host as web"}},
	} {
		problems, err := h.Inspect(t.Context(), tt.properties)
		for _, want := range tt.want {
			if !strings.Contains(fmt.Sprint(problems), want) || err != nil {
				t.Errorf("%q is missing: %v, %v", want, problems, err)
			}
		}
	}
}
