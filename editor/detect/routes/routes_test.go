package routes

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/parts"
)

// files maps the paths of a repository to their texts.
type files map[string]string

// manifest returns a package.json with the given scripts and dependencies, which are the members of JSON objects.
func manifest(scripts, dependencies string) string {
	return `{"scripts": {` + scripts + `}, "dependencies": {` + dependencies + `}}`
}

var (
	viteManifest    = manifest(`"build": "vite build"`, `"vite": "^7"`)
	reactManifest   = manifest(`"build": "react-scripts build"`, `"react-scripts": "5"`)
	nextManifest    = manifest(`"build": "next build", "start": "next start"`, `"next": "15"`)
	expressManifest = manifest(`"start": "node index.js"`, `"express": "^5"`)
)

// repository returns a Vite front end in client/ and an API on port 5000 in api/, with more files.
func repository(more files) files {
	all := files{
		"client/package.json": viteManifest,
		"client/index.html":   "<p>",
		"api/package.json":    expressManifest,
		"api/index.js":        "app.listen(process.env.PORT || 5000)",
	}

	maps.Copy(all, more)
	return all
}

// withChat adds a second server, on port 4000.
func withChat(more files) files {
	all := files{"chat/package.json": expressManifest, "chat/index.js": "server.listen(4000)"}
	maps.Copy(all, more)
	return all
}

func findParts(content files) (all []*Part, err error) {
	fsys := fstest.MapFS{}
	for name, text := range content {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}

	layout, err := parts.Find(parts.Repository{FS: fsys, Files: slices.Sorted(maps.Keys(content))})
	for _, p := range layout.Parts {
		p.Project.Findings = nil
		all = append(all, &Part{Part: p.Part, Service: p.Name, Project: p.Project, Description: p.Description})
	}

	return all, err
}

// describe returns what Find makes of a repository, with keys such as "api paths" and "client VITE_API_URL".
func describe(t *testing.T, content files) map[string]string {
	all, err := findParts(content)
	if err != nil {
		t.Fatal(err)
	}

	result := map[string]string{}
	for n, b := range Find(all) {
		p := all[n]
		fields := map[string]any{
			"hosts": b.Hosts, "paths": b.Paths, "pages": b.Pages, "origins": b.Origins, "allowed": b.AllowedOrigin,
			"direct": b.DirectPorts, "relays": b.Relays, "calls": b.Calls, "aliases": b.Aliases, "port": b.Port,
		}
		for name, value := range fields {
			result[p.Service+" "+name] = strings.Trim(fmt.Sprint(value), "[]")
		}

		for name, value := range p.Description.Env {
			result[p.Service+" "+name] = value
		}

		for _, f := range p.Project.Findings {
			result["findings"] += fmt.Sprintf("%s: %s\n", p.Locate(f.At), f.Text)
		}
	}

	return result
}

// example is a repository with a part of its description. It has no findings, unless finding is a part of one.
type example struct {
	files   files
	want    map[string]string
	finding string
}

func checkExamples(t *testing.T, examples map[string]example) {
	for name, e := range examples {
		t.Run(name, func(t *testing.T) {
			got := describe(t, repository(e.files))
			for key, want := range e.want {
				if got[key] != want {
					t.Errorf("%s is %q, want %q", key, got[key], want)
				}
			}

			if findings := got["findings"]; !strings.Contains(findings, e.finding) || (e.finding == "" && findings != "") {
				t.Errorf("the findings are %q, want %q", findings, e.finding)
			}
		})
	}
}

func apiPaths(paths string) map[string]string { return map[string]string{"api paths": paths} }

func viteProxy(rules string) files {
	return files{"client/vite.config.js": "export default defineConfig({server: {proxy: {" + rules + "}}})"}
}

