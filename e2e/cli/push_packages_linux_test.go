//go:build e2e

package cli

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

// emptyRepository gives a host one repository, on its own disk.
const emptyRepository = `rm -rf /etc/apt/sources.list.d/*; mkdir /repository; touch /repository/Packages
echo 'deb [trusted=yes] file:/repository ./' >/etc/apt/sources.list`

// publishTool puts the package tool into the only repository of a host.
const publishTool = `cd /repository; mkdir -p tool/DEBIAN tool/usr/bin; ln -s /bin/true tool/usr/bin/tool
printf 'Package: tool\nVersion: 1\nArchitecture: all\nMaintainer: -\nDescription: -\n' >tool/DEBIAN/control
dpkg-deb --build tool
{ cat tool/DEBIAN/control; echo Filename: ./tool.deb; echo Size: $(wc -c <tool.deb)
echo SHA256: $(sha256sum <tool.deb | cut -c 1-64); } >Packages`

// A host gets the packages and the folders of its machine before the first recipe. What fails is tried again.
func TestPushInstallsThePackagesOfAMachine(t *testing.T) {
	parallel(t, busy)

	p := &staging{dir: filepath.Join(t.TempDir(), "shop"), Hosts: hosttest.Start(t, 1)}
	p.user = newUser(t) // after the hosts, because its cleanup needs them
	onHost := func(script string) {
		t.Helper()
		ssh := exec.CommandContext(t.Context(), "ssh",
			append(p.SSHOptions(), "root@"+p.Addresses[0], "set -e;"+script)...)
		if said, err := ssh.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, said)
		}
	}

	onHost(emptyRepository)
	writeShop(t, p.dir)
	p.serveOn(t, 1)

	const vm = "id = vm\nname = vm\nhandler = docker\ndocker.packages = sed, tool\ndocker.volumes = data:/srv/db\n"
	for name, text := range map[string]string{
		".roboconf/environments/staging.properties": "target = three\n",
		"graph/VM/target.properties":                vm,
		"graph/Db/scripts/deploy.sh":                "#!/bin/sh\ntool && touch /srv/db/rows\n",
		"instances/model.instances":                 "instance of VM {\n\tname: db;\n\tinstance of Db {\n\t\tname: data;\n\t}\n}\n",
	} {
		clitest.Write(t, filepath.Join(p.dir, name), text)
	}

	push := []string{"push", "--yes", "--to", "staging", p.dir}
	p.roboconf(t, "/srv/db of /db is a folder of its host", "plan", "--to", "staging", p.dir)
	p.finds(t, "Unable to locate package tool", push...)
	p.roboconf(t, "installing tool", "logs", "--site", p.dir, "--at", "staging")
	onHost(publishTool)
	p.roboconf(t, "2 of 2 started", push...)
	for _, port := range []string{"80", "8081"} { // the address follows the model
		clitest.Write(t, filepath.Join(p.dir, "graph", "VM", "target.properties"), vm+"docker.ports = 8000:"+port+"\n")
		clitest.Write(t, filepath.Join(p.dir, "graph", "Db", "port"), port)
		p.roboconf(t, strings.TrimSuffix("http://"+p.Addresses[0]+":"+port, ":80")+"/", push...)
	}

	p.roboconf(t, "Stopped and removed", "destroy", "--at", "staging", p.dir)
	onHost("test -f /srv/db/rows")
}
