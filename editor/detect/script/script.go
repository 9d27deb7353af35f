// Package script describes a program without a manifest.
package script

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/golang"
)

// The files that are started if there is no Procfile. The files in browserFiles may also belong to a page.
var (
	programFiles = []string{
		"start.sh", "run.sh", "server.sh", "server.js", "server.mjs", "server.rb", "app.rb", "main.rb", "main.go",
		"server.go",
		"Main.java", "Server.java", "App.java",
	}
	browserFiles = []string{"app.js", "index.js", "main.js", "index.mjs", "main.mjs"}
)

// Language recognises a Procfile, or a file with the usual name of a program. It comes before static pages.
var Language = detect.Language{
	Name:      "script",
	Manifests: append([]string{"Procfile"}, programFiles...),
	Weak:      true,
	Describe:  describe,
	Programs:  []string{"node", "ruby", "perl"},
}

// JavaScript recognises the files that are programs only if there is no page. It comes after static pages.
var JavaScript = detect.Language{Name: "script", Manifests: browserFiles, Weak: true, Describe: describe}

// interpreter describes a program that runs the files with certain extensions.
type interpreter struct {
	name, image string
	// programs and extensions are separated by spaces. The first program starts a file.
	programs, extensions, fallback string
}

var interpreters = []interpreter{
	{"Node 24", "node:24-slim", "node", ".js .mjs .cjs", "nodejs"},
	{"Python 3.13", "python:3.13-slim", "python3 python", ".py", "python3 python-is-python3"},
	{"Ruby 3.4", "ruby:3.4-slim", "ruby", ".rb", "ruby"},
	{"PHP 8.4", "php:8.4-cli", "php", ".php", "php-cli"},
	{"Java 21", "eclipse-temurin:21-jdk", "java", ".java", "openjdk-17-jdk-headless"},
}

// debianTools are programs that scripts often call, and that have Debian packages of the same name.
var debianTools = []string{"busybox", "curl", "git", "jq", "make", "perl", "socat", "sqlite3", "wget", "zsh"}

var (
	wordPattern = regexp.MustCompile(`[\w./-]+`)
	comment     = regexp.MustCompile(`(?m)^\s*#($|[^!].*)`)
	opensPort   = regexp.MustCompile(`(?i)\bport\b|listen|serve|httpd|sinatra|\bnc\b`)
	// otherManifest matches the files of languages that are not recognised.
	otherManifest = regexp.MustCompile(`^(Cargo\.toml|mix\.exs|deno\.jsonc?|build\.sbt|project\.clj|` +
		`deps\.edn|[^/]*\.(csproj|sln|cabal))$`)
)

// describe returns the description of a project that consists of scripts. The image has the interpreters and Debian
// tools that its commands call. A project with Go files that calls no interpreter is described as a Go program, and the
// manifest of an unknown language is reported as a failure of p.
func describe(p *detect.Project) *detect.Description {
	file := p.Manifest
	if !slices.Contains(programFiles, file) && !slices.Contains(browserFiles, file) {
		file = p.First(slices.Concat(programFiles, browserFiles)...)
	}

	d := &detect.Description{}
	if !p.HasProcess() && file != "" {
		d.Start = startCommand(p, file)
		d.Worker = len(p.Search(opensPort)) == 0 && !opensPort.MatchString(p.Code(file))
	}

	words, scripts := collectCalls(p, append(p.Commands(), d.Start))
	at := slices.IndexFunc(interpreters, func(i interpreter) bool { return i.isCalledIn(words) })
	if at < 0 && len(p.Glob("*.go")) > 0 {
		return golang.Describe(p)
	}

	if at := slices.IndexFunc(p.Files, otherManifest.MatchString); at >= 0 {
		p.Fail(detect.Place{File: p.Files[at]},
			"this language is not recognised; write a Dockerfile for it, and run roboconf init again")
	}

	stage := detect.Stage{From: p.Debian.Image(), Fallback: []string{}}
	d.Summary = []string{p.Debian.String()}

	packages := slices.DeleteFunc(slices.Clone(debianTools), func(tool string) bool {
		return !slices.Contains(words, tool)
	})
	for n, i := range interpreters {
		if n == at {
			stage.From = i.image
			stage.Fallback = strings.Fields(i.fallback)
			d.Summary = []string{i.name}
		} else if i.isCalledIn(words) {
			packages = append(packages, strings.Fields(i.fallback)...)
		}
	}

	if at < 0 && len(packages) > 0 {
		packages = append(packages, "ca-certificates")
	}

	var fixScripts []string
	for _, name := range scripts {
		fixScripts = append(fixScripts, detect.Line(`sed -i 's/\r$//' %s && chmod +x %s`, "./"+name, "./"+name))
	}

	stage.Steps = []detect.Step{
		detect.Apt(packages...), detect.AsAppUser(), detect.Copy(".", "."), detect.Run(fixScripts...),
	}
	d.Stages = []detect.Stage{stage}
	checkImports(p)

	return d
}