var proxyExamples = map[string]example{
	"Vite": {
		files: viteProxy(`"/v1": "http://localhost:5000"`),
		want:  map[string]string{"api paths": "/ /v1", "client pages": "static", "client calls": "api", "client relays": "5000"},
	},
	"Vite with a rewrite": {
		files: viteProxy(`'/api': {target: 'http://127.0.0.1:5000', rewrite: (p) => p.replace(/^\/api/, '')}`),
		want:  apiPaths("/ /api=/"),
	},
	"Vite with a path in the target": {
		files: viteProxy(`"/data": {target: "http://localhost:5000/v2"}`),
		want:  apiPaths("/ /data=/v2/data"),
	},
	"Vite with alternatives": {
		files: viteProxy(`"^/(auth|files)/.*": "http://localhost:5000"`),
		want:  apiPaths("/ /auth /files"),
	},
	"Vite with a WebSocket server": {
		files: withChat(viteProxy(`"/api": "http://localhost:5000", "/live": {target: "ws://localhost:4000", ws: true}`)),
		want:  map[string]string{"api paths": "/ /api", "chat paths": "/live", "client calls": "api chat"},
	},
	"Vite with constants, variables and comments": {
		files: withChat(files{
			"client/.env.example": "CHAT_PORT=4000\n",
			"client/vite.config.ts": "const target: string = `http://localhost:${env.CHAT_PORT}`\n" +
				"export default {server: {proxy: {\n// '/old': target,\n'/rooms': {target}, '/v1': 'http://localhost:5000'}}}",
		}),
		want: map[string]string{"chat paths": "/rooms", "api paths": "/ /v1"},
	},
	"Vite with a pattern that is no prefix": {
		files:   viteProxy(`"^/users/\\d+/photo": "http://localhost:5000"`),
		want:    apiPaths("/"),
		finding: `client/vite.config.js:1: the rule for ^/users/\d+/photo is not understood`,
	},
	"Vite with another product": {
		files:   viteProxy(`"/weather": "https://api.weather.test"`),
		want:    apiPaths("/"),
		finding: "/weather is not passed on to api.weather.test",
	},
	"Vite with an unknown port": {
		files:   withChat(viteProxy(`"/api": "http://localhost:7777", "/live": "http://localhost:4000"`)),
		finding: "no server of this project is known to listen on port 7777",
	},
	"Create React App": {
		files: withChat(files{
			"client/package.json": strings.Replace(reactManifest, "{", `{"proxy": "http://localhost:4000", `, 1),
		}),
		want:    map[string]string{"chat paths": "/", "api paths": ""},
		finding: `only the other parts reach this server; to publish it, write paths = "/api=/"`,
	},
	"Create React App with setupProxy": {
		files: files{
			"client/package.json":      reactManifest,
			"client/src/setupProxy.js": `app.use(["/v1", "/auth"], createProxyMiddleware({target: "http://localhost:5000"}))`,
		},
		want: apiPaths("/ /v1 /auth"),
	},
	"http-proxy-middleware 3 removes the mount path": {
		files: files{
			"client/package.json":      strings.Replace(reactManifest, `"5"`, `"5", "http-proxy-middleware": "^3.0.0"`, 1),
			"client/src/setupProxy.js": `app.use("/v1", createProxyMiddleware({target: "http://localhost:5000"}))`,
		},
		want: apiPaths("/ /v1=/"),
	},
	"Angular": {
		files: files{"client/proxy.conf.json": `{"/v1/**": {"target": "http://localhost:5000", "pathRewrite": {"^/v1": ""}}}`},
		want:  apiPaths("/ /v1=/"),
	},
	"Angular with a list": {
		files: files{"client/src/proxy.conf.js": `module.exports = [{context: ["/a", "/b"], target: "http://localhost:5000"}]`},
		want:  apiPaths("/ /a /b"),
	},
	"Vue CLI": {
		files: files{"client/vue.config.js": `module.exports = {devServer: {proxy: {"^/v1": {target: "http://localhost:5000"}}}}`},
		want:  apiPaths("/ /v1"),
	},
	"Next.js": {
		files: files{
			"client/package.json": nextManifest,
			"client/next.config.js": `module.exports = {
				async rewrites() { return [{source: "/api/:path*", destination: "http://localhost:5000/:path*"}] },
				async redirects() { return [{source: "/old", destination: "http://localhost:5000/new", permanent: true}] }}`,
			"client/app/api/auth/[...all]/route.ts": "export const GET = handler",
		},
		want: map[string]string{"api paths": "/ /api=/", "client paths": "/api/auth", "client pages": "rendered"},
	},
	"Next.js with the name of a container": {
		files: files{
			"client/package.json":    nextManifest,
			"client/next.config.mjs": `export default {rewrites: () => [{source: "/v1/:p*", destination: "http://app:81/v1/:p*"}]}`,
		},
		want: map[string]string{"api paths": "/ /v1", "api aliases": "app", "api port": "81"},
	},
	"Nuxt": {
		files: files{"client/nuxt.config.ts": `export default {routeRules: {"/v1/**": {proxy: "http://localhost:5000/**"}}}`},
		want:  apiPaths("/ /v1=/"),
	},
	"nginx": {
		files: withChat(files{"client/nginx.conf": `upstream rooms { server chat:4000; }
			server {
				location / { try_files $uri /index.html; }
				location /api/ { proxy_pass http://api:5000/; }
				location /v2 { rewrite ^/v2/(.*)$ /next/$1 break; proxy_pass http://api:5000; }
				# location /old { proxy_pass http://api:5000; }
				location ^~ /live { proxy_pass http://rooms; }
			}`}),
		want: map[string]string{"api paths": "/ /api=/ /v2=/next", "chat paths": "/live"},
	},
	"Caddy": {
		files: files{"client/Caddyfile": ":80 {\nhandle_path /v1/* {\nreverse_proxy api:5000\n}\nreverse_proxy /v2/* api:5000\n}"},
		want:  apiPaths("/ /v1=/ /v2"),
	},
	"Vercel": {
		files:   files{"client/vercel.json": `{"rewrites": [{"source": "/v1/(.*)", "destination": "https://a.fly.dev/v1/$1"}]}`},
		want:    apiPaths("/ /v1"),
		finding: "/v1 goes to api instead of a.fly.dev",
	},
	"Netlify": {
		files: files{
			"client/netlify.toml":      "[[redirects]]\nfrom = \"/v1/*\"\nto = \"https://a.fly.dev/:splat\"\nstatus = 200\n",
			"client/public/_redirects": "/v2/* https://a.fly.dev/v2/:splat 200\n/* /index.html 200\n",
		},
		want:    apiPaths("/ /v1=/ /v2"),
		finding: "client/netlify.toml:1: /v1 goes to api instead of a.fly.dev",
	},
	"an unfinished constant": {
		files: files{"client/vite.config.js": "x({'/v1': {target: 'http://localhost:5000', rewrite}}); const rewrite ="},
		want:  apiPaths("/ /v1"),
	},
}

