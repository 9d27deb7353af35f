//go:build e2e && soak

package projects

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/coder/websocket"
)

// strictDjango is a site as its authors deploy it elsewhere: with other host names, with HTTPS only, and without
// anything that serves its static files or its uploads.
var strictDjango = map[string]string{
	"requirements.txt": "django\nchannels\ndaphne\npsycopg[binary]\ndj-database-url\n",
	"manage.py": `import os, sys
os.environ.setdefault("DJANGO_SETTINGS_MODULE", "settings")
from django.core.management import execute_from_command_line
execute_from_command_line(sys.argv)
`,
	"settings.py": `import os, pathlib, dj_database_url
BASE_DIR = pathlib.Path(__file__).parent
SECRET_KEY = os.environ["SECRET_KEY"]
FRONTEND_URL = os.environ["FRONTEND_URL"]
ALLOWED_HOSTS = ["elsewhere.example"]
SECURE_SSL_REDIRECT = SESSION_COOKIE_SECURE = CSRF_COOKIE_SECURE = True
ROOT_URLCONF = "urls"
ASGI_APPLICATION = "asgi.application"
DATABASES = {"default": dj_database_url.config()}
INSTALLED_APPS = ["django.contrib." + name for name in "admin auth contenttypes sessions messages staticfiles".split()]
MIDDLEWARE = [
    "django.middleware.security.SecurityMiddleware",
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
]
TEMPLATES = [{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True, "OPTIONS": {
    "context_processors": ["django.template.context_processors.request", "django.contrib.auth.context_processors.auth",
                           "django.contrib.messages.context_processors.messages"]}}]
STATIC_URL = "static/"
MEDIA_URL = "media/"
MEDIA_ROOT = BASE_DIR / "media"
`,
	"urls.py": `from django.conf import settings
from django.conf.urls.static import static
from django.contrib import admin
from django.http import HttpResponse
from django.urls import path

def home(request):
    for name in "public.html", "private.txt":
        (settings.MEDIA_ROOT / name).write_text("uploaded")
    return HttpResponse(settings.FRONTEND_URL + " " + request.build_absolute_uri())

urlpatterns = [
    path("", home),
    path("admin/", admin.site.urls),
    path("media/private.txt", lambda request: HttpResponse("guarded")),
] + static(settings.MEDIA_URL, document_root=settings.MEDIA_ROOT)
`,
	"asgi.py": `from channels.auth import AuthMiddlewareStack
from channels.generic.websocket import WebsocketConsumer
from channels.routing import ProtocolTypeRouter
from channels.security.websocket import AllowedHostsOriginValidator
from django.contrib.auth.models import User
from django.core.asgi import get_asgi_application

class Greeter(WebsocketConsumer):
    def connect(self):
        self.accept()
        self.send(f"hello {self.scope['user']}")

application = ProtocolTypeRouter({
    "http": get_asgi_application(),
    "websocket": AllowedHostsOriginValidator(AuthMiddlewareStack(Greeter.as_asgi())),
})
`,
	"tests.py": `from django.contrib.auth.models import User
from django.test import TestCase

class OwnDatabase(TestCase):
    def test_is_empty(self):
        self.assertEqual(User.objects.count(), 0)
`,
	".env": "FRONTEND_URL=http://localhost:5173\n",
}

var createAdmin = strings.Fields("web -- env DJANGO_SUPERUSER_PASSWORD=secret " +
	"python manage.py createsuperuser --noinput --username ann --email ann@example.com")

func TestDjangoInALabAndUnderHTTPS(t *testing.T) {
	t.Parallel()

	b := newBedBeforeInit(t, strictDjango)
	b.generate()

	// The first port of the range is taken, so only the plan knows the address.
	taken, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", b.port))
	b.must(err)
	defer taken.Close()
	b.replace("roboconf/instances/main.instances", `ports: \d+:`, fmt.Sprintf("ports: %d-%d:", b.port, b.port+20))

	lab := regexp.MustCompile(`http://127\.0\.0\.1:\d+`).FindString(b.up())
	b.run("roboconf", append([]string{"exec"}, createAdmin...)...)
	b.visitDjango(http.Client{}, lab, lab)
	b.visitDjango(http.Client{}, strings.Replace(lab, "127.0.0.1", "localhost", 1), lab)
	b.expect(b.run("roboconf", "exec", "web", "--", "python", "manage.py", "test"), "Ran 1 test", "OK")
	b.expect(b.up(), "up to date")

	b.addProd(b.project, "notes.test")
	b.run("roboconf", "deploy", "prod", "--yes")
	b.run("roboconf", append([]string{"exec", "-e", "prod"}, createAdmin...)...)
	b.visitDjango(*b.visitor, "https://notes.test", "https://notes.test")

	out, _ := b.try("roboconf", "exec", "-e", "prod", "web", "--", "python", "manage.py", "test")
	b.expect(out, "permission denied to create database")
}

