//go:build e2e

package projects

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/simulator/capacity"
)

// sizing is a design of a project with a web service: its replicas, and the CPU limits. 0 is no limit.
type sizing struct {
	replicas                int
	web, database, balancer float64
}

// capacityCase is an application that is measured in its first sizing. The other sizings are predicted from that.
type capacityCase struct {
	name     string
	files    map[string]string
	requests []string
	sizings  []sizing
}

const notesRequirements = "Flask==3.1.2\ngunicorn==23.0.0\npsycopg2-binary==2.9.11\n"

// connectingApp opens a connection for each request, as the application of the tutorial does.
const connectingApp = `import contextlib, os, flask, psycopg2
app = flask.Flask(__name__)

@app.route("/")
def page():
    with contextlib.closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db, db.cursor() as c:
        c.execute("SELECT count(*) FROM pg_class")
        return str(c.fetchone()[0])
`

// queryingApp keeps one connection in each worker, and sends the statement that replaces %s.
const queryingApp = `import os, flask, psycopg2
app = flask.Flask(__name__)
db = None

@app.route("/")
def page():
    global db
    db = db or psycopg2.connect(os.environ["DATABASE_URL"])
    with db, db.cursor() as c:
        c.execute("%s")
        return str(c.fetchone())
`

// datasetteStart creates a table, and serves it.
const datasetteStart = `import os, sqlite3
with sqlite3.connect("/tmp/shop.db") as db:
    db.execute("CREATE TABLE IF NOT EXISTS items (id INTEGER PRIMARY KEY, name TEXT)")
    db.executemany("REPLACE INTO items VALUES (?, ?)", [(n, f"item {n}") for n in range(1000)])
os.execvp("datasette", ["datasette", "-i", "/tmp/shop.db", "-h", "0.0.0.0", "-p", os.environ["PORT"]])
`

func flaskFiles(app string) map[string]string {
	return map[string]string{"app.py": app, "requirements.txt": notesRequirements, "Procfile": "web: gunicorn -w 2 app:app\n"}
}

var capacityCases = []capacityCase{
	{
		"httpbin",
		map[string]string{"requirements.txt": "httpbin==0.10.4\ngunicorn==23.0.0\n", "Procfile": "web: gunicorn httpbin:app\n"},
		[]string{"/get", "/json", "/html"},
		[]sizing{{1, 0.1, 0, 0}, {3, 0.1, 0, 0}, {2, 0.3, 0, 0.05}},
	},
	{
		"datasette",
		map[string]string{"requirements.txt": "datasette==0.65.8\n", "start.py": datasetteStart, "Procfile": "web: python start.py\n"},
		[]string{"/shop/items.json", "/shop/items/7"},
		[]sizing{{1, 0.2, 0, 0}, {1, 0.4, 0, 0}}, // its data are a file, so it gets no balancer
	},
	{
		"connections", flaskFiles(connectingApp), nil,
		[]sizing{{1, 0.3, 0.1, 0}, {2, 0.3, 0.25, 0}, {1, 0.1, 0.5, 0}},
	},
	{
		"waiting", flaskFiles(fmt.Sprintf(queryingApp, "SELECT pg_sleep(0.05), count(*) FROM generate_series(1, 20000)")), nil,
		[]sizing{{1, 0.3, 0.5, 0}, {3, 0.3, 0.5, 0}, {3, 0.3, 0.1, 0}},
	},
	{
		// More replicas do not help here, although requests wait for a worker as in the previous case.
		"lock", flaskFiles(fmt.Sprintf(queryingApp, "SELECT pg_advisory_xact_lock(1); SELECT pg_sleep(0.03)")), nil,
		[]sizing{{1, 0.3, 0.5, 0}, {3, 0.3, 0.5, 0}},
	},
}