func TestProxySettings(t *testing.T) { checkExamples(t, proxyExamples) }

func mainScript(code string) files { return files{"client/src/main.js": code} }

func clientOrigins(origins string) map[string]string {
	return map[string]string{"client origins": origins}
}

var addressExamples = map[string]example{
	"localhost": {
		files: mainScript(`fetch("http://127.0.0.1:5000/notes")`),
		want:  map[string]string{"client origins": "127.0.0.1:5000 localhost:5000", "api direct": "5000"},
	},
	"the front end's own address": {
		files: mainScript(`share("http://localhost:5173/notes")`),
		want:  map[string]string{"client origins": "localhost:5173 localhost:5000", "api direct": "5000"},
	},
	"comments, tests and other products": {
		files: files{
			"client/src/main.js":      "// http://localhost:1111\nask('http://localhost:11434')",
			"client/src/main.test.js": `fetch("http://localhost:2222")`,
		},
		want: clientOrigins("localhost:5000"),
	},
	"a WebSocket server": {
		files: withChat(mainScript("fetch('http://localhost:5000'); new WebSocket(`ws://${location.hostname}:4000`)")),
		want:  map[string]string{"client origins": "localhost:5000 localhost:4000=/_chat", "chat paths": "/_chat=/"},
	},
	"socket.io keeps its path": {
		files: withChat(files{
			"client/src/main.js": `fetch("http://localhost:5000"); io("http://localhost:4000")`,
			"chat/index.js":      `require("socket.io")(server); server.listen(4000)`,
		}),
		want: map[string]string{"client origins": "localhost:5000 localhost:4000", "chat paths": "/socket.io"},
	},
	"paths in the code of the server": {
		files: files{"api/app.js": `app.use("/api", router); app.use("/graphql", schema); require("socket.io")`},
		want:  apiPaths("/ /api /graphql /socket.io"),
	},
	"a page hides a path of the server": {
		files: files{"api/app.js": `app.use("/graphql", schema)`, "client/src/App.jsx": `<Route path="/graphql" />`},
		want:  apiPaths("/"),
	},
	"a link to the server": {
		files: mainScript(`window.location.href = "http://localhost:5000/auth/google"`),
		want:  apiPaths("/ /auth/google"),
	},
	"the origin that the server allows": {
		files: files{"api/app.js": `app.use(cors({origin: "http://localhost:5173"}))`},
		want:  map[string]string{"api allowed": "http://localhost:5173"},
	},
	"a server calls another": {
		files:   withChat(files{"api/rooms.js": `fetch("http://localhost:4000/rooms")`}),
		want:    map[string]string{"api calls": "chat", "api relays": "4000", "chat direct": "4000", "chat paths": ""},
		finding: "only the other parts reach this server",
	},
	"a second front end": {
		files:   files{"admin/package.json": viteManifest, "admin/index.html": "<p>"},
		want:    map[string]string{"admin hosts": "admin.localhost", "client hosts": "", "api hosts": "* admin.localhost"},
		finding: "this front end answers at admin.localhost",
	},
	"the author's server in the other branch": {
		files:   mainScript(`const url = dev ? "http://localhost:5000" : "https://notes.author.test"`),
		want:    clientOrigins("localhost:5000 notes.author.test"),
		finding: "browsers call api instead of notes.author.test",
	},
	"the author's server at a hosting platform": {
		files:   mainScript(`axios.get("https://notes.onrender.com/notes")`),
		want:    clientOrigins("notes.onrender.com localhost:5000"),
		finding: "browsers call api instead of notes.onrender.com",
	},
	"a server that may be the author's": {
		files:   mainScript(`const API_URL = "https://notes.author.test"`),
		want:    clientOrigins("localhost:5000"),
		finding: "the pages send their requests to notes.author.test, and not to api",
	},
	"another site": {
		files: mainScript(`fetch("https://api.github.com/users")`),
		want:  clientOrigins("localhost:5000"),
	},
}

