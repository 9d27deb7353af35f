package scaffold

import (
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/edit"
)

const mainGraph = "roboconf/graph/main.graph"

// routedParts returns a repository whose front end reaches its API through a proxy, and a second server by its address.
func routedParts() files {
	return twoServers(files{
		"frontend/vite.config.js": `export default {server: {proxy: {"/api": {
			target: "http://localhost:5000", rewrite: (path) => path.replace(/^\/api/, "")}}}}`,
		"frontend/src/main.js": `fetch("http://localhost:5000/a"); new WebSocket("ws://localhost:4000")`,
		"api/index.js":         `cors({origin: "http://localhost:5173"}); app.listen(process.env.PORT || 5000)`,
		"ws/index.js":          "server.listen(process.env.PORT || 4000)",
	})
}

func (p project) wantInReport(o InitOptions, texts ...string) {
	p.Helper()
	report := p.report(o)
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(report), " "), strings.Join(strings.Fields(text), " ")) {
			p.Errorf("the report lacks %q:\n%s", text, report)
		}
	}
}

func TestPartsShareOneAddress(t *testing.T) {
	p := initProject(t, routedParts(), InitOptions{})

	p.wantText(mainGraph, `paths = "/ /api=/"`, `allowed_origin = "http://localhost:5173"`, `direct_ports = "5000"`,
		`paths = "/_ws=/"`, `pages = "static"`, `origins = "localhost:5000 localhost:4000=/_ws"`)
	p.wantText("roboconf/graph/Frontend/recipe.properties", "5000:balancer:5000", "4000:balancer:4000")
	p.wantText("roboconf/"+instancesFile, "data.machine.ports: 8080-8179:80;")

	for name, text := range p.snapshot() {
		if strings.HasPrefix(name, "roboconf/graph/") && strings.Contains(text, "\nports =") {
			t.Errorf("%s publishes a port beside the balancer:\n%s", name, text)
		}
	}

	p.wantInReport(InitOptions{}, "frontend serve the static pages", "nginx, a load balancer that gives all parts one address",
		`Routes (change them in roboconf/graph/main.graph):
		  frontend  pages and their files
		  api       /api as /, localhost:5000, other requests of scripts
		  ws        /_ws as /, localhost:4000`)
}

func TestRoutesFollowTheProxySettings(t *testing.T) {
	p := initProject(t, routedParts(), InitOptions{})
	p.write(files{"frontend/vite.config.js": `export default {server: {proxy: {"/v2": "http://localhost:5000"}}}`})
	p.init(InitOptions{})

	p.wantText(mainGraph, `paths = "/ /v2"`)
}

func TestPartsWithoutNginxGetAFinding(t *testing.T) {
	p := initProject(t, routedParts(), InitOptions{Balancer: "none"})
	p.wantInReport(InitOptions{}, "the parts have separate addresses")

	p.init(InitOptions{Balancer: "nginx"})
	p.wantText(mainGraph, `paths = "/ /api=/"`)
}

// composeWithPages returns a Compose project with a front end and an API. environment belongs to the front end.
func composeWithPages(environment string, more files) files {
	content := twoServers(files{
		"compose.yaml": "services:\n  api: {build: api, ports: ['8000:5000']}\n" +
			"  frontend: {build: frontend, ports: ['3000:5173'], depends_on: [api], environment: {" + environment + "}}\n",
		"api/Dockerfile":      "FROM node\n",
		"frontend/Dockerfile": "FROM node\nCMD [\"npm\", \"run\", \"dev\"]\n",
	})

	maps.Copy(content, more)
	return content
}

func TestComposeProjectWhosePagesCallLocalhost(t *testing.T) {
	projects := map[string]files{
		"frontend/src/main.js:1": composeWithPages("", files{"frontend/src/main.js": `fetch("http://localhost:8000/a")`}),
		"compose.yaml:3":         composeWithPages("VITE_API: 'http://localhost:8000'", nil),
	}

	for position, content := range projects {
		t.Run(position, func(t *testing.T) {
			byDefault := initProject(t, content, InitOptions{})
			byDefault.wantText(mainGraph, `origins = "localhost:8000"`, `direct_ports = "8000"`)

			p := initProject(t, content, InitOptions{Balancer: "none"})
			p.wantText("roboconf/graph/Api/recipe.properties", "ports = 8000:5000")
			p.wantInReport(InitOptions{}, position+": frontend: the pages call localhost:8000, so they only work on "+
				"this computer; before you deploy, run: roboconf init --balancer nginx")

			p.init(InitOptions{Balancer: "nginx"})
			p.wantText(mainGraph, `origins = "localhost:8000"`, `direct_ports = "8000"`)
			p.wantText("roboconf/"+instancesFile, "data.machine.ports: 3000:80, 8000:8000;")
			p.wantText("roboconf/graph/Api/recipe.properties", "web = 5000")

			if report := p.report(InitOptions{}); strings.Contains(report, "+++") || strings.Contains(report, "pages call") {
				t.Errorf("a second run reports:\n%s", report)
			}
		})
	}
}

