// Package e2e finds what end-to-end tests need on this machine.
//
// The tests are in the folders below this package, behind the build tag e2e. make e2e prepares programs and images,
// then runs the tests. If something that a test needs is missing, the test is skipped with a message that names the
// need. If ROBOCONF_REQUIRE lists that need, the test fails instead.
package e2e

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
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

// Need is something outside of this repository that tests use.
type Need struct {
	// Name is the word that stands for the need in ROBOCONF_REQUIRE.
	Name string
	// Find returns the path or address of the need, or an error that says why it is missing.
	Find func() (string, error)
}

// These are the needs of tests. The comments say what Find returns, where that is not obvious.
var (
	Docker   = Need{"docker", findDockerEngine} // the address of an engine that responds
	Podman   = Need{"podman", programFinder("podman", "podman")}
	RabbitMQ = Need{"rabbitmq", findRabbitMQ} // the program that starts a server
	Puppet   = Need{"puppet", programFinder("puppet-agent", "puppet", "/opt/puppetlabs/bin/puppet")}
	Neovim   = Need{"neovim", programFinder("neovim", "nvim")}
	Node     = Need{"node", programFinder("nodejs", "node")}
	Patch    = Need{"patch", programFinder("patch", "patch")}
	Git      = Need{"git", programFinder("git", "git")}
	Curl     = Need{"curl", programFinder("curl", "curl")}
	Prlimit  = Need{"prlimit", programFinder("util-linux", "prlimit")}
	SSH      = Need{"ssh", findSSHServer}     // the SSH server, which needs root to log users in
	Debian   = Need{"debian", findDpkgStatus} // the list of installed packages
	SARIF    = Need{"sarif", findSARIFSchema} // the JSON schema of SARIF 2.1.0
)

// These are further needs of tests.
var (
	Cgroups  = Need{"cgroups", findCgroups}        // the hierarchy of control groups in which systemd can run
	Root     = Need{"root", findRoot}              // the permission to mount file systems
	Loop     = Need{"loop", findLoopControl}       // loop devices
	History  = Need{"history", findReleasedCommit} // the commit [Released]
	IP       = Need{"ip", programFinder("iproute2", "ip", "/usr/sbin/ip")}
	Iptables = Need{"iptables", programFinder("iptables", "iptables-restore", "/usr/sbin/iptables-restore")}
	Keygen   = Need{"ssh-keygen", programFinder("openssh-client", "ssh-keygen")}
	Chromium = Need{"chromium", programFinder("chromium", "chromium")}
)

// Mirror is the word in ROBOCONF_REQUIRE for a Debian mirror. It is not a Need, because only a failed download shows
// that the mirror is missing.
const Mirror = "mirror"

// Needs returns all needs.
func Needs() []Need {
	return []Need{
		Docker, Podman, RabbitMQ, Puppet, Neovim, Node, Patch, Curl, Prlimit, SSH, Debian, SARIF, Cgroups, Root, Keygen,
		Loop, Git, History, IP, Iptables, Chromium, Swarm, Kubernetes, Compose, StandIns, Pebble, Registry,
	}
}

// Require returns the path or address of the need. If the need is missing, the test is skipped or fails; see
// [testenv.Missing].
func (n Need) Require(t testing.TB) string {
	t.Helper()
	found, err := n.Find()
	if err != nil {
		testenv.Missing(t, n.Name, err)
	}
	return found
}

// Program returns the path of a program that make e2e has built into bin, such as roboconf. All tests share the file,
// so a test that changes it must make a copy.
func Program(t testing.TB, name string) string {
	t.Helper()
	path := testenv.Path(t, "bin", name)
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("run this test with make e2e, which builds %s: %v", name, err)
	}
	return path
}

// programFinder returns a Find function that looks for a program under each of its names. The error suggests installing
// debianPackage.
func programFinder(debianPackage string, names ...string) func() (string, error) {
	return func() (string, error) {
		for _, name := range names {
			if path, err := exec.LookPath(name); err == nil {
				return path, nil
			}
		}
		return "", fmt.Errorf("%s is not installed (Debian: %s)", names[0], debianPackage)
	}
}

// findLoopControl checks that this process may create loop devices, and returns the path of their control device.
func findLoopControl() (string, error) {
	const control = "/dev/loop-control"
	f, err := os.OpenFile(control, os.O_RDWR, 0)
	if err != nil {
		return "", err
	}

	return control, f.Close()
}

// findDockerEngine returns the address of the Docker engine, and an error if the engine does not respond.
func findDockerEngine() (string, error) {
	address := os.Getenv("DOCKER_HOST")
	if address == "" {
		address = "unix:///var/run/docker.sock"
	}

	u, err := url.Parse(address)
	if err != nil {
		return "", fmt.Errorf("read DOCKER_HOST: %w", err)
	}

	network := "tcp"
	socket := u.Host
	if u.Scheme == "unix" {
		network = "unix"
		socket = u.Path
	}

	return address, pingEngine(network, socket)
}

// pingEngine checks that a Docker engine responds at a socket address.
func pingEngine(network, address string) error {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, address)
	}
	client := &http.Client{
		Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true},
		Timeout:   5 * time.Second,
	}

	answer, err := client.Get("http://engine/_ping")
	if err != nil {
		return fmt.Errorf("no engine answers: %w", err)
	}
	defer answer.Body.Close()

	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("the engine at %s answers %s", address, answer.Status)
	}

	return nil
}

// findRabbitMQ returns the program that starts a RabbitMQ server. It prefers the installation in /usr/lib/rabbitmq to
// PATH.
func findRabbitMQ() (string, error) {
	// the pattern is valid
	installed, _ := filepath.Glob("/usr/lib/rabbitmq/lib/rabbitmq_server-*/sbin/rabbitmq-server")
	if len(installed) > 0 {
		return installed[len(installed)-1], nil
	}

	path, err := exec.LookPath("rabbitmq-server")
	if err != nil {
		return "", errors.New("rabbitmq-server is not installed")
	}

	return path, nil
}

// findSSHServer returns the path of sshd. It returns an error unless the tests run as root.
func findSSHServer() (string, error) {
	const program = "/usr/sbin/sshd"
	if _, err := os.Stat(program); err != nil {
		return "", errors.New("sshd is not installed (Debian: openssh-server)")
	}

	if os.Getuid() != 0 {
		return "", errors.New("only root can start an SSH server for the tests")
	}

	return program, nil
}

// findDpkgStatus returns the file that lists the installed Debian packages.
func findDpkgStatus() (string, error) {
	const list = "/var/lib/dpkg/status"
	if _, err := os.Stat(list); err != nil {
		return "", errors.New("this host has no Debian packages")
	}
	return list, nil
}

// These are the hierarchies of control groups that [Cgroups] can find.
const (
	CgroupsV1 = "/sys/fs/cgroup/systemd"
	CgroupsV2 = "/sys/fs/cgroup"
)

// findCgroups returns the hierarchy of control groups in which systemd can run: CgroupsV2 if this host has it,
// otherwise CgroupsV1.
func findCgroups() (string, error) {
	if _, err := os.Stat(CgroupsV2 + "/cgroup.controllers"); err == nil {
		return CgroupsV2, nil
	}

	if _, err := os.Stat(CgroupsV1); err != nil {
		return "", errors.New("this host has neither cgroups of version 2 nor the hierarchy systemd of version 1")
	}

	return CgroupsV1, nil
}

// findRoot returns an error unless the tests run as root.
func findRoot() (string, error) {
	if os.Getuid() != 0 {
		return "", errors.New("the tests do not run as root")
	}
	return "root", nil
}
