package docker

import (
	"context"
	"crypto/rand"
	"encoding/csv"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/codec/dockersyntax"
	"github.com/roboconf/workbench/internal/i18n"
)

// Build describes the build of a Dockerfile.
type Build struct {
	// Context is an absolute folder, or an address that the builder fetches. Then Dockerfile is relative to it.
	Context, Dockerfile string
	// Hidden are the absolute paths of files and folders that the Dockerfile does not see.
	Hidden                    []string
	Target, Network, Platform string
	Args                      map[string]string
	Secrets                   map[string]BuildSecret
	Contexts                  map[string]string // the values of --build-context

	// Text replaces the content of Dockerfile; "" for none.
	Text string
	// Whole is set if no ignore file applies to Context. It needs Text or Program.
	Whole bool
	// Program builds Context in place of a Dockerfile: image.BuilderRailpack or image.BuilderPack; "" for none.
	Program string
	// Replace has pairs of a text in the output of the builder, and what is shown in its place.
	Replace []string
}

// files returns the context with the Dockerfile; nil if the builder fetches them.
func (q Build) files() (*dockerfile.Context, error) {
	if q.Whole {
		return dockerfile.Whole(q.Context, q.Text), nil
	} else if !filepath.IsAbs(q.Context) {
		return nil, nil
	}

	files, err := dockerfile.Open(q.Context, q.Dockerfile, q.Hidden...)
	if err == nil && q.Text != "" && q.Text != files.Text {
		files.Text = q.Text
		files.Extended = true
	}

	return files, err
}

// BuildSecret is a file, or else a value.
type BuildSecret struct{ File, Value string }

// BuildError is a build that the builder began and did not finish.
type BuildError struct {
	Line   int       // of the Dockerfile; 0 if it is not known
	Reason i18n.Text // one sentence
	Output []string  // the last lines
}

func (e *BuildError) Error() string { return e.Words().String() }

// Words returns the reason and the output.
func (e *BuildError) Words() i18n.Text {
	return i18n.Textf("%s%s", e.Reason, strings.Join(append([]string{""}, e.Output...), "\n  | "))
}

// builderKind is the program that builds.
type builderKind uint8

const (
	engineAPI builderKind = iota // the classic builder
	buildx
	oldClient // a docker command before 23, which has its own client of BuildKit
	podman
)

const buildxAdvice = "install the docker command with buildx: the package docker-buildx or docker-buildx-plugin"

// Builder builds Dockerfiles on an engine. Its methods may be called from any goroutine.
type Builder struct {
	*Engine
	found sync.Once
	kind  builderKind
}

// Build builds an image, gives it the tags for its id, and returns that id. An unchanged build has the same id.
func (b *Builder) Build(
	ctx context.Context, q Build, tags func(id string) []string, progress Progress,
) (string, error) {
	files, err := q.files()
	if err != nil {
		return "", err
	}

	// The file of --iidfile is of no use, because with the containerd store its digest is not the id of the image.
	draft := "roboconf/building:" + strings.ToLower(rand.Text())
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), connectTimeout)
		defer cancel()
		_, _ = b.api.ImageRemove(ctx, draft, client.ImageRemoveOptions{}) // a failed build has no such tag
	}()

	log := newBuildLog(files, progress, q.Replace...)
	switch {
	case q.Program != "":
		err = b.buildByProgram(ctx, q, draft, log)
	case b.IsClassic(ctx):
		err = b.buildByAPI(ctx, q, files, draft, log)
	default:
		err = b.buildWithFrontend(ctx, q, files, draft, log)
	}

	if err != nil {
		return "", err
	}

	built, err := b.api.ImageInspect(ctx, draft)
	if err != nil {
		return "", i18n.Errorf("inspect the image that was built: %w", err)
	}

	return built.ID, b.Tag(ctx, built.ID, tags(built.ID))
}

