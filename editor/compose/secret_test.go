package compose

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

// folder writes files to a folder and converts its Compose file.
func folder(t *testing.T, files map[string]string) *Application {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	app, err := ReadFrom(t.Context(), Source{Files: []string{filepath.Join(dir, "compose.yaml")}}, "demo")
	if err != nil {
		t.Fatal(err)
	}
	if found := findings(app); diag.Has(found, diag.Warning) {
		t.Errorf("findings: %v", found)
	}
	return app
}

func (a *Application) holds(text string) (files []string) {
	for _, f := range a.Files {
		if strings.Contains(f.Text, text) {
			files = append(files, f.Name)
		}
	}
	return files
}

// Secrets are not copied, wherever they occur in the files: recipes get them from their machine.
func TestSecretsStayOutOfTheModel(t *testing.T) {
	app := folder(t, map[string]string{
		".env": "DB_PASS=Tr0ub4dor\nADMIN=x9Kq2Lm\nTAG=7b1c9d2\nLEVEL=info\nEMPTY=\nPORT=8080\n",
		"compose.yaml": `
name: demo
services:
  db:
    image: registry.example/db:${TAG}
    ports: ["${PORT}:80"]
    env_file: db.env
    environment:
      POSTGRES_PASSWORD: ${DB_PASS}
      ADMIN_LOGIN: "${ADMIN}"
      LEVEL: ${LEVEL}
      EMPTY_PASSWORD: ${EMPTY}
      PASSWORD_MIN_LENGTH: "8"
      TOKEN_TTL: "60"
      ALLOW_EMPTY_PASSWORD: "yes"
    healthcheck: {test: "check --password ${DB_PASS}"}
  api:
    image: api
    command: ["serve", "--key", "Zq7-Zq7-Zq7", "--db", "postgres://shop:Tr0ub4dor@db:5432/shop"]
    environment:
      - DATABASE_URL=postgres://shop:${DB_PASS}@db:5432/shop
      - JDBC=jdbc:postgresql://db.example.org/x?user=app&password=Sw0rdfish&ssl=true
      - MIXED=user=app password='Sw0rdfish'
      - HOOK=ghp_0123456789abcdef0123456789abcdef
      - REPORTS=https://c0ffee00c0ffee00c0ffee00c0ffee00@reports.example.org/7
      - HEADERS=authorization=Bearer opensesame,x=1
  job:
    image: api
    command: sh -c "load --token Sw0rdfish"
`,
		"db.env": "ROOT_ACCESS=Pa55-w0rd-0f-r00t\nCOLOUR=blue\n",
	})
	for _, secret := range []string{"Tr0ub4dor", "x9Kq2Lm", "Zq7-Zq7-Zq7", "Sw0rdfish", "ghp_0123", "Pa55", "c0ffee", "opensesame"} {
		if files := app.holds(secret); len(files) > 0 {
			t.Errorf("%s stands in %v", secret, files)
		}
	}
	for file, want := range map[string][]string{
		"graph/Db/scripts/environment.sh": {
			`export POSTGRES_PASSWORD="${DB_PASS:-}"`, `export LEVEL='info'`, `export PASSWORD_MIN_LENGTH='8'`, `export TOKEN_TTL='60'`, `export COLOUR='blue'`,
			`export ALLOW_EMPTY_PASSWORD='yes'`, `export EMPTY_PASSWORD=''`,
		},
		"graph/DbMachine/target.properties": {
			"docker.image = registry.example/db:7b1c9d2", "docker.ports = 8080:80", "docker.option.env.DB_PASS = ${secret:demo.DB_PASS}",
			"docker.option.env.ROOT_ACCESS = ${secret:demo.ROOT_ACCESS}",
		},
		"graph/Db/scripts/health.sh":       {`'check --password '"${DB_PASS:-}"`},
		"graph/Api/scripts/environment.sh": {`export DATABASE_URL='postgres://shop:'"${DB_PASS:-}"'@'"${Db_0_ip:-}:${Db_0_port_5432:-}"'/shop'`},
		"graph/Api/scripts/run.sh":         {`'--key' "${KEY:-}"`, `'postgres://shop:'"${DB_PASS:-}"'@'"${Db_0_ip:-}:`},
	} {
		for _, line := range want {
			if !strings.Contains(app.text(file), line) {
				t.Errorf("%s has no %s:\n%s", file, line, app.text(file))
			}
		}
	}
	if !slices.Contains(app.Secrets, "demo.DB_PASS") || !app.says(ToDo, "api", "command") {
		t.Errorf("secrets %v, notes %v", app.Secrets, app.Notes)
	}
}

