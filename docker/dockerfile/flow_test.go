package dockerfile_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker/dockerfile"
)

func flowOf(text, target string) *dockerfile.Flow {
	return dockerfile.NewFlow(strings.ReplaceAll(text, " | ", "\n"), dockerfile.Settings{
		Target: target, Dir: "/base", Args: map[string]string{"GIVEN": "/given"},
		Exists: func(name string) bool { return slices.Contains([]string{"app.py", "prod.py", "prod/app.py"}, name) },
	})
}

const (
	all    = "FROM x | WORKDIR /app | COPY . . | "
	goOnly = "FROM golang AS build | WORKDIR /src | COPY . . | RUN --mount=type=cache,target=/c A=1 go build -o shop . | " +
		"FROM x | WORKDIR /app | COPY --from=build --chown=app /src/shop ."
)

var fates = []struct{ text, file, want string }{
	{all, "a/b.py", "/app/a/b.py"},
	{"FROM x | COPY src lib", "src/a.py", "/base/lib/a.py"},
	{"FROM x | COPY src lib", "srcs/a.py", ""},
	{"FROM x | ARG GIVEN=/no | ENV AT $GIVEN/in | WORKDIR ${AT} | COPY *.py ./", "a.py", "/given/in/a.py"},
	{"FROM x | COPY . $HOME", "a.py", "build"},
	{"FROM x | WORKDIR sub | COPY . .", "a.py", "build"},
	{"FROM x | COPY a.py /opt", "a.py", "build"},
	{"FROM x | WORKDIR /opt | COPY a.py /opt", "a.py", "/opt/a.py"},
	{`FROM x | COPY ["my.conf", "/etc/default.conf"]`, "my.conf", "/etc/default.conf"},
	{"FROM x | ADD a.tar.gz /opt/", "a.tar.gz", "build"},
	{all + "COPY prod.py app.py", "app.py", ""},
	{all + "COPY prod .", "app.py", ""},
	{all + "COPY . .", "app.py", "/app/app.py"},
	{all + "RUN make", "app.py", "build"},
	{all + "RUN pip install -r deps/base.txt && chown -R a . && rm -rf /tmp/*", "app.py", "/app/app.py"},
	{all + "RUN pip install -r deps/base.txt", "deps/base.txt", "build"},
	{all + "RUN pip install -r requirements/prod.txt", "requirements/base.txt", "build"},
	{all + "RUN pip install '.[web]'", "app.py", "build"},
	{all + "RUN pip install -e .", "app.py", "/app/app.py"},
	{all + "RUN npm ci", "app.js", "/app/app.js"},
	{all + "RUN npm ci", "package.json", "build"},
	{all + "RUN npm ci && npm run build", "app.js", "build"},
	{all + "RUN cd bin && chmod +x *.sh", "bin/start.sh", "build"},
	{all + "RUN echo 'a; b' >> app.py", "app.py", "build"},
	{all + "RUN echo 'a; b' >> other.py", "app.py", "/app/app.py"},
	{all + "RUN cp -r . /srv", "app.py", "build"},
	{all + "RUN KEY=x python manage.py collectstatic --noinput || true", "app.py", "/app/app.py"},
	{all + "RUN python manage.py collectstatic", "static/a.css", "build"},
	{
		all + `RUN for f in a.db; do at=/app/"$f" && { [ ! -e "$at" ] || mv "$at" /d; } || exit; done`,
		"app.py",
		"/app/app.py",
	},
	{"FROM x | RUN --mount=target=/src make", "a.c", "build"},
	{"FROM x | RUN --mount=type=bind,source=uv.lock,target=uv.lock uv sync", "app.py", ""},
	{all + "RUN make | FROM y | COPY --from=0 /app/out /srv", "a.c", "build"},
	{all + "RUN make | FROM y", "a.c", ""},
	{all + "FROM y | COPY --from=0 /app /srv", "app.py", "/srv/app.py"},
	{"FROM x AS a | WORKDIR /a | COPY . . | FROM a | COPY app.py b/", "app.py", "/a/app.py /a/b/app.py"},
	{`FROM x | RUN echo "a <<b" | COPY www /www`, "www/a", "/www/a"},
	{"FROM x | COPY <<END-CONF /etc/a | b | END-CONF | COPY www /www", "www/a", "/www/a"},
	{"# escape=` | FROM x | COPY www ` |  /www", "www/a", "/www/a"},
	{`FROM x | ENV A="/my www" B=b | COPY w\ww $A`, "www/a", "/my www/a"},
	{"FROM x | ENV A=/a | ENV A=/b B=$A | COPY www ${B%a}c", "www/a", "/c/a"},
	{"FROM x | COPY www ${UNSET:-/www}", "www/a", "build"},
	{"FROM x | COPY --parents www/**/*.css /", "www/a/b/c.css", "build"},
	{"FROM x | COPY <<A www /www/ | a | A", "www/b", "build"},
	{all + "COPY <<A app.py | a | A", "app.py", "build"},
	{"# syntax=docker.io/docker/dockerfile:1 | " + all, "app.py", "/app/app.py"},
	// What is not understood gets a build for each save.
	{"FROM x | RUN echo $((1 <<4)) | COPY www /www", "www/a", "build"},
	{"FROM x | INCLUDE common", "www/a", "build"},
	{"# syntax=example.org/other | FROM x", "www/a", "build"},
	{"FROM x AS a | ONBUILD COPY www /www | FROM a", "www/a", "build"},
	{"FROM node:8-onbuild", "www/a", "build"},
	{"FROM x AS on-amd64 | COPY www /www | FROM on-$TARGETARCH", "www/a", "build"},
	{goOnly, "main.go", "compile /src/main.go"},
	{goOnly, "go.mod", "build"},
	{goOnly + " | RUN strip shop", "main.go", "build"},
	{strings.Replace(goOnly, "WORKDIR /src", "ARG V | WORKDIR /src", 1), "main.go", "build"},
}

