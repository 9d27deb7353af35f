package parts

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/editor/detect"
)

type files = map[string]string

var (
	vite = files{
		"package.json": `{"scripts": {"dev": "vite", "build": "vite build"}, "devDependencies": {"vite": "^7"}}`,
		"index.html":   "<p>",
		"src/main.js":  "",
	}
	express = files{
		"package.json": `{"scripts": {"start": "node index.js"}, "dependencies": {"express": "^5", "pg": "^8"}}`,
		"index.js":     "app.listen(process.env.PORT)",
	}
	bullWorker = files{
		"package.json": `{"scripts": {"start": "node index.js"}, "dependencies": {"bullmq": "^5"}}`,
		"index.js":     "new Worker('mail', send)",
	}
	fastAPI  = files{"requirements.txt": "fastapi\nuvicorn\n", "main.py": "app = FastAPI()\n"}
	goServer = files{
		"go.mod":  "module shop\n\ngo 1.24\n",
		"main.go": "package main\n\nfunc main() { http.ListenAndServe(\":8080\", nil) }\n",
	}
)

// in returns the files moved into a folder.
func in(dir string, content files) files {
	moved := files{}
	for name, text := range content {
		moved[dir+"/"+name] = text
	}
	return moved
}

// repository returns a repository with the files of all sets. Later sets replace the files of earlier ones.
func repository(sets ...files) Repository {
	fsys := fstest.MapFS{}
	for _, set := range sets {
		for name, text := range set {
			fsys[name] = &fstest.MapFile{Data: []byte(text)}
		}
	}

	r := Repository{FS: fsys, Files: slices.Sorted(maps.Keys(fsys))}
	if fsys["Dockerfile"] != nil {
		r.Dockerfile = "Dockerfile"
	}

	return r
}

// outline returns one line for each part and each finding.
func outline(layout Layout) (lines []string) {
	roles := map[detect.Role]string{detect.Server: "server", detect.Background: "worker", detect.FrontEnd: "front end"}
	for _, p := range layout.Parts {
		line := fmt.Sprintf("%s: %s in %s", p.ServiceName(detect.WebProcess), roles[p.Description.Role()], p.Folder)
		if p.Dir != p.Folder {
			line += ", built from " + p.Dir
		}
		if p.Dockerfile != "" {
			line += ", with " + p.Dockerfile
		}
		if len(p.Excluded) > 0 {
			line += ", without " + strings.Join(p.Excluded, " ")
		}

		lines = append(lines, line)
	}

	for _, f := range layout.Findings {
		lines = append(lines, f.At.String()+": "+f.Text.String())
	}

	return lines
}

