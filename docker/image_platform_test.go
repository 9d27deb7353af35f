package docker

import (
	"archive/tar"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/moby/moby/client"
	"github.com/moby/moby/client/pkg/versions"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/roboconf/workbench/docker/transfer"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	indexID    = "sha256:1dec5"
	pagesImage = "pages:1"
)

// containerdStore is an engine for amd64 with the image store of containerd. Its registry has pagesImage for amd64 and
// arm64. The command and the only layer of each platform are the name of its architecture. It answers as moby's
// daemon/containerd does, and inspects as Docker 29: without a platform, it only describes its own.
type containerdStore struct {
	version string // of the API

	mu      sync.Mutex
	present []string // architectures
	pulls   int
	created string // the architecture of the last container
}

type jsonObject = map[string]any

func (s *containerdStore) engine(t *testing.T) *Engine {
	t.Helper()
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)

	host := "tcp://" + server.Listener.Addr().String()
	api, err := client.New(client.WithHost(host), client.WithAPIVersion(s.version))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = api.Close() })
	return &Engine{api: api, host: host}
}

func (s *containerdStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")

	path := strings.TrimPrefix(r.URL.Path, "/v"+s.version)
	wanted := requestedArchitecture(r)
	chosen := wanted
	if wanted == "" && len(s.present) > 0 {
		chosen = slices.Min(s.present) // amd64 is preferred
	}

	var answer any
	switch {
	case path == "/info":
		answer = jsonObject{"DriverStatus": [][2]string{{"driver-type", "io.containerd.snapshotter.v1"}}}
	case path == "/images/create":
		s.present = append(s.present, wanted)
		s.pulls++
		answer = jsonObject{"status": "done"}
	case !slices.Contains(s.present, chosen):
	case path == "/images/"+pagesImage+"/json" || path == "/images/"+indexID+"/json":
		answer = s.inspect(wanted, r.URL.Query().Has("manifests"))
	case path == "/images/get":
		writeSaved(w, chosen)
		return
	case path == "/containers/create":
		s.created = chosen
		answer = jsonObject{"Id": "c"}
	}

	if answer == nil {
		w.WriteHeader(http.StatusNotFound)
		answer = jsonObject{"message": "no such image, or it does not provide the specified platform"}
	}
	_ = json.NewEncoder(w).Encode(answer)
}

// requestedArchitecture reads the parameter platform, which is JSON for images and a path for pulls and containers.
func requestedArchitecture(r *http.Request) string {
	var platform ocispec.Platform
	text := r.URL.Query().Get("platform")
	if json.Unmarshal([]byte(text), &platform) == nil {
		return platform.Architecture
	}

	return strings.TrimPrefix(text, "linux/")
}

func (s *containerdStore) inspect(wanted string, manifests bool) jsonObject {
	answer := jsonObject{"Id": indexID, "Config": jsonObject{}}
	shown := "amd64"
	if wanted != "" {
		answer["Id"] = digest.FromString("manifest " + wanted)
		shown = wanted
	}
	if !versions.LessThan(s.version, "1.48") {
		answer["Descriptor"] = jsonObject{"digest": answer["Id"]}
	}

	if slices.Contains(s.present, shown) {
		answer["Architecture"] = shown
		answer["Config"] = jsonObject{"Cmd": []string{shown}}
		answer["RootFS"] = jsonObject{"Layers": []digest.Digest{digest.FromString(shown)}}
	}

	if manifests {
		list := []jsonObject{{"Kind": "attestation", "Available": true}}
		for _, architecture := range []string{"amd64", "arm64"} {
			list = append(list, jsonObject{
				"Kind": "image", "Available": slices.Contains(s.present, architecture),
				"ImageData": jsonObject{"Platform": ocispec.Platform{OS: "linux", Architecture: architecture}},
			})
		}
		answer["Manifests"] = list
	}
	return answer
}

