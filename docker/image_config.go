package docker

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/distribution/reference"
	"github.com/moby/moby/api/types/image"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	modelimage "github.com/roboconf/workbench/model/image"
)

// ImageConfig holds the settings that an image defines for its containers.
type ImageConfig struct {
	ID                          string
	Entrypoint, Cmd, Env, Shell []string
	User, Dir, StopSignal       string
	// Exposed lists the exposed ports, such as 80/tcp, in sorted order.
	Exposed []string
	// Volumes lists the folders that are declared as volumes, in sorted order.
	Volumes []string
	Health  HealthCheck
	// OnBuild is set if the image has ONBUILD instructions.
	OnBuild bool
	// Fallback describes what the image contains, if it is a Fallback or was built on one.
	Fallback string
	// Writable is the value of image.LabelWritable.
	Writable string
}

// HealthCheck is the HEALTHCHECK of an image. Zero values stand for the defaults.
type HealthCheck struct {
	Test                                          []string // empty, or NONE, CMD or CMD-SHELL with their arguments
	Interval, Timeout, StartPeriod, StartInterval time.Duration
	Retries                                       int
}

// CheckName returns an error if name is not a valid image name.
func CheckName(name string) error {
	_, err := reference.ParseNormalizedNamed(name)
	return err
}

// FamiliarName returns the name of an image as the docker command shows it, with its tag.
func FamiliarName(name string) string {
	named, err := reference.ParseNormalizedNamed(name)
	if err != nil {
		return name
	}
	return reference.FamiliarString(reference.TagNameOnly(named))
}

// NameWithDigest returns the name of one of the engine's images, followed by the digest that the image has in its
// registry. An image that has never been in the registry has no digest, so its name is returned unchanged.
func (e *Engine) NameWithDigest(ctx context.Context, name string) (string, error) {
	found, err := e.api.ImageInspect(ctx, name)
	if err != nil {
		return name, i18n.Errorf("inspect the image %s: %w", name, shortenError(err))
	}

	named, err := reference.ParseNormalizedNamed(name)
	if err != nil || strings.Contains(name, "@") {
		return name, err
	}

	for _, known := range slices.Sorted(slices.Values(found.RepoDigests)) {
		if repository, digest, _ := strings.Cut(known, "@"); FamiliarName(repository) == FamiliarName(named.Name()) {
			return name + "@" + digest, nil
		}
	}

	return name, nil
}

// Config returns the configuration of an image of the engine.
func (e *Engine) Config(ctx context.Context, name string) (ImageConfig, error) {
	return e.ConfigFor(ctx, name, "")
}

// ConfigFor is like Config for the given platform, which may be empty.
func (e *Engine) ConfigFor(ctx context.Context, name, platform string) (ImageConfig, error) {
	found, err := e.inspectImage(ctx, name, platform)
	if err != nil {
		return ImageConfig{}, i18n.Errorf("inspect the image %s: %w", name, shortenError(err))
	}

	if found.lacksContent() {
		return ImageConfig{}, incompleteError(found)
	}

	config := ImageConfig{ID: found.ID}
	if c := found.Config; c != nil {
		config.Entrypoint = c.Entrypoint
		config.Cmd = c.Cmd
		config.Env = c.Env
		config.Shell = c.Shell
		config.User = c.User
		config.Dir = c.WorkingDir
		config.StopSignal = c.StopSignal
		config.Exposed = slices.Sorted(maps.Keys(c.ExposedPorts))
		config.Volumes = slices.Sorted(maps.Keys(c.Volumes))
		config.OnBuild = len(c.OnBuild) > 0
		config.Fallback = c.Labels[labelFallback]
		config.Writable = c.Labels[modelimage.LabelWritable]

		if h := c.Healthcheck; h != nil {
			config.Health = HealthCheck{h.Test, h.Interval, h.Timeout, h.StartPeriod, h.StartInterval, h.Retries}
		}
	}

	return config, nil
}

// Pull pulls an image, unless the engine already has it for the platform, which may be empty.
func (e *Engine) Pull(ctx context.Context, name, platform string, progress Progress) error {
	unlock, err := e.lockImage(ctx, name)
	if err != nil {
		return err
	}
	defer unlock()

	if id, err := e.Find(ctx, name, platform); err != nil || id != "" {
		return err
	}

	return e.pullForPlatform(ctx, Image{Tag: name, Pull: name}, parsePlatformList(platform), progress)
}

// PullLatest pulls an image even if the engine has it, and reports whether its name now stands for another image.
func (e *Engine) PullLatest(ctx context.Context, name, platform string, progress Progress) (changed bool, err error) {
	unlock, err := e.lockImage(ctx, name)
	if err != nil {
		return false, err
	}
	defer unlock()

	before, err := e.Find(ctx, name, platform)
	if err != nil {
		return false, err
	}

	if err := e.pullForPlatform(ctx, Image{Tag: name, Pull: name}, parsePlatformList(platform), progress); err != nil {
		return false, err
	}

	after, err := e.Find(ctx, name, platform)
	return err == nil && after != before, err
}

