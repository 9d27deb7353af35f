//go:build unix

package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/deployment"
)

// exampleArguments lets commands get as far as choosing a deployment. A command that is missing here runs without
// arguments, and fails the test if it needs some.
var exampleArguments = map[string]string{
	"new": "fresh --empty", "add": "base", "packages show": "base", "packages restore": "base",
	"packages remove": "base", "packages test": "missing", "learn check": "missing", "learn pack": "missing",
	"learn unpack": "missing unpacked", "class": "missing", "test": "--stories 1",
	"compare": ". .", "what-if": "stop /vm/server", "why": "/vm/server", "up": "--plan --machines processes",
	"image save": "images.tar", "image load": "missing", "image push": "staging", "image remove": "missing",
	"kit make": "made.kit", "kit load": "missing",
	"volume remove": "missing", "volume export": "/vm /data data.tar", "volume import": "/vm /data rows.tar",
	"env add": "prod --on docker", "env move": "staging --undo",
	"env prices": "staging", "env role": "staging", "env remove": "staging",
	"push": "--plan --to staging", "plan": "--to staging", "diff": "--to staging", "rollback": "--yes",
	"down": "--volumes", "destroy": "--volumes --at staging", "clean": "--yes",
	"config set": "MODE=test", "config get": "MODE", "config unset": "MODE", "config import": "missing",
	"secret set": "key --lab", "secret remove": "key --lab", "login": "no-address --at staging",
	"logout": "--at staging",
	"exec":   "server -- true", "forward": "server 80", "shell": "/vm -- true", "open": "--print",
	"do": "stop /vm/server", "run": "backup", "fault": "crash /vm", "give-up": "/vm", "maintenance": "on",
	"backup now": "--at staging", "backup list": "--at staging", "backup restore": "--at staging",
	"backup fetch": "fetched --at staging", "backup key": "--at staging",
	"dead-letters show": "1", "dead-letters replay": "--all", "dead-letters purge": "--all",
	"manage backup": "manager.backup", "manage restore": "missing",
	"cp":       "server:/etc/hostname copied",
	"cron add": "@daily -- true", "cron remove": "report", "cron run": "report", "cron stop": "report",
	"cron suspend": "report", "cron resume": "report",
	"token add": "ci", "token remove": "ci",
}

// With two projects of which only the other one runs, no command reads or changes the other one.
func TestNoCommandTouchesAnotherProject(t *testing.T) {
	for _, cmd := range allCommands(rootCommand(cli.Streams{}, newHost(nil))) {
		if cmd.HasParent() && cmd.HasSubCommands() && !cmd.HasAvailableFlags() && cmd.Use == cmd.Name() {
			continue // it only groups other commands
		}

		t.Run(cmd.CommandPath(), func(t *testing.T) {
			// The commands share the flags of their parents, so they are read before the tests run in parallel.
			args := commandLine(t, cmd)
			takesDeployment := actsOnDeployment(cmd)

			t.Parallel()

			leavesAlone(t, args, "blog", "")

			if !takesDeployment {
				return
			}

			reachesItsOwn(t, args)

			if !testing.Short() {
				leavesAlone(t, args, "blog/src/pages", "staging")
				leavesAlone(t, args, "shop/.worktrees/fix", "")
				leavesAlone(t, args, "wiki", "")
			}
		})
	}
}

// commandLine returns the arguments of the program that run a command.
func commandLine(t *testing.T, cmd *cobra.Command) []string {
	if !cmd.HasParent() {
		return []string{"--plain", "."}
	}

	name := strings.TrimPrefix(cmd.CommandPath(), "roboconf ")
	own := strings.Fields(exampleArguments[name])

	err := cmd.ParseFlags(own)
	if err == nil {
		err = cmd.ValidateArgs(cmd.Flags().Args())
	}
	if err != nil {
		t.Fatalf("%v; give it a line in exampleArguments", err)
	}

	return slices.Concat(strings.Fields(name), own)
}

// actsOnDeployment reports whether the help of a command says that it takes a deployment.
func actsOnDeployment(cmd *cobra.Command) bool {
	site := cmd.Flag("site")
	takesName := strings.Contains(cmd.Use, "DIR|NAME") || cmd.Name() == "rollback"
	return (site != nil && site.Usage == appdir.SiteUsage) || takesName
}

// leavesAlone runs a command in a folder of another project than shop, while only shop is deployed.
func leavesAlone(t *testing.T, args []string, folder, environment string) {
	t.Helper()

	if said, touched := newTwoProjects(t, environment).run(t, folder, args); touched {
		t.Errorf("in %s, it has touched shop:\n%s", folder, said)
	}
}