// IsClassic reports whether Dockerfiles are built by the classic builder, which has no secrets and no mounts.
func (b *Builder) IsClassic(ctx context.Context) bool {
	b.found.Do(func() { b.kind = b.findBuilder(ctx) })
	return b.kind == engineAPI
}

// clientVersion matches the major version in the output of docker --version.
var clientVersion = regexp.MustCompile(`(\d+)\.\d+`)

// findBuilder returns the best builder of this host for the engine.
func (b *Builder) findBuilder(ctx context.Context) builderKind {
	if b.isPodman(ctx) {
		if b.sharesStorage(ctx) {
			return podman
		}
		return engineAPI // Podman has no BuildKit
	}

	if exec.CommandContext(ctx, "docker", "buildx", "version").Run() == nil {
		return buildx
	}

	text, _ := exec.CommandContext(ctx, "docker", "--version").Output() // empty without that command
	if found := clientVersion.FindSubmatch(text); found != nil {
		if major, _ := strconv.Atoi(string(found[1])); major >= 19 && major < 23 { // Docker Engine 23.0 release notes
			return oldClient
		}
	}

	return engineAPI
}

// isPodman reports whether the engine is Podman, which lists itself among its components (its API, GET /version).
func (e *Engine) isPodman(ctx context.Context) bool {
	version, _ := e.api.ServerVersion(ctx, client.ServerVersionOptions{}) // the next request reports an error
	for _, c := range version.Components {
		if c.Name == "Podman Engine" {
			return true
		}
	}
	return false
}

// sharesStorage reports whether the command podman has the images of the engine without its service. With --url, it
// does not send --ignorefile or the secrets of variables, and adds the Dockerfile and other secrets to the context,
// from where COPY takes them (Podman 4.3).
func (e *Engine) sharesStorage(ctx context.Context) bool {
	const format = "--format={{.Host.ServiceIsRemote}} {{.Host.Hostname}} {{.Store.GraphRoot}}"
	own, _ := exec.CommandContext(ctx, "podman", "info", format).Output() // empty without that command
	found, err := e.api.Info(ctx, client.InfoOptions{})
	return err == nil && near(e.host) &&
		strings.TrimSpace(string(own)) == "false "+found.Info.Name+" "+found.Info.DockerRootDir
}

const (
	// noContexts is how a frontend before 1.4 refuses --build-context, such as the one inside Docker Engine 20.10
	// (validateCaps in frontend/dockerfile/builder of BuildKit).
	noContexts     = "unsupported frontend capability moby.buildkit.frontend.contexts"
	frontendArg    = "BUILDKIT_SYNTAX"
	stableFrontend = "docker/dockerfile:1"
)

// buildWithFrontend builds by a command. If the frontend of the engine has no further contexts, and the project chose
// no other, it builds again with the stable one.
func (b *Builder) buildWithFrontend(
	ctx context.Context, q Build, files *dockerfile.Context, tag string, log *buildLog,
) error {
	err := b.buildByCommand(ctx, q, files, tag, log)
	chosen := q.Args[frontendArg] != "" || (files != nil && dockersyntax.Frontend(files.Text) != "")
	if err == nil || chosen || !strings.Contains(err.Error(), noContexts) {
		return err
	}

	log.progress.report("this engine needs %s for further build contexts", stableFrontend)
	args := map[string]string{}
	maps.Copy(args, q.Args)
	q.Args = args
	args[frontendArg] = stableFrontend

	return b.buildByCommand(ctx, q, files, tag, newBuildLog(files, log.progress, q.Replace...))
}

// interruptGrace is how long a builder may take to cancel its build.
const interruptGrace = 5 * time.Second

