package docker

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/runtime/target"
)

// WrittenFiles returns the data that the program of a machine has written below the folder of its image. The engine
// lists no changes of volumes (docker container diff).
func (h *Handler) WrittenFiles(ctx context.Context, s target.Spec) ([]string, error) {
	with, _ := h.read(s.Properties) // Check reports errors
	e, err := h.engine(ctx, with.endpoint)
	if err != nil {
		return nil, err
	}
	there, err := e.machine(ctx, s.Key)
	if err != nil {
		return nil, ignoreAbsent(err)
	}
	config, err := e.Config(ctx, there.Image)
	if err != nil || strings.Trim(config.Dir, "/") == "" {
		return nil, err
	}
	diff, err := e.api.ContainerDiff(ctx, there.ID, client.ContainerDiffOptions{})
	var mounts []string
	for _, m := range there.Mounts {
		mounts = append(mounts, m.Destination)
	}
	return dataAmong(diff.Changes, strings.TrimSuffix(config.Dir, "/")+"/", mounts), err
}

// derived matches the paths of what programs write again by themselves: caches, compiled files and logs.
var derived = regexp.MustCompile(`/(\.[^/]+|__pycache__|node_modules|tmp|temp|cache|logs?|dist|build|target|staticfiles|` +
	`framework|bootstrap)(/|$)|\.(pyc|mo|log|pid|sock|lock)$`)

// dataAmong returns the added and changed files below a folder, without their own folders and the points of mounts.
func dataAmong(changes []container.FilesystemChange, dir string, mounts []string) (files []string) {
	parents := map[string]bool{}
	for _, c := range changes {
		parents[c.Path[:max(0, strings.LastIndexByte(c.Path, '/'))]] = true
	}
	for _, c := range changes {
		name, below := strings.CutPrefix(c.Path, dir)
		if below && c.Kind != container.ChangeDelete && !parents[c.Path] && !slices.Contains(mounts, c.Path) &&
			!derived.MatchString("/"+name) {
			files = append(files, c.Path)
		}
	}
	slices.Sort(files)
	return files
}