// reachesItsOwn shows that leavesAlone would notice the command: in the folder of shop, it touches shop.
func reachesItsOwn(t *testing.T, args []string) {
	t.Helper()
	if slices.Contains([]string{"manage restore missing", "secret show"}, strings.Join(args, " ")) {
		return // they use neither a manager nor machines here
	}

	environment := ""
	if slices.Contains(args, "staging") {
		environment = "staging"
	}

	if said, touched := newTwoProjects(t, environment).run(t, "shop", args); !touched {
		t.Errorf("it does not reach the deployment of its own project either:\n%s", said)
	}
}

// machinesOfShop is a kind of machines that the program lacks, so every attempt to use one prints this word.
const machinesOfShop = "machines-of-shop"

// twoProjects is a host on which shop is deployed. Its manager counts requests, and refuses them. blog has the same
// model as shop, wiki has only a Compose file, and shop/.worktrees/fix is a git worktree without the model.
type twoProjects struct {
	dir      string
	record   deployment.Record
	requests atomic.Int64
}

func newTwoProjects(t *testing.T, environment string) *twoProjects {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}

	host := &twoProjects{dir: dir}
	for _, project := range []string{"shop", "blog"} {
		model := filepath.Join(dir, project, "roboconf")
		if err := os.CopyFS(model, os.DirFS(testenv.Path(t, "samples/hello"))); err != nil {
			t.Fatal(err)
		}
		clitest.Write(t, filepath.Join(model, ".roboconf/environments/staging.properties"), "target = here\n")
		clitest.Write(t, filepath.Join(model, ".roboconf/targets/here.properties"), "handler = local\n")
	}

	for name, text := range map[string]string{
		"blog/src/pages/index.html":         "",
		"wiki/compose.yaml":                 "services:\n  server:\n    image: busybox\n",
		"shop/.git/worktrees/fix/commondir": "../..\n",
		"shop/.worktrees/fix/.git":          "gitdir: ../../.git/worktrees/fix\n",
	} {
		clitest.Write(t, filepath.Join(dir, name), text)
	}

	host.deployShop(t, environment)
	return host
}

func (h *twoProjects) deployShop(t *testing.T, environment string) {
	h.record.Dir = filepath.Join(h.dir, "state", "roboconf", "sites", "shop")
	text, err := json.Marshal(deployment.Stored{
		Format: 2, Domain: "shop-1a2b3c4d", Environment: environment, Machines: machinesOfShop,
		Recipes: deployment.Run, Created: time.Now(),
		Application: deployment.Application{Name: "Hello", Source: filepath.Join(h.dir, "shop", "roboconf")},
	})
	if err != nil {
		t.Fatal(err)
	}
	clitest.Write(t, filepath.Join(h.record.Dir, "site.json"), string(text))

	socket, err := h.record.MakeSocket()
	if err != nil {
		t.Fatal(err)
	}

	manager := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		h.requests.Add(1)
		http.Error(w, "refused", http.StatusForbidden)
	}))
	if err := manager.Listener.Close(); err != nil {
		t.Fatal(err)
	}
	manager.Listener, err = net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}

	manager.Start()
	t.Cleanup(func() {
		manager.Close()
		_ = h.record.RemoveSocket() // a command may have removed it
	})
}

// run runs the program in a folder, and returns what it has printed. touched reports whether it has asked the manager
// of shop, tried its machines or changed its files. The exit code does not matter.
func (h *twoProjects) run(t *testing.T, folder string, args []string) (said string, touched bool) {
	var export bytes.Buffer
	if err := gzip.NewWriter(&export).Close(); err != nil {
		t.Fatal(err)
	}
	clitest.Write(t, filepath.Join(h.dir, folder, "rows.tar"), export.String())

	before := h.filesOfShop(t)
	ctx, cancel := context.WithTimeout(t.Context(), wait.Limit)
	defer cancel()

	cmd := exec.CommandContext(ctx, "roboconf", args...)
	cmd.Dir = filepath.Join(h.dir, folder)
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "XDG_STATE_HOME=" + filepath.Join(h.dir, "state"),
		"DOCKER_HOST=" + noEngine, "GOGC=400",
	}

	output, err := cmd.CombinedOutput()
	said = string(output)
	if _, exited := errors.AsType[*exec.ExitError](err); ctx.Err() != nil || (err != nil && !exited) {
		t.Fatalf("in %s: %v\n%s", folder, err, said)
	}

	changed := !maps.Equal(before, h.filesOfShop(t))
	return said, changed || h.requests.Load() > 0 || strings.Contains(said, machinesOfShop)
}

// filesOfShop returns the contents of the model and of the state of shop, by path.
func (h *twoProjects) filesOfShop(t *testing.T) map[string]string {
	files := map[string]string{}
	for _, dir := range []string{filepath.Join(h.dir, "shop", "roboconf"), h.record.Dir} {
		err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() {
				return err
			}

			content, err := os.ReadFile(path)
			files[path] = string(content)
			return err
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
	}

	return files
}