func TestLayouts(t *testing.T) {
	workspace := files{"package.json": `{"workspaces": ["apps/*", "packages/*"], "scripts": {"build": "turbo build"}}`}

	for _, c := range []struct {
		name   string
		files  []files
		chosen []string
		want   []string
	}{
		{name: "one program", files: []files{express}},
		{name: "one program with documentation", files: []files{fastAPI, {"tests/requirements.txt": "pytest"}}},
		{name: "one member of a workspace", files: []files{workspace, in("apps/api", express)}},
		{
			name:  "one program in a subfolder",
			files: []files{in("shop", fastAPI)},
			want:  []string{"shop: server in shop"},
		},
		{
			name:  "two languages",
			files: []files{in("frontend", vite), in("backend", goServer)},
			want:  []string{"backend: server in backend", "frontend: front end in frontend"},
		},
		{
			name:  "a server in Go without a module",
			files: []files{in("frontend", vite), {"backend/main.go": goServer["main.go"]}},
			want:  []string{"backend: server in backend", "frontend: front end in frontend"},
		},
		{
			name:  "a server without a manifest",
			files: []files{in("frontend", vite), {"Backend/app.py": "from flask import Flask\napp = Flask(__name__)\n"}},
			want:  []string{"backend: server in Backend", "frontend: front end in frontend"},
		},
		{
			name: "a Dockerfile that expects mounted source",
			files: []files{in("web", vite), in("api", fastAPI), {
				"api/Dockerfile": "FROM python:3.13\nCOPY requirements.txt .\nRUN pip install -r requirements.txt\n",
			}},
			want: []string{"api: server in api", "web: front end in web"},
		},
		{
			name: "a Dockerfile that starts a server which is not built",
			files: []files{in("api", fastAPI), {
				"web/Dockerfile":             "FROM node\nCOPY . .\nCMD [\"npm\", \"run\", \"start\"]\n",
				"web/react-router.config.ts": "export default {\n  ssr: false,\n}\n",
				"web/app/root.tsx":           "export default function App() {}",
				"web/package.json": `{"scripts": {"build": "react-router build", "start": "react-router-serve a.js"}, ` +
					`"devDependencies": {"@react-router/dev": "7", "vite": "7"}}`,
			}},
			want: []string{"api: server in api", "web: front end in web"},
		},
		{name: "a package of a server", files: []files{fastAPI, {"api/app.py": "app = FastAPI()\n"}}},
		{
			name: "a root that only starts the others",
			files: []files{in("client", vite), in("server", express), in("worker", bullWorker), {
				"package.json": `{"scripts": {"start": "concurrently a b"}, "dependencies": {"express": "^5"}}`,
			}},
			want: []string{"server: server in server", "worker: worker in worker", "client: front end in client"},
		},
		{
			name:  "a server at the root",
			files: []files{fastAPI, in("web", vite)},
			want:  []string{"web: server in ., without web", "web-app: front end in web"},
		},
		{
			name:  "a front end at the root",
			files: []files{vite, in("server", express)},
			want:  []string{"server: server in server", "web: front end in ., without server"},
		},
		{
			name: "a root that builds its client",
			files: []files{express, in("client", vite), {"package.json": `{"dependencies": {"express": "^5"}, ` +
				`"scripts": {"start": "node index.js", "build": "npm run pages", "pages": "cd client && npm i && npm run build"}}`}},
		},
		{
			name: "a workspace",
			files: []files{workspace, in("apps/web", vite), in("apps/api", express), in("apps/docs", vite), {
				"apps/api/src/db.js":           "",
				"packages/shared/package.json": `{"name": "shared", "main": "index.js"}`,
				"packages/shared/index.js":     "",
			}},
			want: []string{
				"api: server in apps/api, built from ., without apps/docs/src apps/web/src",
				"web: front end in apps/web, built from ., without apps/api/src apps/docs/src",
				"apps/docs/: not started: it seems to be documentation, an example or a tool; " +
					"to add it, run: roboconf init --app apps/api --app apps/web --app apps/docs",
			},
		},
		{
			name: "a front end that imports the types of its server",
			files: []files{workspace, in("apps/web", vite), in("apps/api", express), {
				"apps/api/src/routes.ts": "",
				"apps/web/src/rpc.ts":    `import type { Routes } from "../../api/src/routes"`,
			}},
			want: []string{
				"api: server in apps/api, built from ., without apps/web/src",
				"web: front end in apps/web, built from .",
			},
		},
		{
			name:  "a workspace beside another language",
			files: []files{workspace, in("apps/web", vite), in("apps/api", fastAPI), {"apps/api/package.json": "{}"}},
			want:  []string{"api: server in apps/api", "web: front end in apps/web, built from ."},
		},
		{
			name:  "a Python workspace",
			files: []files{{"pyproject.toml": "[tool.uv.workspace]\n"}, in("backend", fastAPI), in("frontend", vite)},
			want:  []string{"backend: server in backend", "frontend: front end in frontend"},
		},
		{
			name:  "plain pages",
			files: []files{in("api", fastAPI), {"frontend/index.html": "<p>"}},
			want:  []string{"api: server in api", "frontend: front end in frontend"},
		},
		{
			name:  "plain pages in a subfolder",
			files: []files{in("shop/api", fastAPI), {"shop/frontend/index.html": "<p>", "shop/api/ui/index.html": "<p>"}},
			want:  []string{"api: server in shop/api", "frontend: front end in shop/frontend"},
		},
		{
			name: "own Dockerfiles",
			files: []files{in("api", fastAPI), in("ui", vite), {
				"api/Dockerfile": "FROM python\nCOPY . .\n",
				"ui/Dockerfile":  "FROM node\nCOPY ui/package.json .\n",
			}},
			want: []string{"api: server in api, with api/Dockerfile", "ui: front end in ui"},
		},
		{
			name:  "a Dockerfile for everything",
			files: []files{in("api", fastAPI), in("ui", vite), {"Dockerfile": "FROM node\nCOPY ui/ .\nCOPY ./api .\n"}},
		},
		{
			name:  "a Dockerfile for the server",
			files: []files{fastAPI, in("ui", vite), {"Dockerfile": "FROM python\nRUN pip install build\nCOPY . .\n"}},
			want:  []string{"web: server in ., with Dockerfile", "ui: front end in ui"},
		},
		{
			name: "a mobile application and a script",
			files: []files{in("backend", express), {
				"app/package.json":         `{"dependencies": {"expo": "^54"}}`,
				"scraper/requirements.txt": "requests",
				"scraper/main.py":          "print(1)",
			}},
			want: []string{
				"backend: server in backend",
				"app/: not started: it is an application for phones or desktops",
				"scraper/: not started: it does not seem to be a server or a worker; " +
					"to add it, run: roboconf init --app backend --app scraper",
			},
		},
		{
			name: "other languages",
			files: []files{in("frontend", vite), {
				"Shop/Shop.csproj":     `<Project Sdk="Microsoft.NET.Sdk.Web">`,
				"Shared/Shared.csproj": `<Project Sdk="Microsoft.NET.Sdk">`,
				"search/Cargo.toml":    "[package]",
				"search/src/main.rs":   "fn main() {}",
				"search/Dockerfile":    "FROM rust\nCOPY . .\n",
			}},
			want: []string{
				"search: server in search, with search/Dockerfile",
				"frontend: front end in frontend",
				"Shop/: not started: its language is not recognised; " +
					"write a Dockerfile in this folder, and run roboconf init again",
			},
		},
		{
			name: "applications that only Nx can build",
			files: []files{express, {
				"nx.json":                   "{}",
				"apps/api/project.json":     `{"projectType": "application"}`,
				"apps/web/project.json":     `{"projectType": "application"}`,
				"apps/web-e2e/project.json": `{"projectType": "application"}`,
				"libs/ui/project.json":      `{"projectType": "library"}`,
			}},
			want: []string{
				"nx.json: apps/api, apps/web are not parts, because only Nx can build them; " +
					"write a compose.yaml with a Dockerfile for each, and run: roboconf init --reset",
			},
		},
		{
			name:  "a server without a manifest",
			files: []files{in("client", vite), {"server/cmd/shop/main.go": "package main"}},
			want: []string{
				"client: front end in client",
				"server/: not started: it has no manifest, such as package.json, go.mod or requirements.txt; " +
					"add one or a Dockerfile, and run roboconf init again",
			},
		},
		{
			name:  "requirements without Python code",
			files: []files{in("backend", express), in("client", vite), {"backend/requirements.txt": "express"}},
			want:  []string{"backend: server in backend", "client: front end in client"},
		},
		{
			name:  "another language at the top",
			files: []files{in("client", vite), {"Shop.csproj": `<Project Sdk="Microsoft.NET.Sdk.Web">`}},
			want: []string{
				"client: front end in client",
				"Shop.csproj: not started: its language is not recognised; " +
					"write a Dockerfile in this folder, and run roboconf init again",
			},
		},
		{
			name: "Django without a manifest",
			files: []files{in("client", vite), {
				"code/shop/manage.py": "import django\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')\n" +
					"execute_from_command_line(sys.argv)",
				"code/shop/shop/settings.py": "WSGI_APPLICATION = 'shop.wsgi.application'",
				"code/shop/shop/wsgi.py":     "application = get_wsgi_application()",
			}},
			want: []string{"shop: server in code/shop", "client: front end in client"},
		},
		{
			name: "the default name of Spring Initializr",
			files: []files{in("client", vite), in("backend/demo", files{
				"pom.xml":  "<project><parent><groupId>org.springframework.boot</groupId></parent></project>",
				"Procfile": "web: java -jar target/demo.jar",
			})},
			want: []string{"demo: server in backend/demo", "client: front end in client"},
		},
		{
			name:  "submodules",
			files: []files{in("api", express), {".gitmodules": "[submodule]\n\tpath = api\n[submodule]\n\tpath = client\n"}},
			want: []string{
				"api: server in api",
				"client/: not started: this submodule is empty; run git submodule update --init, and then roboconf init again",
			},
		},
		{
			name:   "chosen parts",
			files:  []files{in("backend", express), in("admin", vite), in("examples/shop", vite)},
			chosen: []string{"backend/", `examples\shop`},
			want:   []string{"backend: server in backend", "shop: front end in examples/shop"},
		},
		{
			name:  "folders with one name",
			files: []files{in("users/api", express), in("orders/api", goServer)},
			want:  []string{"orders-api: server in orders/api", "users-api: server in users/api"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := repository(c.files...)
			r.Chosen = c.chosen

			layout, err := Find(r)
			if got := outline(layout); err != nil || !slices.Equal(got, c.want) {
				t.Errorf("error %v, and\n%s\nwant\n%s", err, strings.Join(got, "\n"), strings.Join(c.want, "\n"))
			}
		})
	}
}

