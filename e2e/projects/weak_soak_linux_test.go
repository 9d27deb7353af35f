//go:build e2e && soak

package projects

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/simulator/weak"
)

// pastWithdrawal is longer than the manager waits before it withdraws the exports of a silent machine.
const pastWithdrawal = 35 * time.Second

const listApp = `import os, flask, psycopg2
app = flask.Flask(__name__)
db = None

@app.route("/")
@app.route("/add/<note>")
def notes(note=None):
    global db
    if not db or db.closed:
        db = psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=2)
    with db, db.cursor() as c:
        if note:
            c.execute("CREATE TABLE notes AS SELECT %s::text", (note,))
        c.execute("SELECT * FROM notes")
        return c.fetchone()[0]

@app.errorhandler(psycopg2.errors.UndefinedTable)
def empty(_):
    return "empty"
`

// confirmVolume replaces a machine whose data are predicted to stay.
func (tr trial) confirmVolume(r weak.Report, machine string) {
	if !slices.ContainsFunc(r.Losses, func(l weak.Loss) bool { return l.Path == machine && l.Loses(weak.Kept) }) {
		tr.t.Errorf("the data of %s are not predicted to stay", machine)
	}

	tr.run("roboconf", "fault", "destroy", machine)

	wait.True(tr.t, "the manager knows of the loss", func() bool {
		out, _ := tr.try("roboconf", "status")
		return strings.Contains(out, "not deployed")
	})

	tr.up()
	wait.Until(tr.t, "the data are back", tr.serves)
}

func TestWeakPointsOfSourceWithDatabase(t *testing.T) {
	t.Parallel()

	tr := trial{newSource(t, "weaknotes", map[string]string{
		"requirements.txt": "Flask==3.1.2\ngunicorn==23.0.0\npsycopg2-binary==2.9.11\n",
		"Procfile":         "release: python app.py\nweb: gunicorn app:app\n",
		"app.py":           listApp,
	}), "milk", pastWithdrawal}

	tr.generate()
	tr.up()
	tr.get("/add/milk")
	tr.confirmVolume(tr.confirmAll(), "/postgresql")
}

func TestWeakPointsOfTwoCopiesWithWorker(t *testing.T) {
	t.Parallel()

	tr := trial{newSource(t, "weakpair", map[string]string{
		"Procfile":   "web: python3 -m http.server $PORT\nworker: sleep 3600\n",
		"index.html": "milk",
	}), "milk", pastWithdrawal}

	tr.run("git", "rm", "-r", "--quiet", "packages") // add writes its own there
	tr.run("roboconf", "new", ".")
	tr.run("roboconf", "add", "app", "--count=2", "--port="+strconv.Itoa(tr.port))
	tr.up()
	tr.confirmAll()
}
