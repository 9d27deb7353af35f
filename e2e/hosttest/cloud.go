package hosttest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// Cloud runs the machines of a fake cloud as containers, with Debian's cloud-init and SSH server. Each machine is
// connected to a private and a public network, both on this host, and has a firewall in its network namespace.
type Cloud struct {
	// Engine is the address of the Docker engine, Image is the image of the machines, and Network is the name of the
	// private network.
	Engine, Image, Network string
	Public                 string       // the name of the public network
	Subnet                 netip.Prefix // the address range of the public network
	// Joining lets machines connect to this host. Otherwise this host is unreachable for them, like a laptop behind a
	// router.
	Joining bool
	// Mounts lets machines mount the disks that are attached to them.
	Mounts bool

	volume Disk // the data volume of all machines, set only by NewServerCloud
}

var _ cloudtest.Hypervisor = Cloud{}

// NewCloud returns a cloud whose machines also have the given Debian packages, and the address of this host in their
// private network. Machines that are left at the end of the test are removed.
func NewCloud(t testing.TB, packages ...string) (c Cloud, hostAddress string) {
	t.Helper()

	for _, need := range []e2e.Need{e2e.Docker, e2e.Root, e2e.Iptables, e2e.IP} {
		need.Require(t)
	}

	engine, err := docker.Connect(t.Context(), docker.HostDiscovery(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()

	c.Engine = engine.Host()

	c.Image, err = engine.Prepare(t.Context(), CloudImage(packages...), nil)
	if err != nil {
		t.Fatal(err)
	}

	private, err := engine.Network(t.Context(), fmt.Sprintf("cloudtest-%d-%s", os.Getpid(), t.Name()))
	if err != nil {
		t.Fatal(err)
	}

	c.Network = private.Name
	c.Public = private.Name + "-public"
	t.Cleanup(func() { _ = c.withClient(c.removeAll) }) // One of the networks may not exist.

	if err := c.withClient(c.createPublicNetwork); err != nil {
		t.Fatal(err)
	}

	return c, private.Gateway.String()
}

// withClient connects to the Docker engine, calls do, and closes the connection.
func (c Cloud) withClient(do func(context.Context, *client.Client) error) error {
	ctx := context.Background()

	api, err := client.New(client.WithHost(c.Engine))
	if err != nil {
		return err
	}
	defer api.Close()

	if _, err := api.Ping(ctx, client.PingOptions{NegotiateAPIVersion: true}); err != nil {
		return err
	}

	return do(ctx, api)
}

// subnetAttempts counts the attempts to create a public network, so that each attempt tries another subnet.
var subnetAttempts atomic.Uint32

// createPublicNetwork creates the public network and sets c.Subnet. It uses a free subnet of the range for benchmarks
// (RFC 2544), whose addresses do not count as private.
func (c *Cloud) createPublicNetwork(ctx context.Context, api *client.Client) (err error) {
	for range 20 {
		c.Subnet = netip.PrefixFrom(netip.AddrFrom4([4]byte{
			198, 18, byte(os.Getpid()) + byte(subnetAttempts.Add(1)), 0,
		}), 24)
		_, err = api.NetworkCreate(ctx, c.Public, client.NetworkCreateOptions{
			Internal: true,
			Options:  map[string]string{"com.docker.network.bridge.name": c.bridgeName()},
			IPAM:     &network.IPAM{Config: []network.IPAMConfig{{Subnet: c.Subnet, Gateway: c.Laptop()}}},
		})
		if err == nil {
			break
		}
	}

	return err
}

// bridgeName returns the name of this host's interface in the public network.
func (c Cloud) bridgeName() string { return fmt.Sprint("rbc-public-", c.Subnet.Addr().As4()[2]) }

// publicAddress returns the address in the public network whose last byte is n.
func (c Cloud) publicAddress(n byte) netip.Addr {
	a := c.Subnet.Addr().As4()
	a[3] = n
	return netip.AddrFrom4(a)
}

// These are the last bytes of this host's public address, initially and after Reconnect. Machines get the values in
// between.
const laptopByte, movedLaptopByte = 1, 254

// Laptop returns the address from which this host reaches the public addresses of machines.
func (c Cloud) Laptop() netip.Addr { return c.publicAddress(laptopByte) }

// Disconnect removes the address that Laptop returns from this host, so that its connections to machines hang.
func (c Cloud) Disconnect(t testing.TB) {
	t.Helper()
	// This route keeps packets for the machines from leaving this host.
	c.runIP(t, "route", "add", "unreachable", c.Subnet.String(), "metric", "1")
	t.Cleanup(func() { c.runIP(t, "route", "del", "unreachable", c.Subnet.String(), "metric", "1") })
	c.runIP(t, "address", "del", c.Laptop().String()+"/24", "dev", c.bridgeName())
}

// Reconnect gives this host another address after Disconnect, and returns it.
func (c Cloud) Reconnect(t testing.TB) netip.Addr {
	t.Helper()
	c.runIP(t, "address", "add", c.publicAddress(movedLaptopByte).String()+"/24", "dev", c.bridgeName())
	return c.publicAddress(movedLaptopByte)
}

// runIP runs the ip command. The test fails if the command fails.
func (c Cloud) runIP(t testing.TB, arguments ...string) {
	t.Helper()
	if output, err := exec.Command(e2e.IP.Require(t), arguments...).CombinedOutput(); err != nil {
		t.Fatalf("ip %s: %v: %s", strings.Join(arguments, " "), err, output)
	}
}

// hostAddresses returns the IPv4 addresses of this host other than loopback addresses, including the one that Reconnect
// will add.
func (c Cloud) hostAddresses() ([]netip.Addr, error) {
	all, err := net.InterfaceAddrs()
	list := []netip.Addr{c.publicAddress(movedLaptopByte)}
	for _, a := range all {
		if own, err := netip.ParsePrefix(a.String()); err == nil && own.Addr().Is4() && !own.Addr().IsLoopback() {
			list = append(list, own.Addr())
		}
	}

	return list, err
}

// cloudLabel is the container label whose value is the name of the machine's private network.
const cloudLabel = "rbc.cloudtest"

// listContainers returns the container IDs of all machines of the cloud, including stopped ones.
func (c Cloud) listContainers(ctx context.Context, api *client.Client) (ids []string, err error) {
	filters := client.Filters{}.Add("label", cloudLabel+"="+c.Network)
	list, err := api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	for _, item := range list.Items {
		ids = append(ids, item.ID)
	}

	return ids, err
}

// removeAll removes all machines and both networks of the cloud.
func (c Cloud) removeAll(ctx context.Context, api *client.Client) error {
	ids, err := c.listContainers(ctx, api)
	for _, id := range ids {
		err = errors.Join(err, (&guest{cloud: c, id: id}).Remove())
	}

	for _, name := range []string{c.Public, c.Network} {
		_, failed := api.NetworkRemove(ctx, name, client.NetworkRemoveOptions{})
		err = errors.Join(err, failed)
	}

	return err
}
