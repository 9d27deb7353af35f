package container

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/runtime/patch"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// SearchFolders implements platform.VolumeSearcher.
func (p *Provider) SearchFolders(
	ctx context.Context, machine target.Spec, folders []string,
) ([]platform.FolderContent, error) {
	results, err := p.machines.SearchFolders(ctx, machine, folders)
	if errors.Is(err, patch.ErrOlderAgent) {
		return nil, platform.ErrCannotSearch
	}

	var contents []platform.FolderContent
	for _, result := range results {
		contents = append(contents, platform.FolderContent(result))
	}

	return contents, err
}
