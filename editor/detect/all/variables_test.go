package all_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/all"
)

type texts = map[string]string

// built is what a project becomes.
type built struct {
	*detect.Description
	dockerfile, findings string
}

func describeBuild(t *testing.T, c detect.Choices, files ...texts) built {
	t.Helper()

	fsys := fstest.MapFS{}
	for _, some := range files {
		for name, text := range some {
			fsys[name] = &fstest.MapFile{Data: []byte(text)}
		}
	}

	p := detect.NewProject(fsys, slices.Sorted(maps.Keys(fsys)), c)
	d, err := detect.Describe(all.Languages(), p)
	if err != nil {
		t.Fatal(err)
	}

	b := built{Description: d}
	b.dockerfile, _ = d.Dockerfile() // Describe has checked it
	for _, f := range p.Findings {
		b.findings += fmt.Sprintf("%s: %s\n", f.At, f.Text)
	}

	return b
}

// expectParts checks that a text has each part, or lacks it if the part begins with "!".
func expectParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if part, lacks := strings.CutPrefix(part, "!"); strings.Contains(text, part) == lacks {
			t.Errorf("%q: want present = %v in:\n%s", part, !lacks, text)
		}
	}
}

var (
	nodeServer = texts{
		"package.json": `{"scripts": {"start": "node server.js", "build": "node build.js"}, "dependencies": {"pg": "8"}}`,
		"server.js":    "require('http').createServer().listen(process.env.PORT)",
	}
	pythonServer = texts{"requirements.txt": "fastapi\n", "main.py": "from fastapi import FastAPI\napp = FastAPI()\n"}
	goServer     = texts{"go.mod": "module shop\n", "main.go": "package main\nfunc main() { http.ListenAndServe() }"}
	javaServer   = texts{"pom.xml": "<project/>", "Procfile": "web: java -jar target/a.jar"}
	rubyServer   = texts{"Gemfile": "gem 'puma'\n", "config.ru": ""}
)

func TestWaysToReadAVariable(t *testing.T) {
	const spring = "src/main/resources/application.properties"
	for _, c := range []struct {
		project    texts
		file, code string // the code has NAME in the place of the name
		required   bool
	}{
		{nodeServer, "a.js", "sign(process.env.NAME)", false},
		{nodeServer, "a.js", "process.env.NAME.split(',')", true},
		{nodeServer, "a.js", "if (process.env.NAME) {\n  process.env.NAME.split(',')\n}", false},
		{nodeServer, "a.js", `process.env["NAME"]`, false},
		{nodeServer, "a.js", "query(`SELECT * FROM ${process.env.NAME}`)", true},
		{nodeServer, "a.js", "log(`a mail from ${process.env.NAME}`)", false},
		{nodeServer, "a.js", "const {\n  A = 1,\n  NAME,\n} = process.env;", false},
		{nodeServer, "a.tsx", "<a>{process.env.NAME}</a>", false},
		{nodeServer, "a.ts", "const env = z.object({\n  NAME: z.string().min(32),\n})", true},
		{nodeServer, "a.ts", "const env = z.object({\n  NAME: z.string().optional(),\n})", false},
		{nodeServer, "a.ts", "const env = z.object({\n  NAME: z.string()\n    .default('a'),\n})", false},
		{nodeServer, "a.ts", "cleanEnv(process.env, {\n  NAME: str(),\n})", true},
		{nodeServer, "a.ts", "const env = Joi.object({\n  NAME: Joi.string().required(),\n})", true},
		{nodeServer, "a.ts", "this.config.get<string>('NAME')", false},
		{nodeServer, "a.ts", "this.config.getOrThrow('NAME')", true},
		{nodeServer, "scripts/a.ts", "this.config.getOrThrow('NAME')", false},
		{pythonServer, "a.py", `a = os.environ["NAME"]`, true},
		{pythonServer, "a.py", `url = "https://" + os.getenv("NAME")`, true},
		{pythonServer, "a.py", `limit = int(os.getenv("NAME"))`, true},
		{pythonServer, "a.py", `limit = int(os.getenv("NAME") or 5)`, false},
		{pythonServer, "a.py", `limit = int(os.getenv("NAME", 5))`, false},
		{pythonServer, "a.py", `a = os.getenv("NAME")`, false},
		{pythonServer, "a.py", `a = str(os.getenv("NAME"))`, true},
		{pythonServer, "a.py", `a = str(os.getenv("NAME")) == "1"`, false},
		{pythonServer, "a.py", `a = os.getenv("NAME").split(",")`, true},
		{pythonServer, "a.py", `a = config("NAME", cast=str)`, true},
		{pythonServer, "a.py", `a = env("NAME", default="")`, false},
		{pythonServer, "a.py", "class S(BaseSettings):\n    NAME: str\n", true},
		{pythonServer, "a.py", "class S(BaseSettings):\n    NAME: str | None = None\n", false},
		{goServer, "a.go", `var a = os.Getenv("NAME")`, false},
		{goServer, "a.go", `var a = viper.GetString("NAME")`, false},
		{goServer, "a.go", "type C struct{ A string `mapstructure:\"NAME\"` }", false},
		{goServer, "a.go", "type C struct{ A string `env:\"NAME,required\"` }", true},
		{javaServer, spring, "a=${NAME}", true},
		{javaServer, spring, "a=${NAME:b}", false},
		{rubyServer, "a.rb", `a = ENV["NAME"]`, false},
		{rubyServer, "a.rb", `a = ENV.fetch("NAME")`, true},
		{rubyServer, "a.rb", `a = ENV.fetch("NAME") { 1 }`, false},
	} {
		reading := func(name string) built {
			return describeBuild(t, detect.Choices{}, c.project, texts{c.file: strings.ReplaceAll(c.code, "NAME", name)})
		}

		if b := reading("TOKEN_SECRET"); !strings.HasPrefix(b.Env["TOKEN_SECRET"], detect.Secret) || b.Missing != nil {
			t.Errorf("%s: the secret is %q, and %v is missing", c.code, b.Env["TOKEN_SECRET"], b.Missing)
		}

		b := reading("STRIPE_KEY")
		isNamed := len(b.Missing) == 1 && b.Missing[0].Secret && b.Missing[0].At.File == c.file
		if isNamed != c.required || b.Env["STRIPE_KEY"] != "" {
			t.Errorf("%s: %+v is missing", c.code, b.Missing)
		}
	}
}

