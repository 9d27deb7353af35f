package setup_test

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/environment/setup/setuptest"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	targetFile      = ".roboconf/targets/staging.properties"
	environmentFile = ".roboconf/environments/staging.properties"
	priceFile       = ".roboconf/prices/iaas-ec2.properties"
)

type user struct {
	setup.Application
	t     *testing.T
	cloud *setuptest.Cloud
}

func newUser(t *testing.T) user {
	c := setuptest.New()
	return user{c.Application(t.TempDir(), diag.English), t, c}
}

func (u user) propose(answers target.Answers) setup.Draft {
	return u.Propose(u.t.Context(), setup.Draft{Kind: setup.Kinds()[0]}, answers)
}

func (u user) add(answers target.Answers) setup.Changes {
	u.t.Helper()
	c, err := u.Write(u.propose(answers))
	if err != nil {
		u.t.Fatal(err)
	}
	return c
}

func (u user) put(file, text string) {
	u.t.Helper()
	path := filepath.Join(u.Dir, file)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, []byte(text), 0o666)); err != nil {
		u.t.Fatal(err)
	}
}

// files returns the texts of all files.
func (u user) files() map[string]string {
	all := map[string]string{}
	fsys := os.DirFS(u.Dir)
	_ = fs.WalkDir(fsys, ".", func(name string, _ fs.DirEntry, _ error) error { // it returns no error
		if data, err := fs.ReadFile(fsys, name); err == nil {
			all[name] = string(data)
		}
		return nil
	})

	return all
}

func contains(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in:\n%s", want, text)
		}
	}
}

func TestDefaultsMakeAnEnvironment(t *testing.T) {
	u := newUser(t)
	d := u.propose(nil)
	if want := []string{
		"2 machines: 0.060 USD an hour, 43.80 USD a month (prices of 2026-12-01).",
		"With one-server: 22.40 USD a month.",
		"It is destroyed 8h after the first deployment, with the data on its machines.",
		"SSH and the published ports are open to every address.",
	}; !slices.Equal(d.Summary, want) || len(u.files()) > 0 {
		t.Fatalf("%q, %v, files %v", d.Summary, d.Err, u.files())
	}

	c := u.add(nil)
	if !slices.Equal(c.Files, []string{targetFile, environmentFile, priceFile}) || len(u.files()) != 3 {
		t.Errorf("%v, files %v", c, u.files())
	}

	e, err := environment.Read(u.Dir, "staging")
	if want := map[string]string{
		"handler": "iaas-ec2", "ec2.region": "eu-west-1", "ec2.instance.type": "t3.small", "ec2.ami": "ami-0123abcd",
		"connect": "ssh", "allow": "0.0.0.0/0", "expires": "8h", "expired": "remove", "ec2.profile": "default",
	}; err != nil || !maps.Equal(e.Target, want) {
		t.Errorf("%v, %v", e.Target, err)
	}

	contains(t, u.files()[targetFile], "# debian-12\nec2.ami")
	contains(t, u.files()[priceFile], "date = 2026-12-01\ncurrency = USD\n", "eu-west-1.volume.st1 = 0.05\n")
}

func TestOptionsReachTheFiles(t *testing.T) {
	u := newUser(t)
	u.Language = diag.French
	u.add(target.Answers{"allow": "192.0.2.7", "expires": "never", "manager": "ops@manager.test", "budget": "50"})

	e, err := environment.Read(u.Dir, "staging")
	if got := e.Target; err != nil || got["allow"] != "192.0.2.7" || got["budget"] != "50" ||
		got["expires"]+got["expired"] != "" || e.Manager.String() != "ops@manager.test" {
		t.Errorf("%v, %v", e, err)
	}

	contains(t, u.files()[environmentFile], "# Pour déployer")
}

func TestMistakesNameTheirField(t *testing.T) {
	for topic, values := range map[target.Topic][]string{
		"name":    {"../up", "a b", "-x", "x@y", strings.Repeat("n", 33), "PROD"},
		"region":  {"mars-1"},
		"allow":   {"everybody", "::/0", ","},
		"expires": {"8", "5s", "1h\nprotected = true"},
		"manager": {"http://host", "a b"},
		"budget":  {"-1", "12 EUR"},
		"hosts":   {"web1"},
		"layout":  {"both"},
		"domain":  {"192.0.2.7", "shop", "shop.example.org:8443", "https://example.org/shop", "*.example.org"},
	} {
		for _, value := range values {
			u := newUser(t)
			u.put(".roboconf/environments/prod.properties", "")

			d := u.propose(target.Answers{topic: value})
			if m, ok := errors.AsType[*setup.Mistake](d.Err); !ok || m.Topic != topic || d.Summary != nil {
				t.Errorf("%s = %q: %#v", topic, value, d.Err)
			}

			if _, err := u.Write(d); err == nil || len(u.files()) != 1 {
				t.Errorf("%s = %q is written: %v", topic, value, u.files())
			}
		}
	}
}

func TestProviderIsAskedOnlyForItsOwnAnswers(t *testing.T) {
	u := newUser(t)
	d := u.Propose(t.Context(), u.propose(nil), target.Answers{"name": "demo", "expires": "2d"})
	if u.cloud.Proposals != 1 || d.Value("name") != "demo" {
		t.Errorf("%d proposals, %v", u.cloud.Proposals, d.Fields)
	}

	d = u.Propose(t.Context(), d, target.Answers{"size": "t3.large"})
	contains(t, d.Summary[0], "0.180 USD an hour")
}

