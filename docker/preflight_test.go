package docker

import (
	"archive/tar"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/docker/hostport"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
)

// handlerWith returns a handler that uses an engine for every endpoint of these tests.
func handlerWith(t *testing.T, e *Engine) *Handler {
	h := NewHandler(Discovery{}, nil).WithPorts(hostport.Store{Dir: t.TempDir()})
	cfg, _ := h.parseSettings(nil)
	h.engines[""] = e
	h.engines[cfg.endpoint] = e

	return h
}

// The engine opens a port while it still lists its container as created, or does not list it yet.
func TestStartingMachineIsNotAnotherProgram(t *testing.T) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	port := uint16(listener.Addr().(*net.TCPAddr).Port)
	wanted, _ := parsePublishedPort(fmt.Sprintf("%d:80", port))
	labels := target.Key{Domain: "d", App: "shop", Scope: "/web", Gen: 1}.Labels()
	labels[labelPorts] = wanted.labelItem()
	encoded, _ := json.Marshal(labels)

	created := fmt.Sprintf(`[{"Id":"web","State":"created","Labels":%s}]`, encoded)
	running := fmt.Sprintf(`[{"Id":"web","State":"running","Labels":%s,`+
		`"Ports":[{"IP":"127.0.0.1","PublicPort":%d,"PrivatePort":80,"Type":"tcp"}]}]`, encoded, port)

	for name, tt := range map[string]struct {
		first, afterStart string
		want              uint16
	}{
		"listed as created":            {created, running, port},
		"not listed yet":               {"[]", running, port},
		"another program has the port": {created, created, 0},
	} {
		var listed, inspected atomic.Bool
		e := engineThat(t, func(w http.ResponseWriter, r *http.Request) {
			answer := created
			switch {
			case strings.HasSuffix(r.URL.Path, "/containers/web/json"):
				inspected.Store(true)
				answer = "{}"
			case inspected.Load():
				answer = tt.afterStart
			case !listed.Swap(true):
				answer = tt.first
			}
			_, _ = io.WriteString(w, answer)
		})

		choices, err := handlerWith(t,
			e).ChoosePorts(t.Context(), "d", "shop", func(host hostport.Host) []hostport.Choice {
			for i := range host.Holders {
				host.Holders[i].Leaves = true
			}
			request := hostport.Request{Path: "/web", PublishedPort: wanted.declared}

			return host.Choose([]hostport.Request{request}, func(hostport.Holder) bool { return false })
		})
		if err != nil || choices[0].Port != tt.want {
			t.Errorf("%s: got %+v, %v", name, choices, err)
		}
	}
}

func TestLacksImage(t *testing.T) {
	const id = "sha256:0123456789abcdef0123456789abcdef"
	machine := target.Spec{
		Key:        target.Key{Domain: "d", App: "shop", Scope: "/web"},
		Properties: map[string]string{model.DockerImage: "web:1", model.DockerImageID: id},
	}

	for name, tt := range map[string]struct {
		image, id string
		lacks     bool
	}{
		"by its name":               {"web:1", id, false},
		"by its id":                 {id, id, false},
		"received from a client":    {receivedTag("d", id), "sha256:other", false},
		"the name has another one":  {"web:1", "sha256:other", true},
		"the engine has none of it": {"other", id, true},
	} {
		e := pretendEngine(t, map[string]string{"/images/" + tt.image + "/json": fmt.Sprintf(`{"Id":%q}`, tt.id)})

		if lacks, err := handlerWith(t, e).LacksImage(t.Context(), machine); err != nil || lacks != tt.lacks {
			t.Errorf("%s: got %t, %v", name, lacks, err)
		}
	}
}

func TestReadDataThroughTheMachineThatHasTheVolume(t *testing.T) {
	machine := target.Spec{
		Key:        target.Key{Domain: "d", App: "shop", Scope: "/db"},
		Properties: map[string]string{model.DockerVolumes: "data:/new, other:/empty"},
	}
	volume := keptFolder{"data", "/new"}.volumeName(machine.Key)

	e := engineThat(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method != http.MethodGet:
			t.Errorf("%s %s changes the engine", r.Method, r.URL.Path)
		case strings.HasSuffix(r.URL.Path, "/volumes/"+volume):
			_, _ = io.WriteString(w, "{}")
		case strings.HasSuffix(r.URL.Path, "/containers/json"):
			fmt.Fprintf(w, `[{"Id":"db","State":"exited","Mounts":[{"Type":"volume","Name":%q,"Destination":"/old"}]}]`,
				volume)
		case strings.HasSuffix(r.URL.Path, "/containers/db/archive") && r.URL.Query().Get("path") == "/old/PG_VERSION":
			w.Header().Set("X-Docker-Container-Path-Stat", base64.StdEncoding.EncodeToString([]byte("{}")))
			archive := tar.NewWriter(w)
			_ = archive.WriteHeader(&tar.Header{Name: "PG_VERSION", Size: 3})
			_, _ = io.WriteString(archive, "15\n")
			_ = archive.Close()
		default:
			http.Error(w, `{"message":"not found"}`, http.StatusNotFound)
		}
	})
	h := handlerWith(t, e)

	if text, err := h.ReadData(t.Context(), machine, "/new/PG_VERSION"); err != nil || string(text) != "15\n" {
		t.Errorf("got %q, %v", text, err)
	}

	external := target.Spec{Key: machine.Key, Properties: map[string]string{
		model.DockerMountPrefix + "/ext": "theirs:/ext", image.VolumePrefix + "theirs": "external, name=" + volume,
	}}
	if text, err := h.ReadData(t.Context(), external, "/ext/PG_VERSION"); err != nil || string(text) != "15\n" {
		t.Errorf("in an external volume: got %q, %v", text, err)
	}

	for _, file := range []string{"/new/missing", "/empty/PG_VERSION", "/newer/PG_VERSION"} {
		if _, err := h.ReadData(t.Context(), machine, file); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: got %v", file, err)
		}
	}
}

func TestParseAvailable(t *testing.T) {
	const head = "Filesystem 1024-blocks Used Available Capacity Mounted on\n"

	for output, want := range map[string]int64{
		head + "overlay 1000 900 100 90% /\n": 100 << 10,
		head + "overlay 1000 1000 0 100% /\n": 0,
		head + "none 0 0 0 0% /\n":            -1,
		head:                                  -1,
		"exec: df: executable file not found": -1,
	} {
		bytes, known := parseAvailable(output)
		if known != (want >= 0) || (known && int64(bytes) != want) {
			t.Errorf("%q: got %d, %t", output, bytes, known)
		}
	}
}
