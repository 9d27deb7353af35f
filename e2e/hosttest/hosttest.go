// Package hosttest starts containers that tests use as hosts with an SSH server.
//
// Like the hosts of a real environment, they have Debian and nothing of Roboconf. Tests log in as root.
package hosttest

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/pem"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// Hosts are running containers. They are removed at the end of the test.
type Hosts struct {
	Addresses []string
	Key       string // file with the private SSH key of root

	containerIDs []string // the container IDs, in the order of Addresses
	network      string
	bastion      string // the address of the jump host, set by Hide
	api          *client.Client
}

// sshdScript prepares an SSH server that accepts the public key in $0. The caller appends the program to execute. The
// script disables compression and selects a fast key exchange, because the default key exchange, and compressing each
// upload of the Roboconf program, would take up much of the tests' time.
const sshdScript = `printf 'KexAlgorithms curve25519-sha256\nCompression no\n' >/etc/ssh/sshd_config.d/fast.conf
mkdir -p /run/sshd /root/.ssh; echo "$0" >/root/.ssh/authorized_keys; ssh-keygen -A; exec `

// Start starts n hosts that also have the given Debian packages. If the packages include systemd, the hosts run it as
// their first process. Start returns when all SSH servers accept connections.
func Start(t testing.TB, n int, packages ...string) *Hosts {
	t.Helper()
	return startHosts(t, n, packages, func(client.ContainerCreateOptions) {})
}

