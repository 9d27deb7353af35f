package scaffold

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
)

// envCopy is a missing .env that init creates from its sample. The paths are relative to the project.
type envCopy struct{ file, sample string }

// planEnvCopies selects the missing .env files that a new model creates from their samples, as the project's README
// would ask. It only takes those that git ignores, so that nothing changes in the repository.
func (p *Plan) planEnvCopies(ctx context.Context) {
	if !p.New || len(p.App.EnvSamples) == 0 || len(p.options.EnvFiles) > 0 {
		return
	}

	root, err := filepath.Abs(p.root)
	if err != nil {
		return // the findings say how to create the files
	}

	isIgnored, err := gitfiles.Ignored(ctx, root)
	if err != nil {
		return
	}

	for _, missing := range slices.Sorted(maps.Keys(p.App.EnvSamples)) {
		file, _ := filepath.Rel(root, missing) // both are absolute
		sample, _ := filepath.Rel(root, p.App.EnvSamples[missing])
		if filepath.IsLocal(file) && isRegular(p.App.EnvSamples[missing]) && isIgnored(filepath.ToSlash(file)) {
			p.envCopies = append(p.envCopies, envCopy{file, sample})
			p.Warnings = append(p.Warnings, i18n.Textf("%s is created as a copy of %s, for the lab only; check its values",
				filepath.ToSlash(file), filepath.ToSlash(sample)))
		}
	}
}

// isRegular reports whether a path is a file, and not a link to one.
func isRegular(name string) bool {
	info, err := os.Lstat(name)
	return err == nil && info.Mode().IsRegular()
}

// copyEnvSamples creates the planned .env files, and plans again with their values.
func (p *Plan) copyEnvSamples(ctx context.Context) error {
	if len(p.envCopies) == 0 {
		return nil
	}

	for _, c := range p.envCopies {
		if err := c.create(p.root); err != nil {
			return i18n.Errorf("create %s: %w", filepath.Join(p.root, c.file), err)
		}
	}

	again, err := PlanInit(ctx, p.root, p.options)
	if err != nil {
		return err
	}

	again.Warnings = p.Warnings
	*p = *again
	return nil
}

// create copies the sample. It replaces no file, and follows no link out of the project.
func (c envCopy) create(project string) error {
	root, err := os.OpenRoot(project)
	if err != nil {
		return err
	}
	defer root.Close()

	text, err := root.ReadFile(c.sample)
	if err != nil {
		return err
	}

	f, err := root.OpenFile(c.file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil
	} else if err != nil {
		return err
	}

	_, err = f.Write(text)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, root.Remove(c.file))
	}

	return nil
}
