package python

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/internal/i18n"
)

// The settings of Django that matter here (its manual, "Settings").
var (
	wsgiSetting = regexp.MustCompile(`WSGI_APPLICATION\s*=\s*["']([\w.]+)\.(\w+)["']`)
	staticRoot  = regexp.MustCompile(`STATIC_ROOT\s*=|django_heroku\.settings`)
	staticApp   = regexp.MustCompile(`django\.contrib\.staticfiles`)
	mediaRoot   = regexp.MustCompile(`MEDIA_ROOT\s*=.*BASE_DIR.*["']/?([\w-]+)/?["']\)*\s*\n`)
	debugOn     = regexp.MustCompile(`(?m)^DEBUG\s*=\s*True`)
)

// findDjango looks for manage.py, describes how to serve its project, and reports whether it found one.
func (p *project) findDjango() bool {
	found := slices.DeleteFunc(p.Glob("manage.py", "*/manage.py"), func(name string) bool {
		return !strings.Contains(strings.ToLower(p.Text(name)), "django")
	})
	if len(found) == 0 {
		return false
	}

	manage := p.chooseProgram(found)
	dir := path.Dir(manage)
	search := func(pattern *regexp.Regexp) []detect.Match {
		return slices.DeleteFunc(p.Search(pattern, ".py"), func(m detect.Match) bool {
			line := p.LineAt(m.At)
			isOutside := dir != "." && !strings.HasPrefix(m.At.File, dir+"/")
			return isOutside || strings.HasPrefix(strings.TrimSpace(line), "#")
		})
	}

	p.desc.Summary = append(p.desc.Summary, "Django")
	p.manage = manage
	p.djangoMigration = p.djangoMigrateCommand(manage, search(djangoModel))

	if p.EarlierModel {
		p.serveDjangoAsBefore(manage, search)
	} else {
		p.serveDjango(manage, search)
	}

	if roots := search(staticRoot); len(roots) > 0 && len(search(staticApp)) > 0 {
		call := buildTimeManageCommand(manage, search(requiredVariable))
		line := call + " collectstatic --noinput"
		isUnconditional := func(m detect.Match) bool { // an indented setting is conditional
			return commonSettings.MatchString(m.At.File) && strings.HasPrefix(p.LineAt(m.At), m.Groups[0])
		}
		if !slices.ContainsFunc(roots, isUnconditional) {
			line = "if " + call + " diffsettings | grep ^STATIC_ROOT; then " + line + "; fi"
		}
		p.prepareCommands = append(p.prepareCommands, line)
	}

	if media := search(mediaRoot); len(media) > 0 && media[0].Groups[1] != "static" { // a volume would hide its changes
		p.desc.Data = append(p.desc.Data, path.Join(dir, media[0].Groups[1])+"/")
	}

	if len(search(sqliteEngine)) > 0 {
		p.desc.Data = append(p.desc.Data, path.Join(dir, "db.sqlite3"))
	}

	return true
}

// searchFunc returns the matches of a pattern in the code of one Django project.
type searchFunc func(pattern *regexp.Regexp) []detect.Match

// serveDjango chooses the server, and adapts the settings to the proxy.
func (p *project) serveDjango(manage string, search searchFunc) {
	p.desc.Start = p.wsgiCommand(path.Dir(manage), search)
	if command := p.asgiCommand(manage, search); command != "" {
		p.desc.Start = command
	}

	if p.HasOwnImage() {
		p.AboutProgram(func() { p.allowHosts(search(hostsSetting)) })
		return
	}

	// The settings may refuse to load without their variable for the hosts.
	if settings := search(hostsSetting); len(settings) > 0 {
		p.setHostsVariable(settings[0].Groups[1])
	}

	if p.desc.Start == "" {
		p.desc.Start = runserverCommand(manage)
	}

	p.addDjangoHook(search)
}

// serveDjangoAsBefore chooses the server for the model of an earlier version, whose image must not change.
func (p *project) serveDjangoAsBefore(manage string, search searchFunc) {
	p.desc.Start = p.wsgiCommand(path.Dir(manage), search)

	servesStatic := p.usesLibrary("whitenoise", "django-heroku")
	if !servesStatic && len(search(debugOn)) > 0 && !p.usesLibrary("gunicorn") {
		p.desc.Start = runserverCommand(manage)
	}

	if !servesStatic || p.usesLibrary("channels") {
		p.noteAboutDefaultStart(manage,
			"a new model would serve static files and WebSockets with a production server; to get one: roboconf init --reset")
	}

	p.AboutProgram(func() { p.allowHosts(search(hostsSetting)) })
}

