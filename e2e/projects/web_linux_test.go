//go:build e2e

package projects

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// The program has a debugger too, and the agent cannot simply read the descriptors of its user.
func TestWebPortIsRelayed(t *testing.T) {
	t.Parallel()
	testenv.NoRetry(t)
	p := newProject(t, "scratch")
	p.write("Dockerfile", "FROM busybox\nUSER 1000\n"+
		"CMD httpd -p 127.0.0.1:9229 -h /bin && exec httpd -f -p 127.0.0.1:5000 -h /etc\n")
	p.run("roboconf", "init")
	p.write(webRecipe, fmt.Sprintf("build = .\nports = %d:8000\nweb = 8000\n", p.port))
	if out := p.up(); strings.Count(out, "listens on 127.0.0.1:5000; port 8000 is relayed to it") != 1 {
		t.Errorf("up does not tell of the relay once:\n%s", out)
	}
	p.expect(p.get("/hostname"), "^web$")

	id := p.container("web")
	serves := func() error {
		_, err := p.request("/hostname")
		return err
	}
	agent := p.agentProcesses(id)[1]
	p.must(syscall.Kill(agent, syscall.SIGKILL))
	wait.True(t, "another agent runs", func() bool {
		now := p.agentProcesses(id)
		return len(now) == 2 && now[1] != agent
	})
	wait.Until(t, "the next agent relays the port", serves)

	p.run("docker", "exec", id, "sh", "-c", "kill $(pidof httpd)")
	wait.True(t, "the program runs again", func() bool {
		return strings.Count(p.run("roboconf", "logs"), "is relayed to it") == 2
	})
	p.expect(p.get("/hostname"), "^web$")
}

func TestUpSaysWhatProgramsDo(t *testing.T) {
	t.Parallel()

	testenv.NoRetry(t)
	const page = `printf "HTTP/1.0 %s\r\n\r\n%s" >/page; exec nc -ll -p 8000 -e sh -c "read l; %s; cat /page"`
	programs := map[string]struct{ line, keys, want string }{
		"script": {
			line: "echo done", keys: "restart = always",
			want: "exited with code 0 and never listened on a port; .*worker:",
		},
		"broken": {
			line: `echo "KeyError: 'SECRET_KEY'"; echo bye; exit 3`, keys: "restart = no",
			want: `exited with KeyError: 'SECRET_KEY' \(code 3\); set SECRET_KEY with roboconf config set --component Broken`,
		},
		"worker": {
			line: "sleep 600",
			keys: "timeout.start = 2s",
			want: "it runs, but listens on no port; .*remove web",
		},
		"errors": {
			line: fmt.Sprintf(page, "500 No", "", "echo ValueError: no >&2"),
			want: "answers GET / with 500, after ValueError: no; .*web = 8000/PATH",
		},
		"hosts": {
			line: fmt.Sprintf(page, "400 No", "DisallowedHost", "true"),
			want: "refuses the host name 127.0.0.1; .*ALLOWED_HOSTS",
		},
	}

	p := newProject(t, "shop")
	services := "services:\n"
	for name := range programs {
		services += "  " + name + ": {image: busybox}\n"
	}

	p.write("compose.yaml", services)
	p.run("roboconf", "init")
	for name, c := range programs {
		command := strings.ReplaceAll(fmt.Sprintf(`["sh", "-c", %q]`, c.line), `\`, `\\`)
		p.write("roboconf/graph/"+strings.ToUpper(name[:1])+name[1:]+"/recipe.properties",
			"image = busybox\nweb = 8000\ncommand = "+command+"\n"+c.keys+"\n")
	}

	out, code := p.try("roboconf", "up", "--until", "started")
	p.expect(out, "5 of 10 started", "\n/script/script is stopped",
		"\n/errors/errors is starting: .*\n$")
	if code != 1 {
		t.Errorf("up exits with %d", code)
	}

	status, _ := p.try("roboconf", "status")
	for name, c := range programs {
		p.expect(out, "\n/"+name+"/"+name+" is .*"+c.want)
		p.expect(status, "\n/"+name+"/"+name+" .*"+c.want)
	}
}
