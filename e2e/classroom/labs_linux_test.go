//go:build e2e

package classroom

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// The page has the name of each student who has ever started with that volume.
const (
	dockerfile = `FROM busybox
COPY name /name
CMD ["sh", "-c", "trap exit TERM; cat /name >> /data/index.html; httpd -f -p 8000 -h /data & wait"]
`
	composeFile = `services:
  web: {build: ., ports: ["%s:8000"], volumes: ["data:/data"]}
volumes: {data: {}}
`
)

// student has a home with the project guests.
type student struct {
	name, home, program, engine string
	account                     syscall.Credential
	addresses                   []string
}

// Three of the students share an account. All projects have the same name and the same fixed port.
func TestFiveStudentsOnOneHost(t *testing.T) {
	students := seat(t, 61001, 61002, 61003, 61003, 61003)
	together(t, students, func(s *student) error {
		return s.run("init", "env add practice --on docker", "up --until started --free-ports")
	})
	together(t, students, func(s *student) error { return s.run("push -e practice --yes --free-ports") })
	testenv.NoRetry(t)
	together(t, students, (*student).visit)
	together(t, students[1:3], (*student).leave)
	together(t, []*student{students[0], students[3], students[4]}, (*student).visit)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func together(t *testing.T, students []*student, do func(*student) error) {
	t.Helper()

	errs := make([]error, len(students))
	var all sync.WaitGroup
	for i, s := range students {
		all.Go(func() { errs[i] = do(s) })
	}

	all.Wait()
	must(t, errors.Join(errs...))
}

// seat makes a student for each user ID, in the group of the engine's socket.
func seat(t *testing.T, users ...uint32) (students []*student) {
	e2e.Root.Require(t)
	e2e.StandIns.Require(t)

	engine := e2e.Docker.Require(t)
	var socket syscall.Stat_t
	must(t, syscall.Stat(strings.TrimPrefix(engine, "unix://"), &socket))
	dir, err := os.MkdirTemp("/tmp", "room") // others may not enter the folder of a test, or the repository
	must(t, errors.Join(err, os.Chmod(dir, 0o755)))
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })

	must(t, exec.Command("install", e2e.Program(t, "roboconf"), e2e.Program(t, "roboconf-agent"), dir).Run())
	port, err := clitest.FreePort()
	must(t, err)
	for i, id := range users {
		s := &student{name: fmt.Sprint("student", i), program: filepath.Join(dir, "roboconf"), engine: engine}
		s.home = filepath.Join(dir, s.name)
		s.account = syscall.Credential{Uid: id, Gid: id, Groups: []uint32{socket.Gid}}
		clitest.Write(t, s.home+"/guests/Dockerfile", dockerfile)
		clitest.Write(t, s.home+"/guests/compose.yaml", fmt.Sprintf(composeFile, port))
		clitest.Write(t, s.home+"/guests/name", s.name)
		must(t, filepath.WalkDir(s.home, func(path string, _ fs.DirEntry, err error) error {
			return errors.Join(err, os.Chown(path, int(id), int(id)))
		}))
		students = append(students, s)
	}

	t.Cleanup(func() {
		testenv.KeepLogs(t, dir)
		together(t, students, (*student).leave)
	})

	return students
}

var published = regexp.MustCompile(`http://127\.0\.0\.1:\d+`)

// run runs commands, and remembers the address that each prints.
func (s *student) run(commands ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 3*wait.Limit)
	defer cancel()

	for _, line := range commands {
		cmd := exec.CommandContext(ctx, s.program, strings.Fields(line)...)
		cmd.Dir = s.home + "/guests"
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &s.account}
		cmd.Env = []string{
			"HOME=" + s.home, "PATH=" + os.Getenv("PATH"), "DOCKER_HOST=" + s.engine, "AWS_EC2_METADATA_DISABLED=true",
		}

		out, err := cmd.CombinedOutput()
		if err != nil {
			return fmt.Errorf("%s: %s: %w\n%s", s.name, line, err, out)
		}

		if address := published.Find(out); address != nil {
			s.addresses = append(s.addresses, string(address))
		}
	}

	return nil
}

func (s *student) leave() error {
	return errors.Join(s.run("down --volumes"), s.run("down --volumes -e practice --confirm practice"))
}

// visit checks that lab and environment have a port, an image and a volume of their own.
func (s *student) visit() error {
	if len(s.addresses) != 2 || s.addresses[0] == s.addresses[1] {
		return fmt.Errorf("%s has the addresses %q", s.name, s.addresses)
	}

	for _, address := range s.addresses {
		answer, err := (&http.Client{Timeout: wait.Limit}).Get(address)
		if err != nil {
			return err
		}

		page, err := io.ReadAll(answer.Body)
		if err := errors.Join(err, answer.Body.Close()); err != nil || string(page) != s.name {
			return fmt.Errorf("%s reads %q at %s: %v", s.name, page, address, err)
		}
	}

	return nil
}
