package docker

import (
	"io"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/i18n"
)

const twoStages = `# a comment
FROM golang:1 AS build
ENV A=b
RUN go \
  build

FROM scratch
COPY --from=build /a /a
COPY b /b
`

func TestAFailedBuildLeadsToItsLine(t *testing.T) {
	for name, c := range map[string]struct {
		output, want string
		line         int
	}{
		"a step": {"#5 [build 2/2] RUN go build\n#5 0.3 no Go files\n#5 ERROR: exit code: 1\n", "| no Go files", 4},
		"an early cause": {
			"#5 [build 2/2] RUN go build\n#5 0.1 a.h:7: error: no int\n" +
				strings.Repeat("#5 0.2 report\n", 30) + "#5 ERROR: exit code: 1\n",
			"| a.h:7: error: no int\n  | ...\n  | report", 4,
		},
		"after scratch": {"#7 [stage-1 2/2] COPY b /b\n#7 ERROR: not found\n", "COPY b /b failed", 9},
		"a base image": {
			"#3 [internal] load metadata for docker.io/library/golang:1\n#3 ERROR: no route\n",
			"base image golang:1", 2,
		},
		"typo": {
			"#2 DONE 0.0s\nERROR: failed to solve: dockerfile parse error line 2: unknown instruction: RNU",
			"instruction: RNU", 2,
		},
		"syntax":  {"Dockerfile:3\n------\nERROR: unknown instruction", "unknown instruction", 3},
		"classic": {"Step 1/6 : FROM golang:1\nStep 3/6 : RUN go build\nno Go files\n", "| no Go files", 4},
		"podman":  {"[2/2] STEP 3/3: COPY b /b\nError: no such file\n", "no such file", 9},
	} {
		log := newBuildLog(&dockerfile.Context{Text: twoStages}, nil)
		_, _ = io.WriteString(log, c.output)
		if got := log.toError(); got.Line != c.line || !strings.Contains(got.Error(), c.want) {
			t.Errorf("%s: line %d, %v", name, got.Line, got)
		}
	}
}

func TestCachedStepsAreNoProgress(t *testing.T) {
	var lines []string
	log := newBuildLog(nil, func(text i18n.Text) { lines = append(lines, text.String()) })
	_, _ = io.WriteString(log, "#1 [internal] load .dockerignore\n#5 [2/3] COPY . .\n#5 CACHED\n"+
		"#6 [3/3] RUN make\n#6 1.0 cc a.c\n")
	log.report(true)
	if !slices.Equal(lines, []string{"[3/3] RUN make", "  cc a.c"}) {
		t.Errorf("got %q", lines)
	}
}

func TestABuildSecretIsNoArgument(t *testing.T) {
	words, env := buildCommand(buildx, "unix:///s", Build{Secrets: map[string]BuildSecret{"a": {Value: "hidden"}}}, "t")
	if strings.Contains(strings.Join(words, " "), "hidden") || !slices.Contains(env, "ROBOCONF_BUILD_SECRET_0=hidden") {
		t.Errorf("words %q, variables %q", words, env)
	}
}

func TestALoginIsOnlyForItsRegistry(t *testing.T) {
	config := `{"auths": {"https://index.docker.io/v1/": {"auth": "aHViOmE6Yg=="}, "r.test:5000": {"auth": "bWU6cHc="}}}`
	from := Discovery{
		Env: func(string) string { return "" }, Home: "/home/me",
		FS: fstest.MapFS{"home/me/.docker/config.json": {Data: []byte(config)}},
	}

	for image, want := range map[string]string{"redis:7": "hub a:b", "r.test:5000/shop": "me pw", "r.test/shop": " "} {
		if got, _ := from.findLogin(t.Context(), image); got.Username+" "+got.Password != want {
			t.Errorf("%s: %+v", image, got)
		}
	}
}

func TestPodmanGetsPatternsWithoutALeadingSlash(t *testing.T) {
	if got := ignoreText(podman, "/.env\n!/a/b\n./c\n**/d\n/roboconf\n"); got != ".env\n!a/b\nc\n**/d\nroboconf\n" {
		t.Errorf("got %q", got)
	}
}

// The output of a step is the user's, so any bytes may reach the log, cut anywhere.
func FuzzBuildLog(f *testing.F) {
	f.Add("#3 [internal] load metadata for golang:1\n#5 [build 2/2] RUN go build\n#5 0.3 no\n#5 ERROR: 1\n", uint(9))
	f.Add("Step 3/6 : RUN go build\rno Go files\n[2/2] STEP 3/3: COPY b /b\nDockerfile:3\n", uint(20))

	f.Fuzz(func(t *testing.T, output string, cut uint) {
		log := newBuildLog(&dockerfile.Context{Text: twoStages}, func(i18n.Text) {})
		cut %= uint(len(output) + 1)
		_, _ = io.WriteString(log, output[:cut])
		log.report(true)
		_, _ = io.WriteString(log, output[cut:])

		if got := log.toError(); len(got.Output) > maxBuildLines || got.Error() == "" {
			t.Errorf("%d lines: %v", len(got.Output), got)
		}
	})
}