func (b *Builder) buildByCommand(
	ctx context.Context, q Build, files *dockerfile.Context, tag string, log *buildLog,
) error {
	if b.kind == oldClient && len(q.Contexts) > 0 {
		return i18n.Errorf("this docker command has no further build contexts; " + buildxAdvice)
	}

	if files != nil && files.Extended { // an ignore file beside a Dockerfile replaces that of the context
		dir, err := os.MkdirTemp("", "roboconf-build-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)

		q.Dockerfile = filepath.Join(dir, filepath.Base(q.Dockerfile))
		err = errors.Join(os.WriteFile(q.Dockerfile, []byte(files.Text), 0o600),
			os.WriteFile(q.Dockerfile+dockerfile.IgnoreSuffix, []byte(ignoreText(b.kind, files.Ignore)), 0o600))
		if err != nil {
			return err
		}
	}

	words, env := buildCommand(b.kind, b.host, q, tag)
	if b.kind == podman && files != nil && files.Extended {
		words = append(words, "--ignorefile="+q.Dockerfile+dockerfile.IgnoreSuffix)
	}

	return runBuilder(ctx, append(words, "--", q.Context), env, log)
}

// runBuilder runs a command with further variables.
func runBuilder(ctx context.Context, words, env []string, log *buildLog) error {
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.WaitDelay = interruptGrace
	interruptAll(cmd)

	err := log.during(cmd.Run)
	if _, ran := errors.AsType[*exec.ExitError](err); ran {
		return log.failure()
	}

	return err
}

// leadingSlash matches the beginning of a pattern of an ignore file.
var leadingSlash = regexp.MustCompile(`(?m)^[ \t]*(!?)[ \t]*\.?/+`)

// ignoreText adapts an ignore file to a builder. In --ignorefile, Podman 4.3 matches nothing with a leading slash.
func ignoreText(kind builderKind, text string) string {
	if kind == podman {
		return leadingSlash.ReplaceAllString(text, "$1")
	}
	return text
}

// buildCommand returns the command of a build without its context, and the variables that it needs.
func buildCommand(kind builderKind, host string, q Build, tag string) (words, env []string) {
	// Attestations have the time of the build, so the id would change (Docker's manual, "Build variables").
	env = []string{"DOCKER_HOST=" + host, "DOCKER_CONTEXT=", "DOCKER_BUILDKIT=1", "BUILDX_NO_DEFAULT_ATTESTATIONS=1"}

	switch kind {
	case buildx: // the builder "default" is that of the engine, which docker build uses too
		words = []string{"docker", "buildx", "build", "--builder=default", "--progress=plain"}
	case podman: // the format of OCI has no HEALTHCHECK (podman-build(1))
		words = []string{"podman", "build", "--format=docker", "--layers"}
	default:
		words = []string{"docker", "build", "--progress=plain"}
	}

	for _, flag := range [][2]string{
		{"tag", tag}, {"file", q.Dockerfile}, {"target", q.Target}, {"network", q.Network}, {"platform", q.Platform},
	} {
		if flag[1] != "" {
			words = append(words, "--"+flag[0]+"="+flag[1])
		}
	}

	for _, name := range slices.Sorted(maps.Keys(q.Args)) {
		words = append(words, "--build-arg="+name+"="+q.Args[name])
	}

	for _, name := range slices.Sorted(maps.Keys(q.Contexts)) {
		words = append(words, "--build-context="+name+"="+q.Contexts[name])
	}

	for n, id := range slices.Sorted(maps.Keys(q.Secrets)) {
		source := "src=" + q.Secrets[id].File
		if q.Secrets[id].File == "" { // other users can read the arguments of a process, but not its variables
			variable := "ROBOCONF_BUILD_SECRET_" + strconv.Itoa(n)
			source = "env=" + variable
			env = append(env, variable+"="+q.Secrets[id].Value)
		}

		var record strings.Builder
		_ = csv.NewWriter(&record).WriteAll([][]string{{"id=" + id, source}}) // a Builder takes everything
		words = append(words, "--secret="+strings.TrimSuffix(record.String(), "\n"))
	}

	return words, env
}