// resize writes a sizing into the files of a project that init has generated.
func (p *project) resize(s sizing) {
	const instances, recipe = "roboconf/instances/main.instances", "roboconf/graph/Web/recipe.properties"

	nanoCPUs := func(cores float64) string { return fmt.Sprintf("option.run.nano-cpus: %.0f;\n", cores*1e9) }
	text := regexp.MustCompile(`.*(nano-cpus|count:).*\n`).ReplaceAllString(p.read(instances), "")
	add := func(component, line string) {
		head := "instance of " + component + " {\n"
		text = strings.Replace(text, head, head+"\t"+line, 1)
	}

	add("WebMachine", fmt.Sprintf("count: %d;\n", s.replicas))
	if s.database > 0 {
		add("PostgreSQLMachine", "data.docker."+nanoCPUs(s.database))
	}
	if s.balancer > 0 {
		add("BalancerMachine", "data.docker."+nanoCPUs(s.balancer))
	}

	p.write(instances, text)

	settings := regexp.MustCompile(`.*nano-cpus.*\n`).ReplaceAllString(p.read(recipe), "")
	p.write(recipe, settings+fmt.Sprintf("option.nano-cpus = %.0f\n", s.web*1e9))
}

// predictCapacity returns the prediction for the files of the project.
func (p *project) predictCapacity() (prediction capacity.Prediction) {
	p.must(json.Unmarshal([]byte(p.run("roboconf", "what-if", "--rate=100", "--json")), &prediction))
	return prediction
}

// measureCapacity starts a new lab with the files of the project, and runs a load test.
func (p *project) measureCapacity(arguments ...string) *capacity.Measurement {
	p.try("roboconf", "down") // there is no lab at first
	p.up()
	p.run("roboconf", append([]string{"load-test"}, arguments...)...)

	m, err := capacity.Parse([]byte(p.read("roboconf/" + capacity.File)))
	p.must(err)

	return m
}

// BenchmarkCapacity measures one design of each application, predicts the others, and then measures those too. It
// reports the largest error of a rate, and the number of wrong bottlenecks. Run it with -benchtime 1x and -v.
//
// The log also has the error that would remain if the computer had been equally fast in both tests.
func BenchmarkCapacity(b *testing.B) {
	for _, c := range capacityCases {
		b.Run(c.name, func(b *testing.B) {
			p := newSource(b, c.name, c.files)
			p.generate()

			measure := func(s sizing) *capacity.Measurement {
				p.resize(s)
				m := p.measureCapacity(c.requests...)

				average, _ := os.ReadFile("/proc/loadavg") // it is only a remark
				b.Logf("%+v: measured %.1f/s, %+v; speed %+v, busy host %t, load average %.5s; costs %+v",
					s, m.Rate, m.Bottleneck, m.Speed, m.BusyHost, average, m.Services)

				return m
			}

			first := measure(c.sizings[0])

			var predictions []capacity.Prediction
			for _, s := range c.sizings[1:] {
				p.resize(s)
				predictions = append(predictions, p.predictCapacity())
			}

			worst, wrong := 0.0, 0.0
			for k, predicted := range predictions {
				m := measure(c.sizings[k+1])
				deviation := 100 * (*predicted.Highest - m.Rate) / m.Rate

				atSameSpeed := *predicted.Highest
				if predicted.Bottleneck.Cores > 0 { // the other limits are no CPU time
					atSameSpeed *= m.Speed.Mean / first.Speed.Mean
				}

				b.Logf("predicted %.1f/s (%+.0f %%, at the same speed %+.0f %%), %+v",
					*predicted.Highest, deviation, 100*(atSameSpeed-m.Rate)/m.Rate, *predicted.Bottleneck)

				worst = max(worst, deviation, -deviation)
				if m.Bottleneck == nil || *m.Bottleneck != *predicted.Bottleneck {
					wrong++
				}
			}

			b.ReportMetric(worst, "%error")
			b.ReportMetric(wrong, "wrong-bottlenecks")
		})
	}
}