func runserverCommand(manage string) string {
	return detect.Line("python %s runserver 0.0.0.0:$PORT --noreload", manage)
}

// wsgiCommand returns the command that serves the WSGI application of the project in dir, or "" if it has none.
func (p *project) wsgiCommand(dir string, search searchFunc) string {
	if wsgi := search(wsgiSetting); len(wsgi) > 0 {
		return gunicornCommand(wsgi[0].Groups[1]+":"+wsgi[0].Groups[2], dir)
	}
	if files := p.Glob(path.Join(dir, "*/wsgi.py")); len(files) > 0 {
		return gunicornCommand(path.Base(path.Dir(files[0]))+".wsgi", dir)
	}
	return ""
}

// commonSettings matches the settings files that apply everywhere, not only in production.
var commonSettings = regexp.MustCompile(`(^|/)(settings|base|common)\.py$`)

var sqliteEngine = regexp.MustCompile(`db\.sqlite3`)

var (
	hostsSetting  = regexp.MustCompile(`ALLOWED_HOSTS\s*=\s*(\[[^\]]*\].*|.*(?:\(\n.*)?)`)
	hostsVariable = regexp.MustCompile(`["'](\w*ALLOWED_HOSTS?)["']`)
	// loopback matches the entries that allow the address which a lab prints.
	loopback  = regexp.MustCompile(`["'](\*|127\.0\.0\.1)["']`)
	localhost = regexp.MustCompile(`["']\.?localhost["']`)
	hostList  = regexp.MustCompile(`^\[\s*["'][^(]*\]\s*(#.*)?$`)
)

// allowHosts lets Django answer at the address of a lab, or tells the user what to change for that.
func (p *project) allowHosts(settings []detect.Match) {
	allowsLoopback := func(m detect.Match) bool { return loopback.MatchString(m.Groups[1]) }
	if len(settings) == 0 || slices.ContainsFunc(settings, allowsLoopback) {
		return
	}

	at := settings[0].At
	value := settings[0].Groups[1]
	switch {
	case hostsVariable.MatchString(value):
		p.setHostsVariable(value)
	case localhost.MatchString(value):
		p.desc.Host = "localhost"
		p.Note(at, "ALLOWED_HOSTS lacks 127.0.0.1, so open the page at localhost")
	case hostList.MatchString(value) && len(settings) == 1:
		p.Warn(at, "Django refuses the address of a lab; add 127.0.0.1 to ALLOWED_HOSTS")
	}
}

// setHostsVariable sets the variable that the given value of ALLOWED_HOSTS reads, if any, to the names of a lab. A
// server adds its own names to such a list.
func (p *project) setHostsVariable(value string) {
	variable := hostsVariable.FindStringSubmatch(value)
	if variable == nil {
		return
	}

	hosts := "127.0.0.1,localhost"
	if strings.Contains(value, "split(") && !strings.Contains(value, `",")`) && !strings.Contains(value, "',')") {
		hosts = "127.0.0.1 localhost"
	}

	p.desc.Env = map[string]string{variable[1]: hosts}
}

// noteAboutDefaultStart adds a finding about the default start command, unless the user wrote another command.
func (p *project) noteAboutDefaultStart(file string, text i18n.Text) {
	if p.Start == "" && p.Processes[detect.WebProcess] == "" {
		p.Note(detect.Place{File: file}, "%s", text)
	}
}

// requiredVariable matches code that reads a variable without a default, with os, django-environ, environs or
// python-decouple.
var requiredVariable = regexp.MustCompile(`(?:environ\[|getenv\(|environ\.get\(|\benv(?:\.\w+)?\(|\bconfig\()` +
	`["']([A-Z]\w*)["'](?:, *cast=\w+)?[\])]`)

// buildTimeManageCommand returns the command that runs manage.py during the build, with throwaway values for the
// variables that the settings require.
func buildTimeManageCommand(manage string, reads []detect.Match) string {
	var variables []string
	for _, m := range reads {
		name := m.Groups[1]
		value := "1" // valid as a string, a number, a boolean and a list
		isOptional := strings.Contains(m.Groups[0], "get") && !strings.Contains(name, "SECRET_KEY")
		switch {
		case !strings.Contains(m.At.File, "settings") || isOptional:
			continue
		case strings.Contains(name, "DATABASE_URL"):
			value = "sqlite://:memory:"
		case strings.HasSuffix(name, "_URL"):
			value = "redis://unused/"
		}

		variables = append(variables, name+"="+value)
	}

	slices.Sort(variables)
	return strings.Join(append(slices.Compact(variables), detect.Line("python %s", manage)), " ")
}