// startHosts is like Start, but calls adjust to change the options of each container before creating it.
func startHosts(t testing.TB, n int, packages []string, adjust func(client.ContainerCreateOptions)) *Hosts {
	t.Helper()

	e2e.Docker.Require(t)
	cgroups := ""
	if slices.Contains(packages, "systemd") {
		cgroups = e2e.Cgroups.Require(t)
	}

	engine, err := docker.Connect(t.Context(), docker.HostDiscovery(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()

	image, err := engine.Prepare(t.Context(), HostImage(packages...), nil)
	if err != nil {
		t.Fatal(err)
	}

	h := &Hosts{Key: filepath.Join(t.TempDir(), "key")}
	publicKey := strings.TrimSpace(string(ssh.MarshalAuthorizedKey(WriteKey(t, h.Key).PublicKey())))

	h.api, err = client.New(client.WithHost(engine.Host()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.api.Close() })

	if _, err := h.api.Ping(t.Context(), client.PingOptions{NegotiateAPIVersion: true}); err != nil {
		t.Fatal(err)
	}

	// In a network of their own, hosts keep their address when they restart, because no other container can take it
	// meanwhile.
	private, err := engine.Network(t.Context(), fmt.Sprintf("hosttest-%d-%s", os.Getpid(), t.Name()))
	if err != nil {
		t.Fatal(err)
	}

	h.network = private.Name
	t.Cleanup(func() {
		_, _ = h.api.NetworkRemove(context.WithoutCancel(t.Context()), h.network, client.NetworkRemoveOptions{})
	})

	for range n {
		h.addHost(t, image, publicKey, cgroups, adjust)
	}

	for _, address := range h.Addresses {
		WaitForSSH(t, net.JoinHostPort(address, "22"))
	}

	return h
}

// addHost starts another host that accepts publicKey, and adds it to h. If cgroups names a hierarchy of control groups,
// the host runs systemd.
func (h *Hosts) addHost(t testing.TB, image, publicKey, cgroups string, adjust func(client.ContainerCreateOptions)) {
	t.Helper()

	o := client.ContainerCreateOptions{
		Config: &container.Config{
			Image: image,
			Cmd:   []string{"sh", "-c", sshdScript + "/usr/sbin/sshd -D", publicKey},
		},
		HostConfig: &container.HostConfig{Init: new(true), NetworkMode: container.NetworkMode(h.network)},
	}

	if cgroups != "" {
		configureSystemd(o, cgroups)
	}

	adjust(o)

	created, err := h.api.ContainerCreate(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_, _ = h.api.ContainerRemove(context.WithoutCancel(t.Context()), created.ID, client.ContainerRemoveOptions{
			Force:         true,
			RemoveVolumes: true,
		})
	})

	if _, err := h.api.ContainerStart(t.Context(), created.ID, client.ContainerStartOptions{}); err != nil {
		t.Fatal(err)
	}

	inspected, err := h.api.ContainerInspect(t.Context(), created.ID, client.ContainerInspectOptions{})
	if err != nil {
		t.Fatal(err)
	}

	h.Addresses = append(h.Addresses, inspected.Container.NetworkSettings.Networks[h.network].IPAddress.String())
	h.containerIDs = append(h.containerIDs, created.ID)
}

// configureSystemd changes o so that systemd is the first process of the container. systemd creates a control group for
// each service, so it must be able to write to the hierarchy cgroups. See https://systemd.io/CONTAINER_INTERFACE.
func configureSystemd(o client.ContainerCreateOptions, cgroups string) {
	o.Config.Cmd[2] = sshdScript + "/lib/systemd/systemd"
	o.Config.Env = []string{"container=docker"}
	o.Config.StopSignal = "SIGRTMIN+3"
	o.HostConfig.Init = nil
	o.HostConfig.Tmpfs = map[string]string{"/run": "", "/run/lock": ""}

	if cgroups == e2e.CgroupsV1 {
		o.HostConfig.Binds = []string{cgroups + ":" + cgroups}
		return
	}

	// With cgroups version 2, the container sees only its own group, which Docker mounts read-only (moby/moby#46763).
	o.Config.Cmd[2] = "mount -o remount,rw " + cgroups + "; " + o.Config.Cmd[2]
	o.HostConfig.CgroupnsMode = container.CgroupnsModePrivate
	o.HostConfig.CapAdd = []string{"SYS_ADMIN"}
	o.HostConfig.SecurityOpt = []string{"apparmor=unconfined"}
}

// WaitForSSH waits until the SSH server at address accepts connections. A new host has to generate its keys first.
func WaitForSSH(t testing.TB, address string) {
	t.Helper()
	wait.Until(t, "an SSH server at "+address, func() error {
		c, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(t.Context(), "tcp", address)
		if err != nil {
			return err
		}
		return c.Close()
	})
}

// WriteKey writes a new private SSH key to a file, and returns the key.
func WriteKey(t testing.TB, file string) ssh.Signer {
	t.Helper()

	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	block, err := ssh.MarshalPrivateKey(private, "")
	if err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(file, pem.EncodeToMemory(block), 0o600); err != nil {
		t.Fatal(err)
	}

	signer, err := ssh.NewSignerFromKey(private)
	if err != nil {
		t.Fatal(err)
	}

	return signer
}

// Target returns the properties of a target that consists of the first n hosts.
func (h *Hosts) Target(n int) map[string]string {
	return map[string]string{
		"handler": "embedded", "embedded.ip": strings.Join(h.Addresses[:n], ", "),
		"scp.user": "root", "scp.keyfile": h.Key, "scp.disable.host.validation": "true",
	}
}

// SSHOptions returns the arguments that ssh needs to connect to a host.
func (h *Hosts) SSHOptions() []string {
	return []string{
		"-i", h.Key, "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR",
	}
}

// Run runs a command on a host and returns its output. A failure of the command is ignored.
func (h *Hosts) Run(t testing.TB, address, command string) string {
	t.Helper()

	args := h.SSHOptions()
	if h.bastion != "" && h.bastion != address {
		args = append(args, "-o", "ProxyCommand=ssh "+strings.Join(args, " ")+" -W %h:%p root@"+h.bastion)
	}

	args = append(args, "root@"+address, command)
	// The error is ignored, because grep fails if it finds nothing.
	output, _ := exec.CommandContext(t.Context(), "ssh", args...).CombinedOutput()
	return string(output)
}

// Hide makes the other hosts reachable only through bastion: their SSH servers hang up on every other client
// (hosts_access(5)). Run then connects through bastion.
func (h *Hosts) Hide(t testing.TB, bastion string) {
	t.Helper()
	for _, address := range h.Addresses {
		if address != bastion {
			h.Run(t, address, "echo 'sshd: ALL EXCEPT "+bastion+"' >/etc/hosts.deny")
		}
	}
	h.bastion = bastion
}

// Certify gives each host an SSH certificate for its address. It returns the public key of the certificate authority.
func (h *Hosts) Certify(t testing.TB) string {
	t.Helper()

	authority := WriteKey(t, filepath.Join(t.TempDir(), "authority"))
	const file = "/etc/ssh/ssh_host_ed25519_key"
	for _, address := range h.Addresses {
		key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(h.Run(t, address, "cat "+file+".pub")))
		if err != nil {
			t.Fatal(err)
		}

		c := &ssh.Certificate{
			Key:             key,
			CertType:        ssh.HostCert,
			ValidPrincipals: []string{address},
			ValidBefore:     ssh.CertTimeInfinity,
		}

		if err := c.SignCert(rand.Reader, authority); err != nil {
			t.Fatal(err)
		}

		// The process for each connection gets its configuration from the main server, so the main server must reload
		// it.
		h.Run(t, address, fmt.Sprintf("printf %%s '%s' >%s-cert.pub; "+
			"echo HostCertificate %[2]s-cert.pub >>/etc/ssh/sshd_config; "+
			"pkill -HUP -o -x sshd", ssh.MarshalAuthorizedKey(c), file))

		wait.True(t, "the certificate of "+address, func() bool {
			args := append(h.SSHOptions(), "-o", "HostKeyAlgorithms="+ssh.CertAlgoED25519v01, "root@"+address, "true")
			return exec.CommandContext(t.Context(), "ssh", args...).Run() == nil
		})
	}

	return string(ssh.MarshalAuthorizedKey(authority.PublicKey()))
}

