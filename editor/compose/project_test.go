package compose

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

func TestThePortOfADockerfile(t *testing.T) {
	for text, want := range map[string]string{
		"FROM x\nEXPOSE 3000": "" +
			"ports = 3000-3099:3000\nenv.PORT\nbuild = .\nbuild.dockerfile\nrestart = always",
		"FROM x\r\nexpose 80/tcp \\\r\n# c\r\n 8080 53/udp": "" +
			"ports = 8081-8180:80, 8080-8179:8080, 8053-8152:53/udp",
		"FROM x AS a\nEXPOSE 1111\nFROM y\nEXPOSE 2222":        "ports = 2222-2321:2222",
		"FROM x AS A\nEXPOSE 1111\nFROM a\nCMD b":              "ports = 1111-1210:1111",
		"ARG P=4000\nFROM x\nARG P\nENV Q=\"$P\"\nEXPOSE ${Q}": "ports = 4000-4099:4000",
		"FROM x\nEXPOSE ${P:-4001}":                            "ports = 4001-4100:4001",
		"FROM x\nENV PORT 5000":                                "ports = 5000-5099:5000\nenv.PORT",
		"FROM x\nCMD [\"serve\", \"--port\", \"5001\"]":        "ports = 5001-5100:5001",
		"FROM x\nCMD gunicorn -b 0.0.0.0:5002 app:app":         "ports = 5002-5101:5002",
		"FROM x\nCMD python -m http.server 5003":               "ports = 5003-5102:5003",
		"FROM x\nCMD serve -p ${PORT:-5004}":                   "ports = 5004-5103:5004\nenv.PORT = 5004",
		"FROM x\nEXPOSE 5005\nCMD serve -p $PORT":              "ports = 5005-5104:5005\nenv.PORT = 5005",
		"FROM --platform=a docker.io/nginx:alpine":             "ports = 8080-8179:80\nenv.PORT",
		"FROM php:8-apache":                                    "ports = 8080-8179:80",
		"FROM x\nRUN <<END\nEXPOSE 1\nEND\nCMD serve": "" +
			"ports = 8080-8179:8080\nenv.PORT = 8080\nenv-files = lab:optional:.env",
		"FROM x\nRUN echo \"a <<b\"\nEXPOSE 6001":                         "ports = 6001-6100:6001",
		"FROM x\nRUN echo $((1<<SHIFT))\nEXPOSE 6002":                     "ports = 6002-6101:6002",
		"FROM x\nRUN echo $((1 <<4))\nEXPOSE 6003":                        "ports = 6003-6102:6003",
		"FROM x\nRUN [\"sh\",\"-c\",\"echo 'cout <<endl'\"]\nEXPOSE 6004": "ports = 6004-6103:6004",
		"FROM x\nCOPY <<END-CONF /a\nEXPOSE 1\nEND-CONF\nEXPOSE 6005":     "ports = 6005-6104:6005",
		"FROM x\nENV A=:6006\nEXPOSE ${A#:}":                              "ports = 6006-6105:6006",
		"# escape=`\nFROM x\nEXPOSE `\n 6000":                             "ports = 6000-6099:6000",
	} {
		app, err := project(t, map[string]string{"Dockerfile": text}, Source{})
		if err != nil {
			t.Fatal(err)
		}

		wantKeys(t, app, "Web", want)
		if guessed := strings.Contains(want,
			"PORT = 8080"); guessed != strings.Contains(report(app), "Dockerfile:1: : no EXPOSE") {
			t.Errorf("%q: only a guess is a finding: %s", text, report(app))
		}
	}

	app, err := project(t, map[string]string{"docker/web.Dockerfile": "FROM x\nEXPOSE 80"},
		Source{Files: []string{"docker/web.Dockerfile"}, Port: 3000})
	if err != nil {
		t.Fatal(err)
	}

	wantKeys(t, app, "Web",
		"build = .\nbuild.dockerfile = docker/web.Dockerfile\nports = 3000-3099:3000\nenv.PORT = 3000")
}

func TestAProcfileNamesTheProcesses(t *testing.T) {
	app, err := project(t, map[string]string{
		"Dockerfile": "FROM x\nEXPOSE 5000\nENTRYPOINT [\"/app\"]",
		"Procfile":   "web: serve -p $PORT\nworker: work hard\nrelease: migrate\nconsole: python3\nwhat\n",
	}, Source{})
	if err != nil {
		t.Fatal(err)
	}

	wantKeys(t, app, "Web", `command = ["/bin/sh", "-c", "serve -p $$PORT"]`+
		"\nentrypoint = []\nenv.PORT = 5000\nports = 5000-5099:5000")
	wantKeys(t, app, "Worker", "command = work hard\nbuild = .\nports\nstart-after\nrestart = always")
	wantKeys(t, app, "Release", "job = true")
	if strings.Count(app.text("graph/main.graph"), "imports: Release.ip;") != 3 ||
		strings.Contains(app.text("instances/main.instances"), "console") ||
		!strings.Contains(report(app), "Procfile:5") {
		t.Errorf("%v\n%s", app.Files, report(app))
	}
}

func TestWhatIsNoDockerfile(t *testing.T) {
	files := map[string]string{"Dockerfile": "# FROM x\n", "bad.Dockerfile": "# escape=!\nFROM x\n", "compose.yaml": ""}
	for want, names := range map[string][]string{
		"invalid escape token": {"bad.Dockerfile"},
		"it has no line FROM":  {"Dockerfile"},
		"name it alone":        {"compose.yaml", "Dockerfile"},
		"no such file":         {"Dockerfile.dev"},
	} {
		if _, err := project(t, files, Source{Files: names}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want %s", names, err, want)
		}
	}
}

func FuzzDockerfile(f *testing.F) {
	f.Add("ARG A=1\nFROM x:$A AS b\nENV B=\"$A\" C=${B:-2}\nRUN <<E\nE\nCOPY --from=y a b\nEXPOSE $C \\\n 2\nCMD [\"a\"]")

	f.Fuzz(func(t *testing.T, text string) {
		for _, port := range parseDockerfile(text, nil, "").listeningPorts(instruction{}) {
			if portNumber(port) == 0 {
				t.Errorf("%q is no port", port)
			}
		}
	})
}

// Every Dockerfile with a Procfile is refused, or becomes an application without severe findings.
func FuzzProcfile(f *testing.F) {
	f.Add("FROM x\nEXPOSE 80 53/udp\nENTRYPOINT [\"a\"]",
		"web: a -p $PORT\r\nrelease: 'b'\n# c\n1-a: [\"d\"]\nconsole: e\n?")

	f.Fuzz(func(t *testing.T, dockerfile, procfile string) {
		app, err := project(t, map[string]string{"Dockerfile": dockerfile, "Procfile": procfile}, Source{})
		if err != nil {
			return
		}

		if found := findings(app); diag.Has(found, diag.Severe) {
			t.Errorf("%v\n%v", found, app.Files)
		}
	})
}
