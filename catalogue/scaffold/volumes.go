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

// volumeNames returns the names of the volumes that init generated last, keyed by their folder in the container.
func (b baseline) volumeNames() map[string]string {
	names := map[string]string{}
	texts := b.fileTexts()
	for _, file := range slices.Sorted(maps.Keys(texts)) {
		if path.Base(file) != load.RecipeFile {
			continue
		}
		for _, item := range image.Items(properties.Parse(texts[file]).Value(image.KeyVolumes)) {
			if v, err := image.ParseVolume(item); err == nil && v.Kind == image.Named {
				names[strings.ReplaceAll(v.Target, "$$", "$")] = v.Source
			}
		}
	}

	return names
}
