package build

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/config"
)

const publicRecipe = `build = .
build.public = true
env-files = lab:optional:.env, lab:optional:web/.env, lab:optional:web/.env.local
env.VITE_DEFAULT = ${VITE_DEFAULT:-default}
env.VITE_PART = ${VITE_PART:-default}
env.VITE_AGENT = {{ip}}
env-defaults = VITE_DEFAULT, VITE_PART
`

func newPublicFixture(t *testing.T, dockerfile string) *fixture {
	return newFixture(t, texts{"web": publicRecipe}, texts{
		"Dockerfile":     dockerfile,
		".env":           "VITE_ROOT=root\nVITE_PART=root\nVITE_SET=root\nAPI_KEY=hunter2-hunter2\n",
		"web/.env":       "VITE_PART=part\nNEXT_PUBLIC_LOCAL=part\nVITE_DEFAULT=\n",
		"web/.env.local": "NEXT_PUBLIC_LOCAL=local\n",
	})
}

func (f *fixture) lastBuild() docker.Build { return f.engine.builds[len(f.engine.builds)-1] }

func TestPublicVariablesReachTheBuild(t *testing.T) {
	f := newPublicFixture(t, "FROM scratch\nRUN install\n# public variables\nRUN build\n")
	f.Variables = config.Variables{{Name: "VITE_SET"}: "set", {Name: "MODE"}: "private"}
	f.shell["VITE_SHELL"] = "shell"

	f.lock()
	inLab := texts{
		"VITE_ROOT": "root", "VITE_PART": "part", "VITE_SET": "set", "NEXT_PUBLIC_LOCAL": "local",
		"VITE_DEFAULT": "default",
	}
	same(t, "the lab", f.lastBuild().Args, inLab)
	same(t, "the Dockerfile", f.lastBuild().Text,
		"FROM scratch\nRUN install\nARG NEXT_PUBLIC_LOCAL VITE_DEFAULT VITE_PART VITE_ROOT VITE_SET\nRUN build\n")

	f.engine.builds = nil
	if _, err := Rebuild(t.Context(), f.engine, f.Request, Renewal{Components: []string{"web"}}); err != nil {
		t.Fatal(err)
	}
	same(t, "roboconf build", f.lastBuild().Args, inLab)

	f.Environment = "prod"
	f.Variables = config.Variables{{Name: "VITE_PART"}: "prod", {Name: "VITE_KEY"}: "${secret:key}"}

	notes := strings.Join(f.lock().Notes, "\n")
	same(t, "an environment", f.lastBuild().Args, texts{"VITE_PART": "prod", "VITE_DEFAULT": "default"})
	same(t, "a warning of the secret", strings.Contains(notes, "does not get the secret VITE_KEY"), true)
}

func TestAnOwnDockerfileGetsThePublicVariablesThatItDeclares(t *testing.T) {
	f := newPublicFixture(t, "FROM scratch\nARG VITE_ROOT API_KEY\nARG VITE_UNSET=own\nRUN build\n")

	notes := strings.Join(f.lock().Notes, "\n")
	same(t, "arguments", f.lastBuild().Args, texts{"VITE_ROOT": "root"})
	same(t, "a warning", strings.Contains(notes, "ARG VITE_PART  Dockerfile"), true)
}

func TestABuildThatCopiesDotenvNeedsNoArgument(t *testing.T) {
	for ignored, wantsWarning := range map[string]bool{"node_modules\n": false, ".env\n": true} {
		f := newFixture(t, texts{"web": "build = .\nbuild.public = true\nenv-files = .env"},
			texts{".env": "VITE_A=a\n", ".dockerignore": ignored, "Dockerfile": "FROM scratch\nCOPY . /app\nRUN build\n"})

		notes := strings.Join(f.lock().Notes, "\n")
		same(t, "a warning if the build ignores "+ignored, strings.Contains(notes, "ARG VITE_A"), wantsWarning)
	}
}

func TestOnlyTheBuildForALabGetsTheLabArgument(t *testing.T) {
	f := newFixture(t, texts{"web": "build = .\nbuild.public = true"},
		texts{"Dockerfile": "FROM scratch\nARG ROBOCONF_LAB\nRUN build\n"})

	f.lock()
	same(t, "the lab", f.lastBuild().Args, texts{"ROBOCONF_LAB": "true"})

	f.Environment = "prod"
	f.lock()
	same(t, "an environment", f.lastBuild().Args, texts{})
}

func TestPublicVariablesNeedTheirKey(t *testing.T) {
	f := newFixture(t, texts{"web": "build = .\nenv-files = .env"},
		texts{".env": "VITE_A=a\n", "Dockerfile": "FROM scratch\nARG VITE_A\n"})

	f.lock()
	same(t, "arguments", f.lastBuild().Args, texts{})
}

func TestThePlanNamesThePublicVariablesOfAWithheldFile(t *testing.T) {
	f := newFixture(t, texts{"web": "build = ."}, texts{".env.production": privateDotenv + "VITE_A=a\n"})
	f.Environment = "prod"

	if notes := strings.Join(f.lock().Notes, "\n"); !strings.Contains(notes, "VITE_A, because its file has secrets") {
		t.Errorf("the notes are:\n%s", notes)
	}
}
