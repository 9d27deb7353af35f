//go:build e2e

package cli

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/elftest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// cloudMachine is an instance of the fake: an agent as a process, with the user data in a file, so that it asks no
// metadata service. The instance is pending until the file boot exists.
const cloudMachine = `cd "$MACHINES" && mkdir "$EC2_INSTANCE" && cat >"$EC2_INSTANCE/user-data" || exit 1
until [ -e boot ]; do sleep 0.1; done
echo 127.0.0.1
cd "$EC2_INSTANCE" && export ROBOCONF_AGENT_IP_ADDRESS_OF_THE_AGENT=127.0.0.1
exec "$MACHINES/roboconf" __agent --parameters="$PWD/user-data" --data="$PWD/data" >agent.log 2>&1`

// amazon is an application with an environment in the fake of EC2. Everything is on the loopback address.
type amazon struct {
	*user
	dir, service, machines string
}

func newAmazon(t *testing.T) *amazon {
	t.Helper()

	const noMetadata = "AWS_EC2_METADATA_DISABLED=true"
	a := &amazon{machines: t.TempDir(), dir: filepath.Join(t.TempDir(), "shop")}
	t.Cleanup(func() { testenv.KeepLogs(t, a.machines) })

	copyPrograms(t, a.machines, "roboconf")
	elftest.Write(t, filepath.Join(a.machines, "roboconf-agent"), runtime.GOARCH) // the machines have their agent
	fake := exec.Command(e2e.Program(t, "ec2fake"), "-machine", cloudMachine)
	fake.Env = append(os.Environ(), "MACHINES="+a.machines, "XDG_STATE_HOME="+t.TempDir(), noMetadata)

	in, wrongIn := fake.StdinPipe()
	out, wrongOut := fake.StdoutPipe()
	if err := errors.Join(wrongIn, wrongOut, fake.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = in.Close() // it ends its machines, then itself
		_ = fake.Wait()
	})

	line, wrongLine := bufio.NewReader(out).ReadString('\n')
	free, wrongPort := freeport.Listen("127.0.0.1")
	if err := errors.Join(wrongLine, wrongPort); err != nil {
		t.Fatal(err)
	}
	defer free.Close()

	a.service = strings.TrimSpace(line)
	a.user = newUser(t) // after the fake, because its cleanup needs that
	a.program = filepath.Join(a.machines, "roboconf")
	a.env = append(a.env, noMetadata, "AWS_EC2_METADATA_SERVICE_ENDPOINT="+a.service)
	writeShop(t, a.dir)
	clitest.Write(t, filepath.Join(a.dir, "instances", "model.instances"), shopWith(1))
	clitest.Write(t, filepath.Join(a.dir, ".roboconf", "environments", "cloud.properties"),
		fmt.Sprintf("target = amazon\nmanager.address = %s\n", free.Addr()))
	a.target(t, "ami-00000000000000001", "t3.small")

	return a
}

func (a *amazon) target(t *testing.T, image, size string) {
	t.Helper()
	clitest.Write(t, filepath.Join(a.dir, ".roboconf", "targets", "amazon.properties"),
		"handler = iaas-ec2\nec2.endpoint = "+a.service+"\nec2.region = eu-west-1\n"+
			"ec2.access.key = AKIASHOP\nec2.secret.key = secret-of-AKIASHOP\nuserdata.format = properties\nec2.ami = "+
			image+"\nec2.instance.type = "+size+"\n")
}

// instances returns the ids of those that are not terminated.
func (a *amazon) instances(t *testing.T) (ids []string) {
	t.Helper()

	answer, err := http.Get(a.service + "/accounts/AKIASHOP")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()

	var account struct{ Instances []struct{ InstanceID string } }
	if err := json.NewDecoder(answer.Body).Decode(&account); err != nil {
		t.Fatal(err)
	}

	for _, i := range account.Instances {
		ids = append(ids, i.InstanceID)
	}

	return ids
}

