package python

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// asgiServers are the commands that serve an ASGI application, in the order of preference.
var asgiServers = []struct{ library, command string }{
	{"daphne", "daphne -b 0.0.0.0 -p $PORT %s"},
	{"uvicorn", "uvicorn %s --host 0.0.0.0 --port $PORT"},
	{"hypercorn", "hypercorn %s --bind 0.0.0.0:$PORT"},
	{"granian", "granian --interface asginl --host 0.0.0.0 --port $PORT %s"},
}

var (
	asgiSetting    = regexp.MustCompile(`ASGI_APPLICATION\s*=\s*["']([\w.]+)\.(\w+)["']`)
	settingsModule = regexp.MustCompile(`DJANGO_SETTINGS_MODULE["'],\s*["']([\w.]+)["']`)
	djangoSetup    = regexp.MustCompile(`(get_asgi_application|django\.setup)\(\)`)
	firstImport    = regexp.MustCompile(`(?m)^(?:from|import) +([\w.]+)`)
	// harmlessImport matches the modules that can be imported before Django is set up.
	harmlessImport = regexp.MustCompile(`^(os|sys|pathlib|django|django\.core\.asgi|django\.urls|channels\.routing)$`)
)

// asgiCommand returns the command that serves a Django project with ASGI, or "" if WSGI suits it. startproject writes
// asgi.py for all projects, so that file alone decides nothing.
func (p *project) asgiCommand(manage string, search searchFunc) string {
	dir := path.Dir(manage)
	server := slices.IndexFunc(asgiServers, func(s struct{ library, command string }) bool {
		return p.usesLibrary(s.library)
	})

	module, object := "", "application"
	settings := search(asgiSetting)
	if len(settings) > 0 {
		module, object = settings[0].Groups[1], settings[0].Groups[2]
	} else if files := p.Glob(path.Join(dir, "*/asgi.py")); len(files) > 0 {
		module = path.Base(path.Dir(files[0])) + ".asgi"
	}

	isConfigured := len(settings) > 0 && (server >= 0 || p.usesLibrary("channels"))
	isOnlyServer := server >= 0 && !p.usesLibrary("gunicorn")
	if module == "" || (!isConfigured && !isOnlyServer && p.desc.Start != "") {
		return ""
	}

	source := p.Code(path.Join(dir, strings.ReplaceAll(module, ".", "/")+".py"))
	target := module + ":" + object
	if name := settingsModule.FindStringSubmatch(source + p.Code(manage)); name != nil && importsTooEarly(source) {
		target = "django_asgi:" + object
		p.helperModules = detect.Steps(
			detect.Comment("The ASGI module imports code that needs Django to be set up, as runserver does before."),
			detect.WriteFile(helperDir+"/django_asgi.py", "import os, django",
				`os.environ.setdefault("DJANGO_SETTINGS_MODULE", "`+name[1]+`")`, "django.setup()",
				"from "+module+" import "+object))
	}

	command := detect.Line(asgiServers[max(server, 0)].command, target)
	if dir != "." {
		command = detect.Line("env PYTHONPATH=%s ", dir) + command
	}

	return command
}

// importsTooEarly reports whether an ASGI module may import models or settings before it sets Django up.
func importsTooEarly(source string) bool {
	setup := djangoSetup.FindStringIndex(source)
	if setup == nil {
		return true
	}

	return slices.ContainsFunc(firstImport.FindAllStringSubmatch(source[:setup[0]], -1), func(m []string) bool {
		return !harmlessImport.MatchString(m[1])
	})
}

var webSocketRoute = regexp.MustCompile(`\.websocket\(|WebSocketRoute\(|@websocket\w*\(|socketio\.AsyncServer\(`)

// addWebSocketLibrary adds a library without which uvicorn answers WebSockets with 404.
func (p *project) addWebSocketLibrary() {
	commands := strings.Join(p.Commands(), " ") + p.desc.Start
	if p.EarlierModel || p.usesLibrary("websockets", "wsproto") || !strings.Contains(commands, "uvicorn") {
		return
	}

	for _, name := range []string{"uvicorn", "fastapi", "litestar"} {
		if l := p.findLibrary(name); l != nil && (strings.Contains(l.extras, "standard") || l.extras == "all") {
			return
		}
	}

	if p.usesLibrary("channels") || len(p.Search(webSocketRoute, ".py")) > 0 {
		p.addedLibraries = append(p.addedLibraries, "websockets")
	}
}

// socketIOWrapper matches the object of python-socketio that passes all other requests to an application.
var socketIOWrapper = regexp.MustCompile(`(?m)^(\w+) *= *(?:socketio\.)?ASGIApp\([^)]*[ ,=](\w+)\s*[,)]`)

// outermostObject returns the object of a module that wraps the given application, or else that application.
func (p *project) outermostObject(script, object string) string {
	m := socketIOWrapper.FindStringSubmatch(script)
	if m == nil || p.EarlierModel || !regexp.MustCompile(`[ ,=]`+regexp.QuoteMeta(object)+`\s*[,)]`).MatchString(m[0]) {
		return object
	}
	return m[1]
}

var socketIORun = regexp.MustCompile(`(?i)\w*(socket|sio|io)\w*\.run\(`)

// flaskSocketCommand returns the command for a Flask application with WebSockets, or "" if the usual command suits it.
// It follows "Deployment" in the manual of Flask-SocketIO, whose own server refuses to run without a terminal unless
// eventlet or gevent is installed.
func (p *project) flaskSocketCommand(script, target, dir string) string {
	if p.EarlierModel || !p.usesLibrary("flask-socketio", "flask-sock") {
		return ""
	}

	isCooperative := p.usesLibrary("eventlet", "gevent", "gevent-websocket")
	if guard := mainGuard.FindStringIndex(script); guard != nil && socketIORun.MatchString(script[guard[1]:]) {
		hasSetup := setupCall.MatchString(socketIORun.ReplaceAllString(script[guard[1]:], ""))
		if hasSetup && !isCooperative && !strings.Contains(script, "allow_unsafe_werkzeug") {
			p.addedLibraries = append(p.addedLibraries, "gevent")
		}
		if hasSetup || isCooperative {
			return ""
		}
	}

	options := "--threads 100" // each WebSocket takes one
	switch {
	case p.usesLibrary("eventlet"):
		options = "--worker-class eventlet"
		if !p.usesLibrary("gunicorn") {
			p.addedLibraries = append(p.addedLibraries, "gunicorn<26") // 25 announces the end of that worker
		}
	case p.usesLibrary("gevent-websocket"):
		options = "--worker-class geventwebsocket.gunicorn.workers.GeventWebSocketWorker"
	case isCooperative:
		options = "--worker-class gevent"
	}

	return detect.Line("gunicorn %s ", target) + options + dirOption("--pythonpath", dir)
}