func TestSecretsThatOnlyHaveToBeRandom(t *testing.T) {
	for names, length := range map[string]int{
		"JWT_SECRET SECRET ACCESS_TOKEN_SECRET JWT_KEY APP_SECRET jwtSecret SHOP_JWT_SECRET REFRESH_TOKEN_KEY": 104,
		"TOKEN_SYMMETRIC_KEY": 32,
		"STRIPE_SECRET_KEY GOOGLE_CLIENT_SECRET AWS_SECRET_ACCESS_KEY SECRET_ACCESS_KEY API_SECRET ACCESS_TOKEN " +
			"JWT_PRIVATE_KEY SUPABASE_JWT_SECRET JWT_SECRET_EXPIRES_IN EMAIL_PASSWORD VITE_JWT_SECRET": 0,
		"APP_SECRET APP_ID ACCESS_TOKEN_SECRET CONSUMER_KEY": 0,
	} {
		code := "process.env." + strings.ReplaceAll(names, " ", "; process.env.")
		b := describeBuild(t, detect.Choices{}, nodeServer, texts{"a.js": code})
		for name := range strings.FieldsSeq(names) {
			if got := len(strings.ReplaceAll(b.Env[name], detect.Secret, strings.Repeat("a", 26))); got != length {
				t.Errorf("%s has %d characters, want %d", name, got, length)
			}
		}
	}

	b := describeBuild(t, detect.Choices{}, nodeServer,
		texts{"package.json": `{"main": "server.js", "dependencies": {"better-auth": "1"}}`})
	if b.Env["BETTER_AUTH_SECRET"] == "" {
		t.Errorf("a library lacks its secret: %v", b.Env)
	}
}