// Restart restarts the host whose index in Addresses is n.
func (h *Hosts) Restart(t testing.TB, n int) {
	t.Helper()
	if _, err := h.api.ContainerRestart(t.Context(), h.containerIDs[n], client.ContainerRestartOptions{}); err != nil {
		t.Fatal(err)
	}
}

// Unplug disconnects a host from its network.
func (h *Hosts) Unplug(t testing.TB, address string) {
	t.Helper()
	if _, err := h.api.NetworkDisconnect(t.Context(), h.network, client.NetworkDisconnectOptions{
		Container: h.containerID(address),
	}); err != nil {
		t.Fatal(err)
	}
}

// Plug reconnects an unplugged host with its previous address, so that open connections survive.
func (h *Hosts) Plug(t testing.TB, address string) {
	t.Helper()
	endpoint := &network.EndpointSettings{
		IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: netip.MustParseAddr(address)},
	}
	if _, err := h.api.NetworkConnect(t.Context(), h.network, client.NetworkConnectOptions{
		Container:      h.containerID(address),
		EndpointConfig: endpoint,
	}); err != nil {
		t.Fatal(err)
	}
}

func (h *Hosts) containerID(address string) string {
	return h.containerIDs[slices.Index(h.Addresses, address)]
}

// listLeftoversScript lists the files, SSH keys and processes that a deployment could leave behind.
const listLeftoversScript = "ls -a /root /root/.local/share /root/.local/state /tmp; cat /root/.ssh/authorized_keys; " +
	"ps -e -o args | grep [r]oboconf"

// CheckNoLeftovers checks that nothing of Roboconf is left on the hosts, and that they still have an authorized SSH
// key.
func (h *Hosts) CheckNoLeftovers(t testing.TB) {
	t.Helper()
	for _, address := range h.Addresses {
		if left := h.Run(t, address, listLeftoversScript); !strings.Contains(left, "ssh-") ||
			strings.Contains(left, "roboconf") {
			t.Errorf("left on %s:\n%s", address, left)
		}
	}
}
