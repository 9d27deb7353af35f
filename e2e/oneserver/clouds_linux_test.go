//go:build e2e && soak

package oneserver_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/e2e/vspheretest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure"
	"github.com/roboconf/workbench/runtime/target/azure/azuretest"
	"github.com/roboconf/workbench/runtime/target/openstack"
	"github.com/roboconf/workbench/runtime/target/openstack/openstacktest"
	"github.com/roboconf/workbench/runtime/target/vsphere"
)

// checkData writes data, and wants them and the host name on the server that next returns.
func (u *user) checkData(host environment.Host, next func() environment.Host) {
	const files = "/var/lib/docker/row /home/roboconf/.local/row /home/roboconf/.config/row"
	want, err := u.run(u.t.Context(), host, "date | tee "+files+" >/dev/null; uname -n; cat "+files)
	must(u.t, err)
	if got, err := u.run(u.t.Context(), next(), "uname -n; cat "+files); err != nil || got != want {
		u.t.Errorf("the data are %q, want %q: %v", got, want, err)
	}
}

func (u *user) replace() environment.Host {
	u.remove(false)
	return u.create("of the server: the one of")
}

func TestDataOutliveTheServerOnEC2(t *testing.T) {
	u, account := onEC2(t)
	host := u.create()
	u.checkData(host, func() environment.Host {
		account.ChangeInstanceState(t, account.View(t).Instances[0].InstanceID, "stopped", "")

		wait.True(t, "a stopped server", func() bool {
			_, err := u.Find(t.Context())
			return errors.Is(err, remote.ErrMachineOff)
		})

		host = u.create("start the server")
		return host
	})

	u.checkData(host, func() environment.Host {
		_, err := u.run(t.Context(), host, "echo 1 >/var/lib/roboconf-end") // its time is over
		must(t, err)
		wait.True(t, "the end of the server", func() bool { return len(account.View(t).Instances) == 0 })
		return u.create("of the server: the one of")
	})

	u.remove(false)
	u.remove(true)
}

// dialProxy connects only to the proxy of the fake, because net/http reads HTTPS_PROXY once for all tests.
func dialProxy(ctx context.Context, network, address string) (net.Conn, error) {
	proxy := strings.TrimPrefix(os.Getenv("HTTPS_PROXY"), "http://")
	conn, err := new(net.Dialer).DialContext(ctx, network, proxy)
	if err != nil || address == proxy {
		return conn, err
	}

	fmt.Fprintf(conn, "CONNECT %s HTTP/1.1\r\nHost: %[1]s\r\n\r\n", address)
	_, err = http.ReadResponse(bufio.NewReader(conn), &http.Request{Method: http.MethodConnect})
	return conn, err
}

func TestServerOnAzure(t *testing.T) {
	u := newUser(t)
	fake := azuretest.New()
	fake.Hypervisor = u.cloud
	u.add("azure", fake.Serve(t), func() target.Handler { return azure.New(dialProxy) })

	host := u.create("stay allocated")
	u.checkSecondClone(host)
	u.checkFirewall(host)
	u.checkData(host, u.replace)
	u.remove(true)
	if left := fake.IDs(""); left != nil {
		t.Errorf("left are %q", left)
	}
}

func startOpenStack(t *testing.T, machines hosttest.Cloud) (_ *openstacktest.Cloud, login []string) {
	fake := openstacktest.Start(t)
	file := filepath.Join(t.TempDir(), "clouds.yaml")
	fake.Hypervisor = machines
	must(t, os.WriteFile(file, []byte(fake.CloudsYAML("openstack")), 0o600))
	return fake, []string{"OS_CLIENT_CONFIG_FILE=" + file, "OS_CLOUD=openstack", "OS_REGION_NAME="}
}

func TestServerOnOpenStack(t *testing.T) {
	u := newUser(t)
	fake, login := startOpenStack(t, u.cloud)
	u.add("openstack", login, func() target.Handler { return openstack.New(nil) })

	host := u.create("a router")
	u.checkSecondClone(host)
	u.checkFirewall(host)
	u.checkData(host, u.replace)
	u.remove(true)
	if len(fake.Left()) > 0 {
		t.Errorf("left in the cloud: %q", fake.Left())
	}
}

func startVSphere(t *testing.T, machines hosttest.Cloud) (_ *vspheretest.VCenter, login []string) {
	fake := vspheretest.Start(t, vspheretest.Options{Secure: true, Machines: machines})
	fake.Original().Config.Template = true
	return fake, []string{
		"GOVC_URL=" + fake.URL, "GOVC_USERNAME=" + vspheretest.User, "GOVC_PASSWORD=" + vspheretest.Password,
		"GOVC_INSECURE=true", "GOVC_DATACENTER=", "GOVC_CLUSTER=", "GOVC_DATASTORE=",
	}
}

func TestServerOnVSphere(t *testing.T) {
	u := newUser(t)
	_, login := startVSphere(t, u.cloud)
	u.add("vsphere", login, func() target.Handler { return vsphere.New(nil) })
	u.checkSecondClone(u.create("has no volumes", "no firewall"))
	if err := u.Remove(t.Context(), false, u.progress); err == nil || u.cloud.Running(t) != 1 {
		t.Fatalf("the data are removed: %v", err)
	}

	u.remove(true)
}