func TestDefaultsFromASample(t *testing.T) {
	// Each line has the default of an optional variable, then that of a required one.
	for line, want := range map[string][2]string{
		"JWT_EXPIRES_IN=7d # a week":                {"7d", "7d"},
		"export ALGORITHM = 'HS256'":                {"HS256", "HS256"},
		"ACCESS_TOKEN_EXPIRE_MINUTES=30":            {"30", "30"},
		`API_PREFIX="/api/v1"`:                      {"/api/v1", "/api/v1"},
		"SMTP_PORT=587":                             {"587", "587"},
		"DB_DIALECT=postgres":                       {"postgres", "postgres"},
		"VITE_API_URL=http://localhost:4000":        {"http://localhost:4000", "http://localhost:4000"},
		"SERVER_PORT=4000":                          {"3000", "3000"},
		"DEBUG=True":                                {"", "False"},
		"APP_ENV=development":                       {"", "production"},
		"LOG_LEVEL=debug":                           {"", "info"},
		"MAIL_FROM=shop@example.com":                {"", "shop@example.com"},
		"SEARCH_URL=http://localhost:9200":          {"", "http://localhost:9200"},
		"NODE_ENV=development":                      {},
		"PORT=4000":                                 {},
		"HOST=localhost":                            {},
		"COOKIE_SECURE=false":                       {},
		"DISABLE_AUTH=true":                         {},
		"STRIPE_KEY=sk_test_1":                      {},
		"ADMIN_PASSWORD=admin":                      {},
		"BUCKET=<bucket>":                           {},
		"BUCKET=your-bucket":                        {},
		"BUCKET=${NAME}-files":                      {},
		`BUCKET="unfinished`:                        {},
		"VITE_MAPS_KEY=YOUR_KEY_HERE":               {},
		"SHOP_DB_HOST=db":                           {},
		"DB_SSL=true":                               {},
		"DB_DIALECT=sqlite":                         {},
		"HOOK=https://ann:pw@hooks.internal/":       {},
		"ACCOUNT=AC0123456789abcdef0123456789abcde": {},
	} {
		name, _, _ := strings.Cut(strings.TrimPrefix(line, "export "), "=")
		name = strings.TrimSpace(name)

		var got [2]string
		for n, code := range []string{"process.env." + name, "config.getOrThrow('" + name + "')"} {
			b := describeBuild(t, detect.Choices{}, nodeServer, texts{"a.js": code, "example.env": line + "\nUNREAD=1\n"})
			got[n] = b.Env[name] + b.Env["UNREAD"]
		}

		if got != want {
			t.Errorf("%s gives %q, want %q", line, got, want)
		}
	}
}

func TestDefaultsOfPages(t *testing.T) {
	b := describeBuild(t, detect.Choices{}, texts{
		"package.json":     `{"scripts": {"build": "vite build"}, "devDependencies": {"vite": "7"}}`,
		"index.html":       "",
		"src/App.vue":      "import.meta.env.VITE_A import.meta.env.VITE_B import.meta.env.VITE_C import.meta.env.VITE_D",
		".env.example":     "VITE_A=sample\nVITE_B=sample\nVITE_D=\n",
		".env.production":  "VITE_B=production\n",
		".env.development": "VITE_A=development\nVITE_C=development\n",
	})

	if diff := cmp.Diff(texts{"VITE_A": "sample", "VITE_C": "development"}, b.Env); diff != "" {
		t.Error(diff)
	}
	if len(b.Missing) != 1 || b.Missing[0].Name != "VITE_D" || b.Missing[0].Secret {
		t.Errorf("%+v is missing", b.Missing)
	}

	expectParts(t, b.dockerfile, "COPY --chown=app:app . .\n# public variables\nRUN npm run build")
}

func TestAPublicVariableWithADefaultInTheCodeIsNotMissing(t *testing.T) {
	b := describeBuild(t, detect.Choices{}, texts{
		"package.json": `{"scripts": {"build": "vite build"}, "devDependencies": {"vite": "7"}}`,
		"index.html":   "",
		"src/App.vue": `import.meta.env.VITE_A || "a"; import.meta.env.VITE_B ?? ""; ` +
			`import.meta.env.VITE_C || "c"; import.meta.env.VITE_C`,
		".env.example": "VITE_A=\nVITE_B=\nVITE_C=\n",
	})

	if len(b.Missing) != 2 || b.Missing[0].Name != "VITE_B" || b.Missing[1].Name != "VITE_C" {
		t.Errorf("%+v is missing", b.Missing)
	}
}

