package origin

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// user has a project with an image, and a manager that only keeps the origins of its releases.
type user struct {
	*testing.T
	dir, store string
	releases   []api.Release
}

func newUser(t *testing.T) *user {
	u := &user{T: t, dir: filepath.Join(t.TempDir(), "shop"), store: t.TempDir()}
	u.write("roboconf/descriptor/application.properties", "name = a\nversion = 1\ngraph-entry-point = main.graph\n")
	u.write("roboconf/graph/main.graph", "Web {\n installer: script;\n}\n")
	u.write("roboconf/graph/Web/recipe.properties", "build = .\n")
	u.write("app.py", "one\n")

	return u
}

func (u *user) must(err error) {
	u.Helper()
	if err != nil {
		u.Fatal(err)
	}
}

func (u *user) write(name, text string) {
	file := filepath.Join(u.dir, name)
	u.must(os.MkdirAll(filepath.Dir(file), 0o700))
	u.must(os.WriteFile(file, []byte(text), 0o600))
}

// git runs above the project, as in a repository of several.
func (u *user) git(args ...string) {
	if _, err := exec.LookPath("git"); err != nil {
		u.Skip(err)
	}
	options := []string{
		"-C", filepath.Dir(u.dir), "-c", "user.name=a", "-c", "user.email=a@b", "-c", "commit.gpgsign=false",
	}
	u.must(exec.Command("git", append(options, args...)...).Run())
}

func (u *user) commit(subject string) {
	u.git("init")
	u.git("add", ".")
	u.git("commit", "-m", subject, "-m", "more")
}

func (u *user) project() *Project {
	return &Project{Dir: u.dir, Model: filepath.Join(u.dir, "roboconf"), Store: u.store, LockFile: "lock"}
}

func (u *user) client() *client.Client {
	return &client.Client{
		Transport: u.project().Wrap(func(ctx context.Context, r client.Request, take client.Take) error {
			switch q := r.Parameters.(type) {
			case *api.ApplyRequest:
				u.releases = append(u.releases, api.Release{
					Number:  len(u.releases) + 1,
					Origin:  api.ParseOrigin(api.CallerOf(ctx).Origin),
					Changes: []string{"lock"},
				})

			case *api.DiffQuery:
				old := u.releases[q.From-1].Origin
				next := u.releases[q.Release-1].Origin
				text, _ := json.Marshal(api.Diff{
					From:   q.From,
					To:     q.Release,
					Old:    old,
					New:    next,
					Images: []string{"Web"},
				})

				return take(text)
			}

			return nil
		}),
	}
}

// push plans and applies. The user goes on typing meanwhile, which is not in the image.
func (u *user) push() api.Origin {
	c := u.client()
	_, err := client.Get(u.Context(), c, api.GetPlan, api.PlanQuery{})
	u.must(err)

	late := fmt.Sprint("late", len(u.releases))
	u.write(late, "")
	_, err = client.Get(u.Context(), c, api.PostApply, api.ApplyRequest{Approval: api.Approval{Shown: "1"}})
	u.must(err)
	u.must(os.Remove(filepath.Join(u.dir, late)))

	return u.releases[len(u.releases)-1].Origin
}

func (u *user) wantDiff(from, to int, want string) {
	u.Helper()

	d, err := client.Get(u.Context(), u.client(), api.GetDiff, api.DiffQuery{From: from, Release: to})
	got := fmt.Sprint(d.Source)
	for _, f := range d.Files {
		got += fmt.Sprintf(" %s %s%s", f.Path, f.Omitted, f.Hunks)
	}

	u.must(err)

	if got != want {
		u.Errorf("from %d to %d: %q", from, to, got)
	}
}

const oneToTwo = "true app.py @@ -1 +1 @@\n-one\n+two\n"

func TestSourceWithoutGit(t *testing.T) {
	u := newUser(t)
	u.push()
	u.write("app.py", "two\n")
	u.write("tls.key", "hunter2")
	if s, there := loadSnapshot(u.store, u.push().Snapshot); !there || s.Files["tls.key"].Content != nil {
		t.Errorf("the snapshot is %+v", s)
	}

	u.wantDiff(1, 2, oneToTwo+" tls.key private")
	u.project().NameSources(t.Context(), u.releases)
	if fmt.Sprint(u.releases[1].Changes) != "[../app.py ../tls.key]" {
		t.Error(u.releases[1].Changes)
	}
}

func TestSourceOfCommitsAndOfChangedTrees(t *testing.T) {
	u := newUser(t)
	u.commit("Say one")
	if o := u.push(); o.Subject != "Say one" || o.Modified || o.Snapshot != "" || o.Folder != "roboconf" {
		t.Errorf("%+v", o)
	}
	u.write("app.py", "two\n")
	if o := u.push(); o.Commit != u.releases[0].Origin.Commit || !o.Modified {
		t.Errorf("%+v", o)
	}
	u.commit("Say two")
	u.push()
	u.wantDiff(1, 2, oneToTwo)
	u.wantDiff(2, 3, "true")

	u.store = t.TempDir() // a colleague has only the commits
	u.wantDiff(1, 2, "false")
	u.wantDiff(1, 3, oneToTwo)
}

func TestNoFilterOfTheRepositoryRuns(t *testing.T) {
	u := newUser(t)
	u.write(".gitattributes", "*.py filter=own\n")
	u.commit("Say one")
	u.git("config", "filter.own.clean", "touch ran; cat")
	u.git("config", "filter.own.required", "true")
	u.write("app.py", "two\n")

	o := u.push()
	if _, absent := os.Stat(filepath.Join(u.dir, "..", "ran")); absent == nil || !o.Modified {
		t.Errorf("%v, %+v", absent, o)
	}
}

func TestNewerSnapshotIsNotRead(t *testing.T) {
	dir := t.TempDir()
	s := snapshot{Format: snapshotFormat + 1}
	err := s.store(dir)
	if _, there := loadSnapshot(dir, s.id()); there || err != nil {
		t.Error(there, err)
	}
}

func TestSourceDiffersFromARelease(t *testing.T) {
	u := newUser(t)
	u.commit("first")

	p := u.project()
	release := p.readState(t.Context(), true).origin
	for _, file := range []string{"roboconf/notes.txt", "app.py"} {
		u.write(file, "two\n")
		p.plannedState.Store(p.readState(t.Context(), true))
		if got := p.SourceDiffers(t.Context(), release); got != (file == "app.py") {
			t.Errorf("after a change of %s: %t", file, got)
		}
	}
}