// Find returns the ID of an image, or "" if the engine does not have it for the platform, which may be empty.
func (e *Engine) Find(ctx context.Context, name, platform string) (string, error) {
	found, err := e.inspectImage(ctx, name, platform)
	if err != nil && !isNotFound(err) {
		return "", i18n.Errorf("look for the image %s: %w", name, err)
	}

	if wanted := wantedPlatform(platform); wanted != nil && wanted.Architecture != found.Architecture {
		return "", nil
	}

	return found.ID, nil
}

// Tag gives an image additional names.
func (e *Engine) Tag(ctx context.Context, id string, tags []string) error {
	for _, tag := range tags {
		if _, err := e.api.ImageTag(ctx, client.ImageTagOptions{Source: id, Target: tag}); err != nil {
			return i18n.Errorf("tag the image as %s: %w", tag, shortenError(err))
		}
	}
	return nil
}

// TagsIn returns the sorted tags in the repositories that match a pattern such as NAME.*.
func (e *Engine) TagsIn(ctx context.Context, pattern string) (tags []string, err error) {
	found, err := e.api.ImageList(ctx, client.ImageListOptions{Filters: client.Filters{}.Add("reference", pattern)})
	if err != nil {
		return nil, i18n.Errorf("list the images %s: %w", pattern, err)
	}

	for _, i := range found.Items {
		for _, tag := range i.RepoTags {
			tags = append(tags, FamiliarName(strings.TrimPrefix(tag, "localhost/"))) // Podman puts a host first
		}
	}

	slices.Sort(tags)
	return slices.Compact(tags), nil
}

// KeepTags removes the oldest tags that begin with each of the prefixes, such as NAME:lab-, until limit tags with that
// prefix are left. The engine keeps an image that a container uses. There must be at least one prefix.
func (e *Engine) KeepTags(ctx context.Context, limit int, prefixes ...string) error {
	// The engine reads all its images for each list, so one list serves all prefixes. Podman would combine several
	// filters with "and", so there is only one pattern.
	pattern := repositoryPattern(prefixes)
	found, err := e.api.ImageList(ctx, client.ImageListOptions{Filters: client.Filters{}.Add("reference", pattern)})
	if err != nil {
		return i18n.Errorf("list the images %s: %w", pattern, err)
	}

	for _, prefix := range prefixes {
		if err := e.removeOldestTags(ctx, found.Items, prefix, limit); err != nil {
			return err
		}
	}

	return nil
}

// repositoryPattern returns a filter that matches the repositories of all tag prefixes. They may only differ after
// their last slash.
func repositoryPattern(prefixes []string) string {
	var repositories []string
	for _, prefix := range prefixes {
		repository, _, _ := strings.Cut(prefix, ":")
		repositories = append(repositories, repository)
	}

	first := slices.Min(repositories)
	last := slices.Max(repositories)
	if first == last {
		return first
	}

	for !strings.HasPrefix(last, first) {
		first = first[:len(first)-1]
	}

	return first + "*"
}

// removeOldestTags removes the oldest tags of the images that begin with a prefix, until limit tags are left.
func (e *Engine) removeOldestTags(ctx context.Context, images []image.Summary, prefix string, limit int) error {
	var tags []string
	tagged := map[string]time.Time{}
	for _, i := range images {
		for _, tag := range i.RepoTags {
			// Podman puts a host before the name.
			id, ok := strings.CutPrefix(FamiliarName(strings.TrimPrefix(tag, "localhost/")), prefix)
			if ok && strings.HasPrefix(i.ID, "sha256:"+id) {
				tags = append(tags, tag)
				tagged[tag] = time.Unix(i.Created, 0)
			}
		}
	}

	if len(tags) <= limit {
		return nil
	}

	for _, tag := range tags { // an old image comes back from the cache when an edit is undone
		if i, err := e.api.ImageInspect(ctx, tag); err == nil && i.Metadata.LastTagTime.After(tagged[tag]) {
			tagged[tag] = i.Metadata.LastTagTime
		}
	}

	slices.SortFunc(tags, func(x, y string) int { return tagged[x].Compare(tagged[y]) })
	for _, tag := range tags[:len(tags)-limit] {
		_, err := e.api.ImageRemove(ctx, tag, client.ImageRemoveOptions{PruneChildren: true})
		if err != nil && !isNotFound(err) && !isConflict(err) {
			return i18n.Errorf("remove the image %s: %w", tag, err)
		}
	}

	return nil
}