func TestADefaultMayStartWithAnotherPublicVariable(t *testing.T) {
	b := describeBuild(t, detect.Choices{}, texts{
		"package.json": `{"scripts": {"build": "vite build"}, "devDependencies": {"vite": "7"}}`,
		"index.html":   "",
		"src/App.vue":  "import.meta.env.VITE_API import.meta.env.VITE_FILES import.meta.env.VITE_KEY",
		".env.dev":     "SECRET=s\nVITE_API=/api\nVITE_FILES=\"${VITE_API}/static\"\nVITE_KEY=${SECRET}\n",
	})

	if diff := cmp.Diff(texts{"VITE_API": "/api", "VITE_FILES": "/api/static"}, b.Env); diff != "" {
		t.Error(diff)
	}
}

func TestAMemberOfAWorkspaceOnlyGetsItsOwnVariables(t *testing.T) {
	b := describeBuild(t, detect.Choices{App: "apps/api"}, texts{
		"package.json":          `{"workspaces": ["apps/*", "lib"]}`,
		"apps/api/package.json": `{"name": "api", "scripts": {"start": "node a.js"}, "dependencies": {"lib": "*"}}`,
		"apps/api/a.js":         "listen(process.env.PAGE_SIZE)",
		"apps/api/.env.example": "PAGE_SIZE=20\n",
		"apps/bot/package.json": `{"name": "bot", "scripts": {"start": "node a.js"}}`,
		"apps/bot/a.js":         "listen(process.env.APP_SECRET)",
		"lib/package.json":      `{"name": "lib"}`,
		"lib/a.js":              "process.env.TOKEN_SECRET",
	})

	if diff := cmp.Diff([]string{"PAGE_SIZE", "TOKEN_SECRET"}, slices.Sorted(maps.Keys(b.Env))); diff != "" {
		t.Error(diff)
	}
}

func TestPlaceholdersOfABuild(t *testing.T) {
	code := texts{
		"a.js": "process.env.DATABASE_URL; process.env.JWT_SECRET; process.env.OTHER; process.env.VITE_A\n" +
			"process.env.PAGE_SIZE; config.getOrThrow('MAIL_KEY'); config.getOrThrow('SEARCH_URL')",
		"b.js":         "import { SESSION_SECRET } from '$env/static/private'",
		".env.example": "PAGE_SIZE=20\n",
	}

	b := describeBuild(t, detect.Choices{}, nodeServer, code)
	expectParts(t, b.dockerfile, "ARG DATABASE_URL=postgresql://build:build@not-running-during-build.invalid:5432/build\n",
		"ARG JWT_SECRET=placeholder-", "ARG MAIL_KEY=placeholder-", "ARG PAGE_SIZE=20\n", "ARG SEARCH_URL=https://not-",
		"!OTHER", "!VITE_A", "!SESSION_SECRET")
	expectParts(t, b.findings, "b.js:1: the build would write SESSION_SECRET into the image")

	earlier := describeBuild(t, detect.Choices{EarlierModel: true}, nodeServer, code)
	expectParts(t, earlier.dockerfile, "!ARG", "!# public")
	expectParts(t, earlier.findings, "a.js:1: the build does not get VITE_A", "init --reset")
	if diff := cmp.Diff(texts{"JWT_SECRET": detect.Secret}, earlier.Env); diff != "" {
		t.Error(diff)
	}
}

func TestSettingsThatTheDatabaseReplacesAreNotMissing(t *testing.T) {
	for name, settings := range (texts{
		"application.properties": "spring.datasource.url=${LINK}\nspring.datasource.username=${WHO}\nshop.url=${SHOP}\n",
		"application.yml":        "spring:\n  datasource:\n    url: ${LINK}\n    username: ${WHO}\n\n\n\nshop:\n  url: ${SHOP}\n",
	}) {
		b := describeBuild(t, detect.Choices{}, texts{
			"pom.xml": "<project><parent><artifactId>spring-boot-starter-parent</artifactId></parent><dependencies>" +
				"<dependency><artifactId>spring-boot-starter-web</artifactId></dependency>" +
				"<dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId></dependency>" +
				"</dependencies><build><plugins><plugin><artifactId>spring-boot-maven-plugin</artifactId></plugin>" +
				"</plugins></build></project>",
			"src/main/java/App.java":     "@SpringBootApplication class App { public static void main(String[] a) {} }",
			"src/main/resources/" + name: settings,
		})

		if len(b.Missing) != 1 || b.Missing[0].Name != "SHOP" {
			t.Errorf("%s: %+v is missing", name, b.Missing)
		}
	}
}
