package edit

import "testing"

// A target without a release gets the hint X_OLD_DEBIAN, so a new one names the release if the application does.
func TestNewTargetNamesTheReleaseOfTheApplication(t *testing.T) {
	for line, want := range map[string]string{
		"docker.debian = 12\n": "docker.debian = 12",
		"docker.debian = 13\n": "docker.debian = 13",
		"":                     "!docker.debian",
	} {
		p := newProject(t)
		p.write("graph/VM/target.properties", "id = vm\nname = VM\nhandler = docker\ndocker.packages = jq\n"+line)
		p.change(p.add(builtin("redis")))
		p.has("graph/Machine/target.properties", "handler = docker", want)
	}
}