// pushKilled pushes, and kills the manager while a machine is pending.
func (a *amazon) pushKilled(t *testing.T) {
	t.Helper()

	push := a.start(t, "push", "--yes", "--to", "cloud", a.dir)
	push.Until(t, 0, "a pending machine", func() error {
		if len(a.instances(t)) == 0 {
			return errors.New("no machine is created")
		}
		return nil
	})

	a.killManagerOf(t, deployment.In(a.dir, "cloud"))
	clitest.Write(t, filepath.Join(a.machines, "boot"), "")

	said, err := push.result(t)
	if err != nil || !strings.Contains(said, "is being restarted") || !strings.Contains(said, "4 of 4 started") {
		t.Fatalf("%v\n%s", err, said)
	}
}

// A plan above the budget ends with 1, does not say how to apply it, and is not offered.
func TestAPlanAboveTheBudgetIsRefused(t *testing.T) {
	parallel(t, busy)

	a := newAmazon(t)
	own := filepath.Join(a.dir, ".roboconf")
	clitest.Write(t, filepath.Join(own, "prices", "iaas-ec2.properties"),
		"date = 2026-12-01\ncurrency = EUR\nmachine.t3.small = 0.0228\n")

	file := filepath.Join(own, "environments", "cloud.properties")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	clitest.Write(t, file, string(text)+"budget = 10\n")
	said, err := a.try(t, "plan", "--to", "cloud", a.dir)
	if exitCode(err) != exitProblems || !strings.Contains(said, "of a budget of 10.00") ||
		strings.Contains(said, "--apply") {
		t.Errorf("plan: %v\n%s", err, said)
	}

	said = a.typed(t, a.dir, a.program+" push --to cloud; test $? = 2", "y")
	if strings.Contains(said, "Deploy?") || len(a.instances(t)) > 0 {
		t.Errorf("push offers the plan:\n%s", said)
	}
}

// The commands for an environment work with a cloud. A manager that is killed neither loses a machine nor creates one
// twice.
func TestCommandsInACloud(t *testing.T) {
	parallel(t, busy)
	a := newAmazon(t)
	a.target(t, "ami-0000000000000dead", "t3.small")
	a.finds(t, "ami-0000000000000dead", "doctor", "--at", "cloud", a.dir)
	a.target(t, "ami-00000000000000001", "t3.small")
	if said := a.roboconf(t, "everything answers", "doctor", "--at", "cloud",
		a.dir); !strings.Contains(said, "vCPUs: 0 of ") {
		t.Errorf("it does not show the quota:\n%s", said)
	}

	a.roboconf(t, "create machine /db (VM)  with data  price unknown\n", "plan", "--to", "cloud", a.dir)
	clitest.Write(t, filepath.Join(a.dir, ".roboconf", "prices", "iaas-ec2.properties"),
		"date = 2026-12-01\ncurrency = EUR\nmachine.t3.small = 0.02\nvolume = 0\naddress = 0\n")
	a.roboconf(t, "create machine /db (VM)  with data  14.60 EUR a month\n", "plan", "--to", "cloud", a.dir)
	a.roboconf(t, `"reason":"new: VM","price":{"month":14.6,`, "plan", "--format", "json", "--to", "cloud", a.dir)

	a.pushKilled(t)
	made, _ := filepath.Glob(filepath.Join(a.machines, "i-*"))
	ids := a.instances(t)
	if len(ids) != 2 || len(made) != 2 {
		t.Fatalf("two machines are needed; %q were created, %q exist", made, ids)
	}
	a.roboconf(t, `"billed":true`, "status", "--format", "json", "--at", "cloud", a.dir)
	a.roboconf(t, "No drift", "drift", "--at", "cloud", a.dir)
	a.roboconf(t, "no orphans found", "orphans", "--at", "cloud", a.dir)

	clitest.Write(t, filepath.Join(a.dir, "instances", "model.instances"),
		shopWith(1)+"instance of VM {\n\tname: more;\n}\n")
	said := a.roboconf(t, "costs 0.060 EUR an hour, 43.80 a month", "plan", "--to", "cloud", a.dir)
	if !regexp.MustCompile(`start /more .*  14.60 EUR a month\n`).MatchString(said) {
		t.Errorf("the step has no price:\n%s", said)
	}
	clitest.Write(t, filepath.Join(a.dir, "instances", "model.instances"), shopWith(1))

	a.target(t, "ami-00000000000000001", "t3.large")
	a.finds(t, "the targets of the environment changed", "diff", "--to", "cloud", a.dir)
	a.target(t, "ami-00000000000000001", "t3.small")

	f, st := a.managed(t, deployment.In(a.dir, "cloud"))
	events := follow(t, f, st.Revision)
	events.Expect("/")
	answer, err := http.PostForm(a.service+"/instances/"+ids[1]+"?state=terminated&code=Client.UserInitiatedShutdown",
		nil)
	if err != nil {
		t.Fatal(err)
	}
	_ = answer.Body.Close()
	events.For(t, 0, "the loss of the machine", func(e feedtest.Event) bool {
		return e.From != e.To && e.To == lifecycle.NotDeployed
	})
	a.finds(t, "machine is gone", "drift", "--at", "cloud", a.dir)

	a.roboconf(t, "Stopped and removed", "down", "--at", "cloud", a.dir)
	if left := a.instances(t); len(left) > 0 {
		t.Errorf("left in the cloud: %q", left)
	}
	a.roboconf(t, "no orphans found", "orphans", "--at", "cloud", a.dir)
}

