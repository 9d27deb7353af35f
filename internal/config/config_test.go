package config_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform/price"
)

const (
	env    = ".roboconf/environments/cloud.properties"
	amazon = ".roboconf/targets/amazon.properties"
	hosts  = ".roboconf/targets/hosts.properties"
	azure  = ".roboconf/targets/azure.properties"
	stack  = ".roboconf/targets/stack.properties"
	vmware = ".roboconf/targets/vmware.properties"
	engine = ".roboconf/targets/engine.properties"
	vm     = "graph/VM/target.properties"
	prices = ".roboconf/prices/iaas-ec2.properties"
	prefs  = ".roboconf/preferences.properties"
	night  = "scheduler/night.properties"
	nodes  = "instances/main.instances"
)

// shop returns an application without findings in its properties files.
func shop() map[string]string {
	return map[string]string{
		"descriptor/application.properties": "name = shop\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"graph/main.graph": "VM {\n\tinstaller: target;\n\tchildren: Server;\n}\n" +
			"Server {\n\tinstaller: logger;\n\texports: port = 8000;\n}\n",
		nodes: "instance of VM {\n\tname: vm;\n\tinstance of Server {\n\t\tname: server;\n\t}\n}\n",

		"commands/halt.commands": "stop all /vm\n",

		night: "job-name = night\ncommand-file-name = halt\ncron = 0 0 20 ? * MON-FRI\n",
		env:   "target = amazon\nmanager.address = manager.example.org:28568\n",
		amazon: "handler = iaas-ec2\nec2.endpoint = ec2.eu-west-1.amazonaws.com\n" +
			"ec2.ami = ami-1\nec2.instance.type = t3.small\nec2.profile = default\n",
		prices: "date = 2026-12-01\ncurrency = EUR\n",
		prefs:  "",
	}
}

// otherTargets are valid targets that can take the place of amazon.
var otherTargets = map[string]string{
	hosts:  "handler = embedded\nembedded.ip = one[ssd], two\n",
	engine: "handler = docker\n",
	azure: "handler = iaas-azure\nazure.subscription.id = s\nazure.location = westeurope\nazure.vm.size = B1s\n" +
		"azure.vm.template = a:b:c:d\nazure.tenant.id = t\nazure.client.id = c\nazure.client.secret = ${secret:azure}\n",
	stack: "handler = iaas-openstack\nopenstack.keystone-url = https://cloud.example.org/v3\n" +
		"openstack.credential-id = c\nopenstack.credential-secret = ${secret:stack}\nopenstack.image-name = debian\n" +
		"openstack.flavor-name = small\nopenstack.security-group = default\nopenstack.key-pair = key\n",
	vmware: "handler = iaas-vmware\nvmware.url = https://vcenter.example.org\nvmware.user = u\nvmware.password = p\n" +
		"vmware.datacenter = d\nvmware.cluster = c\nvmware.template = debian\n",
}

// with returns the shop with a line at the end of a file. A line with the same key is removed.
func with(file, line string) map[string]string {
	files := shop()
	if text, other := otherTargets[file]; other {
		files[file] = text
		files[env] = strings.Replace(files[env], "amazon", strings.TrimSuffix(filepath.Base(file), config.Ext), 1)
	}

	key, _, _ := strings.Cut(line, "=")
	lines := slices.Collect(strings.Lines(files[file]))
	lines = slices.DeleteFunc(lines, func(l string) bool { return strings.HasPrefix(l, key+"=") })
	files[file] = strings.Join(lines, "") + line + "\n"

	return files
}

func inMemory(files map[string]string) fs.FS {
	fsys := fstest.MapFS{}
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return fsys
}

