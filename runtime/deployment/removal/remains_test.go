package removal

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/roboconf/workbench/runtime/target/fake"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

var properties = map[string]string{"fake.image": "debian"}

// fakePlatform notes what is removed. The step that it is told fails.
type fakePlatform struct {
	platform.Provider
	infra   target.Handler
	fails   string
	removed []string
}

func (p *fakePlatform) step(name string) error {
	if name == p.fails {
		return errors.New("refused")
	}
	p.removed = append(p.removed, name)
	return nil
}

func (p *fakePlatform) Handler() target.Handler                           { return p.infra }
func (p *fakePlatform) Remove(context.Context) error                      { return p.step("network") }
func (p *fakePlatform) RemoveVolume(_ context.Context, name string) error { return p.step(name) }
func (*fakePlatform) Close()                                              {}

func (*fakePlatform) Volumes(context.Context, string) ([]api.Volume, error) {
	return []api.Volume{{Name: "data", App: "shop"}, {Name: "posts", App: "blog"}}, nil
}

func (p *fakePlatform) machines(ctx context.Context) (list []platform.Machine) {
	all, _ := p.infra.List(ctx, properties, "lab")
	for _, m := range all {
		list = append(list, platform.Machine{Machine: m, Properties: properties})
	}
	return list
}

// remains returns a deployment with a machine for each of two applications.
func (p *fakePlatform) remains(t *testing.T) Remains {
	p.infra = fake.New(fake.Script{}).Handler()
	for _, app := range []string{"shop", "blog"} {
		spec := target.Spec{Key: target.Key{Domain: "lab", App: app, Scope: "/vm", Gen: 1}, Properties: properties}
		if _, err := p.infra.Create(t.Context(), spec); err != nil {
			t.Fatal(err)
		}
	}

	return Remains{
		Dir: t.TempDir(), Open: func(func(i18n.Text)) platform.Provider { return p },
		Labelled: func(ctx context.Context, _ platform.Provider) ([]platform.Machine, error) {
			return p.machines(ctx), p.step("machines")
		},
		OnHosts:       func(platform.Provider) ([]platform.Machine, error) { return nil, nil },
		RemoveBrokers: func(context.Context) error { return p.step("brokers") },
		RemoveSocket:  func() error { return p.step("socket") },
	}
}

func quiet(i18n.Text) {}

func TestFolderStaysUntilTheRestIsGone(t *testing.T) {
	order := []string{"machines", "brokers", "network", "socket"}
	for n, step := range order {
		synctest.Test(t, func(t *testing.T) {
			p := &fakePlatform{fails: step}
			r := p.remains(t)
			err := r.Remove(t.Context(), quiet)
			if _, gone := os.Stat(r.Dir); err == nil || gone != nil || !slices.Equal(p.removed, order[:n]) {
				t.Errorf("%s fails: %v after %v; the folder: %v", step, err, p.removed, gone)
			}

			p.fails = ""
			err = r.Remove(t.Context(), quiet)
			if _, gone := os.Stat(r.Dir); err != nil || gone == nil || p.machines(t.Context()) != nil {
				t.Errorf("again after %s: %v; the folder: %v", step, err, gone)
			}
		})
	}
}

func TestMachinesOfOthersStay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakePlatform{}
		r := p.remains(t)
		if err := r.EndMachines(t.Context(), "shop", quiet); err != nil {
			t.Fatal(err)
		}

		r.Superseded = target.ErrSuperseded
		err := r.Remove(t.Context(), quiet)
		if left := p.machines(t.Context()); !errors.Is(err, r.Superseded) ||
			len(left) != 1 || left[0].Key.App != "blog" {
			t.Errorf("%v; left: %v", err, left)
		}
	})
}

func TestSecretsGoWithTheLastData(t *testing.T) {
	for name, c := range map[string]struct {
		keep, hosts  bool
		owner, fails string
		unknown      error
		removed      string
	}{
		"on request":            {removed: "data disk secrets"},
		"not requested":         {keep: true},
		"on hosts":              {hosts: true, removed: "data disk"},
		"of another deployment": {owner: "other", removed: "data"},
		"the engine refuses":    {fails: "data", removed: "disk"},
		"the cloud refuses":     {fails: "disk", removed: "data"},
		"a cloud is away":       {unknown: io.EOF, removed: "data disk"},
	} {
		p := &fakePlatform{fails: c.fails}
		disk := NewCloudVolume(api.Volume{Deployment: c.owner}, func(context.Context) error { return p.step("disk") })
		said := 0
		_, err := Volumes{
			App: "shop", HostsStay: c.hosts,
			Engine:        func() (platform.VolumeStore, func()) { return p, p.Close },
			Clouds:        func(context.Context) ([]CloudVolume, error) { return []CloudVolume{disk}, c.unknown },
			RemoveSecrets: func(string) error { return p.step("secrets") },
		}.WithProgress(func(i18n.Text) { said++ }).RemoveOrKeep(t.Context(), !c.keep)

		if said != len(strings.Fields(strings.TrimSuffix(c.removed, "secrets"))) {
			t.Errorf("%s: %d volumes are named", name, said)
		}
		if strings.Join(p.removed, " ") != c.removed || (err != nil) != (c.fails != "" || c.unknown != nil) {
			t.Errorf("%s: removed %v: %v", name, p.removed, err)
		}
	}
}
