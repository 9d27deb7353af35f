package container

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/runtime/patch"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// SearchFolders returns what each of the given folders of a running machine contains, in the same order. It returns
// platform.ErrCannotSearch if the agent of the machine is too old.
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
