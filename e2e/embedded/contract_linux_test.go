//go:build e2e

package embedded_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// hosts is how many hosts the tests have at most. All are loopback addresses of one SSH server; each has its own home
// folder.
const hosts = 6

// keyOf returns the key of a machine that no other test has. The end of a machine kills the processes with its key, and
// the hosts of a farm see those of all tests, also in containers.
func keyOf(t *testing.T, scope string) target.Key {
	return target.Key{Domain: t.Name(), App: "a", Scope: scope, Gen: 1}
}

// farm is an SSH server for the tests.
type farm struct {
	size                   int // how many of its hosts are used
	dir, port, fingerprint string
	server                 *exec.Cmd
}

// newFarm starts a server. settings are lines of its configuration, in which DIR stands for its folder.
func newFarm(t testing.TB, hosts int, settings ...string) *farm {
	t.Helper()

	program := e2e.SSH.Require(t)
	f := &farm{dir: t.TempDir(), size: hosts}
	hosttest.WriteKey(t, f.path("host_key"))

	signer := hosttest.WriteKey(t, f.path("client_key"))
	if err := os.WriteFile(f.path("authorized"), ssh.MarshalAuthorizedKey(signer.PublicKey()), 0o600); err != nil {
		t.Fatal(err)
	}

	text, err := os.ReadFile(f.path("host_key"))
	if err != nil {
		t.Fatal(err)
	}

	own, err := ssh.ParsePrivateKey(text)
	if err != nil {
		t.Fatal(err)
	}

	f.fingerprint = ssh.FingerprintSHA256(own.PublicKey())

	l, err := freeport.Listen("127.0.1.1")
	if err != nil {
		t.Fatal(err)
	}

	_, f.port, _ = net.SplitHostPort(l.Addr().String())
	_ = l.Close()

	config := fmt.Sprintf("Port %s\nHostKey %s\nAuthorizedKeysFile %s\nPidFile none\nStrictModes no\nUsePAM no\n"+
		"MaxStartups 100\nMaxSessions 10\nSubsystem sftp internal-sftp\n",
		f.port, f.path("host_key"), f.path("authorized"))
	config = strings.ReplaceAll(strings.Join(settings, "\n"), "DIR", f.dir) + "\n" + config // the first value counts
	for n := 1; n <= hosts; n++ {
		config += fmt.Sprintf("ListenAddress 127.0.1.%d\n", n)
	}

	for n := 1; n <= hosts; n++ {
		if err := os.Mkdir(f.home(n), 0o700); err != nil {
			t.Fatal(err)
		}
		config += fmt.Sprintf("Match LocalAddress 127.0.1.%d\n\tSetEnv HOME=%s\n", n, f.home(n))
	}

	if err := os.WriteFile(f.path("sshd_config"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}

	f.start(t, program)

	t.Cleanup(func() {
		f.stop()
		testenv.KeepLogs(t, f.dir)
		// The process of a late connection would create the log again while the folder is removed.
		if err := os.Rename(f.dir, f.dir+"-ended"); err != nil {
			t.Error(err)
		}
	})

	return f
}

func (f *farm) path(name string) string { return filepath.Join(f.dir, name) }
func (f *farm) home(n int) string       { return f.path(fmt.Sprint("home", n)) }

func (f *farm) start(t testing.TB, program string) {
	t.Helper()

	if err := os.MkdirAll("/run/sshd", 0o755); err != nil { // its privilege separation needs the folder
		t.Fatal(err)
	}

	f.server = exec.Command(program, "-D", "-E", f.path("sshd.log"), "-f", f.path("sshd_config"))
	if err := f.server.Start(); err != nil {
		t.Fatal(err)
	}

	hosttest.WaitForSSH(t, fmt.Sprintf("127.0.1.%d:%s", f.size, f.port))
	hosttest.WaitForSSH(t, "127.0.1.1:"+f.port)
}

func (f *farm) stop() {
	_ = f.server.Process.Kill()
	_ = f.server.Wait()
}

// intercept lets the hosts run a script in place of one command of the handler. The original is in
// SSH_ORIGINAL_COMMAND.
func (f *farm) intercept(t *testing.T, command, script string) {
	t.Helper()

	text := fmt.Sprintf(`case $SSH_ORIGINAL_COMMAND in
*'\0047 \0047%s\0047'*) %s ;;
*) exec sh -c "$SSH_ORIGINAL_COMMAND" ;;
esac`, command, script)

	key, err := os.ReadFile(f.path("authorized"))
	forced := fmt.Appendf(nil, `command="sh %s" %s`,
		f.path("intercept"), key[max(0, bytes.Index(key, []byte("ssh-ed25519 "))):])
	err = errors.Join(err, os.WriteFile(f.path("intercept"), []byte(text), 0o600),
		os.WriteFile(f.path("authorized"), forced, 0o600))
	if err != nil {
		t.Fatal(err)
	}
}

func (f *farm) properties(agent string) map[string]string {
	var pool []string
	for n := 1; n <= f.size; n++ {
		pool = append(pool, fmt.Sprintf("127.0.1.%d:%s", n, f.port))
	}

	p := map[string]string{
		"embedded.ip":    strings.Join(pool, ", "),
		"embedded.agent": agent,
		"scp.user":       "root",
		"scp.keyfile":    f.path("client_key"),
		"embedded.grace": "2",
	}

	for n := 1; n <= f.size; n++ {
		p[fmt.Sprintf("hostkey.127.0.1.%d", n)] = f.fingerprint
	}

	return p
}

// homeOf returns the folder of the handler on the host of a machine.
func (f *farm) homeOf(m target.Machine) string {
	var n int
	_, _ = fmt.Sscanf(m.ID, "127.0.1.%d", &n)
	return filepath.Join(f.home(n), ".roboconf")
}

// The contract of target handlers, held on hosts that are reached over SSH.
func TestContract(t *testing.T) {
	t.Parallel()

	agent := targettest.AgentScript(t)
	targettest.Run(t, func(t *testing.T) targettest.Fixture {
		f := newFarm(t, hosts)
		if !strings.Contains(t.Name(), "TG-14") { // the others have two machines at most
			f.size = 2
		}

		first := sshtarget.New()
		t.Cleanup(first.Close)

		// connections are no state, but cost time
		open := func(*testing.T) *sshtarget.Handler { return first.WithStep(func(string) {}) }

		changed := func(key, value string) func(*testing.T) (map[string]string, func()) {
			return func(*testing.T) (map[string]string, func()) {
				p := f.properties(agent)
				p[key] = value
				return p, func() {}
			}
		}

		return targettest.Fixture{
			New: func(t *testing.T) target.Handler { return open(t) }, Properties: f.properties(agent),
			Sources: testenv.Path(t, "runtime", "target", "ssh"),
			Options: target.Options{Limits: target.Limits{
				Creating: time.Minute,
				Stopped:  time.Minute,
				Deleting: time.Minute,
				Missing:  time.Second,
				Unknown:  2 * time.Second,
				Finish:   time.Minute,
				First:    5 * time.Millisecond,
				Longest:  100 * time.Millisecond,
			}},
			UserData: func(t *testing.T, m target.Machine) string {
				seen := filepath.Join(f.homeOf(m), "machine", "data", "seen")
				wait.True(t, "the moment when the agent reads its user data", func() bool {
					_, err := os.Stat(seen)
					return err == nil
				})

				text, err := os.ReadFile(seen)
				if err != nil {
					t.Fatal(err)
				}

				return string(text)
			},
			Left: func(t *testing.T) (left []string) {
				for n := 1; n <= hosts; n++ {
					for _, name := range []string{"lease", "machine"} {
						if _, err := os.Stat(filepath.Join(f.home(n), ".roboconf", name)); err == nil {
							left = append(left, fmt.Sprint(n, " ", name))
						}
					}
				}

				return left
			},
			Blind: func(t *testing.T) (map[string]string, func()) {
				program := f.server.Path
				f.stop()
				first.Close() // the sessions of a killed server go on
				return nil, func() { f.start(t, program) }
			},
			Failures: map[target.Class]func(*testing.T) (map[string]string, func()){
				target.Credentials: changed("hostkey.127.0.1.1", "SHA256:"+strings.Repeat("a", 43)),
				target.Invalid:     changed("embedded.ip", "a b"),
				target.Quota:       changed("embedded.labels", "gpu"),
				target.Unavailable: changed("embedded.ip", "127.0.1.1:9"),
			},
			Dying: func(t *testing.T, n int, op targettest.Op, s target.Spec) bool {
				return dies(t, open(t), n, op, s)
			},
			Stop: func(t *testing.T, s target.Spec) {
				pid, err := os.ReadFile(filepath.Join(f.homeOf(target.Machine{ID: s.ID}), "machine", "pid"))
				if s.ID == "" { // of a cut
					var m target.Machine
					if m, err = open(t).Observe(t.Context(), s); err == nil {
						pid, err = os.ReadFile(filepath.Join(f.homeOf(m), "machine", "pid"))
					}
				}

				if err != nil {
					t.Fatal(err)
				}

				if text, err := exec.Command("kill", "-9", strings.TrimSpace(string(pid))).
					CombinedOutput(); err != nil {
					t.Fatal(err, string(text))
				}

				wait.True(t, "the moment when the agent ends", func() bool {
					left, err := os.ReadFile(filepath.Join("/proc", strings.TrimSpace(string(pid)), "environ"))
					return err != nil || len(left) == 0
				})
			},
		}
	})
}

// A machine stays where it is when its host leaves the pool.
func TestAHostThatLeftThePool(t *testing.T) {
	t.Parallel()

	f := newFarm(t, 2)
	h := sshtarget.New()
	defer h.Close()

	spec := target.Spec{Key: keyOf(t, "/vm"), Properties: f.properties(targettest.AgentScript(t)), UserData: "x"}
	m, err := target.Converge(t.Context(), h, spec, target.Up, target.Options{})
	if err != nil {
		t.Fatal(err)
	}

	spec.ID = m.ID
	spec.Properties["embedded.ip"] = "127.0.1.2:" + f.port

	if seen, err := h.Observe(t.Context(), spec); err != nil || seen.Phase != target.Running || seen.ID != m.ID {
		t.Errorf("it is seen as %+v, %v", seen, err)
	}

	if _, err := target.Converge(t.Context(), h, spec, target.Gone, target.Options{}); err != nil {
		t.Error(err)
	}

	if left, err := os.ReadDir(f.home(1)); err != nil || len(left) > 0 {
		t.Errorf("left: %v, %v", left, err)
	}
}

// A manager that dies while it sends user data leaves no lease. Otherwise the next one would start an agent with half
// of its settings.
func TestUserDataThatAreCutShort(t *testing.T) {
	t.Parallel()

	f := newFarm(t, 1)
	h := sshtarget.New()
	defer h.Close()

	spec := target.Spec{
		Key:        keyOf(t, "/vm"),
		Properties: f.properties(targettest.AgentScript(t)),
		UserData:   "a = 1\nb = 2\n",
	}

	for _, part := range []string{"", "a = 1\n"} {
		f.intercept(t, "take", fmt.Sprintf(`head -c %d | sh -c "$SSH_ORIGINAL_COMMAND"`, len(part)))
		_, err := h.Create(t.Context(), spec)
		if left, _ := os.ReadDir(f.home(1)); err == nil || len(left) > 0 {
			t.Errorf("after %q: %v, left: %v", part, err, left)
		}
	}

	f.intercept(t, "take", `sh -c "$SSH_ORIGINAL_COMMAND"`)

	m, err := h.Create(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}

	if got, err := os.ReadFile(filepath.Join(f.homeOf(m), "machine", "user-data")); string(got) != spec.UserData {
		t.Errorf("the host has %q, %v", got, err)
	}
}

var errDied = errors.New("the process died")

// dies ends an operation before its n-th command on a host, as a killed process would: nothing is undone.
func dies(t *testing.T, h *sshtarget.Handler, n int, op targettest.Op, s target.Spec) (died bool) {
	t.Helper()

	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)

	steps := make(chan struct{}, n) // hosts are asked at the same time
	h = h.WithStep(func(string) {
		select {
		case steps <- struct{}{}:
		default:
			cancel(errDied)
		}
	})

	err := targettest.Do(ctx, h, op, s)
	died = context.Cause(ctx) == errDied
	if !died && err != nil {
		t.Errorf("%s: %v", op, err)
	}

	return died
}