func onDisk(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, inMemory(files)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// findings returns those in properties files and in .roboconf.
func findings(files map[string]string) []diag.Problem {
	_, found := check.Dir(inMemory(files), load.Options{})
	return slices.DeleteFunc(found, func(p diag.Problem) bool {
		return !strings.HasSuffix(p.Place.File, config.Ext) && !strings.HasPrefix(p.Place.File, config.Folder)
	})
}

// notes returns the reason of a finding, and the explanations beside it.
func notes(p diag.Problem) string {
	text := p.Reason.String()
	for _, r := range p.Related {
		text += r.Message.String() + "\n"
	}
	return text
}

// plan reads everything that a plan for the environment reads.
func plan(dir string) error {
	_, appErr := template.Read(dir)
	_, envErr := environment.Read(dir, "cloud")
	_, priceErr := price.Read(os.DirFS(dir), "iaas-ec2")
	return errors.Join(appErr, envErr, priceErr)
}

var mistakes = []struct {
	file, line string
	code       diag.Code
	note       string
}{
	{env, "budget = 200 EUR", diag.XPropertyValue, "without a unit"},
	{env, "budget = 1,000", diag.XPropertyValue, "with a point"},
	{env, "budget = NaN", diag.XPropertyValue, "a number"},
	{env, "budget = -1", diag.XPropertyValue, "negative"},
	{env, "budget = 200 #1", diag.XPropertyComment, ""},
	{env, "Budget = 200", diag.XEnvironmentName, "did you mean budget?"},
	{env, "expires = 8", diag.XPropertyValue, "needs a unit"},
	{env, "expires = 30s", diag.XPropertyValue, "shortest"},
	{env, "expires = 3M", diag.XPropertyValue, "minutes or months"},
	{env, "expired = delete", diag.XPropertyValue, "keep, remove"},
	{env, "protected = yes", diag.XPropertyValue, "true or false"},
	{env, "manager = ops@example.org", diag.XPropertyValue, "ssh://USER@HOST"},
	{env, "manager.address = http://manager.example.org:28568", diag.XPropertyValue, "without a protocol"},
	{env, "manager.address = manager.example.org", diag.XPropertyValue, "HOST:PORT"},
	{env, "manager.address = manager.example.org:396120", diag.XPropertyValue, "65535"},
	{env, `manager.address = "manager.example.org:28568"`, diag.XPropertyQuotes, ""},
	{env, `export./vm/server.Server.port = "8101" # staging`, diag.XPropertyComment, ""},
	{env, "export./vm/server.Server.port = “8101”", diag.XPropertyQuotes, ""},
	{env, "target = amazon.properties", diag.XEnvironmentName, "did you mean amazon?"},
	{env, "target = 'amazon'", diag.XPropertyQuotes, ""},
	{amazon, "handler = ec2", diag.XEnvironmentName, "did you mean iaas-ec2?"},
	{amazon, "handler = in-memory", diag.XEnvironmentName, "write one of local, docker"},
	{amazon, "expires = soon", diag.XPropertyValue, "a duration"},
	{amazon, "address = outside", diag.XPropertyValue, "private, public"},
	{amazon, "wait.creating = ten minutes", diag.XPropertyValue, "a duration"},
	{amazon, "ec2.security.group.id = sg-1; sg-2", diag.XPropertyValue, "commas"},
	{amazon, "ec2.security.group.id = sg-1 sg-2", diag.XPropertyValue, "commas"},
	{amazon, `ec2.security.group.id = "sg-1", "sg-2"`, diag.XPropertyValue, "quotes"},
	{amazon, "ec2.ami = ami-1 # Debian", diag.XPropertyComment, ""},
	{amazon, "ec2.subnets = subnet-1", diag.XPropertyKey, "did you mean ec2.subnet?"},
	{amazon, "ec2.ebs-size.data = 500", diag.XUnknownVolume, ""},
	{amazon, "ec2.use-block-storage = Data\nec2.ebs-size.data = 500", diag.XUnknownVolume, "ec2.ebs-size.Data?"},
	{amazon, "ec2.use-block-storage = data\nec2.ebs-size.data = 20 GB", diag.XPropertyValue, "without a unit"},
	{
		amazon,
		"ec2.use-block-storage = data\nec2.ebs-sise.data = 20",
		diag.XPropertyKey,
		"did you mean ec2.ebs-size.data?",
	},
	{amazon, "ec2.use-block-storage = data\nec2.ebs-size = 20", diag.XPropertyKey, "ec2.ebs-size.<volume>"},
	{amazon, "ec2.use-block-storage = data\nec2.ebs-type.data = gp4", diag.XPropertyValue, "gp3"},
	{amazon, `userdata.extra = C:\users\extra.yaml`, diag.XPropertyEscape, ""},
	{amazon, "ec2.use-block-storage = my.data", diag.XPropertyValue, "at most 32 letters"},
	{
		amazon, "ec2.ebs-snapshot-id.b = b\nec2.use-block-storage = a, b",
		diag.XPropertyValue, "which the volume a has",
	},
	{amazon, "ec2.ebs-mount-point.b = /dev/sdg\nec2.use-block-storage = a, b", diag.XPropertyValue, "must differ"},
	{amazon, "userdata.format = multipart", diag.XPropertyValue, "needs a file"},
	{amazon, "agent.install = download\nuserdata.format = Properties", diag.XPropertyValue, "runs nothing"},
	{hosts, "embedded.ip = one two", diag.XPropertyValue, "no host"},
	{hosts, "embedded.ip = ssh://one", diag.XPropertyValue, "no number"},
	{hosts, "embedded.ip = one:70000", diag.XPropertyValue, "65535"},
	{hosts, "embedded.ip = one, one:22", diag.XPropertyValue, "twice"},
	{hosts, "embedded.ip = one[ssd", diag.XPropertyValue, "without ]"},
	{hosts, "embedded.ip = [::1]22", diag.XPropertyValue, "no host"},
	{hosts, "embedded.ip = @one", diag.XPropertyValue, "empty account"},
	{hosts, "embedded.install = false", diag.XPropertyValue, "must be true"},
	{hosts, "hostkey.one = ssh-ed25519 AAAA", diag.XPropertyValue, "fingerprint"},
	{azure, "azure.vm.template = debian", diag.XPropertyValue, "publisher:offer:sku:version"},
	{azure, "azure.admin.user = Admin", diag.XPropertyValue, "reserves"},
	{azure, "azure.public.ip = false", diag.XPropertyValue, "azure.network"},
	{azure, "azure.key.store.file = keys.jks", diag.XPropertyValue, "classic API"},
	{azure, "azure.use-block-storage = a, a", diag.XPropertyValue, "two volumes"},
	{azure, "azure.use-block-storage = a\nazure.volume-size.a = 40000", diag.XPropertyValue, "32767"},
	{stack, "openstack.keystone-url = cloud.example.org:5000", diag.XPropertyValue, "an address such as"},
	{stack, "openstack.floating-ip-allocate = true", diag.XPropertyValue, "openstack.floating-ip-pool"},
	{
		stack, "openstack.volume-name.b = b\nopenstack.use-block-storage = a, b",
		diag.XPropertyValue, "device of two",
	},
	{
		stack, "openstack.volume-mount-point.b = /dev/vdc\nopenstack.use-block-storage = a, b",
		diag.XPropertyValue, "name of two",
	},
	{vmware, "vmware.url = vcenter.example.org", diag.XPropertyValue, "an address such as"},
	{vmware, "vmware.memory = 1023", diag.XPropertyValue, "multiple of 4"},
	{prices, "machine.t3.small = 0,0228", diag.XPropertyValue, "with a point"},
	{prices, "machine.t3.small = NaN", diag.XPropertyValue, "a number"},
	{prices, "machine.t3.small =", diag.XPropertyValue, "a number"},
	{prices, "machines.t3.small = 0.0228", diag.XPropertyKey, "did you mean machine.t3.small?"},
	{prices, "eu-west-1.Volume.gp3 = 0.1", diag.XPropertyKey, "did you mean eu-west-1.volume.gp3?"},
	{prices, "t3.small = 0.0228", diag.XPropertyKey, "machine.t3.small"},
	{prices, "date = 1.12.2026", diag.XPropertyValue, "2026-12-31"},
	{prefs, "autonomic.max.vm.number = 1", diag.XPropertyKey, "did you mean autonomic.maximum.vm.number?"},
	{prefs, "autonomic.maximum.vm.number = 3 # cost", diag.XPropertyComment, ""},
	{prefs, "autonomic.maximum.vm.number = 2.5", diag.XPropertyValue, "whole number"},
	{prefs, "email.default.recipients = a@example.org; b@example.org", diag.XPropertyValue, "commas"},
	{prefs, "email.default.recipients = a@example.org, b", diag.XPropertyValue, "b is not an e-mail address"},
	{prefs, "mail.smtp.host = smtp.example.org:587", diag.XPropertyValue, "only the name"},
	{prefs, "mail.smtp.port = 0", diag.XPropertyValue, "from 1 to 65535"},
	{night, "enabled = no", diag.XPropertyValue, "true or false"},
	{night, "disabled = true", diag.XPropertyKey, "the nearest name is enabled"},
	{night, "cron = 0 0 20 ? * MON-FRI # evening", diag.XPropertyComment, ""},
	{night, "timezone = Europe/Paris", diag.XPropertyKey, "did you mean time-zone?"},
}

// Each mistake is one severe finding at its line, and the plan is refused with the same file and line.
func TestCheckAndPlanAgreeOnMistakes(t *testing.T) {
	for _, m := range mistakes {
		files := with(m.file, m.line)
		line := strings.Count(files[m.file], "\n")

		found := findings(files)
		if len(found) != 1 {
			t.Errorf("%s: got %v", m.line, found)
			continue
		}

		p := found[0]
		if p.Code != m.code || p.Level() != diag.Severe || p.Place.File != m.file || p.Range.Start.Line != line ||
			!strings.Contains(notes(p), m.note) {
			t.Errorf("%s: got %v, %s", m.line, p, notes(p))
		}

		if err := plan(onDisk(t, files)); err == nil ||
			!strings.Contains(err.Error(), fmt.Sprintf("%s:%d:", m.file, line)) {
			t.Errorf("%s: the plan gets %v", m.line, err)
		}

		if blocked := check.Blocked(found); blocked != (m.file == prefs || m.file == night) {
			t.Errorf("%s: blocks every run: %v", m.line, blocked)
		}
	}
}

func TestValuesThatAreUnderstood(t *testing.T) {
	for _, c := range []struct{ file, line, want string }{
		{env, "expires = 8 h", "8 h"},
		{env, "expires = 8H", "8H"},
		{env, "expires = 90M", "90M"},
		{env, "expires = 1d12h", "1d12h"},
		{env, "expires = 2w", "2w"},
		{env, "expired = Remove", "remove"},
		{env, "budget =\u00a099.5\u00a0", "99.5"},
		{env, "manager.address = [2001:db8::1]:28568", "[2001:db8::1]:28568"},
		{amazon, "address = Public", "public"},
		{amazon, "wait.creating = 10 min", "10 min"},
		{amazon, "wait.creating = 1.5", "1.5"},
		{amazon, "wait.creating = ${env:WAIT}", "${env:WAIT}"},
		{amazon, "ec2.spot = True", "true"},
		{amazon, `ec2.secret.key = ${exec:pass "ec2" # all}`, `${exec:pass "ec2" # all}`},
		{amazon, "ec2.endpoint = ${env:EC2}", "${env:EC2}"},
		{amazon, "ec2.endpoint = ec2.amazonaws.com", "ec2.amazonaws.com"},
		{amazon, "ec2.use-block-storage = ${env:A}, ${env:B}", "${env:A}, ${env:B}"},
		{hosts, "embedded.ip = ${env:HOSTS}", "${env:HOSTS}"},
		{hosts, "embedded.ip = me@one:2222[ssd, large], fe80::1", "me@one:2222[ssd, large], fe80::1"},
		{hosts, "hostkey.one = ${file:/etc/fingerprint}", "${file:/etc/fingerprint}"},
		{azure, "azure.vm.template = ${env:IMAGE}", "${env:IMAGE}"},
		{stack, "openstack.keystone-url = ${env:OS_AUTH_URL}", "${env:OS_AUTH_URL}"},
		{vmware, "vmware.url = ${env:URL}", "${env:URL}"},
		{amazon, `ec2.ssh.key = \"key \# 2"`, `"key # 2"`},
	} {
		files := with(c.file, c.line)
		dir := onDisk(t, files)
		key, _, _ := strings.Cut(c.line, " ")
		for range 2 { // a manager on another host gets the same
			e, err := environment.Read(dir, "cloud")
			if found := findings(files); err != nil || len(found) > 0 || e.Target[key] != c.want {
				t.Errorf("%s: got %q, %v, %v", c.line, e.Target[key], err, found)
			}

			if err := e.WriteForRemoteManager(dir, func(string, map[string]string) error { return nil }); err != nil {
				t.Error(err)
			}
		}
	}
}

// These files keep their meaning.
func TestWarnings(t *testing.T) {
	for _, c := range []struct {
		file, line string
		code       diag.Code
	}{
		{env, "budget = 100\nbudget = 200", diag.XPropertyRepeated},
		{env, "export./vm/server.Server.port = 1px solid #ccc", diag.XPropertyComment},
		{env, "target./later = amazon", diag.XEnvironmentName},
		{env, "manager.address =", diag.XPropertyMissing},
		{amazon, "ec2.ami =", diag.XPropertyMissing},
		{amazon, "ec2.endpoint = cloud.example.org", diag.XPropertyMissing},
		{amazon, "ec2.profile =\nec2.access.key = a", diag.XPropertyMissing},
		{amazon, "userdata.extra = extra.yaml", diag.XPropertyValue},
		{amazon, "userdata.extra = ../extra.yaml", diag.XPropertyValue},
		{amazon, "userdata.extra = ./graph/main.graph", diag.XPropertyValue},
		{azure, "azure.client.id =", diag.XPropertyMissing},
		{stack, "openstack.credential-secret =", diag.XPropertyMissing},
		{hosts, "embedded.labels = sdd", diag.XPropertyValue},
		{engine, "docker.endpoint = /var/run/docker.sock", diag.XPropertyValue},
		{amazon, "owner = team", diag.XSetting},
		{amazon, `description = "big" # for tests`, diag.XPropertyComment},
		{night, "cron = 0 0 20 * * ?\ncron = 0 0 21 * * ?", diag.XPropertyRepeated},
		{prefs, "user.language = EN", diag.XSetting},
		{prefs, "mail.password = open # sesame", diag.XPropertyComment},
		{"descriptor/application.properties", `tags = web # first`, diag.XPropertyComment},
		{"graph/VM/target.properties", "id = a\nname = a\nhandler = docker\nwait.finish = soon", diag.XPropertyValue},
		{"graph/VM/target.properties", "id = a\nname = a\nhandler = docker\ndocker.imag = debian", diag.XPropertyKey},
	} {
		files := with(c.file, c.line)
		found := findings(files)
		if len(found) != 1 || found[0].Code != c.code || found[0].Level() != diag.Warning ||
			strings.Contains(found[0].String(), "sesame") {
			t.Errorf("%s: got %v", c.line, found)
		}

		if err := plan(onDisk(t, files)); err != nil {
			t.Errorf("%s: %v", c.line, err)
		}
	}
}

// Only containers need these values, so they are warnings: in the target of a component and in the data of an instance.
func TestValuesOfContainers(t *testing.T) {
	for line, note := range map[string]string{
		"docker.packages = -y":                         "Debian packages",
		"docker.volumes = ./data:/data":                "NAME:FOLDER",
		"machine.packages = -y":                        "Debian packages",
		"machine.volumes = ./data:/data":               "NAME:FOLDER",
		"machine.volumes = data:/data":                 "",
		"machine.volume-size.data = 0":                 "at least 1",
		"docker.option.run.colour = blue":              "not an option",
		"docker.option.run.mounts = /data":             "cannot be set",
		"docker.option.run.memory = 1.5g":              "an integer",
		"docker.option.run.privileged = yes":           "true or false",
		"docker.option.run.restart-policy = sometimes": "unless-stopped",
		"docker.option.run.memory = 512m":              "",
		"docker.option.run.memory = ${env:MEMORY}":     "",
		"docker.volumes = {{name}}:/data":              "",
	} {
		key, value, _ := strings.Cut(line, " = ")
		files := with(vm, "id = a\nhandler = docker\n"+line+"\nname = a")

		files[nodes] = strings.Replace(files[nodes], "name: vm;",
			fmt.Sprintf("name: vm;\n\tdata.%s: %s;", key, value), 1)

		_, found := check.Dir(inMemory(files), load.Options{})
		found = slices.DeleteFunc(found, func(p diag.Problem) bool { return p.Code != diag.XPropertyValue })

		reject := func(p diag.Problem) bool {
			return p.Level() != diag.Warning || p.Range.Start.Line != 3 || !strings.Contains(notes(p), note)
		}
		if len(found) != min(len(note), 2) || slices.ContainsFunc(found, reject) {
			t.Errorf("%s: got %v", line, found)
		}
	}
}

// A target whose mistake the data of an instance correct is not refused.
func TestAnInstanceCanReplaceAWrongValue(t *testing.T) {
	files := with(vmware, "vmware.memory = 1023")
	files[nodes] = strings.Replace(files[nodes], "name: vm;", "name: vm;\n\tdata.vmware.memory: 1024;", 1)

	found := findings(files)
	err := plan(onDisk(t, files))
	if len(found) != 1 || diag.Has(found, diag.Severe) || err != nil {
		t.Errorf("got %v, %v", found, err)
	}
}

func TestAnInstanceCanNameAVolume(t *testing.T) {
	files := with(amazon, "ec2.ebs-size.logs = 5")
	files[nodes] = strings.Replace(files[nodes], "name: vm;", "name: vm;\n\tdata.ec2.use-block-storage: logs;", 1)

	found := findings(files)
	err := plan(onDisk(t, files))
	if len(found) > 0 || err != nil {
		t.Errorf("got %v, %v", found, err)
	}
}

func TestTheModelCanNameAVolume(t *testing.T) {
	files := with(amazon, "ec2.ebs-type.logs = gp2\nec2.ebs-type.data = gp2\nmachine.volume-size.data = 50")

	files[vm] = "id = a\nname = a\nhandler = docker\ndocker.volumes = data:/srv\n"
	files[nodes] = strings.Replace(files[nodes], "name: vm;", "name: vm;\n\tdata.machine.volumes: logs:/var/log/a;", 1)

	found := findings(files)
	err := plan(onDisk(t, files))
	if len(found) > 0 || err != nil {
		t.Errorf("got %v, %v", found, err)
	}
}

func TestBothNamesOfAKey(t *testing.T) {
	files := with(vm, "id = a\nhandler = docker\nmachine.ports = 0:80\ndocker.ports = 0:81\nname = a")
	files[nodes] = strings.Replace(files[nodes], "name: vm;",
		"name: vm;\n\tdata.machine.packages: sed;\n\tdata.docker.packages: curl;\n\tdata.docker.ports: 0:82;", 1)

	_, found := check.Dir(inMemory(files), load.Options{})
	found = slices.DeleteFunc(found, func(p diag.Problem) bool { return p.Code != diag.XPropertyValue })
	for _, p := range found {
		if p.Level() != diag.Warning || p.Range.Start.Line != 3 || !strings.Contains(notes(p), "another name of") {
			t.Errorf("got %v", p)
		}
	}

	if len(found) != 2 {
		t.Errorf("got %v, want one finding in each file", found)
	}
}

func TestDataOfInstancesHaveTheSameTypes(t *testing.T) {
	files := shop()
	files[nodes] = strings.Replace(files[nodes], "name: vm;", "name: vm;\n\tdata.ec2.ebs-size.logs: 20 GB;", 1)

	_, found := check.Dir(inMemory(files), load.Options{})
	atLine := func(p diag.Problem) bool { return p.Code == diag.XPropertyValue && p.Range.Start.Line == 3 }
	if !slices.ContainsFunc(found, atLine) {
		t.Errorf("got %v", found)
	}
}

func TestTargetsThatDoNotFit(t *testing.T) {
	for _, c := range []struct{ environment, target, note string }{
		{"target = other\n", "handler = docker\ndocker.image = debian\n", "target.properties of a component"},
		{"target = amazon\ntarget./vm = other\nmanager.address = m:1\n", "handler = local\n", "several targets"},
		{"target = other\nmanager = ssh://ops@example.org\n", "handler = local\n", "processes of the host"},
	} {
		files := shop()

		files[env] = c.environment
		files[".roboconf/targets/other.properties"] = c.target

		found := findings(files)
		err := plan(onDisk(t, files))
		if len(found) != 1 || !strings.Contains(notes(found[0]), c.note) ||
			err == nil || !strings.Contains(err.Error(), c.note) {
			t.Errorf("%q: got %v, %v", c.environment, found, err)
		}
	}
}

func TestFilesThatNothingReads(t *testing.T) {
	for _, c := range []struct{ from, to, note string }{
		{prefs, ".roboconf/preference.properties", "preferences.properties"},
		{prefs, ".roboconf/preferences.properties.txt", "preferences.properties"},
		{env, ".roboconf/environment/cloud.properties", "environments/"},
		{env, ".roboconf/environments/cloud.props", "cloud.properties"},
		{prices, ".roboconf/Prices/iaas-ec2.properties", "prices/"},
		{prices, ".roboconf/prices/ec2.properties", "iaas-ec2.properties"},
		{prices, ".roboconf/prices/AWS.properties", "iaas-ec2.properties"},
	} {
		files := shop()
		files[c.to] = files[c.from]

		files[".roboconf/README.md"] = ""
		files[".roboconf/.gitignore"] = ""
		delete(files, c.from)

		found := findings(files)
		if len(found) != 1 || found[0].Code != diag.XUnknownConfigFile || !strings.Contains(notes(found[0]), c.note) {
			t.Errorf("%s: got %v", c.to, found)
			continue
		}

		if strings.Contains(notes(found[0]), "did you mean") {
			t.Errorf("%s: editors would write the name into the file", c.to)
		}

		_, err := price.Read(inMemory(files), "iaas-ec2")
		misnamed := filepath.Dir(c.to) == config.Prices
		if (err != nil) != misnamed || diag.Has(found, diag.Severe) != misnamed {
			t.Errorf("%s: got %v, %v", c.to, found, err)
		}
	}
}

// Commands such as status and down find a deployment although its files have mistakes.
func TestOpenNeedsOnlyTheManager(t *testing.T) {
	for line, opens := range map[string]bool{
		"budget = much":      true,
		"manager = far":      false,
		"manger = ssh://far": false,
	} {
		dir := onDisk(t, with(env, line))
		e, err := environment.Open(dir, "cloud")
		if (err == nil) != opens {
			t.Errorf("%s: %v", line, err)
		}
		if opens && e.WriteForRemoteManager(dir, func(string, map[string]string) error { return nil }) == nil {
			t.Errorf("%s is handed to another manager", line)
		}
	}
}

func TestAnyAttemptProtects(t *testing.T) {
	for _, line := range []string{
		"protected = yes", "protect = true", "protected = true # live", "protected = true\nprotected = false",
	} {
		if !environment.IsProtected(onDisk(t, with(env, line)), "cloud") {
			t.Errorf("%q does not protect", line)
		}
	}
}

// Only the first wrong keys are compared with all variables.
func TestSuggestionsAreLimited(t *testing.T) {
	const keys = 3000
	files := shop()
	files[nodes] = strings.Replace(files[nodes], "name: vm;", fmt.Sprintf("name: vm;\n\tcount: %d;", keys), 1)

	var lines strings.Builder
	for n := range keys {
		fmt.Fprintf(&lines, "export./vm%04d/server.Server.prot = 1\n", n+1)
	}

	files[env] += lines.String()
	found := findings(files)
	suggested := slices.IndexFunc(found, func(p diag.Problem) bool { return len(p.Related) == 0 })
	more := slices.ContainsFunc(found[max(suggested, 0):], func(p diag.Problem) bool { return len(p.Related) > 0 })
	if len(found) != keys || suggested != 20 || more {
		t.Errorf("%d findings, the first %d with suggestions, later ones too: %v", len(found), suggested, more)
	}
}

// A stored template stays usable when a check of this tool gets stricter.
func TestStoredTemplatesStayUsable(t *testing.T) {
	root := t.TempDir()
	if err := os.CopyFS(filepath.Join(root, "shop - 1.0"), inMemory(with(night, "enabled = no"))); err != nil {
		t.Fatal(err)
	}

	store, err := template.Open(root)
	if err != nil {
		t.Fatal(err)
	}

	if all := store.All(); len(all) != 1 || all[0].Damaged != nil {
		t.Errorf("got %+v", all)
	}
}

// All findings are inside the text, and so are their fixes.
func FuzzRead(f *testing.F) {
	for _, m := range mistakes {
		f.Add(with(m.file, m.line)[m.file])
	}

	f.Fuzz(func(t *testing.T, text string) {
		fsys := inMemory(map[string]string{env: text, amazon: text, prices: text, prefs: text})

		e, _ := config.ReadEnvironment(fsys, "cloud")
		target, _ := config.ReadTarget(fsys, "amazon", func() []*model.Instance { return nil })
		table, _ := config.PricesOf(fsys, "iaas-ec2")
		preferences, _ := config.Preferences(fsys)
		for _, p := range slices.Concat(e.Problems, target.Problems, table.Problems, preferences.Problems) {
			_ = p.Place.Span.Of(e.File.Text())
			for _, fix := range p.Fixes {
				for _, edit := range fix.Edits {
					_ = edit.Place.Span.Of(e.File.Text())
				}
			}
		}
	})
}

// Without any target there is no other spelling, so the finding names the file that is missing.
func TestMissingTargetFile(t *testing.T) {
	files := shop()
	delete(files, amazon)
	if found := findings(files); len(found) != 1 || !strings.Contains(notes(found[0]), amazon+" does not exist") {
		t.Errorf("got %v", found)
	}
}
