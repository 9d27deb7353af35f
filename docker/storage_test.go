package docker

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/volume"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
)

// volumeEngine is an engine with volumes and containers that do nothing.
type volumeEngine struct {
	mu         sync.Mutex
	volumes    []volume.Volume
	containers []container.Summary
	archive    string // the content that a container received
	diskFull   bool
}

func (f *volumeEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()

	_, route, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	at := slices.IndexFunc(f.volumes, func(v volume.Volume) bool { return route == "volumes/"+v.Name })
	answer := func(value any) { _ = json.NewEncoder(w).Encode(value) }

	switch {
	case route == "volumes":
		answer(volume.ListResponse{Volumes: f.volumes})
	case route == "volumes/create":
		answer(f.create(r.Body))
	case at >= 0 && r.Method == http.MethodDelete:
		f.volumes = slices.Delete(f.volumes, at, at+1)
	case at >= 0:
		answer(f.volumes[at])
	case route == "containers/json":
		answer(f.containers)
	case route == "containers/always/json":
		answer(container.InspectResponse{
			HostConfig: &container.HostConfig{RestartPolicy: container.RestartPolicy{Name: "always"}},
		})
	case route == "containers/starting/json":
		answer(container.InspectResponse{State: &container.State{Status: container.StateRunning}})
	case route == "containers/create", route == "images/create":
		_, _ = io.Copy(io.Discard, r.Body)
		answer(map[string]string{"Id": "1"})
	case path.Base(route) == "archive" && r.Method == http.MethodGet:
		w.Header().Set("X-Docker-Container-Path-Stat", "e30=")
		_, _ = io.WriteString(w, "the files")
	case path.Base(route) == "archive" && f.diskFull:
		_, _ = io.Copy(io.Discard, r.Body)
		http.Error(w, "no space left on device", http.StatusInternalServerError)
	case path.Base(route) == "archive":
		content, _ := io.ReadAll(r.Body)
		f.archive = string(content)
	default:
		http.Error(w, "not found", http.StatusNotFound)
	}
}

func (f *volumeEngine) create(body io.Reader) volume.Volume {
	var q volume.CreateRequest
	_ = json.NewDecoder(body).Decode(&q)
	if at := slices.IndexFunc(f.volumes, func(v volume.Volume) bool { return v.Name == q.Name }); at >= 0 {
		return f.volumes[at]
	}

	f.volumes = append(f.volumes, volume.Volume{
		Name:    q.Name,
		Driver:  q.Driver,
		Options: q.DriverOpts,
		Labels:  q.Labels,
	})

	return f.volumes[len(f.volumes)-1]
}

func (f *volumeEngine) names() (names []string) {
	f.mu.Lock()
	defer f.mu.Unlock()

	for _, v := range f.volumes {
		names = append(names, v.Name)
	}

	return names
}

// shop is the machine /db of a project on a volumeEngine.
type shop struct {
	*volumeEngine
	t       *testing.T
	project string
	engine  *Engine
	handler *Handler
}

var shopKey = target.Key{Domain: "here", App: "shop", Scope: "/db"}