func TestRefusals(t *testing.T) {
	unknownStart := repository(in("frontend", vite), files{"backend/requirements.txt": "requests"})
	damaged := repository(in("frontend", vite), in("backend", express), files{"backend/package.json": "{\n,"})

	unknownPart := repository(in("frontend", vite), in("backend", express))
	unknownPart.Chosen = []string{"bakend"}

	twoServers := repository(in("users", express), in("orders", goServer))
	twoServers.Choices.Start = "./serve"

	for want, r := range map[string]Repository{
		"in backend/: found a Python project (requirements.txt), but not the command": unknownStart,
		"in backend/: package.json:2: this is not valid JSON":                         damaged,
		"--app bakend: this folder has no program; choose among: backend, frontend":   unknownPart,
		"--start and --port need exactly one server, but the project has 2":           twoServers,
	} {
		if _, err := Find(r); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestChoicesReachTheirPart(t *testing.T) {
	r := repository(in("frontend", vite), files{"backend/requirements.txt": "requests"})
	r.Choices = detect.Choices{Start: "./serve", Keep: []string{"backend/pictures/"}, Needs: []detect.Service{detect.Redis}}

	layout, err := Find(r)
	if err != nil {
		t.Fatal(err)
	}

	server, front := layout.Parts[0].Description, layout.Parts[1].Description
	if server.Start != "./serve" || !slices.Equal(server.Data, []string{"pictures/"}) || len(server.Needs) != 1 {
		t.Errorf("the server starts with %q, keeps %v and needs %v", server.Start, server.Data, server.Needs)
	}
	if front.Start == "./serve" || len(front.Data)+len(front.Needs) > 0 {
		t.Errorf("the front end starts with %q, keeps %v and needs %v", front.Start, front.Data, front.Needs)
	}
}

func TestServerGetsTheFolderOfItsPages(t *testing.T) {
	for folder, sets := range map[string][]files{
		"/frontend/dist": {in("frontend", vite), in("backend", fastAPI), {
			"backend/main.py": "app = FastAPI()\napp.mount('/', StaticFiles(directory='../frontend/dist'))\n",
		}},
		"/app/web/dist": {goServer, in("web", vite), {"pages.go": "package main\n\n//go:embed all:web/dist\n"}},
		"/app/static": {in("frontend", vite), in("backend", fastAPI), {
			"frontend/vite.config.js": `export default {build: {outDir: "../backend/static"}}`,
		}},
	} {
		layout, err := Find(repository(sets...))
		if err != nil {
			t.Fatal(err)
		}

		text, _ := layout.Parts[0].Description.Dockerfile()
		if !strings.Contains(text, "touch "+folder+"/index.html") {
			t.Errorf("the server does not get %s:\n%s", folder, text)
		}
	}
}

func FuzzFind(f *testing.F) {
	f.Add("apps/api/package.json", `{"workspaces": ["**"]}`)
	f.Add("ui/Dockerfile", "COPY\n")

	f.Fuzz(func(_ *testing.T, name, text string) {
		_, _ = Find(repository(in("ui", vite), in("apps/api", express), files{name: text})) // nothing may panic
	})
}
