package build

import (
	"context"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/dockerfile"
)

// track puts files of the project into the index of git.
func (f *fixture) track(names ...string) {
	f.t.Helper()
	for _, args := range [][]string{{"init"}, append([]string{"add", "-f"}, names...)} {
		git := exec.CommandContext(f.t.Context(), "git", append([]string{"-C", f.Project}, args...)...)
		if out, err := git.CombinedOutput(); err != nil {
			f.t.Fatalf("%v: %s", err, out)
		}
	}
}

// withheld builds the project, and returns those of the names that the builder did not get.
func (f *fixture) withheld(names ...string) (withheld []string) {
	f.t.Helper()
	f.engine.inspect = func(b docker.Build) {
		files, err := dockerfile.Open(b.Context, b.Dockerfile, b.Hidden...)
		for _, name := range names {
			_, missing := os.Stat(filepath.Join(b.Context, name))
			if missing != nil || (!b.Whole && err == nil && files.Ignores(name)) {
				withheld = append(withheld, name)
			}
		}
	}

	f.lock()
	return withheld
}

func TestAPrivateDotenvStaysOutOfAnImageThatMayLeave(t *testing.T) {
	const lab, copyAll, harmless = "env-files = lab:optional:.env", "FROM scratch\nCOPY . .\n", "MODE=development\n"
	for name, tt := range map[string]struct {
		recipe          string
		files           texts
		tracked, hidden bool
	}{
		"private":           {recipe: lab, hidden: true},
		"an earlier recipe": {recipe: "env-files = optional:.env", hidden: true},
		"not passed":        {hidden: true},
		"named":             {recipe: lab, files: texts{"Dockerfile": "FROM scratch\nCOPY .env* ./\n"}, hidden: true},
		"demanded":          {recipe: lab, files: texts{"go.mod": "require github.com/joho/godotenv v1\n"}, hidden: true},
		"in a comment":      {files: texts{".env": "# API_KEY=hunter2\n"}, hidden: true},
		"tracked":           {recipe: lab, tracked: true},
		"asked for":         {recipe: lab, files: texts{".dockerignore": "!.env\n"}},

		"only settings": {recipe: lab, files: texts{".env": harmless}, hidden: true},
		"settings and similar words": {
			recipe: lab, hidden: true,
			files: texts{".env": harmless, "Dockerfile": copyAll + "# .env\nRUN a process.env .env.example\n"},
		},
		"settings in the command": {recipe: lab + "\ncommand = node --env-file=.env a.js", files: texts{".env": harmless}},
		"settings in a script": {
			recipe: lab + "\ncommand = ./run.sh", files: texts{".env": harmless, "run.sh": ". ./.env\n"},
		},
		"settings for pages": {recipe: lab, files: texts{
			".env": harmless + "VITE_KEY=a\n", "package.json": `{"scripts": {"build": "vite build"}}`,
		}},
	} {
		t.Run(name, func(t *testing.T) {
			files := texts{".env": privateDotenv}
			maps.Copy(files, tt.files)

			f := newFixture(t, texts{"web": "build = .\n" + tt.recipe}, files)
			if tt.tracked {
				f.track(".env")
			}

			same(t, "withheld from the lab", f.withheld(".env"), []string(nil))
			same(t, "a warning in the lab", f.lock().EnvFiles[".env"].CopiedBy != "", tt.tracked)

			f.Environment = "prod"
			same(t, "withheld from an environment", f.withheld(".env") != nil, tt.hidden)

			note := f.lock().EnvFiles[".env"]
			same(t, "noted", note.HiddenFrom == "web", tt.hidden)
			same(t, "a warning", note.CopiedBy != "", !tt.hidden && files[".env"] == privateDotenv)
		})
	}
}

