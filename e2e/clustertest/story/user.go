//go:build linux

package story

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Environment is the name of the environment to which a User deploys.
const Environment = "prod"

// commandTimeout is how long a command may take. It is a multiple of wait.Limit, because a push waits several times in
// a row.
const commandTimeout = 5 * wait.Limit

// User runs roboconf in the folder of an application, in the outer network of a bed.
type User struct {
	Dir     string
	Program string
	// Input is the standard input of every command.
	Input string
	bed   *clustertest.Bed
	env   []string
}

// NewUser returns a user with its own state and configuration folders. env has additional environment variables.
// Without a bed, the user is in the network of this host.
func NewUser(t testing.TB, bed *clustertest.Bed, dir string, env ...string) *User {
	t.Helper()
	home := t.TempDir()
	env = append([]string{"XDG_STATE_HOME=" + home, "XDG_CONFIG_HOME=" + home, "PWD=" + dir, clitest.Events}, env...)
	t.Cleanup(func() { testenv.KeepLogs(t, home) })
	env = slices.Concat(os.Environ(), []string{"LC_ALL=C.UTF-8"}, env)
	return &User{Dir: dir, bed: bed, Program: e2e.Program(t, "roboconf"), env: env}
}

// AddEnvironment runs roboconf env add, and returns its output. At the end of the test, it destroys whatever is still
// deployed to the environment, after logging the status and the logs if the test has failed.
func (u *User) AddEnvironment(t testing.TB, flags ...string) (output string) {
	t.Helper()

	output = u.Run(t, Environment+".properties", append([]string{"env", "add", Environment}, flags...)...)

	t.Cleanup(func() {
		if t.Failed() {
			for _, command := range []string{"status", "logs"} {
				output, _ := u.Try(command) // The output says what is wrong.
				t.Logf("roboconf %s:\n%s", command, output[max(0, len(output)-6000):])
			}
		}
		_, _ = u.Try("destroy", "--volumes") // The test may already have destroyed it.
	})

	return output
}

// command returns a roboconf command. It adds --at with Environment to every subcommand that takes that flag.
func (u *User) command(ctx context.Context, args ...string) *exec.Cmd {
	switch args[0] {
	case "env", "image", "init", "add", "cron":
	case "secret", "trust", "maintenance", "backup":
		args = slices.Insert(slices.Clone(args), 2, "--at", Environment)
	default:
		args = slices.Insert(slices.Clone(args), 1, "--at", Environment)
	}

	cmd := exec.CommandContext(ctx, u.Program, args...)
	if u.bed != nil {
		cmd = u.bed.Command(ctx, u.Program, args...)
	}

	cmd.Dir = u.Dir
	cmd.Env = u.env
	cmd.WaitDelay = wait.Limit
	cmd.Stdin = strings.NewReader(u.Input)

	return cmd
}

// Try runs roboconf and returns its output and its error, without failing the test.
func (u *User) Try(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	output, err := u.command(ctx, args...).CombinedOutput()
	return string(output), err
}

// Run runs roboconf and returns its output. The command must succeed, and its output must contain want.
func (u *User) Run(t testing.TB, want string, args ...string) string {
	t.Helper()
	output, err := u.Try(args...)
	if err != nil || !strings.Contains(output, want) {
		t.Fatalf("roboconf %s: %v, want %q:\n%s", strings.Join(args, " "), err, want, output)
	}
	return output
}

// Fails runs roboconf and returns its output. The command must fail, and its output must contain want.
func (u *User) Fails(t testing.TB, want string, args ...string) string {
	t.Helper()
	output, err := u.Try(args...)
	if err == nil || !strings.Contains(output, want) {
		t.Fatalf("roboconf %s: %v, want a failure with %q:\n%s", strings.Join(args, " "), err, want, output)
	}
	return output
}

// Edit replaces the first occurrence of old in a file of the application. If old is empty, the replacement is inserted
// at the beginning of the file.
func (u *User) Edit(t testing.TB, file, old, replacement string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(u.Dir, file))
	if err != nil || !strings.Contains(string(text), old) {
		t.Fatalf("%s lacks %q: %v\n%s", file, old, err, text)
	}
	clitest.Write(t, filepath.Join(u.Dir, file), strings.Replace(string(text), old, replacement, 1))
}

// TargetFile is the path of the environment's target file, relative to the application.
const TargetFile = ".roboconf/targets/" + Environment + ".properties"

// pollInterval is the pause between two status commands, so that polling does not slow down the deployment.
const pollInterval = 500 * time.Millisecond

// Await polls the status until it satisfies condition, and returns that status. If that takes too long, the test fails
// with a message that includes what.
func (u *User) Await(t testing.TB, what string, condition func(api.Status) bool) api.Status {
	t.Helper()

	for deadline := time.Now().Add(commandTimeout); ; {
		// The error is ignored, because the command fails unless everything is started.
		output, _ := u.Try("status", "--format", "json")
		if all := decodeJSONLines[api.Status](output); len(all) == 1 && condition(all[0]) {
			return all[0]
		}

		if retry.Sleep(t.Context(), pollInterval) != nil || time.Now().After(deadline) {
			t.Fatalf("waiting for %s:\n%s", what, output)
		}
	}
}

// decodeJSONLines decodes each line of output as a T, and skips the lines that cannot be decoded.
func decodeJSONLines[T any](output string) (list []T) {
	for line := range strings.Lines(output) {
		if one := new(T); json.Unmarshal([]byte(line), one) == nil {
			list = append(list, *one)
		}
	}
	return list
}

// Started reports whether a manager runs and knows that all instances are started.
func Started(st api.Status) bool {
	return st.Running && len(st.Instances) > 0 &&
		!slices.ContainsFunc(st.Instances, func(i api.Instance) bool { return !isStarted(i) })
}

func isStarted(i api.Instance) bool { return i.State == lifecycle.DeployedStarted && !i.Unknown }

// Instance returns the instance with the given path in a status, or the zero value if there is no such instance.
func Instance(st api.Status, path string) api.Instance {
	if at := slices.IndexFunc(st.Instances, func(i api.Instance) bool { return i.Path == path }); at >= 0 {
		return st.Instances[at]
	}
	return api.Instance{}
}

// Machines writes an application that consists only of count machines, named /vm1, /vm2 and so on, and returns its
// folder. lines is added to the declaration of each machine.
func Machines(t testing.TB, name string, count int, lines string) string {
	instances := ""
	for n := range count {
		instances += fmt.Sprintf("instance of VM {\n\tname: vm%d;\n%s}\n", n+1, lines)
	}

	return clitest.Folder(t, map[string]string{
		"descriptor/application.properties": "name = " + name + "\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"graph/main.graph": "VM {\n\tinstaller: target;\n}\n", instancesFile: instances,
	})
}