func TestFateOfAFile(t *testing.T) {
	for _, c := range fates {
		fate := flowOf(c.text, "").Of(c.file)
		var words []string
		for _, p := range fate.Places {
			words = append(words, p.Path)
		}

		for _, p := range fate.Compiled {
			words = append(words, "compile", p.Path)
		}

		if fate.Read {
			words = []string{"build"}
		}

		if got := strings.Join(words, " "); got != c.want {
			t.Errorf("%s in %s: %q, want %q", c.file, c.text, got, c.want)
		}
	}
}

func TestFlowEndsWithItsTarget(t *testing.T) {
	got := flowOf("FROM x AS dev | COPY --chown=a:b --chmod=750 . /app | FROM dev | RUN make", "dev").Of("a.c")
	want := dockerfile.Fate{Places: []dockerfile.ImageFile{{Path: "/app/a.c", Owner: "a:b", Mode: 0o750}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}

func TestCopiesGetTheAttributesOfLaterSteps(t *testing.T) {
	got := flowOf(all+"RUN chown -R app . && chmod -R +x bin && chmod -R 600 keys", "").Of("bin/start")
	want := dockerfile.Fate{Places: []dockerfile.ImageFile{{Path: "/app/bin/start", Owner: "app", Mode: 0o755}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}

func TestCompiler(t *testing.T) {
	got, _ := flowOf(goOnly, "").Compiler()

	want := dockerfile.Compiler{
		Stage: "build", Command: "A=1 go build -o shop .",
		Outputs: map[string]dockerfile.ImageFile{"/src/shop": {Path: "/app/shop", Owner: "app"}},
	}

	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}

func FuzzFlow(f *testing.F) {
	for _, c := range fates {
		f.Add(c.text, c.file)
	}

	f.Fuzz(func(t *testing.T, text, file string) {
		for _, p := range flowOf(text, "").Of(file).Places {
			if !strings.HasPrefix(p.Path, "/") {
				t.Errorf("%q is not absolute", p.Path)
			}
		}
	})
}