func writeSaved(w http.ResponseWriter, architecture string) {
	archive := tar.NewWriter(w)
	for name, text := range map[string]string{
		"layer":         architecture,
		"config":        `{"rootfs": {"diff_ids": ["` + digest.FromString(architecture).String() + `"]}}`,
		"manifest.json": `[{"Config": "config", "Layers": ["layer"]}]`,
	} {
		_ = archive.WriteHeader(&tar.Header{Name: name, Size: int64(len(text))})
		_, _ = archive.Write([]byte(text))
	}

	_ = archive.Close()
}

// createWith creates the container of a component with a platform, and returns the architecture that it got.
func (s *containerdStore) createWith(t *testing.T, e *Engine, platform string) string {
	t.Helper()
	h := NewHandler(Discovery{}, nil)
	properties := map[string]string{
		model.DockerImage: pagesImage, model.DockerImageID: indexID, model.DockerPlatform: platform,
	}
	cfg, _ := h.parseSettings(properties)
	spec := target.Spec{Key: target.Key{Domain: "d", App: "a", Scope: "/web"}, Properties: properties}
	if err := h.createMachineContainer(t.Context(), e, spec, cfg, pagesImage); err != nil {
		t.Fatal(err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	return s.created
}

func TestEachRequestGetsThePlatformOfTheComponent(t *testing.T) {
	for _, c := range []struct {
		name, platform, want string
		present              []string
		pulls                int
	}{
		{"nothing was pulled", "linux/arm64", "arm64", nil, 1},
		{"the native platform was pulled", "linux/aarch64", "arm64", []string{"amd64"}, 1},
		{"both were pulled", "linux/arm64", "arm64", []string{"amd64", "arm64"}, 0},
		{"the native one is wanted", "linux/amd64", "amd64", []string{"arm64"}, 1},
		{"none is wanted", "", "amd64", []string{"amd64", "arm64"}, 0},
		{"none is wanted, and only a foreign one is there", "", "arm64", []string{"arm64"}, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			store := &containerdStore{version: "1.52", present: c.present}
			e := store.engine(t)
			ctx := t.Context()
			for range 2 {
				if err := e.Pull(ctx, pagesImage, c.platform, nil); err != nil {
					t.Fatal(err)
				}
			}

			config, err := e.ConfigFor(ctx, pagesImage, c.platform)
			if err != nil || config.ID != indexID || !slices.Equal(config.Cmd, []string{c.want}) {
				t.Errorf("config: %+v, %v", config, err)
			}

			layer := digest.FromString(c.want).String()
			outline, err := e.Outline(ctx, config.ID, c.platform)
			if err != nil || outline.Processor != c.want || !slices.Equal(outline.Layers, []string{layer}) {
				t.Errorf("outline: %+v, %v", outline, err)
			}

			if got := exportedLayer(t, e, c.platform); got != c.want {
				t.Errorf("the export has the layer of %s", got)
			}

			if got := store.createWith(t, e, c.platform); got != c.want {
				t.Errorf("the container is for %s", got)
			}

			if store.pulls != c.pulls {
				t.Errorf("%d pulls, want %d", store.pulls, c.pulls)
			}
		})
	}
}

// exportedLayer returns the architecture whose layer a server gets.
func exportedLayer(t *testing.T, e *Engine, platform string) string {
	t.Helper()
	var sent, archive strings.Builder
	err := e.Export(t.Context(), indexID, platform, func(i transfer.Image) error {
		return i.Send(&sent, 0, io.Discard)
	})
	if err != nil {
		t.Fatal(err)
	}

	stream, err := transfer.Receive(strings.NewReader(sent.String()), 0)
	if err == nil {
		err = stream.WriteArchive(&archive, "received:1")
	}
	if err != nil {
		t.Fatal(err)
	}

	if strings.Contains(archive.String(), digest.FromString("arm64").Encoded()) {
		return "arm64"
	}
	return "amd64"
}

func TestAnOlderEngineCreatesTheWantedPlatformToo(t *testing.T) {
	store := &containerdStore{version: "1.47", present: []string{"amd64", "arm64"}}
	if got := store.createWith(t, store.engine(t), "linux/arm64"); got != "arm64" {
		t.Errorf("the container is for %s", got)
	}
}
