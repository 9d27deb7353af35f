package python

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/editor/detect"
)

func dockerfileOf(t *testing.T, libraries string, files map[string]string, choices detect.Choices) string {
	t.Helper()

	fsys := fstest.MapFS{"requirements.txt": {Data: []byte(strings.ReplaceAll(libraries, " ", "\n"))}}
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}

	p := detect.NewProject(fsys, slices.Sorted(maps.Keys(fsys)), choices)
	d, err := detect.Describe([]detect.Language{Language}, p)
	if err != nil {
		t.Fatal(err)
	}

	text, _ := d.Dockerfile() // Describe has checked it
	return text
}

func djangoFiles(dir, settings, asgi string) map[string]string {
	return map[string]string{
		dir + "manage.py":     `import django; os.environ.setdefault("DJANGO_SETTINGS_MODULE", "p.settings")`,
		dir + "p/settings.py": settings,
		dir + "p/asgi.py":     asgi + "\napplication = get_asgi_application()",
	}
}

const (
	withWSGI = "WSGI_APPLICATION = 'p.wsgi.application'\n"
	withBoth = withWSGI + "ASGI_APPLICATION = 'p.asgi.application'\n"
)

func TestServersThatSpeakWebSockets(t *testing.T) {
	app := func(text string) map[string]string { return map[string]string{"app.py": text} }
	const (
		flask   = "app = Flask(__name__)\n"
		script  = flask + "if __name__ == '__main__':\n"
		fastAPI = "app = FastAPI()\n"
	)

	for _, c := range []struct {
		libraries     string
		files         map[string]string
		want, without string
	}{
		{
			"django channels daphne uvicorn gunicorn", djangoFiles("", withBoth, ""),
			"daphne -b 0.0.0.0 -p $PORT p.asgi:application", "django_asgi",
		},
		{"django channels", djangoFiles("", withBoth, ""), "-dir daphne", ""},
		{"django channels uvicorn", djangoFiles("", withBoth, ""), "-dir websockets", "daphne"},
		{"django hypercorn", djangoFiles("src/", withBoth, ""), "env PYTHONPATH=src hypercorn p.asgi:application", ""},
		{"django granian", djangoFiles("", withBoth, ""), "granian --interface asginl", ""},
		{"django uvicorn", djangoFiles("", withWSGI, ""), "uvicorn p.asgi:application", "websockets"},
		{"django", djangoFiles("", "", ""), "p.asgi:application", ""},
		{"django", djangoFiles("", withBoth, ""), "p.wsgi:application", "p.asgi"},
		{"django channels", djangoFiles("", withBoth, "import chat.routing"), "$PORT django_asgi:application", ""},

		{"fastapi uvicorn", app(fastAPI + "@app.websocket('/ws')"), "-dir websockets", ""},
		{"fastapi uvicorn[standard]", app(fastAPI + "@app.websocket('/ws')"), "uvicorn app:app", "websockets"},
		{"fastapi uvicorn", app(fastAPI + "all = socketio.ASGIApp(sio, other_asgi_app=app)"), "uvicorn app:all", ""},

		{"flask flask-sock", app(flask), "gunicorn app:app --threads 100", ""},
		{"flask flask-socketio", app(script + " socketio.run(app)"), "gunicorn app:app --threads 100", ""},
		{"flask flask-socketio", app(script + " db.create_all()\n socketio.run(app)"), "-dir gevent", "gunicorn"},
		{"flask flask-socketio eventlet", app(script + " socketio.run(app)"), `"python", "app.py"`, "gunicorn"},
		{"flask flask-socketio eventlet", app(flask), `"--worker-class", "eventlet"`, ""},
		{"flask flask-socketio gevent", app(flask), `"--worker-class", "gevent"`, ""},
		{"flask flask-socketio gevent-websocket", app(flask), "GeventWebSocketWorker", ""},
	} {
		text := dockerfileOf(t, c.libraries, c.files, detect.Choices{})
		words := strings.ReplaceAll(text, `", "`, " ")
		if !strings.Contains(text+words, c.want) || (c.without != "" && strings.Contains(text, c.without)) {
			t.Errorf("%s: want %q without %q, got:\n%s", c.libraries, c.want, c.without, text[strings.LastIndex(text, "RUN"):])
		}
	}
}

func TestOnlyPublishedUploadsAreServed(t *testing.T) {
	for urls, want := range map[string]string{
		"": "PUBLIC_MEDIA = False",
		"urlpatterns += static(settings.MEDIA_URL, document_root=settings.MEDIA_ROOT)": "PUBLIC_MEDIA = True",
	} {
		if text := dockerfileOf(t, "django", djangoFiles("", withWSGI+urls, ""), detect.Choices{}); !strings.Contains(text, want) {
			t.Errorf("%q does not give %s", urls, want)
		}
	}
}

func TestAnEarlierModelKeepsItsServer(t *testing.T) {
	text := dockerfileOf(t, "django channels daphne", djangoFiles("", withBoth, ""), detect.Choices{EarlierModel: true})
	if !strings.Contains(text, "p.wsgi:application") || strings.Contains(text, "django_proxy") {
		t.Errorf("got:\n%s", text)
	}
}
