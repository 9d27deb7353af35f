package compose

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
)

func TestUpstreamHosts(t *testing.T) {
	for config, want := range map[string]string{
		"location / { proxy_pass http://API:8000/v1; }":         "api",
		"upstream all {\n server one:80;\n server two;\n}":      "one two",
		"  fastcgi_pass php:9000; # was proxy_pass http://old;": "php",
		"set $target http://api:8000;":                          "api",
		"# proxy_pass http://old;\nserver_name api;":            "",
		"shop.example {\n reverse_proxy /v1/* one:80 two:80\n}": "one two",
		"      - url: \"http://api:8000\"":                      "api",
		"ProxyPass / http://api:8000/":                          "api",
	} {
		if got := strings.Join(upstreamHosts(config), " "); got != want {
			t.Errorf("%q: got %q, want %q", config, got, want)
		}
	}
}

// guessesOf converts a project, and returns its guessed connections and its entry points in a short form.
func guessesOf(t *testing.T, files map[string]string) string {
	t.Helper()

	dir := t.TempDir()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(file, []byte(files[name]), 0o666); err != nil {
			t.Fatal(err)
		}
	}

	app, err := Read(t.Context(), filepath.Join(dir, "compose.yaml"), "shop")
	if err != nil {
		t.Fatal(err)
	}

	fsys, err := app.FS()
	if err != nil {
		t.Fatal(err)
	}

	var found []string
	all := services.Of(load.Dir(fsys, load.Options{}, nil).App)
	for _, s := range all.Services {
		if s.Entry {
			found = append(found, "users>"+s.Name)
		}
	}

	for _, d := range all.Guessed {
		found = append(found, d.From+">"+d.To)
	}

	return strings.Join(found, " ")
}

func TestProxiesFindTheirBackends(t *testing.T) {
	const (
		api   = "\n  api: {image: busybox}"
		ports = `ports: ["80:80"]`
		nginx = "location / { proxy_pass http://api:8000; }"
	)

	for name, tt := range map[string]struct {
		services string
		files    map[string]string
		want     string
	}{
		"mounted file": {
			"gate: {image: nginx, " + ports + ", volumes: [./site:/etc/nginx/conf.d/default.conf]}" + api,
			map[string]string{"site": nginx},
			"users>gate gate>api",
		},
		"mounted folder": {
			"gate: {image: haproxy, " + ports + ", volumes: [./etc:/usr/local/etc/haproxy]}" + api,
			map[string]string{"etc/haproxy.cfg": "backend all\n  server one api:80 check"},
			"users>gate gate>api",
		},
		"mounted pages": {
			"gate: {image: nginx, " + ports + ", volumes: [./site:/usr/share/nginx/html]}" + api,
			map[string]string{"site/a.conf": nginx},
			"users>gate",
		},
		"copied file": {
			"gate: {build: gate, " + ports + "}" + api,
			map[string]string{"gate/Dockerfile": "FROM nginx\nCOPY conf /etc/nginx/conf.d/a.conf", "gate/conf": nginx},
			"users>gate gate>api",
		},
		"inline config": {
			"gate: {image: caddy, " + ports + ", configs: [{source: a, target: /etc/caddy/Caddyfile}]}" + api +
				"\nconfigs: {a: {content: 'reverse_proxy api:80'}}",
			nil, "users>gate gate>api",
		},
		"Traefik": {
			"gate: {image: 'traefik:3', " + ports + "}\n  api: {image: busybox, labels: [traefik.enable=true]}" +
				"\n  hidden: {image: busybox, labels: [traefik.enable=false]}",
			nil, "users>gate gate>api",
		},
		"Traefik of another project": {
			"api: {image: busybox, labels: [traefik.enable=true]}\n  mail: {image: axllent/mailpit, " + ports + "}",
			nil, "users>api",
		},
		"caddy-docker-proxy": {
			"gate: {image: lucaslorentz/caddy-docker-proxy, " + ports + "}" +
				"\n  api: {image: busybox, labels: {caddy: a.example, caddy.reverse_proxy: 'a'}}",
			nil, "users>gate gate>api",
		},
		"nginx-proxy": {
			"gate: {image: nginxproxy/nginx-proxy, " + ports + "}" +
				"\n  api: {image: busybox, environment: {VIRTUAL_HOST: a.example}}",
			nil, "users>gate gate>api",
		},
	} {
		files := map[string]string{"compose.yaml": "services:\n  " + tt.services + "\n"}
		maps.Copy(files, tt.files)

		if got := guessesOf(t, files); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
