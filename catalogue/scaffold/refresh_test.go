package scaffold

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/merge"
	"github.com/roboconf/workbench/editor/text"
)

type (
	files     = map[string]string
	variables = map[string]string
)

const (
	webRecipe   = "roboconf/graph/Web/recipe.properties"
	instances   = "roboconf/" + instancesFile
	initRecord  = "roboconf/" + baselineFile
	shopCompose = `services:
  web:
    image: nginx
    environment: {GREETING: hi}
  db:
    image: postgres
    volumes: ["rows:/rows"]
volumes: {rows: }
`
)

// project is a folder for which init has run.
type project struct {
	*testing.T
	root string
}

func initProject(t *testing.T, content files, o InitOptions) project {
	t.Helper()
	p := project{t, filepath.Join(realTempDir(t), "shop")}
	p.write(content)
	p.init(o)
	return p
}

func realTempDir(t *testing.T) string {
	dir, _ := filepath.EvalSymlinks(t.TempDir())
	return dir
}

func (p project) init(o InitOptions) {
	p.Helper()
	plan, err := PlanInit(p.Context(), p.root, o)
	if err == nil {
		err = plan.Apply(p.Context())
	}
	if err != nil {
		p.Fatal(err)
	}
}

// write saves files, and removes those with an empty text. The other files become older than these.
func (p project) write(content files) {
	p.Helper()
	for name := range p.snapshot() {
		if err := os.Chtimes(filepath.Join(p.root, name), time.Time{}, time.Unix(1e9, 0)); err != nil {
			p.Fatal(err)
		}
	}

	for name, text := range content {
		if err := writeOrRemove(filepath.Join(p.root, name), text); err != nil {
			p.Fatal(err)
		}
	}
}

func (p project) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(p.root, name))
	return string(text)
}

func (p project) replace(name, old, text string) {
	p.Helper()
	p.wantIn(p.read(name), old)
	p.write(files{name: strings.Replace(p.read(name), old, text, 1)})
}

func (p project) snapshot() files {
	all := files{}
	_ = fs.WalkDir(os.DirFS(p.root), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			all[name] = p.read(name)
		}
		return nil
	})
	return all
}

func (p project) wantIn(text any, parts ...string) {
	p.Helper()
	for _, part := range parts {
		if !strings.Contains(fmt.Sprint(text), part) {
			p.Errorf("%q is not in:\n%v", part, text)
		}
	}
}

func (p project) wantNotIn(text any, part string) {
	p.Helper()
	if strings.Contains(fmt.Sprint(text), part) {
		p.Errorf("%q is in:\n%v", part, text)
	}
}

func (p project) refresh(o RefreshOptions) Refreshed {
	p.Helper()
	result, err := Refresh(p.Context(), p.root, o)
	if err != nil {
		p.Fatal(err)
	}
	return result
}

// refreshUnchanged runs Refresh, and checks that it writes nothing.
func (p project) refreshUnchanged(o RefreshOptions) (Refreshed, error) {
	p.Helper()
	before := p.snapshot()
	result, err := Refresh(p.Context(), p.root, o)
	for _, name := range merge.Changed(before, p.snapshot()) {
		p.Errorf("%s was written:\n%s", name, text.Unified(before[name], p.read(name)))
	}
	return result, err
}

// wantQuiet checks that Refresh has nothing to do and nothing to say.
func (p project) wantQuiet(o RefreshOptions) {
	p.Helper()
	if result, err := p.refreshUnchanged(o); err != nil || result.Updated || len(result.Warnings) > 0 {
		p.Errorf("got %+v, %v", result, err)
	}
}

// wantOutdated checks that Refresh leaves the model as it is, and says why.
func (p project) wantOutdated(reason string) {
	p.Helper()
	p.wantRefusal(forProd, reason)

	result, err := p.refreshUnchanged(forLab)
	if err != nil {
		p.Fatal(err)
	}
	p.wantIn(result.Warnings, reason)
}