func TestNoUntrackedSecretLeavesTheComputer(t *testing.T) {
	private := texts{
		".env.production": privateDotenv, ".env.local": privateDotenv, "backend/.env": privateDotenv,
		"config/prod.env": "DATABASE_URL=postgres://ann:pw@db/shop\n",
		".npmrc":          "//npm.example.com/:_authToken=abc\n",
		"web/.yarnrc.yml": "npmAuthToken: abc\n",
	}
	files := texts{
		".env.example": privateDotenv, "web/.env.production": "VITE_MAPS_KEY=abcdefghij0123456789abc\n",
		"web/.npmrc": "legacy-peer-deps=true\n//npm.example.com/:_authToken=${NPM_TOKEN}\n", "app.js": privateDotenv,
	}
	maps.Copy(files, private)

	names := slices.Sorted(maps.Keys(files))
	for _, selection := range []string{"dockerignore", "git"} {
		for _, tt := range []struct {
			environment, host string
			git, leaves       bool
		}{
			{host: "unix:///var/run/docker.sock"},
			{host: "tcp://127.0.0.1:2375"},
			{host: "ssh://ann@lab.example.com", leaves: true},
			{environment: "prod", leaves: true},
			{environment: "prod", git: true, leaves: true},
		} {
			f := newFixture(t, texts{"web": "build = .\nbuild.files = " + selection}, files)
			f.Environment = tt.environment
			f.engine.host = tt.host
			if tt.git {
				f.track("app.js")
			}

			var want []string
			if tt.leaves {
				want = slices.Sorted(maps.Keys(private))
			}

			same(t, selection+" "+tt.environment+tt.host, f.withheld(names...), want)
		}
	}
}

func TestAKitGetsNoPrivateFile(t *testing.T) {
	f := newFixture(t, texts{"web": "build = ."}, texts{
		".env": privateDotenv, "requirements.txt": "flask\n",
		"Dockerfile": "FROM python\nCOPY . .\nRUN pip install -r requirements.txt\n",
	})

	kit := Collection{Images: texts{}, Draft: func(id string) string { return "draft" }}
	if err := kit.Add(t.Context(), f.engine, f.Request); err != nil || len(f.engine.builds) == 0 {
		t.Fatalf("%d builds: %v", len(f.engine.builds), err)
	}

	for _, b := range f.engine.builds {
		if !slices.Contains(b.Hidden, filepath.Join(f.Project, ".env")) {
			t.Errorf("a build only hides %q", b.Hidden)
		}
	}
}

func TestAFailedBuildNamesTheCause(t *testing.T) {
	for output, want := range (texts{
		"Error: getaddrinfo ENOTFOUND not-running-during-build.invalid":        "services only run after the build",
		"src/App.tsx(1,8): error TS6133: 'React' is declared but never read.":  "remove tsc from the script",
		"Type error: Parameter 'a' implicitly has an 'any' type.":              "ignoreBuildErrors",
		"info  - Need to disable some ESLint rules? Learn more here":           "ignoreDuringBuilds",
		"Failed to fetch `Inter` from Google Fonts.":                           "next/font/local",
		"npm error code ERESOLVE":                                              "legacy-peer-deps=true",
		"npm error Missing: left-pad@1.3.0 from lock file":                     "does not match package.json",
		"`npm ci` command can only install with an existing package-lock.json": "needs a lock file, and has none",
		" ERR_PNPM_OUTDATED_LOCKFILE  Cannot install with frozen-lockfile":     "does not match package.json",
		"Error: Cannot find module @rollup/rollup-linux-x64-gnu. npm has":      "written on another system",
		"Treating warnings as errors because process.env.CI = true.":           "CI=false",
		"  code: 'ERR_OSSL_EVP_UNSUPPORTED'":                                   "write 16 into .nvmrc",
		`Could not resolve "./components/navbar" from "src/App.jsx"`:           "upper and lower case",
		`File "site-packages/django/conf/__init__.py", line 166, in __init__`:  "ARG NAME=unused",
		"pyproject.toml changed significantly since poetry.lock was":           "lock command",
		"E: The repository 'http://deb.debian.org/debian buster Release' " +
			"does not have a Release file.": "ends with -bookworm",
		"KeyError: 'SECRET_KEY'": "this build did not get .env, because",
	}) {
		f := newFixture(t, texts{"web": "build = ."}, texts{".env": privateDotenv})
		f.Environment = "prod"
		f.engine.during = func(context.Context) error {
			return &docker.BuildError{Line: 2, Reason: "failed", Output: []string{"building", output}}
		}

		if _, err := Run(t.Context(), f.engine, f.Request); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s gives: %v", output, err)
		}
	}
}
