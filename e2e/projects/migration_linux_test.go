//go:build e2e && soak

package projects

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

const notesApp = `import os, flask, sqlalchemy
app = flask.Flask(__name__)
engine = sqlalchemy.create_engine(os.environ["DATABASE_URL"], pool_pre_ping=True)

@app.route("/")
@app.route("/add/<note>")
def notes(note=None):
    with engine.begin() as db:
        if note:
            db.exec_driver_sql("INSERT INTO notes (text) VALUES (%s)", (note,))
        rows = db.exec_driver_sql("SELECT version_num || ' ' || text FROM notes, alembic_version")
        return " ".join(["good", *rows.scalars()])
`

const alembicEnv = `import alembic.context, app
with app.engine.begin() as db:
    alembic.context.configure(connection=db)
    alembic.context.run_migrations()
`

func (p *project) writeMigration(name, previous, statement string) {
	const text = "from alembic import op\nrevision = %q\ndown_revision = %q or None\ndef upgrade():\n    op.execute(%q)\n"
	p.write("db/versions/"+name+".py", fmt.Sprintf(text, name, previous, statement))
}

// Alembic refuses a database that is newer than its files, so the former release must do without it.
func TestSiteOutlastsItsMigrations(t *testing.T) {
	t.Parallel()
	p := newSource(t, "alembic", map[string]string{
		"requirements.txt": "Flask==3.1.2\ngunicorn==23.0.0\npsycopg2-binary==2.9.11\nalembic==1.16.5\nSQLAlchemy==2.0.43\n",
		"Procfile":         "release: python -m alembic upgrade head\nweb: gunicorn app:app\n",
		"alembic.ini":      "[alembic]\nscript_location = db\n",
		"app.py":           notesApp,
	})
	p.must(os.MkdirAll(filepath.Join(p.dir, "db", "versions"), 0o755))
	p.write("db/env.py", alembicEnv)
	p.writeMigration("m1", "", "CREATE TABLE notes (text text)")
	p.generate()
	p.run("roboconf", "env", "add", "staging", "--on", "docker") // a lab would leave a failed release by itself
	t.Cleanup(func() { p.try("roboconf", "down", "--volumes", staging) })
	p.run("roboconf", "push", "--yes", staging)
	p.expect(p.get("/add/milk"), "^good m1 milk$")

	p.writeMigration("m2", "m1", "ALTER TABLE notes ADD price int")
	p.replace("app.py", `"good"`, `"bad"`)
	p.withVisitor(func() { p.run("roboconf", "push", "--upgrade", staging) })
	p.expect(p.get("/"), "^bad m2 milk$")
	p.withVisitor(func() { p.run("roboconf", "back", "--upgrade", staging) })
	p.expect(p.get("/"), "^good m2 milk$")

	p.writeMigration("m3", "m2", "ALTER TABLE missing ADD price int")
	// the failed release must meet a reboot
	out, code := p.try("roboconf", "push", "--upgrade", "--or-back=false", staging)
	if code == 0 {
		t.Fatalf("the migration has not failed:\n%s", out)
	}
	p.expect(out+p.run("roboconf", "history", staging),
		`relation "missing" does not exist`, `\n2 .* good`, `\n3 .* good`, `\n4 .* (failed|paused)`)
	p.expect(p.get("/"), "^good m2 milk$")

	p.reboot("release", "web", "postgresql", "balancer")
	wait.Until(t, "the site is back after the reboot", func() error {
		_, err := p.request("/")
		return err
	})
	p.expect(p.get("/"), "^good m2 milk$")
	p.run("roboconf", "back", "--upgrade", staging)
	p.expect(p.get("/"), "^good m2 milk$")
}

// reboot kills and starts the containers of some machines, and waits until the web process has started again.
func (p *project) reboot(machines ...string) {
	p.t.Helper()

	var ids []string
	for _, machine := range machines {
		name := "name=^" + filepath.Base(p.dir) + ".*-" + machine + "-"
		ids = append(ids, strings.TrimSpace(p.run("docker", "ps", "--quiet", "--filter", name)))
	}

	p.run("docker", append([]string{"kill"}, ids...)...)
	began := time.Now()
	p.run("docker", append([]string{"start"}, ids...)...)
	wait.Until(p.t, "the start of the web process", func() error {
		out, _ := p.try("roboconf", "status", "--format=json", staging)
		var status struct{ Instances []api.Instance }
		err := json.NewDecoder(strings.NewReader(out)).Decode(&status)
		for _, i := range status.Instances {
			if i.Path == "/web/web" && i.State == lifecycle.DeployedStarted && i.Since.After(began) {
				return nil
			}
		}

		return errors.Join(err, errors.New(out))
	})
}