func TestNamesSayWhatIsSecret(t *testing.T) {
	for _, name := range []string{
		"PASSWORD", "DB_PASSWORD", "DBPASS", "REDISPASS", "POSTGRES_PWD", "MYSQL_PWD", "MASTER_KEY", "API_KEY", "apiKey", "dbPassword", "JWT_SECRET", "SECRET_KEY_BASE",
		"GITHUB_TOKEN", "PASSWORD_1", "AWS_SECRET_ACCESS_KEY", "OVH_APPLICATION_KEY", "ERLANG_COOKIE", "SLACK_WEBHOOK_URL", "--requirepass", "SMTP_PASSWD",
	} {
		if !secretName(name, "x") {
			t.Errorf("%s is taken for no secret", name)
		}
		if secretName(name, "true") || secretName(name, "") {
			t.Errorf("%s: a switch, or nothing, is taken for a secret", name)
		}
	}
	for _, name := range []string{
		"PASSWORD_MIN_LENGTH", "TOKEN_TTL", "KEY_PREFIX", "SECRET_NAME", "PASSWORD_FILE", "KEYCLOAK_HOST", "MONKEY", "BYPASS", "COMPASS", "PUBLIC_KEY", "PWD", "MAX_TOKENS",
		"PASSWORD_RESET_URL", "LOG_LEVEL", "TOKENIZER", "PASSENGER", "SECRETARY", "SORT_KEY",
	} {
		if secretName(name, "x") {
			t.Errorf("%s is taken for a secret", name)
		}
	}
}

// A value from a file of variables is only copied if it is clearly not a secret, whatever the name of its variable.
func TestDoubtfulValuesAreNotCopied(t *testing.T) {
	for _, value := range []string{"8080", "512m", "30s", "1m30s", "1024MiB", "info", "my-shop", "example.org", "Europe/Paris", "en_US.UTF-8", "1.25.3", "a@example.org", "/var/lib/data", "10.0.0.0/8", "", "The best shop"} {
		if doubtful("THING", value) {
			t.Errorf("%q is taken for a secret", value)
		}
	}
	for _, value := range []string{"hunter2", "x9Kq2Lm", "p!ss", "0f3c9a7e5b1d4c6f", "Tr0ub4dor&3", "abcdefghijklmnopqrstuvwxyz"} {
		if !doubtful("THING", value) {
			t.Errorf("%q is taken for no secret", value)
		}
	}
	if doubtful("REDIS_URL", "redis://cache1.example.org:6379/0") || !doubtful("BUILD_ID", "a1b2c3d4e5f6a7b8") {
		t.Error("the name of a variable helps with plain values, and hides no key")
	}
}

func TestOnlyThePasswordIsReplaced(t *testing.T) {
	for _, word := range []string{"bookshelf", "book_shelf", "shelf2024", "shop"} {
		fill := strings.NewReplacer("%", word, "#", "<DB_PASSWORD>").Replace
		app := folder(t, map[string]string{"compose.yaml": fill(`
services:
  db:
    image: x
    command: [sh, -c, "chown %:% /var/%; mysql -u % -p% %; curl -u %:% x", -a, %]
    environment:
      {DB_NAME: %, DB_USER: %, DB_PASSWORD: %, DATA: /var/%/x, MAIL: %@example.org, NEO4J_AUTH: %/%, AUTH_USER: %,
       URL: "mysql://%:%@example.org/%", DSN: "%:%@tcp(x)/%", PAIRS: "user=% password=% dbname=%"}
`)})
		got := readable(app.text("graph/Db/scripts/environment.sh") + app.text("graph/Db/scripts/run.sh") +
			app.text("graph/Db/scripts/health.sh"))
		for _, want := range []string{
			"AUTH_USER=%", "DB_NAME=%", "DB_USER=%", "DATA=/var/%/x", "MAIL=%@example.org", "NEO4J_AUTH=%/#", "DSN=%:#@tcp(x)/%",
			"URL=mysql://%:#@example.org/%", "PAIRS=user=% password=# dbname=%",
			"chown %:% /var/%; mysql -u % -p# %; curl -u %:# x -a #",
		} {
			if !strings.Contains(got, fill(want)+"\n") {
				t.Errorf("no %s in\n%s", fill(want), got)
			}
		}
		if !slices.Equal(app.Secrets, []string{"demo.DB_PASSWORD"}) || !app.mentions("db", "equals a name") {
			t.Errorf("secrets %v, notes %v", app.Secrets, app.Notes)
		}
	}
}

