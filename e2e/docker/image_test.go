//go:build e2e

package docker_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/hostimage"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

// A base image without a registry: made of the packages of this host. A shell, awk (an alternative of dpkg) and dpkg
// work in it.
func TestABaseImageOfThisHost(t *testing.T) {
	t.Parallel()

	e := connect(t)
	e2e.Debian.Require(t)

	i := docker.Image{Tag: fmt.Sprintf("roboconf/test-base:%d", os.Getpid()), Packages: []string{"bash", "mawk"}}
	tag, err := e.Prepare(t.Context(), i, func(text i18n.Text) { t.Log(text) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.RemoveOwnImage(context.WithoutCancel(t.Context()), tag); err != nil {
			t.Error(err)
		}
	})

	if again, err := e.Prepare(t.Context(), docker.Image{Tag: tag}, nil); err != nil || again != tag {
		t.Errorf("the second time: %q, %v", again, err)
	}

	got := run(t, e, tag, "bash", "-c",
		`echo "a b" | awk '{print $2}'; dpkg --get-selections | grep -c '^bash'; id -un`)
	if got != "b\n1\nroot\n" {
		t.Errorf("it prints %q", got)
	}
}

func TestAnImageThatCannotBeHad(t *testing.T) {
	t.Parallel()
	e := connect(t)
	_, err := e.Prepare(t.Context(), docker.Image{Tag: "roboconf/none:1", Packages: []string{"no-such-package"}}, nil)
	if err == nil || !strings.Contains(err.Error(), "no-such-package") || strings.Contains(err.Error(), "\n") {
		t.Errorf("want one line that names the package, got %v", err)
	}
}

// Two programs ask at the same time for a machine with software that no base image has: the installation runs once.
func TestPackagesAreInstalledOnce(t *testing.T) {
	t.Parallel()

	one := connect(t)
	other := connect(t)
	i := docker.Image{
		Tag:      fmt.Sprintf("roboconf/test-machine:%d", os.Getpid()),
		Packages: []string{"jq"},
		On:       hostImage(t, one),
	}

	forget(t, one, i.Tag)
	var made atomic.Int32
	progress := func(text i18n.Text) {
		t.Log(text)
		if text.String() == "saving "+i.Tag { // later messages of this step also have sizes
			made.Add(1)
		}
	}

	var all sync.WaitGroup
	errs := make([]error, 3)
	for n, e := range []*docker.Engine{one, other, one} {
		all.Go(func() { _, errs[n] = e.Prepare(t.Context(), i, progress) })
	}

	all.Wait()
	if err := errors.Join(errs...); errors.Is(err, docker.ErrUnreachable) {
		testenv.Missing(t, e2e.Mirror, err)
	} else if err != nil {
		t.Fatal(err)
	}

	if made.Load() != 1 {
		t.Errorf("it was made %d times", made.Load())
	}

	got := run(t, one, i.Tag, "bash", "-c",
		`echo '{"a": 1}' | jq .a; dpkg --audit; ls /mnt /usr/sbin/policy-rc.d 2>/dev/null; `+
			`find /etc/apt/auth.conf.d /etc/apt/apt.conf -type f 2>/dev/null; adduser --system --gecos someone someone `+
			`>/dev/null && echo an account; `+
			`mktemp -d -p /var/lock >/dev/null && echo a lock; cat /etc/apt/sources.list`)

	// the public mirrors: those of this host are private
	public, err := os.ReadFile("/usr/share/doc/apt/examples/sources.list")
	if err != nil {
		testenv.Missing(t, e2e.Debian.Name, fmt.Errorf("the list of public mirrors: %w", err))
	}
	if got != "1\n/mnt:\nan account\na lock\n"+string(public) {
		t.Errorf("inside:\n%s", got)
	}

	left(t, one, i.Tag)
}

func TestAPackageThatNobodyHas(t *testing.T) {
	t.Parallel()

	e := connect(t)
	i := docker.Image{
		Tag:      fmt.Sprintf("roboconf/test-none:%d", os.Getpid()),
		Packages: []string{"bash", "no-such-package"}, On: hostImage(t, e),
	}

	_, err := e.Prepare(t.Context(), i, nil)
	if err == nil || !strings.Contains(err.Error(), "no-such-package") {
		t.Errorf("%v", err)
	}

	left(t, e, i.Tag)
}

func TestACancelledInstallationLeavesNothing(t *testing.T) {
	t.Parallel()

	e := connect(t)
	i := docker.Image{
		Tag:      fmt.Sprintf("roboconf/test-cancelled:%d", os.Getpid()),
		Packages: []string{"jq"},
		On:       hostImage(t, e),
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	if _, err := e.Prepare(ctx, i, func(i18n.Text) { cancel() }); !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}

	left(t, e, i.Tag)
}

