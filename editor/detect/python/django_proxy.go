package python

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// djangoHook changes the settings after Django has loaded them, so it works with any settings module and any command.
// It needs PUBLIC_MEDIA to be defined.
//
//go:embed django_proxy.py
var djangoHook string

// helperDir contains the modules that the image adds to a Django project.
const helperDir = "/home/" + detect.AppUser

var (
	mediaSetting = regexp.MustCompile(`(?m)^MEDIA_URL\s*=`)
	// mediaRoute matches the URL pattern that publishes uploads during development (Django's manual, "How to manage
	// static files").
	mediaRoute = regexp.MustCompile(`\bstatic\(\s*(prefix=)?(settings\.)?MEDIA_URL`)
	mediaView  = regexp.MustCompile(`["']document_root["']`)
)

// addDjangoHook lets Django answer at its public address, and serve its static files. It only serves uploads if the
// project publishes them during development, because others may be private.
func (p *project) addDjangoHook(search searchFunc) {
	publishesMedia := "False"
	if len(search(mediaRoute)) > 0 {
		publishesMedia = "True"
	} else if media := search(mediaSetting); len(media) > 0 && len(search(mediaView)) == 0 {
		p.Note(media[0].At, "uploads are not served, because they may be private; to publish them, add to urlpatterns: "+
			"static(settings.MEDIA_URL, document_root=settings.MEDIA_ROOT)")
	}

	if debug := search(debugOn); len(debug) > 0 {
		p.Note(debug[0].At, "with DEBUG, error pages show code and settings to all visitors; before you deploy, write: "+
			`DEBUG = os.environ.get("PUBLIC_HTTPS") == "false"`)
	}

	lines := slices.DeleteFunc(strings.Split(djangoHook, "\n"), func(line string) bool { return line == "" })
	p.helperModules = detect.Steps(p.helperModules,
		detect.Comment("This lets Django answer at its public address, and serve static files and uploads."),
		detect.WriteFile(helperDir+"/django_proxy.py", append(lines, "PUBLIC_MEDIA = "+publishesMedia)...),
		detect.Run("cd "+venv+"/lib/python3*/site-packages",
			`printf '%s\n' `+helperDir+` 'import django_proxy' >django_proxy.pth`))
	p.desc.Address = map[string]string{"PUBLIC_HOSTS": detect.PublicHosts, "PUBLIC_HTTPS": detect.PublicHTTPS}
}