func TestAddressesInTheCode(t *testing.T) { checkExamples(t, addressExamples) }

var variableExamples = map[string]example{
	"no value": {
		files:   files{"client/src/main.js": "fetch(`${import.meta.env.VITE_API_URL}/notes`)", "api/app.js": `use("/api/v1")`},
		want:    map[string]string{"client VITE_API_URL": "http://localhost:5000/api/v1"},
		finding: "VITE_API_URL has no value, so it gets http://localhost:5000/api/v1, which leads to api",
	},
	"a default after a call": {
		files: mainScript(`const base = import.meta.env.VITE_API_URL?.trim() || "/api"`),
		want:  map[string]string{"client VITE_API_URL": ""},
	},
	"no value for a WebSocket": {
		files:   withChat(mainScript(`fetch("http://localhost:5000"); new WebSocket(import.meta.env.VITE_CHAT_WS_URL)`)),
		want:    map[string]string{"client VITE_CHAT_WS_URL": "ws://localhost:4000", "chat paths": "/_chat=/"},
		finding: "which leads to chat",
	},
	"a default in the code": {
		files: mainScript(`fetch(import.meta.env.VITE_API_URL ?? "/api")`),
		want:  map[string]string{"client VITE_API_URL": ""},
	},
	"another product": {
		files: files{
			"client/src/main.js":     "createClient(import.meta.env.VITE_SUPABASE_URL)",
			"client/.env.production": "VITE_SUPABASE_URL=https://abc.supabase.co\n",
		},
		want: map[string]string{"client VITE_SUPABASE_URL": "", "client origins": "localhost:5000"},
	},
	"a path for production": {
		files: files{"client/src/main.js": "fetch(import.meta.env.VITE_API_URL)", "client/.env.production": "VITE_API_URL=/api"},
		want:  map[string]string{"client VITE_API_URL": ""},
	},
	"the author's server": {
		files: files{
			"client/src/main.js":     "fetch(import.meta.env.VITE_API_URL)",
			"client/.env.production": "VITE_API_URL=https://notes.author.test/v1\n",
		},
		want:    map[string]string{"client VITE_API_URL": "http://localhost:5000/v1"},
		finding: "client/.env.production:1: VITE_API_URL leads to api instead of notes.author.test",
	},
	"the author's server under any name, with a sample": {
		files: files{
			"client/src/main.js":     "const { VITE_NOTES } = import.meta.env",
			"client/.env.example":    "VITE_NOTES=http://localhost:5000/v2\n",
			"client/.env.production": "VITE_NOTES = \"https://notes.author.test\"\n",
		},
		want:    map[string]string{"client VITE_NOTES": "http://localhost:5000/v2", "client origins": "localhost:5000"},
		finding: "VITE_NOTES leads to api instead of notes.author.test",
	},
	"a value from the README": {
		files: files{
			"README.md":          "VITE_API_URL=http://127.0.0.1:4000/v1\n",
			"client/src/main.js": "fetch(import.meta.env.VITE_API_URL)",
		},
		want: map[string]string{
			"client VITE_API_URL": "http://127.0.0.1:4000/v1", "client origins": "127.0.0.1:4000 localhost:5000",
		},
	},
	"the author's server as the default of a variable": {
		files:   mainScript(`const API = import.meta.env.VITE_API_URL || "https://notes.onrender.com/api"`),
		want:    map[string]string{"client VITE_API_URL": "http://localhost:5000/api", "client origins": "localhost:5000"},
		finding: "VITE_API_URL leads to api instead of notes.onrender.com",
	},
	"the author's server under any name, without a sample": {
		files:   files{"client/.env.production": "VITE_NOTES=https://a.onrender.com\n"},
		want:    map[string]string{"client VITE_NOTES": ""},
		finding: "client/.env.production:1: the pages send their requests to a.onrender.com, and not to api",
	},
	"the name of a container": {
		files: files{
			"client/src/main.js":     "fetch(import.meta.env.VITE_API_URL + import.meta.env.VITE_API_BASE)",
			"client/.env.production": "VITE_API_URL=http://shop-api:5000/api\nVITE_API_BASE=v1\n",
		},
		want:    map[string]string{"client VITE_API_URL": "http://localhost:5000/api", "client VITE_API_BASE": ""},
		finding: "VITE_API_URL leads to api instead of shop-api",
	},
	"the name of another server's container in a sample": {
		files: withChat(files{
			"client/src/main.js":  "fetch(import.meta.env.VITE_SERVER_URL)",
			"client/.env.example": "VITE_SERVER_URL=http://chat:4000\n",
		}),
		want:    map[string]string{"client VITE_SERVER_URL": "http://localhost:4000"},
		finding: "VITE_SERVER_URL leads to chat instead of chat:4000",
	},
	"the author's server, and a Dockerfile that takes no variables": {
		files: files{
			"client/Dockerfile":      "FROM node\nCOPY . .\nRUN npm run build\n",
			"client/src/main.js":     "fetch(import.meta.env.VITE_API_URL)",
			"client/.env.production": "VITE_API_URL=https://notes.author.test\n",
		},
		want:    map[string]string{"client VITE_API_URL": "", "client origins": "notes.author.test localhost:5000"},
		finding: "browsers call api instead of notes.author.test",
	},
}

