package docker

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// pretendEngine is an engine that answers requests with a code and a text. The answer is found by the end of the path
// of the request.
func pretendEngine(t *testing.T, answers map[string]string) *Engine {
	t.Helper()

	return engineThat(t, func(w http.ResponseWriter, r *http.Request) {
		for end, text := range answers {
			if strings.HasSuffix(r.URL.Path, end) {
				if strings.HasPrefix(text, `{"message"`) {
					w.WriteHeader(http.StatusBadRequest)
				}
				_, _ = io.WriteString(w, text)
				return
			}
		}

		w.WriteHeader(http.StatusNotFound)
		_, _ = io.WriteString(w, `{"message":"not found"}`)
	})
}

// engineThat is an engine that answers requests with a function.
func engineThat(t *testing.T, answer http.HandlerFunc) *Engine {
	t.Helper()

	dir, err := os.MkdirTemp("", "engine") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })

	socket, err := net.Listen("unix", filepath.Join(dir, "docker.sock"))
	if err != nil {
		t.Fatal(err)
	}

	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		w.Header().Set("Api-Version", "1.45")
		w.Header().Set("Content-Type", "application/json")

		if !strings.HasSuffix(r.URL.Path, "/_ping") {
			answer(w, r)
		}
	}))

	server.Listener = socket
	server.Start()
	t.Cleanup(server.Close)

	e, err := Connect(t.Context(), HostDiscovery(), "unix://"+socket.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })

	return e
}

func TestOnlyPodmanLacksNames(t *testing.T) {
	for answer, want := range map[string]bool{
		`{"dns_enabled":false}`: true, `{"dns_enabled":true}`: false, `{"message":"page not found"}`: false,
	} {
		e := pretendEngine(t, map[string]string{"/libpod/networks/roboconf-x/json": answer})
		if e.LacksNames(t.Context(), "X") != want {
			t.Errorf("with %s, want %t", answer, want)
		}
	}
}

func TestNoNetworkIsLeft(t *testing.T) {
	for _, says := range []string{ // messages of libnetwork, before and since Docker 27
		"could not find an available, non-overlapping IPv4 address pool among the defaults to assign to the network",
		"all predefined address pools have been fully subnetted",
	} {
		_, err := pretendEngine(t, map[string]string{
			"/networks/create": `{"message":"` + says + `"}`,
		}).Network(t.Context(), "x")
		var e *target.Error
		if !errors.As(err, &e) || e.Class != target.Quota || e.Retry || e.Fix.String() != noNetworkAdvice {
			t.Errorf("%s: %+v", says, err)
		}
	}
}

// Docker reports each image that it loaded, Podman reports all of them at once.
func TestLoadedImages(t *testing.T) {
	head := make([]byte, 1024)
	copy(head[257:], "ustar")
	for _, says := range []string{
		`{"stream":"Loaded image: a:1\n"}{"stream":"Loaded image: b:2\n"}`, `{"stream":"Loaded image: a:1,b:2"}`,
	} {
		tags, err := pretendEngine(t, map[string]string{"/images/load": says}).Load(t.Context(),
			bytes.NewReader(head), nil)
		if err != nil || !slices.Equal(tags, []string{"a:1", "b:2"}) {
			t.Errorf("%s: %q, %v", says, tags, err)
		}
	}
}