// One application runs on a host, in a container and in a cloud, and its machines get the address of the database. It
// also runs without the cloud.
func TestHybrid(t *testing.T) {
	parallel(t, busy)
	hosts := newStaging(t, 0)
	a := newAmazon(t)
	a.program = hosts.program
	clitest.Write(t, filepath.Join(a.machines, "boot"), "")
	port, err := clitest.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	here := strings.Fields(hosts.Run(t, hosts.Addresses[0], "echo $SSH_CLIENT"))[0]
	const network = "network = company\n"
	in := func(name string) string { return filepath.Join(a.dir, ".roboconf", name+".properties") }
	clitest.Write(t, in("targets/paris"), hosts.targetText(3)+network)
	clitest.Write(t, in("targets/laptop"), "handler = docker\n"+network)
	clitest.Write(t, filepath.Join(a.dir, "instances", "model.instances"), shopWith(2))
	environment := "target = paris\ntarget./web1 = laptop\nmanager.address = " + net.JoinHostPort(here, port) + "\n"
	clitest.Write(t, in("environments/two"), environment)
	clitest.Write(t, in("environments/three"), environment+"target./web2 = amazon\n")

	for name, inCloud := range map[string]int{"two": 0, "three": 1} {
		a.roboconf(t, "6 of 6 started", "push", "--yes", "--to", name, a.dir)
		database := regexp.MustCompile(`/db +VM .* ([0-9.]+)\n`).
			FindStringSubmatch(a.roboconf(t, "6 of 6 started", "status", "--at", name, a.dir))
		if database == nil || !slices.Contains(hosts.Addresses, database[1]) || len(a.instances(t)) != inCloud {
			t.Fatalf("%s: the database runs on %q, the cloud has %q", name, database, a.instances(t))
		}
		for _, web := range []string{"/web1", "/web2"} {
			a.roboconf(t, "the database is "+database[1], "logs", "--site", a.dir, "--at", name, web)
		}
		a.roboconf(t, "shop-web1-", "shell", "--site", a.dir, "--at", name, "/web1", "hostname")
		a.roboconf(t, "Stopped and removed", "down", "--at", name, a.dir)
		hosts.CheckNoLeftovers(t)
		if left := a.instances(t); len(left) > 0 {
			t.Errorf("left in the cloud: %q", left)
		}
	}
}
