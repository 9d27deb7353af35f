//go:build e2e

package deployment_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/ec2test"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ec2"
	"github.com/roboconf/workbench/runtime/target/openstack"
	"github.com/roboconf/workbench/runtime/target/openstack/openstacktest"
)

// dialHere connects to this host only.
func dialHere(ctx context.Context, network, address string) (net.Conn, error) {
	if !strings.HasPrefix(address, "127.0.0.1:") {
		return nil, fmt.Errorf("a test may not connect to %s", address)
	}
	return (&net.Dialer{}).DialContext(ctx, network, address)
}

// The lamp runs on machines of EC2 that get nothing but their user data: they fetch their agent and their settings.
func TestCloudOfLamp(t *testing.T) {
	t.Parallel()

	e2e.Docker.Require(t)
	containers, here := hosttest.NewCloud(t, packagesOf(t, "lamp")...)
	containers.Joining = true

	account := ec2test.Start(t, containers)
	lampIn(t, here, map[string]string{
		"handler": ec2.Name, "ec2.endpoint": account.Address, "ec2.region": ec2test.Region, "ec2.ami": ec2test.Image,
		"ec2.access.key": account.Name, "ec2.secret.key": account.Secret(), "ec2.instance.type": "t3.small",
		"ec2.security.group.id": "sg-1, sg-2", // the first lets its members in, the second opens port 80
	})

	if left := account.Left(t); len(left) > 0 {
		t.Errorf("left in the cloud: %q", left)
	}
}

// The same is true for OpenStack.
func TestOpenStackOfLamp(t *testing.T) {
	t.Parallel()

	e2e.Docker.Require(t)
	containers, here := hosttest.NewCloud(t, packagesOf(t, "lamp")...)
	containers.Joining = true
	service := openstacktest.Start(t)
	service.Hypervisor = containers
	service.Permit("default", openstacktest.Rule{Protocol: "tcp", Prefix: here + "/32"})

	lampIn(t, here, map[string]string{
		"handler":                  openstack.Name,
		"openstack.keystone-url":   service.URL,
		"openstack.tenant-name":    openstacktest.Project,
		"openstack.user":           openstacktest.User,
		"openstack.password":       openstacktest.Password,
		"openstack.image-name":     openstacktest.Image,
		"openstack.flavor-name":    openstacktest.Flavor,
		"openstack.security-group": "default",
		"openstack.key-pair":       openstacktest.KeyPair,
	})

	if left := service.Left(); len(left) > 0 {
		t.Errorf("left in the cloud: %q", left)
	}
}

// lampIn runs the lamp in a cloud until its page is served, then removes it. here is the address by which machines
// reach this host.
func lampIn(t *testing.T, here string, properties map[string]string) {
	properties[target.ManagerAddress] = managerAddress(t, here)
	s := startLab(t, "lamp", func(o *deployment.Options) {
		hosttest.ShrinkLamp(t, o.Source)
		o.Machines = cloud.Kind
		o.Environment = "cloud"
		o.Target = properties
	})

	s.asForetold(t, "lamp")
	s.checked(t, "/front")
	if list, err := s.Handle.Drifts(t.Context()); err != nil || len(list) > 0 {
		t.Errorf("others changed %+v, %v", list, err)
	}

	folder := s.Handle
	s.gone(t)
	if left, err := deployment.Orphans(t.Context(), folder); err != nil || len(left) > 0 {
		t.Errorf("left in the cloud: %+v, %v", left, err)
	}
}

// managerAddress returns an address with a free port. The port is in the user data of machines, so it is chosen before
// the manager listens.
func managerAddress(t *testing.T, host string) string {
	t.Helper()

	free, err := freeport.Listen("")
	if err != nil {
		t.Fatal(err)
	}
	defer free.Close()

	return net.JoinHostPort(host, strconv.Itoa(free.Addr().(*net.TCPAddr).Port))
}

// emptyCloud is the handler of a cloud in memory, in which no test creates machines.
const emptyCloud = "iaas-azure"

// A container of this host joins its manager like a machine of a cloud, and has the image of its component.
func TestContainerBesideCloud(t *testing.T) {
	t.Parallel()

	e2e.Docker.Require(t)

	s := startLab(t, "hello", func(o *deployment.Options) {
		o.Machines = cloud.Kind
		o.Environment = "mixed"
		o.Target = map[string]string{
			"handler": emptyCloud, "fake.image": "any", "/vm handler": "docker",
			target.ManagerAddress: managerAddress(t, ownAddress(t)),
		}
	})

	var said strings.Builder
	if exit, err := deployment.Shell(t.Context(), s.Handle, "/vm",
		platform.Terminal{In: strings.NewReader(""), Out: &said, Err: io.Discard}, "hostname"); exit != 0 ||
		err != nil || !strings.HasPrefix(said.String(), "hello-vm-") {
		t.Errorf("the shell says %q: %d, %v", said.String(), exit, err)
	}

	s.gone(t)
}

// ownAddress returns an address of this host that its containers reach.
func ownAddress(t *testing.T) string {
	t.Helper()

	list, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}

	for _, a := range list {
		if n, ok := a.(*net.IPNet); ok && n.IP.To4() != nil && !n.IP.IsLoopback() {
			return n.IP.String()
		}
	}

	t.Fatal("this host has no IPv4 address, not even that of the bridge of its engine")
	return ""
}
