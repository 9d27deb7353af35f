//go:build e2e && soak

package oneserver_test

import (
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/ec2test"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target/azure/azuretest"
)

const staging = "--at=staging"

// dockerfile serves a page, and keeps its first version in a volume.
const dockerfile = `FROM busybox
COPY index.html /www/
VOLUME /www/data
EXPOSE 8471
CMD ["sh", "-c", "cp -n /www/index.html /www/data/; httpd -f -p 8471 -h /www & trap exit TERM; wait"]
`

// project has a Dockerfile, and a user who is logged in to a fake.
type project struct {
	t   *testing.T
	dir string
	env []string
}

func newProject(t *testing.T, login []string) project {
	e2e.StandIns.Require(t)
	home, err := os.MkdirTemp("", "page") // the path of a socket is short
	must(t, err)

	name := filepath.Base(home)
	p := project{t, filepath.Join(home, name), append(login,
		"HOME="+home, "XDG_STATE_HOME="+home, "XDG_CONFIG_HOME="+home, "SSH_AUTH_SOCK=", "LC_ALL=C.UTF-8", clitest.Events)}
	must(t, os.Mkdir(p.dir, 0o755))
	t.Cleanup(func() { // there may be no lab and no image
		_ = p.command("down", "--volumes").Run()
		const script = `docker images --format '{{.Repository}}:{{.Tag}}' "roboconf/$0.*" | xargs docker rmi`
		_ = exec.Command("sh", "-c", script, name).Run()
		must(t, os.RemoveAll(home))
	})

	p.write("Dockerfile", dockerfile)
	p.write("index.html", "one")
	p.run("Created", "init")

	return p
}

func (p project) write(name, text string) { clitest.Write(p.t, filepath.Join(p.dir, name), text) }

func (p project) command(args ...string) *exec.Cmd {
	cmd := exec.Command(e2e.Program(p.t, "roboconf"), args...)
	cmd.Dir = p.dir
	cmd.Env = append(os.Environ(), p.env...)
	return cmd
}

// run runs a command that must succeed, and print a text.
func (p project) run(want string, args ...string) string {
	p.t.Helper()

	said, err := p.command(args...).CombinedOutput()
	p.t.Logf("%q:\n%s", args, said)
	if err != nil || !strings.Contains(string(said), want) {
		p.t.Fatalf("want %q: %v", want, err)
	}

	return string(said)
}

// push pushes a page, and wants it at the address in the last line, with the data of the first push.
func (p project) push(page string) {
	p.t.Helper()
	p.write("index.html", page)
	words := strings.Fields(p.run("machines expire at", "push", staging, "--upgrade"))
	p.checkPage(words[len(words)-1], page)
	p.checkPage(words[len(words)-1]+"data/", "one")
}

func (p project) checkPage(url, want string) {
	p.t.Helper()

	answer, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: wait.Limit}).Get(url)
	must(p.t, err)
	defer answer.Body.Close()

	if page, err := io.ReadAll(answer.Body); err != nil || string(page) != want {
		p.t.Fatalf("%s has %s and %q, want %q: %v", url, answer.Status, page, want, err)
	}
}

// promote starts the lab, then deploys to EC2 by keys. It returns the address on the screen.
func (p project) promote(account *ec2test.Account) string {
	term := clitest.Open(p.t, e2e.Program(p.t, "roboconf"), p.dir, 80, 24, p.env...)
	press := func(keys, first string, more ...string) {
		p.t.Helper()

		term.Press(keys)
		ctx, cancel := context.WithTimeout(p.t.Context(), 10*time.Minute) // a machine boots, and installs Docker
		defer cancel()

		must(p.t, term.Wait(ctx, func(screen string) bool {
			return strings.Contains(screen, first) || strings.Contains(screen, "Not done")
		}))
		term.Shows(append(more, first)...)
	}

	press("\x1b[15~", "Run it in containers") // F5
	press("l", "●2/2", "applied")
	press("\x0b3", "+ Add an environment") // ^K
	press("a", "Amazon EC2")
	press("ec2\r", "23.64 USD a month", "powers off 8h after", "open to every address")
	press("\x1b[F\r", "staging: one server", "Press Enter") // End: neither domain nor backups
	press("\r", "Prepare the server of staging?", "23.64 a month", "expires 8h after")
	if left := account.Left(p.t); left != nil {
		p.t.Fatalf("created before the plan was accepted: %q", left)
	}

	press("y", "Do this in staging?", "the server expires at")
	press("y", "Done: everything is started", "Address: http://")
	address := regexp.MustCompile(`Address: (\S+)`).FindStringSubmatch(term.Text())[1]
	press("c", "staging keeps running")
	term.Quit()

	return address
}

func TestPushToEC2ByKeys(t *testing.T) {
	t.Parallel()
	account := ec2test.Start(t, hosttest.NewServerCloud(t))
	p := newProject(t, account.Login(t, t.TempDir()))
	p.checkPage(p.promote(account), "one")
	p.run("2 of 2 started", "status") // the lab
	p.run("machines expire at", "status", staging)
	p.push("two")
	p.run("removed", "down")

	halt(t, account, "stopped") // it gets another address
	p.run("follows once the server is running", "push", staging, "--plan")
	p.push("three")
	halt(t, account, "terminated") // as at its end; the volume keeps the deployment
	wait.True(t, "the end of the server", func() bool { return len(account.View(t).Instances) == 0 })

	const file = "roboconf/.roboconf/environments/staging.properties"
	p.write(file, "target = staging\none-server = true\nexpires = 2d\nexpired = remove\n")
	p.push("four")

	p.run("is kept for the next deployment", "destroy", staging)
	p.run("removing the volume", "destroy", staging, "--volumes")
	if left := account.Left(t); left != nil {
		t.Errorf("left in the cloud: %q", left)
	}
}

// halt brings the only machine of an account into a state.
func halt(t *testing.T, account *ec2test.Account, state string) {
	all := account.View(t).Instances
	if len(all) != 1 {
		t.Fatalf("the machines are %+v", all)
	}

	account.ChangeInstanceState(t, all[0].InstanceID, state, "")
	wait.True(t, "a machine that is off", func() bool { return !account.Guest(all[0].InstanceID).Running() })
}

// pushTwice adds an environment in a cloud, pushes two versions, and destroys it.
func (p project) pushTwice(on string) {
	p.run("One server", "env", "add", "staging", "--yes", "--on", on)
	p.push("one")
	p.push("two")
	p.run("removing the server", "destroy", staging, "--volumes")
}

func TestPushToAzure(t *testing.T) {
	t.Parallel()

	fake := azuretest.New()
	fake.Hypervisor = hosttest.NewServerCloud(t)
	newProject(t, fake.Serve(t)).pushTwice("azure")
	if left := fake.IDs(""); len(left) > 1 { // Azure removes the empty resource group in the background
		t.Errorf("destroy has left %q", left)
	}

	if left := fake.IDs(""); left != nil {
		t.Errorf("left are %q", left)
	}
}

func TestPushToOpenStack(t *testing.T) {
	t.Parallel()
	fake, login := startOpenStack(t, hosttest.NewServerCloud(t))
	newProject(t, login).pushTwice("openstack")
	if len(fake.Left()) > 0 {
		t.Errorf("left in the cloud: %q", fake.Left())
	}
}

func TestPushToVSphere(t *testing.T) {
	t.Parallel()
	fake, login := startVSphere(t, hosttest.NewServerCloud(t))
	newProject(t, login).pushTwice("vsphere")
	if fake.Clones() != nil {
		t.Errorf("left in the cloud: %q", fake.Clones())
	}
}
