//go:build e2e

package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/creack/pty"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

// The commands of docs/targets/ssh.md and docs/guides/environments.md run as they are written, in a terminal. Only
// the hosts and their account are those of the test.
func TestCommandsOfThePushManual(t *testing.T) {
	parallel(t, busy)
	e2e.Docker.Require(t)
	var pages string
	for _, name := range []string{"targets/ssh.md", "guides/environments.md", "guides/remote-manager.md"} {
		page, err := os.ReadFile("../../docs/" + name)
		if err != nil {
			t.Fatal(err)
		}
		pages += string(page)
	}
	hosts := hosttest.Start(t, 2)
	u := newUser(t)
	home := t.TempDir()
	u.env = append(u.env, "XDG_CONFIG_HOME="+t.TempDir(), "PATH="+filepath.Dir(u.program)+":"+os.Getenv("PATH"))
	instances := filepath.Join(home, "shop", "instances", "model.instances")
	writeShop(t, filepath.Join(home, "shop"))
	clitest.Write(t, instances, shopWith(1))

	first := strings.NewReplacer(
		"10.0.0.11, 10.0.0.12", strings.Join(hosts.Addresses, ", "),
		"scp.user = debian", "scp.user = root\nscp.keyfile = "+hosts.Key+"\nscp.disable.host.validation = true",
	).Replace(regexp.MustCompile("mkdir -p shop/[^`]+").FindString(pages))
	if said := u.typed(t, home, first, "y"); !strings.Contains(said, "4 of 4 started") {
		t.Fatalf("the first push ends with:\n%s", said)
	}

	clitest.Write(t, instances,
		strings.Replace(shopWith(1), "name: data;", "name: data;\n\t}\n\tinstance of Lock {\n\t\tname: lock;", 1))
	folderFor := func(line string) string { // a command that does not name the application is typed in its folder
		if strings.Contains(line, " shop") {
			return home
		}
		return filepath.Join(home, "shop")
	}

	digest := ""
	last := ""
	n := 0
	for _, span := range regexp.MustCompile("`(roboconf [^`]* [^`]*)`").FindAllStringSubmatch(pages, -1) {
		line := strings.ReplaceAll(span[1], "--apply ID", "--apply "+digest)
		switch verb := strings.Fields(line)[1]; verb {
		case "destroy":
			last = line
			continue
		case "diff":
			line += "; test $? = 1"
		}
		said := u.typed(t, folderFor(line), line, "staging")
		if found := regexp.MustCompile(`digest of this plan is (\w+)`).FindStringSubmatch(said); found != nil {
			digest = found[1]
		}
		n++
	}
	if n < 10 || last == "" {
		t.Fatalf("the pages have %d commands, and %q to remove the application", n, last)
	}
	if said := u.typed(t, folderFor(last), last, "staging"); !strings.Contains(said, "- release the host db") {
		t.Errorf("%s does not show what goes:\n%s", last, said)
	}
	hosts.CheckNoLeftovers(t)
}

// typed runs lines of a shell in a folder. The input is a terminal in which the answer is typed. They must succeed.
func (u *user) typed(t *testing.T, dir, lines, answer string) string {
	t.Helper()
	cmd := (&user{program: "/bin/sh", env: u.env}).command(t, "-c", lines)
	cmd.Dir = dir
	cmd.Stdin = terminalWith(t, answer+"\n")
	return succeeds(t, "", cmd)
}

// terminalWith returns a terminal in which some keys were typed.
func terminalWith(t testing.TB, keys string) *os.File {
	t.Helper()

	keyboard, terminal, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		keyboard.Close()
		terminal.Close()
	})

	if _, err := keyboard.WriteString(keys); err != nil {
		t.Fatal(err)
	}

	return terminal
}

// Ctrl-C at the question of a first push leaves no manager, and does not speak of machines.
func TestCtrlCAtTheFirstQuestion(t *testing.T) {
	parallel(t, busy)

	u := newUser(t)
	dir := filepath.Join(t.TempDir(), "hello")
	u.roboconf(t, "", "new", dir, "--from", "hello")
	clitest.Write(t, filepath.Join(dir, ".roboconf", "environments", "prod.properties"), "target = here\n")
	clitest.Write(t, filepath.Join(dir, ".roboconf", "targets", "here.properties"), "handler = local\n")

	cmd := u.commandIn(t.Context(), "push", dir, "--to", "prod")
	cmd.Stdin = terminalWith(t, "")

	push := startCommand(t, cmd)
	push.Containing(t, 0, "create machine /vm")
	if err := cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}

	if said, _ := push.result(t); strings.Contains(said, "keep running") {
		t.Errorf("nothing was created, but it prints:\n%s", said)
	}

	if left, err := clitest.Host(u.root).List(); len(left) > 0 || err != nil {
		t.Errorf("%d deployments are left, %v", len(left), err)
	}
}
