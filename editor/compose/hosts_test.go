package compose

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var addressPattern = regexp.MustCompile(`\$\{(\w+?)_0_ip:-\}(?::\$\{\w+:-\})?`)

// readable returns the words of a script without quotes, with <Db> for the address of Db and <NAME> for a secret.
func readable(script string) string {
	script = addressPattern.ReplaceAllString(script, "<$1>")
	script = regexp.MustCompile(`\$\{(\w+):-\}`).ReplaceAllString(script, "<$1>")
	return strings.NewReplacer(`'"`, "", `"'`, "", `'\''`, "", "'", "", `"`, "").Replace(script)
}

func (a *Application) mentions(service, text string) bool {
	return slices.ContainsFunc(a.Notes, func(n Note) bool {
		return n.Service == service && strings.Contains(n.Text, text)
	})
}

func TestOnlyThePlaceOfAHostIsAHost(t *testing.T) {
	const stays, told = "", "?" // told stays too, and the report names it
	for variable, want := range map[string]string{
		"A=mongodb://db:27017/shop":                  "mongodb://<Db>/shop",
		"A=mongodb://db,shop/db?replicaSet=db":       "mongodb://<Db>,<Shop>/db?replicaSet=db",
		"A=jdbc:postgresql://db/db?user=db":          "jdbc:postgresql://<Db>/db?user=db",
		"A=jdbc:sqlserver://db;databaseName=shop":    "jdbc:sqlserver://<Db>;databaseName=shop",
		"A=jdbc:oracle:thin:@db:1521:shop":           "jdbc:oracle:thin:@<Db>:shop",
		"A=db://shop@db/shop":                        "db://shop@<Db>/shop",
		"A=shop@tcp(db:3306)/shop":                   "shop@tcp(<Db>)/shop",
		"A=Server=db;Database=shop;User Id=db":       "Server=<Db>;Database=shop;User Id=db",
		"A=Data Source=db,1433;Initial Catalog=shop": "Data Source=<Db>,1433;Initial Catalog=shop",
		"A=host=db dbname=shop user=shop":            "host=<Db> dbname=shop user=shop",
		"A=pgsql:host=db;dbname=db":                  "pgsql:host=<Db>;dbname=db",
		"A=1@db:9093,2@shop:9093":                    "1@<Db>,2@<Shop>",
		"A=db=http://db:2380,shop=http://shop:2380":  "db=http://<Db>,shop=http://<Shop>",
		"A=server.1=db:2888:3888":                    "server.1=<Db>:3888",
		`HOSTS=["http://db:9200","http://shop"]`:     "[http://<Db>,http://<Shop>]",
		`HOSTS=["db", "shop"]`:                       "[<Db>, <Shop>]",
		`A={"host": "db", "user": "shop"}`:           "{host: <Db>, user: shop}",
		`A=['db:9200']`:                              "[<Db>]",
		"A=-Dcache.host=db -Dapp.name=shop":          "-Dcache.host=<Db> -Dapp.name=shop",
		"A=http://db:${PORT}/shop":                   "http://<Db>:<PORT>/shop",
		"PGHOST=db":                                  "<Db>",
		"SMTP_SERVER=db:25":                          "<Db>",
		"DB_HOST_READ=db":                            "<Db>",
		"Db__HostName=db":                            "<Db>",
		"A=/opt/shop/media":                          stays,
		"A=./shop:/shop":                             stays,
		"BASE_URL=/shop":                             stays,
		"A=https://example.org/shop/db":              stays,
		"A=sqlite:///db/shop":                        stays,
		"A=postgres://db@example.org/db":             stays,
		"ADMIN_USERS=db,other":                       stays,
		"HOST_USER=db":                               stays,
		"SERVER_NAME=shop":                           stays,
		"RABBITMQ_VHOST=shop":                        stays,
		"ALLOWED_HOSTS=shop,localhost":               stays,
		"NO_PROXY=db,shop":                           stays,
		"JOB_IMAGE=db:2019":                          stays,
		"A=library/db:8000":                          stays,
		"A=db:7-alpine":                              stays,
		"A=Welcome to the shop of the town":          stays,
		"A=${PREFIX}db:5432":                         "<PREFIX>db:5432",
		"A=db:16":                                    told,
		"A=docker://db:16":                           told,
		"A=docker://db:2019":                         told,
		"A=chart://db:3":                             told,
		"A=docker://db:5000/tool:1":                  "docker://<Db>/tool:1",
		"A=own://db:7000":                            "own://<Db>",
		"A=ftp://db:21":                              "ftp://<Db>",
		"CACHE_BACKEND=db":                           told,
		"GHOST_STORE=db":                             told,
		"MAIL_ADDRESS=admin@db":                      told,
		"A=s3://db/backups":                          told,
		"DATABASE_URL=db/shop.sqlite":                told,
	} {
		key, value, _ := strings.Cut(variable, "=")
		app := folder(t, map[string]string{"compose.yaml": fmt.Sprintf(
			"services: {db: {image: x}, shop: {image: x}, web: {image: x, environment: [%q]}}", variable)})
		if got := app.mentions("web", "has the word db"); want == told && !got || want == stays && got {
			t.Errorf("%s: the report names the word: %v", variable, got)
		}
		if want == stays || want == told {
			want = value
		}
		if got := readable(app.text("graph/Web/scripts/environment.sh")); !strings.Contains(got, " "+key+"="+want+"\n") {
			t.Errorf("%s: want %s in\n%s", variable, want, got)
		}
		for _, name := range []string{"Db", "Shop"} {
			if got := strings.Contains(app.text("graph/main.graph"), name+".ip"); got != strings.Contains(want, "<"+name+">") {
				t.Errorf("%s: %s is imported: %v", variable, name, got)
			}
		}
	}
}

