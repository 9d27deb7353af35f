package scaffold

import "testing"

const (
	builtWeb  = "  web:\n    build: .\n    ports: [\"127.0.0.1:${PORT:-13000}:8000\"]\n"
	publicDB  = "  db:\n    image: postgres\n    ports: [\"5432:5432\"]\n"
	builtSite = "  site:\n    build: .\n    ports: [\"13001:3000\"]\n"
)

func withDockerfile(services string) files {
	return files{"compose.yaml": "services:\n" + services, "Dockerfile": "FROM busybox\n"}
}

func TestWhichServiceIsOfferedABalancer(t *testing.T) {
	tests := map[string]struct{ services, want string }{
		"a web service":         {builtWeb, "web"},
		"beside a database":     {builtWeb + publicDB, "web"},
		"with uploads":          {builtWeb + "    volumes: [\"./uploads:/uploads\"]\n", "web"},
		"with read-only files":  {builtWeb + "    volumes: [\"./conf:/conf:ro\"]\n", "web"},
		"with its source":       {builtWeb + "    volumes: [\".:/app\"]\n", ""},
		"two web services":      {builtWeb + builtSite, ""},
		"called by another one": {builtWeb + "  worker:\n    image: busybox\n    depends_on: [web]\n", ""},
		"a port for TLS":        {"  web:\n    build: .\n    ports: [\"8443:8443\"]\n", ""},
		"a port for UDP":        {"  web:\n    build: .\n    ports: [\"8000:8000/udp\"]\n", ""},
		"two ports":             {"  web:\n    build: .\n    ports: [\"8000:8000\", \"9229:9229\"]\n", ""},
		"a range of ports":      {"  web:\n    build: .\n    ports: [\"8000-8002:8000-8002\"]\n", ""},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			p := project{t, realTempDir(t)}
			p.write(withDockerfile(test.services))

			plan, err := PlanInit(t.Context(), p.root, InitOptions{})
			if err != nil {
				t.Fatal(err)
			}

			if app := plan.App; app.BalancerSuits != test.want || app.Balancer != "" {
				t.Errorf("the balancer %q is added, and one is offered for %q", app.Balancer, app.BalancerSuits)
			}
		})
	}
}

func TestBalancerFollowsTheComposeFile(t *testing.T) {
	p := initProject(t, withDockerfile(builtWeb+publicDB), InitOptions{})
	p.init(InitOptions{Balancer: "haproxy"})
	p.wantIn(p.read(instances), "ports: 127.0.0.1:13000:80;")
	p.wantIn(p.read(webRecipe), "web = 8000")
	p.wantNotIn(p.read(webRecipe), "ports")

	p.replace("compose.yaml", "13000}:8000", "13005}:8080")
	p.refresh(forLab)
	p.wantIn(p.read(instances), "ports: 127.0.0.1:13005:80;")
	p.wantIn(p.read(webRecipe), "web = 8080")

	p.write(files{".env": "PORT=13006\n"})
	p.refresh(forLab)
	p.wantIn(p.read(instances), "ports: 127.0.0.1:13006:80;")

	p.replace("compose.yaml", "  db:\n", builtSite+"  db:\n")
	p.refresh(forLab)
	p.wantIn(p.read(instances), "ports: 127.0.0.1:13006:80;")
	p.wantIn(p.read("roboconf/graph/Site/recipe.properties"), "ports = 13001:3000")

	p.replace("compose.yaml", builtSite, "")
	p.replace("compose.yaml", `:8080"]`, `:8080", "9229:9229"]`)
	p.refresh(forLab)
	p.wantNotIn(p.read(instances), "HAProxy")
	p.wantIn(p.read(webRecipe), ":8080, 9229:9229")

	p.replace("compose.yaml", `, "9229:9229"`, "")
	p.refresh(forLab)
	p.wantIn(p.read(instances), "HAProxy")

	for _, balancer := range []string{"none", "haproxy"} {
		p.init(InitOptions{Balancer: balancer})
		p.wantQuiet(forLab)
	}
	p.wantIn(p.read(instances), "HAProxy")
}