func TestDottedNamesAreNoSecrets(t *testing.T) {
	for variable, want := range map[string]bool{
		"KEY_CONVERTER=org.example.json.JsonConverter":            false,
		"TOKEN_STORE=org.example.oauth2.InMemoryOAuth2TokenStore": false,
		"PASSWORD_CHECK=django.contrib.auth.Argon2PasswordHasher": false,
		"APPENDER=org.example.Log4j2Http2Base64Appender":          false,
		"KEY_FIELD=order.id":                                false,
		"COOKIE_DOMAIN=example.org":                         false,
		"xpack.security.http.ssl.key=certs/es01/es01.key":   false,
		"TLS_KEY=/run/secrets/tls":                          false,
		"DB_PASSWORD=my.little.Pony":                        true,
		"SECRET_KEY=my.secret.key":                          true,
		"API_KEY_PROD=SG.x9Kq2Lm7Tz4Rw8Yb.p3Vn6Hc1Jd5Fg0Sa": true,
		"spring.datasource.password=hunter2":                true,
	} {
		_, value, _ := strings.Cut(variable, "=")
		for _, files := range []map[string]string{
			{"compose.yaml": "services: {a: {image: x, command: run, environment: [" + variable + "]}}"},
			{"compose.yaml": "services: {a: {image: x, command: run, env_file: a.env}}", "a.env": variable},
		} {
			if app := folder(t, files); want != (len(app.Secrets) > 0) || want != (len(app.holds(value)) == 0) {
				t.Errorf("%v: secrets %v, the value is in %v", files, app.Secrets, app.holds(value))
			}
		}
	}
}

// Equal passwords differ once they are chosen anew, so an address gets that of its server and its user.
func TestAnAddressGetsThePasswordOfItsServer(t *testing.T) {
	app := folder(t, map[string]string{"compose.yaml": `
services:
  app:
    image: x
    environment: {ADMIN_PASSWORD: flow, A: "mysql://flow:flow@db:3306/flow", B: "mysql://root:flow@db/flow"}
  db: {image: x, environment: {DB_ROOT_PASSWORD: flow, DB_USER_PASSWORD: flow}}
`})
	want := "export A=mysql://flow:<DB_USER_PASSWORD>@<Db>/flow\nexport B=mysql://root:<DB_ROOT_PASSWORD>@<Db>/flow\n"
	if got := readable(app.text("graph/App/scripts/environment.sh")); !strings.Contains(got, want) {
		t.Error(got)
	}
}

func TestPasswordsOfAddressesWithoutScheme(t *testing.T) {
	const stays = ""
	for value, want := range map[string]string{
		"app:s3cr3tpw@tcp(db:3306)/shop":          "app:<A_PASSWORD>@tcp(<Db>)/shop",
		"app:p@s/s:w@tcp(db)/shop?tls=true":       "app:<A_PASSWORD>@tcp(<Db>)/shop?tls=true",
		"mysql://app:p@ss@tcp(db:3306)/shop":      "mysql://app:<A_PASSWORD>@tcp(<Db>)/shop",
		"-dsn=app:s3cr3tpw@unix(/run/my.sock)/a":  "-dsn=app:<A_PASSWORD>@unix(/run/my.sock)/a",
		"app:s3cr3tpw@(example.org:3306)/":        "app:<A_PASSWORD>@(example.org:3306)/",
		"app:s3cr3tpw@/shop":                      "app:<A_PASSWORD>@/shop",
		"app:s3cr3tpw@db:5432/shop":               "app:<A_PASSWORD>@<Db>/shop",
		"jdbc:oracle:thin:app/tiger@db:1521:shop": "jdbc:oracle:thin:app/<A_PASSWORD>@<Db>:shop",
		"mysql://app@tcp(example.org)/shop":       stays,
		"app:@tcp(example.org)/shop":              stays,
		"jdbc:oracle:thin:@//example.org:1521/a":  stays,
		"jdbc:oracle:thin:@(DESCRIPTION=(A=b))":   stays,
		"mailto:admin@example.org":                stays,
		"tool:16@sha256:12ab":                     stays,
	} {
		app := folder(t, map[string]string{
			"compose.yaml": "services: {db: {image: x}, web: {image: x, environment: ['A=" + value + "']}}",
		})
		script := readable(app.text("graph/Web/scripts/environment.sh"))
		if want = cmp.Or(want, value); !strings.Contains(script, "A="+want+"\n") {
			t.Errorf("%s should become %s in\n%s", value, want, script)
		}
	}
}
