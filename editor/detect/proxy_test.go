package detect

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// adaptFiles returns the variables, files and findings for a project with a manifest and one more file.
func adaptFiles(manifest, name, code string, change func(*Project)) string {
	fsys := fstest.MapFS{"manifest": {Data: []byte(manifest)}, name: {Data: []byte(code)}}
	p := NewProject(fsys, slices.Sorted(maps.Keys(fsys)), Choices{Manifest: "manifest"})
	change(p)

	d := &Description{}
	p.adaptToProxy(d)

	var results []string
	for name, value := range d.Address {
		results = append(results, name+"="+strings.ReplaceAll(value, "ROBOCONF_", ""))
	}

	results = slices.AppendSeq(results, maps.Keys(d.Files))
	for _, f := range p.Findings {
		results = append(results, f.At.String()+" "+f.Text.String())
	}

	slices.Sort(results)
	return strings.Join(results, "\n")
}

func withOwnDockerfile(p *Project) { p.hasOwnImage = true }

func TestEachProxyRule(t *testing.T) {
	// The rule gives want for the code in needs, and does not for the code in has.
	cases := map[string]struct{ manifest, needs, has, want string }{
		"SvelteKit": {`"@sveltejs/adapter-node"`, "", "", "ORIGIN={{^PROXIED}}{{PUBLIC_URL}}{{/PROXIED}}\n" +
			"PROTOCOL_HEADER={{#PROXIED}}x-forwarded-proto{{/PROXIED}}"},
		"NextAuth":    {`"next-auth"`, "", "", "AUTH_TRUST_HOST=true\nNEXTAUTH_URL={{PUBLIC_URL}}"},
		"Auth.js":     {`"@auth/sveltekit"`, "", "", "AUTH_TRUST_HOST=true"},
		"Better Auth": {`"better-auth"`, "betterAuth({})", "createAuthClient()", "BETTER_AUTH_URL={{PUBLIC_URL}}"},
		"Astro":       {`"@astrojs/node"`, "", "allowedDomains: []", "manifest:1 recent versions of Astro"},
		"Express sessions": {
			`"express-session"`, "cookie: { secure: env === 'production' }", "// secure: true\ncookie: { secure: false }",
			"/etc/roboconf/sessions.cjs\nNODE_OPTIONS=--require /etc/roboconf/sessions.cjs\nPUBLIC_HTTPS={{PUBLIC_HTTPS}}",
		},
		"Spring Boot": {
			"<groupId>org.springframework.boot", "", "server.forward-headers-strategy=framework",
			"SERVER_FORWARD_HEADERS_STRATEGY={{#PROXIED}}native{{/PROXIED}}",
		},
		"Quarkus":                         {"io.quarkus", "", "proxy-address-forwarding=false", "ADDRESS_FORWARDING={{#PROXIED}}true"},
		"Laravel":                         {`"laravel/framework"`, "", "", "APP_URL={{PUBLIC_URL}}"},
		"Laravel with its own Dockerfile": {`"laravel/framework"`, "", "$m->trustProxies(at: '*')", "under HTTPS"},
		"Symfony":                         {`"symfony/framework-bundle"`, "", "", "SYMFONY_TRUSTED_PROXIES={{#PROXIED}}REMOTE_ADDR"},
		"Rails": {
			`gem "rails"`, "  config.force_ssl = true", "# config.assume_ssl = true\nconfig.force_ssl = false",
			"/etc/roboconf/rails.rb\nPUBLIC_HOSTS={{PUBLIC_HOSTS}}\nPUBLIC_HTTPS={{PUBLIC_HTTPS}}\nRUBYOPT=",
		},
		"Django's static files with its own Dockerfile": {
			"gunicorn", "django.contrib.staticfiles", "django.contrib.staticfiles WhiteNoiseMiddleware", "only runserver",
		},
		"Daphne with its own Dockerfile": {
			"daphne==4", "CsrfViewMiddleware", "CsrfViewMiddleware CSRF_TRUSTED_ORIGINS", "app.js:1 behind a proxy, daphne",
		},
		"gorilla/csrf": {"github.com/gorilla/csrf v1.7.3", "", "csrf.PlaintextHTTPRequest(r)", "refuses forms in a lab"},
	}

	for _, rule := range proxyRules {
		t.Run(rule.name, func(t *testing.T) {
			c, isTested := cases[rule.name]
			if !isTested {
				t.Fatal("the rule has no case")
			}

			if got := adaptFiles(c.manifest, "app.js", c.needs, withOwnDockerfile); !strings.Contains(got, c.want) {
				t.Errorf("got:\n%s", got)
			}
			if got := adaptFiles(c.manifest, "app.js", c.has, withOwnDockerfile); c.has != "" && strings.Contains(got, c.want) {
				t.Errorf("it applies to %q too", c.has)
			}
			if got := adaptFiles("", "app.js", c.needs, withOwnDockerfile); got != "" {
				t.Errorf("without the library:\n%s", got)
			}

			isGeneral := strings.Contains(adaptFiles(c.manifest, "app.js", c.needs, func(*Project) {}), c.want)
			if isGeneral == rule.ownDockerfile {
				t.Errorf("with a generated Dockerfile, it applies: %t", isGeneral)
			}
		})
	}
}

