package hosttest

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// beforeBootScript waits until the firewall is set up, then configures cloud-init to read its data from the folder of
// the NoCloud data source. It omits the modules that only a full machine needs.
const beforeBootScript = `until [ -e /dev/shm/firewall ]; do sleep 0.1; done
cat >/etc/cloud/cloud.cfg.d/99_test.cfg <<END
datasource_list: [NoCloud]
network: {config: disabled}
ssh_genkeytypes: [ecdsa, ed25519]
cloud_init_modules: [bootcmd, write-files, users-groups, ssh]
cloud_config_modules: [runcmd]
cloud_final_modules: [scripts-user]
END
mkdir -p /usr/local/sbin
`

// bootScript imitates the boot of a machine. The SSH server starts between the stages of cloud-init, in the same order
// as with Debian's systemd units.
const bootScript = beforeBootScript +
	`printf '#!/bin/sh\necho powering off >/proc/1/fd/1\nkill %s\n' $$ >/usr/local/sbin/poweroff
chmod 755 /usr/local/sbin/poweroff
cloud-init init --local; cloud-init init
mkdir -p /run/sshd && /usr/sbin/sshd
cloud-init modules --mode=config; cloud-init modules --mode=final
exec sleep infinity`

// guest is one machine of a Cloud.
type guest struct {
	cloud Cloud
	id    string

	mu              sync.Mutex
	private, public netip.Addr
	rules           []cloudtest.Rule
}

// publicAddressCount counts the public addresses that have been assigned, so that a machine gets a different address
// each time, as in a real cloud.
var publicAddressCount atomic.Uint32

// Boot creates and starts a container that runs cloud-init with userData. It implements cloudtest.Hypervisor.
func (c Cloud) Boot(userData []byte) (cloudtest.Guest, error) {
	g := &guest{cloud: c}
	host := &container.HostConfig{Init: new(true), NetworkMode: container.NetworkMode(c.Network)}
	if c.Mounts {
		host.CapAdd = []string{"SYS_ADMIN"}
		host.SecurityOpt = []string{"apparmor=unconfined"}
		host.DeviceCgroupRules = []string{"b 7:* rw"} // loop devices (Linux, admin-guide/devices.txt)
	}

	o := client.ContainerCreateOptions{HostConfig: host, Config: &container.Config{
		Image:  c.Image,
		Cmd:    []string{"sh", "-c", bootScript},
		Tty:    true,
		Labels: map[string]string{cloudLabel: c.Network},
	}}

	if c.volume != "" {
		configureCloudServer(o, c.volume)
	}

	err := c.withClient(func(ctx context.Context, api *client.Client) error {
		created, err := api.ContainerCreate(ctx, o)
		if err != nil {
			return err
		}

		g.id = created.ID
		seed, err := cloudInitSeed(userData, g.id)
		if err == nil {
			_, err = api.CopyToContainer(ctx, g.id, client.CopyToContainerOptions{DestinationPath: "/", Content: seed})
		}
		if err == nil {
			err = g.startContainer(ctx, api, true)
		}

		return err
	})
	if err != nil {
		return nil, fmt.Errorf("boot a machine: %w", err)
	}

	return g, nil
}

// startContainer starts the container, sets up its firewall, and then lets it boot. If newAddress is true, the machine
// gets a new public address. It stores the addresses in g.
func (g *guest) startContainer(ctx context.Context, api *client.Client, newAddress bool) error {
	if newAddress {
		if g.public.IsValid() {
			if _, err := api.NetworkDisconnect(ctx, g.cloud.Public, client.NetworkDisconnectOptions{
				Container: g.id,
			}); err != nil {
				return err
			}
		}

		g.public = g.cloud.publicAddress(laptopByte + 1 +
			byte(publicAddressCount.Add(1)%(movedLaptopByte-laptopByte-1)))
		_, err := api.NetworkConnect(ctx, g.cloud.Public, client.NetworkConnectOptions{
			Container:      g.id,
			EndpointConfig: &network.EndpointSettings{IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: g.public}},
		})
		if err != nil {
			return err
		}
	}

	if _, err := api.ContainerStart(ctx, g.id, client.ContainerStartOptions{}); err != nil {
		return err
	}

	inspected, err := api.ContainerInspect(ctx, g.id, client.ContainerInspectOptions{})
	if err != nil {
		return err
	}

	pid := inspected.Container.State.Pid
	g.private = inspected.Container.NetworkSettings.Networks[g.cloud.Network].IPAddress
	translation := fmt.Sprintf("*nat\n-A PREROUTING -d %s -j DNAT --to-destination %s\nCOMMIT\n", g.public, g.private)
	if err := g.applyFirewall(pid, translation); err != nil {
		return err
	}

	return os.WriteFile(fmt.Sprintf("/proc/%d/root/dev/shm/firewall", pid), nil, 0o600)
}

