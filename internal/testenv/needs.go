package testenv

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// Needs returns the valid words for Env, in the order in which they are reported.
func Needs() []string {
	return []string{"docker", "podman", "rabbitmq", "puppet", "neovim", "sarif", "corpus", "debian", "patch", "ssh", "ec2fake"}
}

// Docker returns the address of a Docker engine that answers.
func Docker(t testing.TB) string {
	t.Helper()
	return need(t, "docker")
}

// Podman returns the path of the program podman.
func Podman(t testing.TB) string {
	t.Helper()
	return need(t, "podman")
}

// RabbitMQ returns the path of the program that starts a RabbitMQ server.
func RabbitMQ(t testing.TB) string {
	t.Helper()
	return need(t, "rabbitmq")
}

// Puppet returns the path of the program puppet.
func Puppet(t testing.TB) string {
	t.Helper()
	return need(t, "puppet")
}

// Neovim returns the path of the program nvim.
func Neovim(t testing.TB) string {
	t.Helper()
	return need(t, "neovim")
}

// Debian returns the path of the list of installed packages. The host must be Debian or a derivative.
func Debian(t testing.TB) string {
	t.Helper()
	return need(t, "debian")
}

// Patch returns the path of the program patch.
func Patch(t testing.TB) string {
	t.Helper()
	return need(t, "patch")
}

// SSH returns the path of the program sshd. It needs root to log users in.
func SSH(t testing.TB) string {
	t.Helper()
	return need(t, "ssh")
}

// EC2 returns the path of a program that serves a small Amazon EC2, see tools/ec2fake.
func EC2(t testing.TB) string {
	t.Helper()
	return need(t, "ec2fake")
}

// Find returns the path or address of a need, or an error that says why it is missing.
func Find(need string) (string, error) {
	switch need {
	case "docker":
		return engine()
	case "podman":
		return podman()
	case "rabbitmq":
		return rabbitmq()
	case "puppet":
		return puppet()
	case "neovim":
		return neovim()
	case "sarif":
		return sarif()
	case "corpus":
		return corpus()
	case "debian":
		return debian()
	case "patch":
		return patch()
	case "ssh":
		return sshd()
	case "ec2fake":
		return ec2fake()
	}
	return "", fmt.Errorf("nobody knows the need %q", need)
}

// slow are needs whose programs take seconds to start. Short runs, such as those under the race detector, skip them;
// other tests cover the same code.
var slow = []string{"docker", "podman", "rabbitmq", "neovim", "puppet"}

func need(t testing.TB, word string) string {
	t.Helper()
	found, err := Find(word)
	demanded := Demanded(os.Getenv(Env), word)
	switch {
	case err == nil && testing.Short() && slices.Contains(slow, word) && !demanded:
		t.Skipf("needs %s, which takes its time: not in short runs", word)
	case err == nil:
	case demanded:
		t.Fatalf("needs %s, and %s asks for it: %v", word, Env, err)
	default:
		t.Skipf("needs %s: %v", word, err)
	}
	return found
}

func engine() (string, error) {
	address := os.Getenv("DOCKER_HOST")
	if address == "" {
		address = "unix:///var/run/docker.sock"
	}
	u, err := url.Parse(address)
	if err != nil {
		return "", fmt.Errorf("read DOCKER_HOST: %w", err)
	}
	network, where := "tcp", u.Host
	if u.Scheme == "unix" {
		network, where = "unix", u.Path
	}
	return address, ping(network, where)
}

// ping sends the shortest request to the engine.
func ping(network, where string) error {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, where)
	}
	client := &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}, Timeout: 5 * time.Second}
	answer, err := client.Get("http://engine/_ping")
	if err != nil {
		return fmt.Errorf("no engine answers: %w", err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("the engine at %s answers %s", where, answer.Status)
	}
	return nil
}

func podman() (string, error) {
	path, err := exec.LookPath("podman")
	if err != nil {
		return "", errors.New("podman is not installed (Debian: podman)")
	}
	return path, nil
}

func rabbitmq() (string, error) {
	installed, _ := filepath.Glob("/usr/lib/rabbitmq/lib/rabbitmq_server-*/sbin/rabbitmq-server") // the pattern is valid
	if len(installed) > 0 {
		return installed[len(installed)-1], nil
	}
	path, err := exec.LookPath("rabbitmq-server")
	if err != nil {
		return "", errors.New("rabbitmq-server is not installed")
	}
	return path, nil
}

func puppet() (string, error) {
	for _, name := range [...]string{"puppet", "/opt/puppetlabs/bin/puppet"} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", errors.New("puppet is not installed (Debian: puppet-agent)")
}

func neovim() (string, error) {
	path, err := exec.LookPath("nvim")
	if err != nil {
		return "", errors.New("nvim is not installed (Debian: neovim)")
	}
	return path, nil
}

func sshd() (string, error) {
	const program = "/usr/sbin/sshd"
	if _, err := os.Stat(program); err != nil {
		return "", errors.New("sshd is not installed (Debian: openssh-server)")
	}
	if os.Getuid() != 0 {
		return "", errors.New("only root can start an SSH server for the tests")
	}
	return program, nil
}

func debian() (string, error) {
	const list = "/var/lib/dpkg/status"
	if _, err := os.Stat(list); err != nil {
		return "", errors.New("this host has no Debian packages")
	}
	return list, nil
}

func patch() (string, error) {
	path, err := exec.LookPath("patch")
	if err != nil {
		return "", errors.New("patch is not installed (Debian: patch)")
	}
	return path, nil
}

// ec2fake builds the program. The go command leaves it as it is if it is up to date.
func ec2fake() (string, error) {
	dir, err := findRoot()
	if err != nil {
		return "", err
	}
	program := filepath.Join(dir, "bin", "ec2fake")
	build := exec.Command("go", "build", "-o", program, ".")
	build.Dir = filepath.Join(dir, "tools", "ec2fake")
	if said, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build tools/ec2fake: %w: %s", err, said)
	}
	return program, nil
}

// corpus returns the folder ../shared/corpus, relative to the folder of go.mod.
func corpus() (string, error) {
	dir, err := findRoot()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "..", "shared", "corpus")
	if _, err := os.Stat(path); err != nil {
		return "", fmt.Errorf("no corpus beside the project: %w", err)
	}
	return path, nil
}