func (p project) wantRefusal(o RefreshOptions, parts ...string) error {
	p.Helper()
	_, err := p.refreshUnchanged(o)
	p.wantIn(err, parts...)
	return err
}

// edit changes the model as the commands do.
func (p project) edit(model string, change func(*edit.Draft) error) {
	p.Helper()
	d, err := edit.Open(filepath.Join(p.root, model))
	if err == nil {
		err = change(d)
	}

	var c *edit.Change
	if err == nil {
		c, err = d.Finish()
	}
	if err == nil {
		err = c.Write(p.Context())
	}
	if err != nil {
		p.Fatal(err)
	}
}

// forgetInputs makes the model look like one of a released version.
func (p project) forgetInputs(format int) {
	p.Helper()
	var record map[string]any
	if err := json.Unmarshal([]byte(p.read(initRecord)), &record); err != nil {
		p.Fatal(err)
	}

	delete(record, "inputs")
	record["format"] = format
	text, _ := json.Marshal(record)
	p.write(files{initRecord: string(text)})
}

var (
	forLab  = RefreshOptions{}
	forProd = RefreshOptions{Environment: "prod"}
)

func TestRefreshMergesEditsOfBothSides(t *testing.T) {
	p := initProject(t, files{"compose.yaml": shopCompose}, InitOptions{})
	p.wantQuiet(forLab)

	p.write(files{webRecipe: p.read(webRecipe) + "env.MINE = 1\n"})
	p.edit("roboconf", func(d *edit.Draft) error { return d.SetCount(t.Context(), "web", 3) })
	p.wantQuiet(forLab)

	p.replace("compose.yaml", "hi}", "ho}\n    depends_on: [cache]\n  cache:\n    image: redis")
	if dry, err := p.refreshUnchanged(RefreshOptions{DryRun: true}); err != nil || !dry.Updated {
		t.Errorf("dry run: %+v, %v", dry, err)
	}

	got := p.refresh(forLab)
	if !got.Updated || !slices.Equal(got.Changed, []string{"compose.yaml"}) || len(got.Warnings) > 0 {
		t.Errorf("got %+v", got)
	}

	p.wantIn(p.read(webRecipe), "env.GREETING = ho", "env.MINE = 1")
	p.wantIn(p.read("roboconf/graph/main.graph"), "imports: Cache.ip")
	if n := strings.Count(p.read(instances), "instance of WebMachine"); n != 3 {
		t.Errorf("%d replicas:\n%s", n, p.read(instances))
	}
	p.wantQuiet(forLab)

	p.replace("compose.yaml", "image: nginx", "image: nginx\n    scale: 2")
	p.wantIn(p.refresh(forLab).Warnings, "the replica count of web is now 2, as in compose.yaml; you had set it to 3")
}

func TestRefreshChangesNothingOnAnError(t *testing.T) {
	p := initProject(t, files{"compose.yaml": shopCompose}, InitOptions{})

	p.replace("compose.yaml", "environment", "enviroment")
	p.wantRefusal(forLab, "compose.yaml:4", "did you mean environment?")

	p.write(files{"compose.yaml": "services:\n  web: {image: nginx}\n"})
	p.replace("roboconf/graph/main.graph", "\nWeb {\n", "\nWeb {\n\timports: Db.ip;\n")
	p.wantRefusal(forLab, "graph/main.graph:")

	p.write(files{"compose.yaml": strings.NewReplacer("hi", "ho", "postgres", "mysql").Replace(shopCompose)})
	p.replace(webRecipe, "= hi", "= mine")
	err := p.wantRefusal(forLab, webRecipe+":2: you edited env.GREETING", "env.GREETING = ho", "roboconf init")
	if _, isConflict := errors.AsType[*ConflictError](err); !isConflict {
		t.Errorf("got %T", err)
	}

	p.init(InitOptions{})
	p.wantIn(p.read(webRecipe), "= mine")
	p.wantQuiet(forLab)
}