func TestPasswordBecomesASecret(t *testing.T) {
	u := newUser(t)
	u.cloud.Password = true
	u.cloud.Secrets["staging-ec2"] = "older"

	if m, _ := errors.AsType[*setup.Mistake](u.propose(nil).Err); m == nil || !m.Missing || m.Topic != "password" {
		t.Fatalf("without a password: %#v", m)
	}

	const password = " hunter2 ${exec:x}"
	f, _ := u.propose(target.Answers{"password": password}).Field("password")
	if shown, _ := f.Shown(); strings.Contains(shown, "hunter2") {
		t.Errorf("it is shown: %s", shown)
	}

	u.add(target.Answers{"password": password})
	want := map[string]string{"staging-ec2": "older", "staging-ec2-2": password}
	if !maps.Equal(u.cloud.Secrets, want) {
		t.Errorf("secrets: %v", u.cloud.Secrets)
	}

	contains(t, u.files()[targetFile], "ec2.secret.key = ${secret:staging-ec2-2}\n")
}

func TestNothingIsReplacedOrHalfWritten(t *testing.T) {
	u := newUser(t)
	u.cloud.Password = true
	u.put(targetFile, "handler = docker\n")
	d := u.propose(target.Answers{"password": "hunter2"})
	u.put(environmentFile+"/in the way", "")

	before := u.files()
	_, err := u.Write(d)
	if !errors.Is(err, fs.ErrExist) || !maps.Equal(u.files(), before) || len(u.cloud.Secrets) > 0 {
		t.Fatalf("%v: %v, %v", err, u.files(), u.cloud.Secrets)
	}

	if err := os.RemoveAll(filepath.Join(u.Dir, environmentFile)); err != nil {
		t.Fatal(err)
	}

	if _, err := u.Write(d); err != nil || u.files()[targetFile] != "handler = docker\n" {
		t.Fatalf("%v: %v", err, u.files())
	}

	contains(t, u.files()[environmentFile], "target = staging-2\n")
	if _, err := u.Write(d); err == nil {
		t.Error("it is written twice")
	}
}

func TestTextOfTheAccountStaysText(t *testing.T) {
	u := newUser(t)
	u.cloud.Image = "debian\nec2.region = us-east-1\x1b[2J"
	u.add(nil)
	contains(t, u.files()[targetFile], "# debian ec2.region = us-east-1 [2J\n")
}

func TestPricesThatCannotBeReadStopNothing(t *testing.T) {
	for want, prepare := range map[string]func(u user){
		"the price is unknown.\nNot all prices": func(u user) { u.cloud.Prices = nil },
		"more than 0.040 USD an hour":           func(u user) { delete(u.cloud.Prices, "gp3") },
		"its prices are in EUR, the provider's in USD": func(u user) {
			u.put(priceFile, "date = 2026-01-01\ncurrency = EUR\naddress = 1\n")
		},
		"iaas-ec2.properties:1:": func(u user) { u.put(priceFile, "date = soon\n") },
	} {
		u := newUser(t)
		prepare(u)

		own := u.files()[priceFile]
		contains(t, strings.Join(u.propose(nil).Summary, "\n"), want)
		u.add(nil)
		if u.files()[environmentFile] == "" || (own != "" && u.files()[priceFile] != own) {
			t.Errorf("%s: %v", want, u.files())
		}
	}
}

func TestFetchPricesAfterAChangedSize(t *testing.T) {
	u := newUser(t)
	u.add(nil)
	u.put(targetFile, strings.Replace(u.files()[targetFile], "t3.small", "t3.large", 1))
	u.put(priceFile, strings.Replace(u.files()[priceFile], "gp3 = 0.73", "gp3 = 0", 1))
	u.cloud.Now = u.cloud.Now.AddDate(0, 0, 7)

	c, err := u.FetchPrices(t.Context(), "staging")
	if err != nil {
		t.Fatal(err)
	}

	contains(t, strings.Join(c.Notes, "\n"), "The prices that you wrote are kept", "0.160 USD an hour")
	contains(t, u.files()[priceFile], "t3.small = 0.02\n",
		"# fetched 2026-12-08: 0.08\neu-west-1.machine.t3.large = 0.08\n")
}

func TestRemove(t *testing.T) {
	u := newUser(t)
	u.add(nil)
	u.put(".roboconf/environments/demo.properties", "target = staging\n")

	for want, state := range map[error]setuptest.Cloud{
		setup.ErrDeployed: {Deployed: true}, setup.ErrLeftovers: {Left: []setup.Leftover{{ID: "vol-1"}}},
	} {
		*u.cloud = state
		if _, err := u.Remove(t.Context(), "staging"); !errors.Is(err, want) || len(u.files()) != 4 {
			t.Fatalf("%v, want %v: %v", err, want, u.files())
		}
	}

	*u.cloud = setuptest.Cloud{}

	c, err := u.Remove(t.Context(), "staging")
	if err != nil || !slices.Equal(c.Files, []string{environmentFile}) {
		t.Fatalf("%v, %v", c, err)
	}

	contains(t, c.Notes[0], targetFile+" is kept for demo")
	u.put(".roboconf/environments/demo.rollout", "")
	if _, err := u.Remove(t.Context(), "demo"); err != nil || len(u.files()) != 1 || u.files()[priceFile] == "" {
		t.Errorf("%v: %v", err, u.files())
	}

	if _, err := u.Remove(t.Context(), "../prices/iaas-ec2"); err == nil || len(u.files()) != 1 {
		t.Errorf("%v: %v", err, u.files())
	}
}