func TestComposeProjectWithItsOwnProxyStaysAsItIs(t *testing.T) {
	p := initProject(t, composeWithPages("API: 'http://api:5000'", files{
		"frontend/vite.config.js": `export default {server: {proxy: {"/api": process.env.API ?? "http://localhost:8000"}}}`,
	}), InitOptions{})

	p.wantInReport(InitOptions{}, "frontend/vite.config.js: frontend: Vite's own server refuses domains")
	if report := p.report(InitOptions{}); strings.Contains(report, "nginx") {
		t.Errorf("the report is:\n%s", report)
	}
}

func TestAServerThatOnlyAllowsPagesFromLocalhost(t *testing.T) {
	const finding = ".env.example:1: frontend: the server allows pages from http://localhost:3000, so up prints that address"

	p := initProject(t, composeWithPages("", files{".env.example": "CORS_ORIGIN=http://localhost:3000\n"}), InitOptions{})
	p.wantInReport(InitOptions{}, finding)
	p.wantText("roboconf/graph/Frontend/recipe.properties", "web = 5173", "web.host = localhost")

	p.write(files{".env.example": "CORS_ORIGIN=http://localhost:3000,http://127.0.0.1:3000\n"})
	p.wantNotIn(p.report(InitOptions{}), finding)
}

func TestADevelopmentServerGetsTheAddressFromTheReadme(t *testing.T) {
	const recipe = "roboconf/graph/Frontend/recipe.properties"
	project := func(more files) files {
		content := composeWithPages("", files{
			"README.md":            "VITE_API=http://localhost:8000/api\nVITE_UNUSED=http://localhost:8000\n",
			"frontend/src/main.js": `fetch(import.meta.env.VITE_API || "http://api:5000/api")`,
		})
		maps.Copy(content, more)
		return content
	}

	p := initProject(t, project(nil), InitOptions{})
	p.wantText(recipe, "env.VITE_API = http://localhost:8000/api\n")
	p.wantText(mainGraph, `origins = "localhost:8000"`)

	built := initProject(t, project(files{"frontend/Dockerfile": "FROM nginx\n"}), InitOptions{})
	built.wantInReport(InitOptions{Reset: true}, "README.md:1: frontend: nothing sets VITE_API")

	staged := initProject(t, project(files{"frontend/Dockerfile": "FROM node\nENV VITE_API=/api\nFROM nginx\n"}), InitOptions{})
	staged.wantNotIn(staged.report(InitOptions{Reset: true}), "nothing sets")

	withFile := initProject(t, project(files{"frontend/.env": "VITE_API=/api\n"}), InitOptions{})
	for _, text := range []string{p.snapshot()[recipe], built.snapshot()[recipe], withFile.snapshot()[recipe]} {
		if strings.Contains(text, "VITE_UNUSED") || (text != p.snapshot()[recipe] && strings.Contains(text, "VITE_API")) {
			t.Errorf("the recipe has a variable that it should not have:\n%s", text)
		}
	}
}

func TestAServiceNamedLikeTheBalancer(t *testing.T) {
	content := composeWithPages("", files{"frontend/src/main.js": `fetch("http://localhost:8000/api")`})
	content["compose.yaml"] += "  nginx: {image: nginx, depends_on: [api]}\n"

	p := initProject(t, content, InitOptions{})
	p.wantText(mainGraph, "children: Nginx;", "children: NginxService;")
}

func TestEarlierComposeModelGetsNoRoutes(t *testing.T) {
	p := initProject(t, composeWithPages("", nil), InitOptions{Balancer: "nginx"})
	p.write(files{
		initRecord:             strings.Replace(p.snapshot()[initRecord], `"whole": true,`, "", 1),
		"frontend/src/main.js": `fetch("http://localhost:8000/a")`,
	})

	if report := p.report(InitOptions{}); strings.Contains(report, "origins") {
		t.Errorf("the model changes:\n%s", report)
	}
}

func TestAdviceSeparatesTheDatabasesOfTwoParts(t *testing.T) {
	content := twoServers(nil)
	content["ws/package.json"] = content["api/package.json"]

	p := initProject(t, content, InitOptions{})
	p.wantInReport(InitOptions{}, "ws/package.json: this part and api/ migrate the same database; "+
		"if they need separate ones, run: roboconf add postgresql --as ws-db --for WsProgram")

	draft, err := edit.Open(filepath.Join(p.root, "roboconf"))
	if err != nil {
		t.Fatal(err)
	}

	advised := edit.Service{Ref: catalogue.Ref{Location: "postgresql"}, As: "ws-db", For: []string{"WsProgram"}}
	if err := draft.Add(t.Context(), advised); err != nil {
		t.Fatal(err)
	}

	change, err := draft.Finish()
	if err != nil {
		t.Fatal(err)
	}
	if err := change.Write(t.Context()); err != nil {
		t.Fatal(err)
	}

	p.init(InitOptions{})
	p.wantText("roboconf/"+instancesFile, "for: Api, ApiRelease;", "for: WsProgram;")
	p.wantText(mainGraph, "Ws {\n\textends: WsProgram;", "WsRelease {\n\textends: WsProgram;")
}