func TestRefreshWarnsOnce(t *testing.T) {
	p := initProject(t, files{"compose.yaml": shopCompose}, InitOptions{})

	p.replace("compose.yaml", "image: nginx", "image: nginx\n    userns_mode: host")
	p.wantIn(p.refresh(forLab).Warnings, "compose.yaml:4: web: userns_mode: left out")
	p.wantQuiet(forLab)

	p.write(files{"compose.yaml": "services:\n  web: {image: nginx, userns_mode: host}\n"})
	warnings := p.refresh(forLab).Warnings
	p.wantIn(warnings, "the service db is no longer", "the volume rows")
	p.wantNotIn(warnings, "userns_mode")
	p.wantQuiet(forLab)
}

const variableCompose = `services:
  web:
    image: nginx
    scale: ${COPIES:-1}
    environment: {TOKEN: $TOKEN, PROJECT: $COMPOSE_PROJECT_NAME}
`

func TestOnlyTheLabFollowsDotenv(t *testing.T) {
	p := initProject(t, files{"compose.yaml": variableCompose, ".env": "COPIES=2\nTOKEN=hunter2\n"}, InitOptions{})
	p.wantNotIn(p.read(initRecord), "hunter2")
	p.wantQuiet(forProd)

	p.write(files{".env": "COPIES=3\nTOKEN=hunter2\n"})
	got, _ := p.refreshUnchanged(forProd)
	p.wantIn(got.Warnings, "ignoring the local value of COPIES,")

	got = p.refresh(forLab)
	p.wantIn(got.Changed, ".env")
	p.wantIn(got.Warnings, "COPIES changed")
	p.wantIn(p.read(instances), "count: 3")

	p.write(files{"ci.env": "COPIES=4\n"})
	p.refresh(RefreshOptions{EnvFiles: []string{filepath.Join(p.root, "ci.env")}})
	p.wantIn(p.read(instances), "count: 4")
	p.wantRefusal(RefreshOptions{EnvFiles: []string{"gone.env"}}, "read gone.env")
}

func TestAnotherCloneGetsTheSameModel(t *testing.T) {
	for name, o := range map[string]struct {
		dotenv string
		shell  variables
	}{
		".env":  {dotenv: "COPIES=2\nCOMPOSE_FILE=compose.yaml:more.yaml\n"},
		"shell": {shell: variables{"COPIES": "2", "COMPOSE_FILE": "compose.yaml:more.yaml"}},
	} {
		t.Run(name, func(t *testing.T) {
			content := files{"compose.yaml": variableCompose, "more.yaml": "services: {db: {image: x}}"}
			if o.dotenv != "" {
				content[".env"] = o.dotenv
			}
			original := initProject(t, content, InitOptions{LookupEnv: shellWith(o.shell)})

			content = original.snapshot()
			delete(content, ".env")
			p := project{t, filepath.Join(t.TempDir(), "checkout")}
			p.write(content)
			p.wantQuiet(forLab)
			p.wantQuiet(forProd)
			p.wantQuiet(RefreshOptions{LookupEnv: shellWith(variables{"TOKEN": "other"})})

			got, _ := p.refreshUnchanged(RefreshOptions{LookupEnv: shellWith(variables{"COPIES": "5"})})
			p.wantIn(got.Warnings, "ignoring the local value of COPIES,")

			p.replace("compose.yaml", "nginx", "httpd")
			p.refresh(forProd)
			p.wantIn(p.read(webRecipe), "image = httpd", "env.PROJECT = shop")
			p.wantIn(p.read(instances), "count: 2", "name: db")
		})
	}
}