func TestHostsInCommandsAndHealthChecks(t *testing.T) {
	app := folder(t, map[string]string{"compose.yaml": `
services:
  db: {image: x}
  shop: {image: x}
  index: {image: x, hostname: search}
  web:
    image: x
    command: [/opt/shop/work, shop, -h, db, -U, shop, --dir=/shop, "psql --host db -d shop; nc -z search 9200"]
    healthcheck: {test: "curl http://index:9200/shop"}
`})
	script := readable(app.text("graph/Web/scripts/run.sh") + app.text("graph/Web/scripts/health.sh"))
	for _, want := range []string{
		"exec /opt/shop/work shop -h <Db> -U shop --dir=/shop psql --host <Db> -d shop; nc -z search 9200\n",
		"curl http://<Index>/shop",
	} {
		if !strings.Contains(script, want) {
			t.Errorf("no %s in\n%s", want, script)
		}
	}
	if graph := app.text("graph/main.graph"); !strings.Contains(graph, "imports: Db.ip, Index.ip, Index.port;") {
		t.Error(graph)
	}
	if !app.tells(Note{"web", Changed, "command", "it has the word search, which stays as it is, but no machine has"}) {
		t.Error(app.Notes)
	}
}

func TestKeywordsAndSimilarNamesAsServices(t *testing.T) {
	for _, name := range strings.Fields(`import Import IMPORT facet instance instanceof instance-of of external optional
		children exports imports installer extends facets name count channels random target script ip port`) {
		app := folder(t, map[string]string{"compose.yaml": fmt.Sprintf(
			"services: {%s: {image: x, expose: [80]}, web: {image: x, depends_on: [%[1]s]}}", name)})
		changed := strings.Contains(app.text("graph/main.graph"), "Service {")
		if found := findings(app); len(found) > 0 || changed != app.mentions(name, "is a keyword") {
			t.Errorf("%s: %v, %v", name, found, app.Notes)
		}
	}
	app := folder(t, map[string]string{
		"compose.yaml": "services: {a.b: {image: x}, a-b: {image: x}, w: {image: x, scale: 2}, w1: {image: x}}",
	})
	if !app.mentions("a.b", "is called a-b_") || !app.mentions("w", "is called w_") {
		t.Error(app.Notes)
	}
}