// applyFirewall loads the machine's firewall rules into the network namespace of the process pid. otherTables is loaded
// first, and has the format of iptables-restore(8). The rules do not affect the bridges and chains of a Docker engine
// inside the machine.
func (g *guest) applyFirewall(pid int, otherTables string) error {
	text := otherTables + "*filter\n:INPUT DROP\n-F INPUT\n-F OUTPUT\n-A INPUT ! -i eth+ -j ACCEPT\n" +
		"-A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT\n"
	for _, r := range g.rules {
		text += "-A INPUT -s " + r.From.String()
		if r.Protocol != "" {
			text += " -p " + r.Protocol
		}

		if r.Last != 0 && r.Protocol != "" && r.Protocol != "icmp" {
			text += fmt.Sprintf(" --dport %d:%d", r.First, r.Last)
		}

		text += " -j ACCEPT\n"
	}

	host, err := g.cloud.hostAddresses()
	for _, a := range host {
		if !g.cloud.Joining {
			text += fmt.Sprintf("-A OUTPUT -o eth+ -d %s -m conntrack --ctstate NEW -j REJECT\n", a)
		}
	}

	program, missing := e2e.Iptables.Find()
	if err := errors.Join(err, missing); err != nil {
		return err
	}

	restore := exec.Command("nsenter", "--net", "--target", strconv.Itoa(pid), program, "--wait", "--noflush")
	restore.Stdin = strings.NewReader(text + "COMMIT\n")
	if output, err := restore.CombinedOutput(); err != nil {
		return fmt.Errorf("set the firewall: %w: %s", err, output)
	}

	return nil
}

// pid returns the ID of the machine's first process, or 0 if the machine is not running.
func (g *guest) pid() (pid int) {
	// The error is ignored, because a container that is gone is not running.
	_ = g.cloud.withClient(func(ctx context.Context, api *client.Client) error {
		inspected, err := api.ContainerInspect(ctx, g.id, client.ContainerInspectOptions{})
		if err == nil {
			pid = inspected.Container.State.Pid
		}
		return err
	})

	return pid
}

// Addresses returns the machine's addresses in the private and the public network.
func (g *guest) Addresses() (private, public netip.Addr) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.private, g.public
}

// Admit replaces the rules for incoming connections. If the machine is not running, they take effect at its next start.
func (g *guest) Admit(rules []cloudtest.Rule) error {
	g.mu.Lock()
	defer g.mu.Unlock()

	if slices.Equal(rules, g.rules) {
		return nil
	}

	g.rules = slices.Clone(rules)

	if pid := g.pid(); pid != 0 {
		if err := g.applyFirewall(pid, ""); err != nil && g.Running() {
			return err
		}
	}

	return nil
}

// Running reports whether the container is running.
func (g *guest) Running() bool { return g.pid() != 0 }

// Stop stops the container and keeps its files.
func (g *guest) Stop() error {
	return g.cloud.withClient(func(ctx context.Context, api *client.Client) error {
		_, err := api.ContainerStop(ctx, g.id, client.ContainerStopOptions{})
		return err
	})
}

// Start starts the stopped container again, with a new public address if move is true.
func (g *guest) Start(move bool) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.cloud.withClient(func(ctx context.Context, api *client.Client) error {
		return g.startContainer(ctx, api, move)
	})
}

// Console returns what the container has printed.
func (g *guest) Console() string {
	var text bytes.Buffer
	// The error is ignored, because a machine that is gone has no output.
	_ = g.cloud.withClient(func(ctx context.Context, api *client.Client) error {
		output, err := api.ContainerLogs(ctx, g.id, client.ContainerLogsOptions{ShowStdout: true})
		if err == nil {
			defer output.Close()
			_, err = text.ReadFrom(output)
		}
		return err
	})

	return text.String()
}

// Remove removes the container and its volumes. It succeeds if the container is already gone.
func (g *guest) Remove() error {
	return g.cloud.withClient(func(ctx context.Context, api *client.Client) error {
		_, err := api.ContainerRemove(ctx, g.id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
		if errdefs.IsNotFound(err) || errdefs.IsConflict(err) { // The container is gone, or is being removed.
			return nil
		}
		return err
	})
}

// Running returns the number of running machines.
func (c Cloud) Running(t testing.TB) (n int) {
	t.Helper()

	err := c.withClient(func(ctx context.Context, api *client.Client) error {
		ids, err := c.listContainers(ctx, api)
		n = len(slices.DeleteFunc(ids, func(id string) bool { return !(&guest{cloud: c, id: id}).Running() }))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return n
}

// WriteOnEach writes an executable file into every running machine.
func (c Cloud) WriteOnEach(path, text string) error {
	return c.withClient(func(ctx context.Context, api *client.Client) error {
		ids, err := c.listContainers(ctx, api)
		for _, id := range ids {
			if pid := (&guest{cloud: c, id: id}).pid(); pid != 0 {
				err = errors.Join(err, os.WriteFile(fmt.Sprintf("/proc/%d/root%s", pid, path), []byte(text), 0o755))
			}
		}
		return err
	})
}

// cloudInitSeed returns a tar archive with the files of the NoCloud data source for the machine id.
func cloudInitSeed(userData []byte, id string) (io.Reader, error) {
	var files bytes.Buffer
	w := tar.NewWriter(&files)
	for name, text := range map[string][]byte{"user-data": userData, "meta-data": []byte("instance-id: " + id + "\n")} {
		header := tar.Header{Name: "var/lib/cloud/seed/nocloud/" + name, Mode: 0o600}
		if err := tarfile.AddBytes(w, header, text); err != nil {
			return nil, err
		}
	}

	return &files, w.Close()
}