func TestAPasswordThatOnlyHasToExistIsNotRecorded(t *testing.T) {
	p := initProject(t, files{
		"compose.yaml":     "services:\n  db: {image: postgres, env_file: .env}\n",
		".env":             "POSTGRES_PASSWORD=hunter2\n",
		".gitignore":       ".env\n",
		"requirements.txt": "flask\npsycopg\n",
		"Procfile":         "web: gunicorn app:app\n",
	}, InitOptions{})
	p.wantIn(p.read(webRecipe), "${POSTGRES_PASSWORD}")
	p.wantNotIn(p.read(initRecord), "hunter2")

	p.write(files{".env": ""})
	p.wantQuiet(forProd)
}

func TestOtherSourcesAreNotDeployedSilently(t *testing.T) {
	p := initProject(t, files{"compose.yaml": shopCompose}, InitOptions{})

	p.write(files{"compose.override.yaml": "services: {web: {environment: {DEBUG: '1'}}}"})
	p.wantRefusal(forProd, "does not include compose.override.yaml yet")
	p.wantIn(p.refresh(forLab).Warnings, "now includes the settings of compose.override.yaml")

	p.write(files{"compose.override.yaml": ""})
	p.wantRefusal(forProd, "compose.override.yaml, which is missing here")

	p.write(files{"compose.yaml": "", "Dockerfile": "FROM busybox\n"})
	p.wantRefusal(forLab, "was not generated from Dockerfile")

	p.write(files{"Dockerfile": ""})
	p.wantQuiet(forLab)
}

func TestModelsOfReleasedVersions(t *testing.T) {
	for _, format := range []int{plainFormat, programFormat} {
		const tool = "  tool: {image: x, profiles: [tools]}\n  mail: {image: x, profiles: [mail]}\nvolumes:"
		text := strings.Replace(shopCompose, "\nvolumes:", "\n"+tool, 1)
		shell := shellWith(variables{"COMPOSE_PROFILES": "tools"})
		p := initProject(t, files{"compose.yaml": text}, InitOptions{LookupEnv: shell})
		p.forgetInputs(format)
		p.wantQuiet(forProd)

		p.replace("compose.yaml", "hi", "ho")
		p.refresh(forProd)
		p.wantIn(p.read(webRecipe), "= ho")
		p.wantIn(p.read(instances), "name: tool")
		p.wantNotIn(p.read(instances), "name: mail")
		p.wantIn(p.read(initRecord), fmt.Sprintf(`"format": %d`, format))
		p.wantQuiet(forLab)

		p = initProject(t, files{"compose.yaml": variableCompose, ".env": "COPIES=2\n"}, InitOptions{})
		p.forgetInputs(format)
		p.write(files{".env": "", "compose.yaml": variableCompose + "    user: app\n"})
		p.wantOutdated("an older version of Roboconf wrote it")
	}
}

func TestAnUpgradeAloneChangesNoModel(t *testing.T) {
	p := initProject(t, files{"compose.yaml": shopCompose}, InitOptions{})
	p.replace(webRecipe, "aliases = web", "aliases = old")
	p.replace(initRecord, "aliases = web", "aliases = old")

	p.forgetInputs(programFormat)
	p.wantOutdated("update it once with: roboconf init")

	p.forgetInputs(partsFormat + 1)
	p.wantOutdated("upgrade roboconf")
}

func TestRefreshFollowsAProcfile(t *testing.T) {
	p := initProject(t, files{"requirements.txt": "flask\n", "Procfile": "web: gunicorn app:app\n"}, InitOptions{})

	p.write(files{"app.py": "import flask\n"})
	p.wantIn(SourceFiles(p.root), filepath.Join(p.root, "Procfile"))
	p.wantNotIn(SourceFiles(p.root), "app.py")

	p.write(files{"Procfile": "web: gunicorn app:app\nworker: python work.py\n"})
	if got := p.refresh(forLab); !slices.Equal(got.Changed, []string{"Procfile"}) {
		t.Errorf("got %+v", got)
	}
	p.wantIn(p.read(instances), "name: worker", "instance of HAProxy")

	p.write(files{"requirements.txt": "flask\npsycopg\n"})
	p.wantIn(p.refresh(forLab).Warnings, "added the service postgresql")
	p.wantIn(p.read(instances), "instance of PostgreSQL {")
	p.wantQuiet(forLab)

	p.write(files{"requirements.txt": "flask\n"})
	p.wantIn(p.refresh(forLab).Warnings, "postgresql stays with its data")
	p.wantIn(p.read(instances), "instance of PostgreSQL {")
	p.wantQuiet(forLab)
}

