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
	// Context is an absolute path of a folder, or an address that the builder fetches. If it is an address, Dockerfile
	// is relative to it.
	Context, Dockerfile string
	// Hidden lists the absolute paths of the files and folders that the Dockerfile does not see.
	Hidden                    []string
	Target, Network, Platform string
	Args                      map[string]string
	Secrets                   map[string]BuildSecret
	// Contexts holds the values of --build-context.
	Contexts map[string]string

	// Text replaces the content of Dockerfile, unless it is empty.
	Text string
	// Whole is set if no ignore file applies to Context. It requires Text or Program.
	Whole bool
	// Program builds Context in place of a Dockerfile. It is image.BuilderRailpack, image.BuilderPack or empty.
	Program string
	// Replace holds pairs of strings: a text in the output of the builder, and the text to show in its place.
	Replace []string
}

// openContext returns the build context together with the Dockerfile. It returns nil if the builder fetches them
// itself.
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

// BuildSecret is a secret of a build. It is read from File, or taken from Value if File is empty.
type BuildSecret struct{ File, Value string }

// BuildError describes a build that started and then failed.
type BuildError struct {
	// Line is the line of the Dockerfile, or 0 if it is not known.
	Line int
	// Reason explains the failure in one sentence.
	Reason i18n.Text
	// Output holds the last lines of the output.
	Output []string
}

func (e *BuildError) Error() string { return e.Words().String() }

// Words returns the reason followed by the output, as a text that can be translated.
func (e *BuildError) Words() i18n.Text {
	return i18n.Textf("%s%s", e.Reason, strings.Join(append([]string{""}, e.Output...), "\n  | "))
}

// builderKind identifies the program that builds images.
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

// Build builds an image, tags it with the names that tags returns for its ID, and returns the ID. A build whose inputs
// have not changed returns the same ID.
func (b *Builder) Build(
	ctx context.Context, q Build, tags func(id string) []string, progress Progress,
) (string, error) {
	files, err := q.files()
	if err != nil {
		return "", err
	}

	// The file that --iidfile writes is useless here, because with the containerd store its digest is not the ID of the
	// image.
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

// findBuilder returns the best builder on this host that works with the engine.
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

	// The output is empty if the command is not installed.
	text, _ := exec.CommandContext(ctx, "docker", "--version").Output()
	if found := clientVersion.FindSubmatch(text); found != nil {
		// See the release notes of Docker Engine 23.0.
		if major, _ := strconv.Atoi(string(found[1])); major >= 19 && major < 23 {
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

// sharesStorage reports whether the podman command can reach the images of the engine without going through its
// service. With --url, podman sends neither --ignorefile nor secrets from variables. It also adds the Dockerfile and
// the other secrets to the context, where COPY picks them up (Podman 4.3).
func (e *Engine) sharesStorage(ctx context.Context) bool {
	const format = "--format={{.Host.ServiceIsRemote}} {{.Host.Hostname}} {{.Store.GraphRoot}}"
	own, _ := exec.CommandContext(ctx, "podman", "info", format).Output() // empty if podman is not installed
	found, err := e.api.Info(ctx, client.InfoOptions{})
	return err == nil && near(e.host) &&
		strings.TrimSpace(string(own)) == "false "+found.Info.Name+" "+found.Info.DockerRootDir
}

const (
	// noContextsMessage is the error with which a frontend before 1.4 refuses --build-context. Docker Engine 20.10
	// contains such a frontend (validateCaps in frontend/dockerfile/builder of BuildKit).
	noContexts     = "unsupported frontend capability moby.buildkit.frontend.contexts"
	frontendArg    = "BUILDKIT_SYNTAX"
	stableFrontend = "docker/dockerfile:1"
)

// buildWithFrontend builds an image with a command. If the engine's frontend does not support additional contexts and
// the project has not chosen a frontend, it builds again with the stable frontend.
func (b *Builder) buildWithFrontend(
	ctx context.Context, q Build, files *dockerfile.Context, tag string, log *buildLog,
) error {
	err := b.buildByCommand(ctx, q, files, tag, log)
	hasSyntaxLine := func() bool { return files != nil && dockersyntax.Frontend(files.Text) != "" }
	chosen := q.Args[frontendArg] != "" || hasSyntaxLine()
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

// buildByCommand builds an image by running the docker or podman command.
func (b *Builder) buildByCommand(
	ctx context.Context, q Build, files *dockerfile.Context, tag string, log *buildLog,
) error {
	if b.kind == oldClient && len(q.Contexts) > 0 {
		return i18n.Errorf("this docker command has no further build contexts; " + buildxAdvice)
	}

	if files != nil && files.Extended { // an ignore file next to a Dockerfile overrides the context's ignore file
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

// runBuilder runs a build command with additional environment variables, and writes its output to log.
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

// leadingSlash matches the slash at the start of a pattern in an ignore file.
var leadingSlash = regexp.MustCompile(`(?m)^[ \t]*(!?)[ \t]*\.?/+`)

// ignoreText adapts an ignore file to a builder. In --ignorefile, Podman 4.3 matches nothing with a leading slash.
func ignoreText(kind builderKind, text string) string {
	if kind == podman {
		return leadingSlash.ReplaceAllString(text, "$1")
	}
	return text
}

// buildCommand returns the command line of a build without the context argument, and the environment variables that the
// command needs.
func buildCommand(kind builderKind, host string, q Build, tag string) (words, env []string) {
	// Attestations contain the time of the build, so they would change the ID (Docker's manual, "Build variables").
	env = []string{"DOCKER_HOST=" + host, "DOCKER_CONTEXT=", "DOCKER_BUILDKIT=1", "BUILDX_NO_DEFAULT_ATTESTATIONS=1"}

	switch kind {
	case buildx: // "default" is the engine's own builder, which docker build uses too
		words = []string{"docker", "buildx", "build", "--builder=default", "--progress=plain"}
	case podman: // the OCI format has no HEALTHCHECK (podman-build(1))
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
		_ = csv.NewWriter(&record).WriteAll([][]string{{"id=" + id, source}}) // a strings.Builder never fails
		words = append(words, "--secret="+strings.TrimSuffix(record.String(), "\n"))
	}

	return words, env
}