// Files are mounted only if the engine has the files of this host and its containers may read them.
func TestWhoIsShownFiles(t *testing.T) {
	here, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		name, engine, security string
		shown                  bool
	}{
		{"an engine of this host", here, "name=seccomp,profile=builtin", true},
		{"Docker Desktop", "docker-desktop", "name=seccomp,profile=unconfined", false},
		{"SELinux", here, "name=selinux", false},
	} {
		info, err := json.Marshal(map[string]any{"Name": c.engine, "SecurityOptions": []string{c.security}})
		if err != nil {
			t.Fatal(err)
		}

		if got := pretendEngine(t, map[string]string{"/info": string(info)}).
			canMountHostFiles(t.Context()); got != c.shown {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}

// An engine on another host is reached as the docker command reaches it; ssh asks no questions on the way.
func TestEngineOverSSH(t *testing.T) {
	dir := t.TempDir()
	told := filepath.Join(dir, "told")
	ssh := func(script string) {
		if err := os.WriteFile(filepath.Join(dir, "ssh"), []byte("#!/bin/sh\n"+script), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))

	ssh(`echo "$@" >` + told + `
while read -r line; do
	[ "$line" = "$(printf '\r')" ] && printf 'HTTP/1.1 200 OK\r\nApi-Version: 1.45\r\nContent-Length: 0\r\n\r\n'
done`)

	e, err := Connect(t.Context(), HostDiscovery(), "ssh://ann@far:2222/run/user/7/docker.sock")
	if err != nil {
		t.Fatal(err)
	}

	if isLocalSocket(e.Host()) || e.Close() != nil {
		t.Errorf("%s is near, or cannot be left", e.Host())
	}

	const want = "-T -o BatchMode=yes -o ConnectTimeout=10 -l ann -p 2222 -- far docker --host 'unix:///run/user/7/" +
		"docker.sock' system dial-stdio\n"
	if got, err := os.ReadFile(told); err != nil || string(got) != want {
		t.Errorf("ssh is told %q, %v", got, err)
	}

	ssh("echo 'ann@far: Permission denied (publickey).' >&2; exit 255")
	if _, err := Connect(t.Context(), HostDiscovery(), "ssh://far"); !errors.Is(err, ErrNoEngine) ||
		!strings.Contains(err.Error(), "Permission denied (publickey)") {
		t.Errorf("refused: %v", err)
	}

	for _, address := range []string{"ssh://", "ssh://ann:secret@far", "ssh://far?x=1"} {
		if _, err := sshCommand(address); err == nil {
			t.Errorf("%s is an address", address)
		}
	}
}

// An image that cannot be pulled is tried again and again, but that is reported once.
func TestPullIsToldOnce(t *testing.T) {
	e := pretendEngine(t, nil)
	var told []string
	for range 3 {
		if _, err := e.Prepare(t.Context(), Image{Tag: "shop:1", Pull: "shop:1"},
			func(text i18n.Text) { told = append(told, text.String()) }); err == nil {
			t.Fatal("it is there")
		}
	}

	if want := []string{"pulling shop:1"}; !slices.Equal(told, want) {
		t.Errorf("%q, want %q", told, want)
	}
}

// A container that the engine lists but cannot inspect yet is being created: it is not absent.
func TestAContainerInCreationIsNotAbsent(t *testing.T) {
	key := target.Key{Domain: "d", App: "lamp", Scope: "/front", Gen: 1}
	listed := func(name string) string { return `[{"Id":"1","Names":["/` + name + `"],"State":"created"}]` }
	for answer, absence := range map[string]bool{
		`[]`:                            true,
		listed(key.Name(maxNameLength)): false,
		listed("another"):               true,
	} {
		e := pretendEngine(t, map[string]string{"/containers/json": answer})
		_, err := e.inspectSettledMachine(t.Context(), key)
		var unknown *target.Error
		if isNotFound(err) != absence ||
			(!absence && (!errors.As(err, &unknown) || unknown.Class != target.Conflict || !unknown.Retry)) {
			t.Errorf("the engine lists %s: %v", answer, err)
		}
	}
}

// An engine goes on with the creation of a container when its request is cancelled. That container is removed too.
func TestCancelledWhileABuildContainerIsCreated(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	var removed atomic.Bool
	e := engineThat(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/containers/create"):
			cancel()
			w.WriteHeader(http.StatusCreated)
			_, _ = io.WriteString(w, `{"Id":"0123456789abcdef"}`)
		case r.Method == http.MethodDelete && strings.HasSuffix(r.URL.Path, "/containers/0123456789abcdef"):
			removed.Store(true)
			w.WriteHeader(http.StatusNoContent)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	})

	if _, err := e.openBuildContainer(ctx, "build", "base"); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}

	if !removed.Load() {
		t.Error("the container is left")
	}
}

// A creation that has begun is awaited, so that the container can be found when the caller looks for it.
func TestACancelledCreationIsAwaited(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	e := engineThat(t, func(w http.ResponseWriter, _ *http.Request) {
		cancel()
		w.WriteHeader(http.StatusCreated)
		_, _ = io.WriteString(w, `{"Id":"0123456789abcdef"}`)
	})

	create := func() (string, error) {
		created, err := e.createContainer(ctx, client.ContainerCreateOptions{
			Name:   "vm",
			Config: &container.Config{Image: "base"},
		})
		return created.ID, err
	}

	if id, err := create(); id != "0123456789abcdef" || err != nil {
		t.Errorf("got %q, %v", id, err)
	}

	if _, err := create(); !errors.Is(err, context.Canceled) {
		t.Errorf("a creation after the end: %v", err)
	}
}