// visitDjango does what a browser does at an origin. public is the address that the program should know as its own.
func (p *project) visitDjango(client http.Client, origin, public string) {
	p.t.Helper()
	client.Jar, _ = cookiejar.New(nil) // it cannot fail without options

	send := func(method, path string, form url.Values) string {
		request, err := http.NewRequest(method, origin+path, strings.NewReader(form.Encode()))
		p.must(err)
		request.Header.Set("Origin", origin)
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		request.Header.Set("X-Forwarded-Proto", "forged")

		response, err := client.Do(request)
		p.must(err)
		defer response.Body.Close()

		body, err := io.ReadAll(response.Body)
		p.must(err)
		return fmt.Sprintf("%d %s %s", response.StatusCode, response.Header.Get("Content-Security-Policy"), body)
	}

	p.expect(send("GET", "/", nil), "^200  "+public+" "+origin+"/$")
	p.expect(send("GET", "/static/admin/css/base.css", nil), "^200 ", "font-family")
	p.expect(send("GET", "/static/%2e%2e/settings.py", nil), "^40[04] ")
	p.expect(send("GET", "/media/public.html", nil), "^200 sandbox uploaded$")
	p.expect(send("GET", "/media/private.txt", nil), "^200  guarded$")
	p.expect(send("GET", "/media/%2e%2e/settings.py", nil), "^40[04] ")

	page := send("GET", "/admin/login/", nil)
	p.expect(page, "csrfmiddlewaretoken")
	token := regexp.MustCompile(`csrfmiddlewaretoken" value="(\w+)`).FindStringSubmatch(page)[1]
	form := url.Values{"username": {"ann"}, "password": {"secret"}, "csrfmiddlewaretoken": {token}, "next": {"/admin/"}}
	p.expect(send("POST", "/admin/login/", form), "^200 ", "Site administration")

	options := &websocket.DialOptions{HTTPClient: &client, HTTPHeader: http.Header{"Origin": {origin}}}
	socket, _, err := websocket.Dial(p.t.Context(), origin+"/ws", options)
	p.must(err)
	defer socket.CloseNow()

	_, greeting, err := socket.Read(p.t.Context())
	p.must(err)
	p.expect(string(greeting), "^hello ann$")
}

// secureSessions counts the visits in a cookie of each library. It does not trust proxies.
var secureSessions = map[string]string{
	"package.json": `{"type": "module", "engines": {"node": "22"}, "scripts": {"test": "node server.test.js"},
		"dependencies": {"express": "^5", "express-session": "^1", "cookie-session": "^2"}}`,
	"server.js": `import express from "express";
import session from "express-session";
import cookieSession from "cookie-session";

const secret = process.env.SESSION_SECRET;
const count = (request, response) => {
  request.session.visits = (request.session.visits ?? 0) + 1;
  response.send(request.session.visits + " " + process.env.CLIENT_URL);
};

const app = express();
app.get("/", (request, response) => response.send("home"));
app.get("/stored", session({ secret, resave: false, saveUninitialized: false, cookie: { secure: true } }), count);
app.get("/signed", cookieSession({ secret, secure: true }), count);
app.listen(process.env.PORT);
`,
	"server.test.js": `console.log("the tests ran");`,
}

func TestSecureSessionsInALabAndUnderHTTPS(t *testing.T) {
	t.Parallel()

	b := newBedBeforeInit(t, secureSessions)
	b.generate()
	b.up()
	b.visitSessions(http.Client{}, fmt.Sprint("http://127.0.0.1:", b.port))
	b.expect(b.run("roboconf", "test", "--lab"), "the tests ran")

	b.addProd(b.project, "notes.test")
	b.run("roboconf", "deploy", "prod", "--yes")
	b.visitSessions(*b.visitor, "https://notes.test")
}

// visitSessions checks that both sessions last, and that their cookies are secure exactly under HTTPS.
func (p *project) visitSessions(client http.Client, origin string) {
	p.t.Helper()
	client.Jar, _ = cookiejar.New(nil) // it cannot fail without options

	for _, path := range []string{"/stored", "/signed"} {
		for visit := 1; visit <= 2; visit++ {
			response, err := client.Get(origin + path)
			p.must(err)

			body, err := io.ReadAll(response.Body)
			response.Body.Close()
			p.must(err)
			p.expect(string(body), fmt.Sprintf("^%d %s$", visit, origin))

			for _, cookie := range response.Cookies() {
				if cookie.Secure != strings.HasPrefix(origin, "https:") {
					p.t.Errorf("%s%s sets %s", origin, path, cookie)
				}
			}
		}
	}
}

func TestMoreDatabasesOfABinding(t *testing.T) {
	t.Parallel()

	for server, c := range map[string]struct{ facet, use string }{
		"postgresql": {"postgres", `\c %s` + "\n"},
		"mariadb":    {"mysql", "USE %s;\n"},
	} {
		t.Run(server, func(t *testing.T) {
			p := newSource(t, server, map[string]string{
				"package.json": `{"engines": {"node": "22"}}`,
				"app.json":     `{"addons": ["` + server + `"]}`,
				"server.js":    `require("http").createServer((_, response) => response.end()).listen(process.env.PORT);`,
			})

			p.generate()
			p.write(webRecipe, p.read(webRecipe)+"env.QUEUE = {{"+c.facet+"_0_database}}_queue\n")
			p.run("roboconf", "add", server, "--for", "Program")
			p.up()

			sql := func(database, statements string) string {
				cmd := p.command("roboconf", "exec", server)
				cmd.Stdin = strings.NewReader(fmt.Sprintf(c.use, database) + statements)
				out, err := cmd.CombinedOutput()
				if err != nil || strings.Contains(string(out), "ERROR") {
					t.Fatalf("%s: %v\n%s", statements, err, out)
				}
				return string(out)
			}

			sql("program", "CREATE DATABASE test_program; DROP DATABASE test_program;")
			sql("program_queue", "CREATE TABLE jobs (name text); INSERT INTO jobs VALUES ('saved');")
			p.run("roboconf", "run", server+"-backup")
			sql("program_queue", "DELETE FROM jobs;")
			p.run("roboconf", "run", server+"-restore", "backup=program_queue")
			p.expect(sql("program_queue", "ALTER TABLE jobs ADD n int; SELECT name FROM jobs;"), "saved")
		})
	}
}