func TestRefreshFollowsAnAddedApp(t *testing.T) {
	p := project{t, filepath.Join(realTempDir(t), "shop")}
	if err := CreateEmpty(p.root); err != nil {
		t.Fatal(err)
	}
	p.wantQuiet(forLab)

	p.write(files{"src/requirements.txt": "flask\n", "src/Procfile": "web: gunicorn app:app\nworker: python a.py\n"})
	p.edit(".", func(d *edit.Draft) error { return d.AddApp(t.Context(), edit.App{Form: edit.ImageForm}) })
	p.wantQuiet(forLab)
	p.wantIn(SourceFiles(p.root), filepath.Join(p.root, "src/Procfile"))

	p.write(files{"src/Procfile": "web: gunicorn app:app\nworker: python b.py\nmail: python mail.py\n"})
	if got := p.refresh(forLab); !slices.Equal(got.Changed, []string{"src/Procfile"}) {
		t.Errorf("got %+v", got)
	}
	p.wantIn(p.read("graph/ShopWorker/recipe.properties"), "b.py")
	p.wantIn(p.read("instances/main.instances"), "ShopMail")
	p.wantQuiet(forLab)

	p.replace("graph/ShopWorker/recipe.properties", "b.py", "mine.py")
	p.replace("src/Procfile", "b.py", "c.py")
	p.wantRefusal(forLab, "graph/ShopWorker/recipe.properties:", "roboconf add app Shop")
}

func TestConcurrentUpdatesWaitForEachOther(t *testing.T) {
	p := initProject(t, files{"compose.yaml": shopCompose}, InitOptions{})
	p.replace("compose.yaml", "  db:", "  cache: {image: redis}\n  db:")
	stale, err := PlanInit(t.Context(), p.root, InitOptions{})
	if err != nil {
		t.Fatal(err)
	}

	p.replace("compose.yaml", "  db:", "  mail: {image: mail}\n  db:")
	p.refresh(forLab)
	p.replace("compose.yaml", "hi", "ho")

	errs := make([]error, 4)
	var group sync.WaitGroup
	group.Go(func() { errs[0] = stale.Apply(t.Context()) })
	for n := 1; n < len(errs); n++ {
		group.Go(func() { _, errs[n] = Refresh(t.Context(), p.root, forLab) })
	}
	group.Wait()

	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	p.wantIn(p.read(instances), "name: cache", "name: mail")
	p.wantIn(p.read(webRecipe), "= ho")
	p.wantQuiet(forLab)
}

func TestSourceFilesIncludeThoseOfAnInvalidProject(t *testing.T) {
	p := initProject(t, files{
		"compose.yaml": "include: [ops/db.yaml]\nservices: {web: {build: web}}\n",
		"ops/db.yaml":  "services: {db: {image: x}}\n",
	}, InitOptions{})

	want := func(names ...string) {
		t.Helper()
		for _, name := range names {
			if got := SourceFiles(p.root); !slices.Contains(got, filepath.Join(p.root, name)) {
				t.Errorf("%s is not in %v", name, got)
			}
		}
	}
	want("compose.yaml", "compose.override.yaml", ".env", "ops/db.yaml", "web/Dockerfile")

	p.write(files{"ops/db.yaml": "services: ["})
	want("compose.yaml", "ops/db.yaml")
}