func TestVariablesForThePublicAddress(t *testing.T) {
	for _, c := range []struct{ file, code, want string }{
		{"a.js", "process.env.CLIENT_URL", "CLIENT_URL={{PUBLIC_URL}}"},
		{"a.ts", "const { FRONTEND_URL } = process.env", "FRONTEND_URL={{PUBLIC_URL}}"},
		{"a.ts", "CORS_ORIGIN: z.string().url(),", "CORS_ORIGIN={{PUBLIC_URL}}"},
		{"a.go", `os.Getenv("APP_URL")`, "APP_URL={{PUBLIC_URL}}"},
		{"a.properties", "cors=${ALLOWED_ORIGINS}", "ALLOWED_ORIGINS={{PUBLIC_URL}}"},
		{"a.js", "process.env.ALLOWED_ORIGINS.split(',')", "ALLOWED_ORIGINS={{PUBLIC_ORIGINS}}"},
		{"a.py", `X = env.list("DJANGO_CSRF_TRUSTED_ORIGINS")`, "DJANGO_CSRF_TRUSTED_ORIGINS={{PUBLIC_ORIGINS}}"},
		{".env.example", `BACKEND_CORS_ORIGINS=["http://a", "http://b"]`, `BACKEND_CORS_ORIGINS=["{{PUBLIC_URL}}"]`},
		{".env.example", "CORS_ORIGINS=http://a,http://b", "CORS_ORIGINS={{PUBLIC_ORIGINS}}"},
		{"a.js", "process.env.BASE_URL || 'http://localhost:3000'", "BASE_URL={{PUBLIC_URL}}"},
		{".env.example", "GOOGLE_CALLBACK_URL=http://localhost:5000/auth/back", "GOOGLE_CALLBACK_URL={{PUBLIC_URL}}/auth/back"},
		{"a.py", `X = env.bool("SECURE_SSL_REDIRECT", True)`, "SECURE_SSL_REDIRECT={{PUBLIC_HTTPS}}"},

		{"a.js", "process.env.BASE_URL || 'https://api.example.com'", ""},
		{"a.js", "process.env.BASE_URL", ""},
		{"a.js", "import.meta.env.BASE_URL + 'http://localhost'", ""},
		{"a.js", "const BASE_URL = 'http://localhost:3000'", ""},
		{"next.config.js", "env: { url: process.env.APP_URL }", ""},
		{"a.js", "// process.env.CLIENT_URL", ""},
		{"a.js", "secure: process.env.COOKIE_SECURE", ""},
		{"a.py", `CORS_ALLOWED_ORIGINS = ["http://localhost:5173"]`, ""},
	} {
		if got := adaptFiles("", c.file, c.code, func(*Project) {}); got != c.want {
			t.Errorf("%s: got %q, want %q", c.code, got, c.want)
		}
	}
}

func TestAnEarlierModelGetsNoVariables(t *testing.T) {
	got := adaptFiles(`"next-auth"`, "a.js", "", func(p *Project) { p.EarlierModel = true })
	if !strings.HasPrefix(got, "manifest a new model would set AUTH_TRUST_HOST, NEXTAUTH_URL") || strings.Contains(got, "\n") {
		t.Errorf("got:\n%s", got)
	}
}
