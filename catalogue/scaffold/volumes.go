package scaffold

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
)

// namedVolumes returns the mounts of named volumes in the recipes that init generated last.
func (b baseline) namedVolumes() (volumes []image.Volume) {
	texts := b.fileTexts()
	for _, file := range slices.Sorted(maps.Keys(texts)) {
		if path.Base(file) != load.RecipeFile {
			continue
		}
		for _, item := range image.Items(properties.Parse(texts[file]).Value(image.KeyVolumes)) {
			if v, err := image.ParseVolume(item); err == nil && v.Kind == image.Named {
				volumes = append(volumes, v)
			}
		}
	}

	return volumes
}

// volumeNames returns the names of the generated volumes, keyed by their folder in the container.
func (b baseline) volumeNames() map[string]string {
	names := map[string]string{}
	for _, v := range b.namedVolumes() {
		names[strings.ReplaceAll(v.Target, "$$", "$")] = v.Source
	}
	return names
}

// mountedVolumes returns the sorted names of the generated volumes.
func (b baseline) mountedVolumes() (names []string) {
	for _, v := range b.namedVolumes() {
		names = append(names, v.Source)
	}
	return union(names)
}
