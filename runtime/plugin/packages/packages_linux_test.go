package packages

import (
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/runtime/plugin"
)

// aptGet stands for apt-get. It needs an update, runs the hooks, and enables a unit. It is ended while it installs
// "cancelled".
const aptGet = `#!/bin/sh
case "$*" in *update) exec touch updated ;; esac
[ -e updated ] || exit 100
for a; do case $a in DPkg::Pre-Invoke*) sh -c "${a#*=}" ;; esac; done
touch "etc/systemd/system/multi-user.target.wants/$a.service" "etc/rc2.d/S01$a"
[ "$a" != cancelled ] || kill 0
for a; do case $a in DPkg::Post-Invoke*) sh -c "${a#*=}" ;; esac; done
usr/sbin/policy-rc.d
echo "policy $? for $a"
`

func TestInstall(t *testing.T) {
	root := t.TempDir()
	const units = "etc/systemd/system/multi-user.target.wants"
	const status = "Package: a\nStatus: install ok installed\nProvides: b (= 1), c\n\n" +
		"Package: d\nStatus: deinstall ok config-files\n"
	if err := os.CopyFS(root, fstest.MapFS{
		"usr/sbin/apt-get": {Data: []byte(aptGet), Mode: 0o755}, "var/lib/dpkg/status": {Data: []byte(status)},
		units + "/old.service": {}, "etc/rc2.d/S01old": {},
	}); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		system         System
		packages, want string
	}{
		{System{Root: root}, "a b c", ""},
		{System{Root: root, Shared: true}, "a d", "sudo apt-get install d"},
		{System{Root: root + "/usr"}, "a", "install them in a deploy script instead"},
		{System{Root: root}, "a d", "policy 101 for d"},
		{System{Root: root}, "cancelled", "exit code 143"},
	} {
		last := ""
		call := &plugin.Call{Dir: root, Environ: []string{"PATH=" + root + "/usr/sbin:/usr/bin:/bin"}}
		call.View.Policy.Packages = c.packages
		call.Output = func(l plugin.Line) { last = l.Text }

		r := c.system.Install(t.Context(), call)
		if got := last + r.Error; !strings.HasSuffix(got, c.want) || (c.want == "" && got != "") {
			t.Errorf("%+v gives %q", c, got)
		}
	}

	testInstallForMachine(t, root)
	links, _ := fs.Glob(os.DirFS(root+"/etc/rc2.d"), "*")
	if got := strings.Join(links, " "); got != "K01cancelled K01d S01old" {
		t.Errorf("init scripts: %s", got)
	}

	enabled, _ := os.ReadDir(root + "/" + units)
	programs, _ := os.ReadDir(root + "/usr/sbin")
	if len(enabled) != 1 || enabled[0].Name() != "old.service" || len(programs) != 1 {
		t.Errorf("left %v and %v", enabled, programs)
	}
}

func testInstallForMachine(t *testing.T, root string) {
	for _, c := range []struct {
		system         System
		packages, want string
	}{
		{System{Root: root}, "a b", ""},
		{System{Root: root}, "a d", "policy 101 for d"},
		{System{Root: root, Shared: true}, "d", "warning: the agent may not install packages; run there: " +
			"sudo apt-get install d"},
		{System{Root: root + "/usr"}, "a", "warning: this system has no apt; it must have the programs of: a"},
		{System{Root: root}, "cancelled", "install the packages of the machine, cancelled: apt-get: exit code 143"},
	} {
		got := ""
		call := &plugin.Call{Dir: root, Environ: []string{"PATH=" + root + "/usr/sbin:/usr/bin:/bin"}}
		call.Output = func(l plugin.Line) { got = l.Text }
		call.Warn = func(text string) { got = "warning: " + text }

		if err := c.system.InstallForMachine(t.Context(), call, strings.Fields(c.packages)); err != nil {
			got = err.Error()
		}

		if got != c.want {
			t.Errorf("%+v gives %q", c, got)
		}
	}
}