// A program that is killed after it creates the container for the installation and before it starts it leaves the
// container and its name behind. Other programs would otherwise wait for ever.
func TestAWorkshopThatNobodyStartsIsTakenAway(t *testing.T) {
	t.Parallel()
	e := connect(t)
	e.StartLimit = 100 * time.Millisecond
	i := docker.Image{
		Tag:      fmt.Sprintf("roboconf/test-unborn:%d", os.Getpid()),
		Packages: []string{"bash"},
		On:       hostImage(t, e),
	}
	api := apiOf(t, e)
	create(t, api, containerOf(i.Tag), i.On.Tag)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var progress []string
	_, err := e.Prepare(ctx, i, func(text i18n.Text) {
		progress = append(progress, text.String())
		if strings.HasPrefix(text.String(), "saving ") {
			cancel() // the installation has run in a container with that name
		}
	})
	if !errors.Is(err, context.Canceled) || len(progress) < 2 || !strings.HasPrefix(progress[0], "waiting for ") {
		t.Fatalf("a name that is taken: %q, %v", progress, err)
	}
	left(t, e, i.Tag)

	working := create(t, api, containerOf(i.Tag), i.On.Tag, "sleep", "infinity")
	if _, err := api.ContainerStart(t.Context(), working, client.ContainerStartOptions{}); err != nil {
		t.Fatal(err)
	}
	ctx, cancel = context.WithCancel(t.Context())
	defer cancel()
	_, err = e.Prepare(ctx, i, func(i18n.Text) { time.AfterFunc(10*e.StartLimit, cancel) })
	if !errors.Is(err, context.Canceled) {
		t.Errorf("one in which somebody works: %v", err)
	}
	seen, err := api.ContainerInspect(t.Context(), working, client.ContainerInspectOptions{})
	if err != nil || !seen.Container.State.Running {
		t.Errorf("it does not run any more: %v", err)
	}
}

// Earlier releases kept images without ldconfig, on which no package can be installed.
func TestAnIncompleteImageIsReplaced(t *testing.T) {
	t.Parallel()

	e := connect(t)
	on := docker.Image{Tag: fmt.Sprintf("roboconf/test-incomplete:%d", os.Getpid()), Packages: []string{"bash"}}
	without(t, e, on.Tag, "ldconfig")

	err := e.Check(t.Context(), on.Tag)
	if !errors.Is(err, hostimage.ErrIncomplete) || !strings.Contains(err.Error(), "ldconfig") ||
		!strings.Contains(err.Error(), "roboconf image remove "+on.Tag) {
		t.Errorf("the check: %v", err)
	}

	i := docker.Image{Tag: on.Tag + "-more", Packages: []string{"sed"}, On: &on}
	forget(t, e, i.Tag)
	if _, err := e.Prepare(t.Context(), i, func(text i18n.Text) { t.Log(text) }); err != nil {
		t.Fatal(err)
	}

	if err := errors.Join(e.Check(t.Context(), on.Tag), e.Check(t.Context(), i.Tag)); err != nil {
		t.Error(err)
	}
}

// The result of an installation is checked before it gets its tag.
func TestAnIncompleteImageIsNotKept(t *testing.T) {
	t.Parallel()

	e := connect(t)

	// it is not repaired: it belongs to the user
	on := docker.Image{Tag: fmt.Sprintf("test-incomplete:%d", os.Getpid())}
	without(t, e, on.Tag, "ldconfig")
	on.On = docker.Base().On

	i := docker.Image{Tag: fmt.Sprintf("roboconf/test-refused:%d", os.Getpid()), Packages: []string{"sed"}, On: &on}
	forget(t, e, i.Tag)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	_, err := e.Prepare(ctx, i, func(text i18n.Text) {
		if strings.HasSuffix(text.String(), "packages of this host") {
			cancel() // the installation was refused, and the next way begins
		}
	})

	if there, errHas := e.Has(t.Context(), i.Tag); err == nil || there || errHas != nil {
		t.Errorf("it is kept: %t, %v, %v", there, err, errHas)
	}
}

// without makes an image that lacks a program.
func without(t *testing.T, e *docker.Engine, tag, program string) {
	t.Helper()

	api := apiOf(t, e)
	id := create(t, api, "", hostImage(t, e).Tag, "sh", "-c", "rm $(command -v "+program+")")
	ended := api.ContainerWait(t.Context(), id, client.ContainerWaitOptions{Condition: container.WaitConditionNextExit})
	_, err := api.ContainerStart(t.Context(), id, client.ContainerStartOptions{})
	if err == nil {
		select {
		case <-ended.Result:
			_, err = api.ContainerCommit(t.Context(), id, client.ContainerCommitOptions{Reference: tag})
		case err = <-ended.Error:
		}
	}

	if err != nil {
		t.Fatal(err)
	}

	forget(t, e, tag)
}

// hostImage returns an image of this host's packages.
func hostImage(t *testing.T, e *docker.Engine) *docker.Image {
	t.Helper()

	e2e.Debian.Require(t)

	i := hosttest.LocalImage()
	if _, err := e.Prepare(t.Context(), i, nil); err != nil {
		t.Fatal(err)
	}

	return &i
}

// containerOf returns the name of the container in which an image is built.
func containerOf(tag string) string { return strings.NewReplacer("/", "-", ":", "-").Replace(tag) }

// left checks that only a finished image remains.
func left(t *testing.T, e *docker.Engine, tag string) {
	t.Helper()
	if ids := containers(t, e, "name", containerOf(tag)+"$"); ids != nil {
		t.Errorf("the container of %s is still there: %s", tag, ids)
	}
}