func newShop(t *testing.T) shop {
	s := shop{volumeEngine: &volumeEngine{}, t: t, project: filepath.Join(realPath(t.TempDir()), "shop")}
	for _, file := range []string{
		"roboconf/a", "pgdata/PG_VERSION", "src/app/main.py", "uploads/a.html", "www/index.html",
		"pg/18/PG_VERSION", "pg/a.conf",
	} {
		file = filepath.Join(s.project, file)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	s.engine = engineThat(t, s.ServeHTTP)
	s.handler = NewHandler(Discovery{}, nil).WithOwner(func(string) Owner { return ownerIn(s.project) })
	s.handler.engines[s.engine.Host()] = s.engine

	return s
}

func ownerIn(project string) Owner {
	return Owner{ID: "ann", Source: filepath.Join(project, "roboconf")}
}

// rowsOf returns the shared volume rows of a deployment.
func rowsOf(domain string, owner Owner) volume.Volume {
	s := storage{
		keptFolder: keptFolder{"rows", "/data"},
		machine:    target.Key{Domain: domain, App: "shop", Scope: sharedScope},
	}

	return volume.Volume{Name: s.ownName(), Labels: s.labels(owner)}
}

func composeVolume(project, entry string) volume.Volume {
	labels := map[string]string{labelComposeProject: project, labelComposeVolume: entry}

	return volume.Volume{Name: project + "_" + entry, Labels: labels}
}

// spec returns the machine with a source at /data, and more keys and values.
func (s shop) spec(source string, more ...string) target.Spec {
	properties := map[string]string{keyEndpoint: s.engine.Host(), "docker.mount./data": source + ":/data"}
	for pair := range slices.Chunk(more, 2) {
		properties[pair[0]] = pair[1]
	}

	return target.Spec{Key: shopKey, Properties: properties}
}

func (s shop) plan(spec target.Spec) target.VolumePlan {
	s.t.Helper()

	plan, err := s.handler.Volumes(s.t.Context(), spec)
	if err != nil {
		s.t.Fatal(err)
	}

	return plan
}

// mount returns what a new container gets at /data.
func (s shop) mount(spec target.Spec) (string, error) {
	mounts, err := s.engine.prepareMounts(s.t.Context(), shopKey, ownerIn(s.project), image.Mounts(spec.Properties))
	if err != nil {
		return "", err
	}

	return mounts[0].Source, nil
}

func TestANewVolumeNamesItsEarlierData(t *testing.T) {
	gone := ownerIn("/no/such/folder")
	staging := gone
	neighbour := gone
	staging.Environment = "staging"
	neighbour.ID = "bob"

	for name, tt := range map[string]struct {
		has     volume.Volume
		offered bool
	}{
		"of Compose":                  {composeVolume("shop", "rows"), true},
		"another entry of Compose":    {composeVolume("shop", "cache"), false},
		"another project of Compose":  {composeVolume("blog", "rows"), false},
		"from before a move":          {rowsOf("there", gone), true},
		"of a clone that still is":    {rowsOf("there", ownerIn(newShop(t).project)), false},
		"of another environment":      {rowsOf("there", staging), false},
		"of another user":             {rowsOf("there", neighbour), false},
		"whose owner is not recorded": {rowsOf("there", Owner{}), false},
	} {
		s := newShop(t)
		s.volumes = []volume.Volume{tt.has}

		w := s.plan(s.spec("rows")).Wanted[0]
		if offered := w.Former != nil && w.Former.Name == tt.has.Name; offered != tt.offered || w.Existing != nil {
			t.Errorf("%s: got %+v", name, w)
		}
	}
}

func TestThePlanAndTheContainerChooseTheSameVolume(t *testing.T) {
	own := rowsOf(shopKey.Domain, Owner{})
	theirs := volume.Volume{Name: "theirs"}

	for name, tt := range map[string]struct {
		definition string
		has        []volume.Volume
		want       string
		warns      bool
	}{
		"plain":                     {"", nil, own.Name, false},
		"external":                  {"external, name=theirs", []volume.Volume{theirs}, "theirs", false},
		"a name that is missing":    {"name=theirs", nil, "theirs", false},
		"external, but ours exists": {"external, name=theirs", []volume.Volume{theirs, own}, own.Name, true},
		"options, but ours exists":  {"option.o=bind, option.device=/srv", []volume.Volume{own}, own.Name, true},
	} {
		s := newShop(t)
		s.volumes = tt.has
		spec := s.spec("rows", image.VolumePrefix+"rows", tt.definition)

		plan := s.plan(spec)
		mounted, err := s.mount(spec)
		if err != nil || mounted != tt.want || plan.Wanted[0].Name != tt.want || (plan.Warnings != nil) != tt.warns {
			t.Errorf("%s: %s is mounted (%v) after %+v", name, mounted, err, plan)
		}
		if err := s.engine.RemoveVolume(t.Context(), mounted); (err == nil) != (mounted == own.Name) {
			t.Errorf("%s: the removal of %s returns %v", name, mounted, err)
		}
	}
}

func TestAMissingExternalVolumeIsNeverCreated(t *testing.T) {
	s := newShop(t)
	spec := s.spec("rows", image.VolumePrefix+"rows", "external")

	want := []string{"the external volume rows does not exist; create it with docker volume create rows"}
	if diff := cmp.Diff(want, i18n.Strings(s.plan(spec).Refusals)); diff != "" {
		t.Error(diff)
	}
	if _, err := s.mount(spec); err == nil || s.names() != nil {
		t.Errorf("the engine has %q after the error %v", s.names(), err)
	}
}

func TestOtherWriters(t *testing.T) {
	s := newShop(t)
	in := func(name string) string { return filepath.Join(s.project, name) }
	bind := func(source string) container.MountPoint {
		return container.MountPoint{Type: mount.TypeBind, Source: source, RW: true}
	}
	named := func(name string) container.MountPoint {
		return container.MountPoint{Type: mount.TypeVolume, Name: name, RW: true}
	}
	running := func(m container.MountPoint, labels map[string]string) container.Summary {
		return container.Summary{
			Names: []string{"/other"}, State: container.StateRunning, Mounts: []container.MountPoint{m}, Labels: labels,
		}
	}
	stopped := func(id string, c container.Summary) container.Summary {
		c.ID = id
		c.State = container.StateExited
		return c
	}
	compose := func(folder string) map[string]string {
		return map[string]string{labelComposeProject: "shop", labelComposeFolder: folder}
	}
	machineOf := func(domain string) map[string]string {
		return target.Key{Domain: domain, App: "shop", Scope: "/db"}.Labels()
	}
	pgdata := in("pgdata")
	rows := rowsOf(shopKey.Domain, Owner{})
	readOnly := container.MountPoint{Type: mount.TypeBind, Source: pgdata}
	s.volumes = []volume.Volume{rows, {Name: "alias", Options: map[string]string{"o": "bind", "device": pgdata}}}

	for name, tt := range map[string]struct {
		source  string
		other   container.Summary
		says    string // "" if it is no writer
		harmful bool
	}{
		"Compose": {pgdata, running(bind(pgdata), compose(s.project)), "run docker compose stop", true},
		"Compose before a move": {
			pgdata, running(bind("/gone/shop/pgdata"), compose("/gone/shop")), "run docker compose stop", true,
		},
		"another project":  {pgdata, running(bind(pgdata), compose("/")), "docker compose -p shop stop", true},
		"docker run":       {in("uploads"), running(bind(in("uploads")), nil), "docker stop other", true},
		"a folder in ours": {in("uploads"), running(bind(in("uploads/a")), nil), "docker stop other", true},
		"a volume for it":  {pgdata, running(named("alias"), nil), "docker stop other", true},
		"our volume":       {"rows", running(named(rows.Name), nil), "docker stop other", true},
		"another deployment": {
			pgdata, stopped("", running(bind(pgdata), machineOf("there"))), "remove that deployment", true,
		},
		"restart: always": {
			pgdata, stopped("always", running(bind(pgdata), nil)), "when the engine restarts", false,
		},
		"source code":       {in("src"), running(bind(in("src")), nil), "can write", false},
		"pages":             {in("www"), running(bind(in("www")), machineOf("there")), "can write", false},
		"a nested database": {in("pg"), running(bind(in("pg")), nil), "docker stop other", true},
		"this deployment":   {pgdata, running(bind(pgdata), machineOf(shopKey.Domain)), "", false},
		"stopped":           {pgdata, stopped("", running(bind(pgdata), nil)), "", false},
		"a reader":          {pgdata, running(readOnly, nil), "", false},
		"an editor":         {pgdata, running(bind(s.project), nil), "", false},
		"a similar name":    {pgdata, running(bind(pgdata+"2"), nil), "", false},
		"the socket":        {"/var/run/docker.sock", running(bind("/var/run/docker.sock"), nil), "", false},
	} {
		s.mu.Lock()
		s.containers = []container.Summary{tt.other}
		s.mu.Unlock()

		writers := s.plan(s.spec(tt.source)).Writers
		if tt.says == "" && writers == nil {
			continue
		}
		if tt.says == "" || len(writers) != 1 || writers[0].Harmful != tt.harmful ||
			!strings.Contains(writers[0].Text.String(), tt.says) {
			t.Errorf("%s: got %+v", name, writers)
		}

		if got := s.plan(s.spec(tt.source, "docker.label."+image.LabelSharedData, "/data")).Writers; got != nil {
			t.Errorf("%s: shared data have the writers %+v", name, got)
		}
		if got := s.plan(s.spec("", "docker.mount./data", tt.source+":/data:ro")).Writers; got != nil {
			t.Errorf("%s: a read-only mount has the writers %+v", name, got)
		}
	}
}

func TestNoContainerStartsBesideACopyOfItsProgram(t *testing.T) {
	s := newShop(t)
	pgdata := filepath.Join(s.project, "pgdata")
	cfg, _ := s.handler.parseSettings(s.spec(pgdata).Properties)
	cfg.imageID = "postgres"
	compose := map[string]string{labelComposeProject: "shop", labelComposeFolder: s.project}

	for name, tt := range map[string]struct {
		other   container.Summary
		refused bool
	}{
		"Compose":          {container.Summary{State: container.StateRunning, Labels: compose}, true},
		"the same image":   {container.Summary{State: container.StateRunning, ImageID: "postgres"}, true},
		"starting Compose": {container.Summary{ID: "starting", State: container.StateExited, Labels: compose}, true},
		"stopped Compose":  {container.Summary{State: container.StateExited, Labels: compose}, false},
		"a backup tool":    {container.Summary{State: container.StateRunning, ImageID: "restic"}, false},
	} {
		tt.other.Mounts = []container.MountPoint{{Type: mount.TypeBind, Source: pgdata, RW: true}}
		s.mu.Lock()
		s.containers = []container.Summary{tt.other}
		s.mu.Unlock()

		err := s.handler.checkSoleWriter(t.Context(), s.engine, shopKey, cfg)
		if !tt.refused && err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if tt.refused && (err == nil || !strings.Contains(err.Error(), "two writers can destroy data")) {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
}

func TestCopyOfAVolume(t *testing.T) {
	const source = "shop_rows"
	own := rowsOf(shopKey.Domain, Owner{})
	writer := container.Summary{State: container.StateRunning, Mounts: []container.MountPoint{{Name: source, RW: true}}}

	for name, tt := range map[string]struct {
		prepare func(*volumeEngine)
		fails   string
		left    []string
	}{
		"complete":    {func(*volumeEngine) {}, "", []string{source, own.Name}},
		"a full disk": {func(f *volumeEngine) { f.diskFull = true }, "no space left", []string{source}},
		"a writer": {
			func(f *volumeEngine) { f.containers = append(f.containers, writer) }, "still writes", []string{source},
		},
		"too late": {
			func(f *volumeEngine) { f.volumes = append(f.volumes, own) }, "exists already", []string{source, own.Name},
		},
	} {
		s := newShop(t)
		s.volumes = []volume.Volume{composeVolume("shop", "rows")}
		wanted := s.plan(s.spec("rows")).Wanted[0]
		tt.prepare(s.volumeEngine)

		err := s.handler.CopyVolume(t.Context(), s.spec("rows"), wanted)
		if (err == nil) != (tt.fails == "") || (err != nil && !strings.Contains(err.Error(), tt.fails)) {
			t.Errorf("%s: got %v", name, err)
		}
		if !slices.Equal(s.names(), tt.left) || (s.archive == "the files") != (err == nil) {
			t.Errorf("%s: the engine has %q and received %q", name, s.names(), s.archive)
		}
		if after := s.plan(s.spec("rows")).Wanted[0]; err == nil && (after.Existing == nil || after.Former != nil) {
			t.Errorf("%s: the next plan has %+v", name, after)
		}
	}
}

func TestHalfACopyIsNeverMounted(t *testing.T) {
	s := newShop(t)
	half := rowsOf(shopKey.Domain, Owner{})
	half.Labels[labelCopiedFrom] = "shop_rows"
	marker := volume.Volume{Name: copyMarkerName(half.Name), Labels: map[string]string{labelUnfinished: half.Name}}
	s.volumes = []volume.Volume{composeVolume("shop", "rows"), marker, half}

	if w := s.plan(s.spec("rows")).Wanted[0]; w.Existing != nil || w.Former == nil {
		t.Errorf("the plan has %+v", w)
	}
	if _, err := s.mount(s.spec("rows")); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(s.names(), []string{"shop_rows", half.Name}) || s.volumes[1].Labels[labelCopiedFrom] != "" {
		t.Errorf("the engine has %+v", s.volumes)
	}
}
