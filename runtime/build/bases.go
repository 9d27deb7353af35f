package build

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/distribution/reference"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/build/mirrors"
)

// chooseBases pulls the base images whose FROM has a fallback comment. If no registry answers for an image, it prepares
// the fallback and substitutes it in j.Text.
func (j *job) chooseBases(ctx context.Context) error {
	bases := slices.DeleteFunc(dockerfile.Bases(j.Text, j.Args), func(b dockerfile.Base) bool {
		return b.Fallback == nil || docker.CheckName(b.Image) != nil || j.Contexts[b.Image] != "" ||
			strings.HasPrefix(b.Image, StepPrefix)
	})

	missing := map[string]bool{}
	lacksLanguageBase := false
	for _, b := range bases {
		available, err := j.pullBase(ctx, b)
		if err != nil {
			return err
		}
		missing[b.Image] = !available
		lacksLanguageBase = lacksLanguageBase || (!available && providesLanguage(b))
	}

	replaced := map[int]string{}
	for _, b := range bases {
		// All stages of a language switch to their fallbacks together, because one stage runs what another has built.
		if !missing[b.Image] && (!lacksLanguageBase || !providesLanguage(b)) {
			j.notes = append(j.notes, fmt.Sprintf("%s is built on %s", j.label, b.Image))
			continue
		}

		name, description, err := j.prepareFallback(ctx, b)
		if err != nil {
			reason := i18n.Textf("no registry answers for %s, and its fallback failed: %v", b.Image, err)
			return &docker.BuildError{Line: b.Line, Reason: reason}
		}

		replaced[b.Line] = name
		j.noteFallback(description, b)
	}

	j.Text = dockerfile.WithBases(j.Text, replaced)
	return nil
}

// providesLanguage reports whether a base is there for a compiler or a runtime. Plain Debian is not, and neither is nginx,
// which only serves the files that another stage has built.
func providesLanguage(b dockerfile.Base) bool {
	return slices.ContainsFunc(b.Fallback, func(name string) bool { return name != "nginx" })
}

// baseHasTriggers reports whether a base image has ONBUILD instructions, which may read any file of the context. It
// cannot check a base that only BuildKit has stored, because the engine does not know that image.
func (j *job) baseHasTriggers(ctx context.Context) bool {
	return slices.ContainsFunc(dockerfile.Bases(j.Text, j.Args), func(b dockerfile.Base) bool {
		config, err := j.engine.ConfigFor(ctx, b.Image, j.Platform)

		return err == nil && config.OnBuild
	})
}

// noteFallback records that a fallback has replaced a base image, as a note for the plan and as a hint in case the
// build fails. description says what the fallback contains.
func (j *job) noteFallback(description string, b dockerfile.Base) {
	what := i18n.Textf("%s in place of %s, because no registry answers", description, b.Image)
	j.notes = append(j.notes, j.label+" is built on "+what.String())
	if hint := i18n.Textf("the build ran on the fallback, %s", what); !slices.Contains(j.hints, hint) {
		j.hints = append(j.hints, hint)
	}
}

// registryRetryDelay is how long a registry that did not answer is not asked again.
const registryRetryDelay = time.Hour

// pullBase pulls a base image unless the engine has it, and returns whether the image is now available. If the registry
// does not answer, it writes a marker file so that builds skip that registry for registryRetryDelay. It returns an
// error if the registry refuses the image.
func (j *job) pullBase(ctx context.Context, b dockerfile.Base) (available bool, err error) {
	if id, err := j.engine.Find(ctx, b.Image, j.Platform); err != nil || id != "" {
		return true, err
	}

	// The caller has checked the name.
	named, _ := reference.ParseNormalizedNamed(b.Image)
	sum := sha256.Sum256([]byte(j.engine.Host() + " " + reference.Domain(named)))
	mark := filepath.Join(j.project.Cache, "silent", fmt.Sprintf("%x", sum[:12]))
	if info, err := os.Stat(mark); err == nil && time.Since(info.ModTime()).Abs() < registryRetryDelay {
		return false, nil
	}

	err = j.engine.Pull(ctx, b.Image, j.Platform, j.output)
	if err == nil || ctx.Err() != nil {
		return err == nil, err
	} else if docker.RegistryRefused(err) {
		const reason = "the registry does not have the base image %s, or refuses it; check its version, and docker login"
		return false, &docker.BuildError{
			Line:   b.Line,
			Reason: i18n.Textf(reason, b.Image),
			Output: []string{err.Error()},
		}
	}

	j.progress(i18n.FromError(err))

	if err := os.MkdirAll(filepath.Dir(mark), 0o700); err != nil {
		return false, err
	}

	return false, os.WriteFile(mark, []byte(reference.Domain(named)+"\n"), 0o600)
}

// fallbackProgressInterval is the minimum time between two progress lines while a fallback is prepared.
const fallbackProgressInterval = 5 * time.Second

// prepareFallback creates the image that replaces a base if necessary. It returns the name of that image and a
// description of its contents.
func (j *job) prepareFallback(ctx context.Context, b dockerfile.Base) (name, description string, err error) {
	f := fallbackFor(b)
	f.Files = func(dir string) (map[string][]byte, []string, error) {
		s, err := mirrors.Read(ctx, j.project.Mirrors, j.Context)
		if err != nil {
			return nil, nil, err
		}

		files, err := s.Files(dir)
		return files, credentialMasks(s), err
	}

	var mu sync.Mutex
	var last time.Time
	progress := func(text i18n.Text) {
		mu.Lock()
		defer mu.Unlock()

		if last.IsZero() {
			j.progress(i18n.Textf("making a Debian image in place of %s; this is needed once", b.Image))
		} else if time.Since(last) < fallbackProgressInterval {
			return
		}

		last = time.Now()
		j.progress(i18n.Textf("  %s", text))
	}

	if name, description, err = j.engine.PrepareFallback(ctx, f, progress); err != nil || j.Platform == "" {
		return name, description, err
	}

	id, err := j.engine.Find(ctx, name, j.Platform)
	if err == nil && id == "" {
		err = i18n.Errorf("it is only made for the platform of the engine, not for %s", j.Platform)
	}

	return name, description, err
}