func TestVariables(t *testing.T) { checkExamples(t, variableExamples) }

func TestModelDependsOnTheFilesWithRoutes(t *testing.T) {
	content := repository(viteProxy(`"/v1": "http://localhost:5000"`))
	content["client/src/api.js"] = `fetch("http://127.0.0.1:5000")`
	content["client/src/title.js"] = `export const title = "Notes"`

	all, err := findParts(content)
	if err != nil {
		t.Fatal(err)
	}

	read := map[string]bool{}
	all[1].Project.OnRead = func(name string) { read[name] = true }
	Find(all)

	if !read["vite.config.js"] || !read["src/api.js"] || read["src/title.js"] {
		t.Errorf("the model depends on %v", read)
	}
}

func TestLocalCalls(t *testing.T) {
	content := repository(viteProxy(`"/v1": "http://localhost:5000"`))
	content["client/src/main.js"] = "fetch(import.meta.env.VITE_A || 'http://localhost:5001')\nfetch('http://localhost:5002')"

	all, err := findParts(content)
	if err != nil {
		t.Fatal(err)
	}

	all[1].Variables = map[string]string{"VITE_A": "http://localhost:5003"}
	want := []LocalCall{{5003, detect.Place{Line: 1}}, {5002, detect.Place{File: "src/main.js", Line: 2}}}
	if got := LocalCalls(all[1]); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCookiesThatOnlyDevelopersCanRead(t *testing.T) {
	const hidden = `res.cookie("token", t, {httpOnly: process.env.NODE_ENV !== "development"})`

	checkExamples(t, map[string]example{
		"read by the pages": {
			files:   files{"api/auth.js": hidden, "client/src/auth.js": "Cookies.get()"},
			finding: "api/auth.js:1: in production, scripts cannot read this cookie; if client/src/auth.js needs it",
		},
		"only written by the pages": {files: files{"api/auth.js": hidden, "client/src/auth.js": `document.cookie = "a=b"`}},
		"always hidden": {
			files: files{"api/auth.js": `res.cookie("token", t, {httpOnly: true})`, "client/src/auth.js": "Cookies.get()"},
		},
	})
}

func TestAVariableMayHoldTheAddressOfGraphQL(t *testing.T) {
	project := func(call string) files {
		return files{"api/app.js": `app.use("/graphql", schema)`, "client/src/api.js": call + `; send("mutation { add }")`}
	}

	checkExamples(t, map[string]example{
		"the whole address": {
			files:   project("fetch(import.meta.env.VITE_API_URL)"),
			want:    map[string]string{"client VITE_API_URL": "http://localhost:5000/graphql"},
			finding: "has no value",
		},
		"only the origin": {
			files:   project(`fetch(import.meta.env.VITE_API_URL + "/graphql")`),
			want:    map[string]string{"client VITE_API_URL": "http://localhost:5000"},
			finding: "has no value",
		},
	})
}
