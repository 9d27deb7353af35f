//go:build e2e && soak

package cli

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/e2e/vspheretest"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// The three steps of docs/targets/vsphere.md lead to the page of the application. The clones of the vendor's simulator
// are containers that boot from their guestinfo, and cannot connect to this host.
func TestPromotionToVSphere(t *testing.T) {
	parallel(t, busy)
	packages, err := hosttest.SamplePackages("lamp")
	if err != nil {
		t.Fatal(err)
	}
	machines, _ := hosttest.NewCloud(t, packages...)
	vcenter := vspheretest.Start(t, vspheretest.Options{Secure: true, Machines: machines})
	vcenter.Original().Config.Template = true
	authority, err := vcenter.Server.CertificateFile()
	if err != nil {
		t.Fatal(err)
	}
	dir := smallLamp(t)
	config := t.TempDir()
	u := newUser(t) // last, because its cleanup needs the others
	u.env = append(u.env, "XDG_CONFIG_HOME="+config)
	u.env = append(u.env, "SSL_CERT_FILE="+authority, "GOVC_URL="+vcenter.URL, "GOVC_USERNAME="+vspheretest.User,
		"GOVC_PASSWORD="+vspheretest.Password, "GOVC_INSECURE=", "GOVC_DATACENTER=", "GOVC_CLUSTER=", "GOVC_DATASTORE=")

	u.roboconfIn(t, dir, "roboconf deploy -e staging", "env", "add", "staging", "--on", "vsphere")
	written, err := os.ReadFile(filepath.Join(dir, ".roboconf", "targets", "staging.properties"))
	if err != nil || !strings.Contains(string(written), "vmware.password = ${secret:") {
		t.Fatalf("%v\n%s", err, written)
	}
	u.env = append(u.env, "GOVC_PASSWORD=")
	said := u.roboconfIn(t, dir, "10 of 10 started", "push", "--yes", "--to", "staging")
	if !strings.Contains(said, "no firewall is made in vSphere") || strings.Contains(said, "open to ") {
		t.Errorf("the plan is wrong about the firewall:\n%s", said)
	}
	if clones := vcenter.Clones(); len(clones) != 4 {
		t.Errorf("the clones are %q", clones)
	}
	words := strings.Fields(said)
	direct := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: wait.Limit}
	if page, err := body(direct.Get(words[len(words)-1])); err != nil || !strings.Contains(page, "<h1>Guest book") {
		t.Fatalf("the page at the last line of push: %v\n%s", err, page)
	}
	u.roboconfIn(t, dir, "Debian", "shell", "--at", "staging", "/back", "--", "cat", "/etc/os-release")

	u.roboconfIn(t, dir, "removed", "destroy", "--at", "staging")
	if left := vcenter.Clones(); left != nil {
		t.Errorf("these clones are left: %q", left)
	}
}