func (i interpreter) isCalledIn(words []string) bool {
	return slices.ContainsFunc(strings.Fields(i.programs), func(program string) bool {
		return slices.Contains(words, program)
	})
}

// startCommand returns the command that runs a file.
func startCommand(p *detect.Project, file string) string {
	for _, i := range interpreters {
		if slices.Contains(strings.Fields(i.extensions), path.Ext(file)) {
			return detect.Line("%s %s", strings.Fields(i.programs)[0], file)
		}
	}
	return detect.Line("%s %s", cmp.Or(p.Interpreter(file), "bash"), file)
}

// collectCalls returns the words of the command lines and of the shell scripts that they name, and the scripts among
// these words.
func collectCalls(p *detect.Project, lines []string) (words, scripts []string) {
	for n := 0; n < len(lines); n++ {
		for _, w := range wordPattern.FindAllString(lines[n], -1) {
			name := path.Clean(w)
			words = append(words, path.Base(w))
			if !p.Has(name) || slices.Contains(scripts, name) {
				continue
			}

			if interpreter := p.Interpreter(name); path.Ext(name) == ".sh" || strings.HasSuffix(interpreter, "sh") {
				scripts = append(scripts, name)
				lines = append(lines, comment.ReplaceAllString(p.Code(name), ""))
			} else if interpreter != "" {
				scripts = append(scripts, name)
				words = append(words, interpreter)
			}
		}
	}

	return words, scripts
}

var (
	nodeImport  = regexp.MustCompile(`(?:\brequire\(|\bfrom )["'](@?[a-z][\w-]*)[/"']`)
	nodeModules = strings.Fields(`assert async_hooks buffer child_process cluster console crypto dgram dns events
		fs http http2 https module net os path perf_hooks process querystring readline stream string_decoder timers
		tls tty url util v8 vm worker_threads zlib`)
	gemImport = regexp.MustCompile(`(?m)^require[ (]+["'](sinatra|webrick|rack|roda|puma|pg|redis|sequel|sqlite3)[/"']`)
)

// checkImports warns about libraries that nothing installs.
func checkImports(p *detect.Project) {
	if p.Has("Aptfile") || p.HasDir("node_modules") {
		return
	}

	for _, m := range p.Search(nodeImport, ".js", ".mjs", ".cjs") {
		if !slices.Contains(nodeModules, m.Groups[1]) && !strings.Contains(m.At.File, "/") {
			p.Warn(m.At, "nothing installs %s; run npm install %[1]s, and then roboconf init again", m.Groups[1])
		}
	}

	for _, m := range p.Search(gemImport, ".rb") {
		p.Warn(m.At, "nothing installs %s; run bundle init and bundle add %[1]s, and then roboconf init again",
			m.Groups[1])
	}
}
