package setup

import (
	"context"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
)

// Files returns the file of an environment, followed by the files of its existing targets, and by its rollout file if
// it has one.
func (a Application) Files(name string) []string {
	files := []string{config.Path(config.Environments, name)}
	e, _ := config.ReadEnvironment(a.files(), name) // an unreadable environment names no targets
	for _, t := range slices.Compact(slices.Sorted(maps.Values(e.Targets))) {
		files = append(files, config.Path(config.Targets, t))
	}

	if _, err := os.Lstat(a.path(config.RolloutPath(name))); err == nil {
		files = append(files, config.RolloutPath(name))
	}

	return files
}

// Remove deletes the files of an environment, and the targets that no other environment uses. It refuses while the
// application is deployed there or has leftovers there, because the files are needed to remove those.
func (a Application) Remove(ctx context.Context, name string) (c Changes, err error) {
	e, err := environment.Open(a.Dir, name)
	if !slices.Contains(environment.List(a.Dir), name) {
		return c, err
	}

	c.Notes, err = a.checkUnused(ctx, name)
	if err != nil {
		return c, err
	}

	users := map[string][]string{} // by file
	for _, other := range environment.List(a.Dir) {
		for _, file := range a.Files(other) {
			if other != name {
				users[file] = append(users[file], other)
			}
		}
	}

	for _, file := range a.Files(name) {
		if others := users[file]; others != nil {
			c.Notes = append(c.Notes, a.translate("%s is kept for %s.", file, strings.Join(others, ", ")))
			continue
		}

		text, _ := os.ReadFile(a.path(file)) // only needed for a note

		if err := os.Remove(a.path(file)); err != nil {
			return c, err
		}

		c.Files = append(c.Files, file)

		// The command below would reach the secrets of the new place.
		if e.Move.DeployedAs != "" {
			continue
		}

		for _, m := range secretReference.FindAllStringSubmatch(string(text), -1) {
			c.Notes = append(c.Notes, a.translate("The secret %s is kept; to delete it: %s", m[1],
				shellword.Join("roboconf", "secret", "remove", m[1])))
		}
	}

	return c, nil
}

var secretReference = regexp.MustCompile(`\$\{secret:([^}]+)\}`)

// ErrDeployed and ErrLeftovers are in the errors of Remove for an environment that is in use.
var (
	ErrDeployed  = i18n.Errorf("it is deployed")
	ErrLeftovers = i18n.Errorf("it has leftovers")
)

// checkUnused returns an error if an environment has a deployment or leftovers.
func (a Application) checkUnused(ctx context.Context, name string) (notes []string, err error) {
	switch deployed, err := a.Deployed(ctx, name); {
	case err != nil:
		const text = "it is not known whether %s is deployed: %s; if it is not, delete %s yourself"
		return nil, a.errorf(text, name, err, config.Path(config.Environments, name))
	case deployed:
		return nil, &Mistake{Err: ErrDeployed, text: a.translate("%s is deployed: destroy it first", name)}
	}

	e, _ := environment.Open(a.Dir, name) // Deployed has already opened it
	targets := ProviderOf(e)
	if h, _ := targetkeys.Find(target.For(targets, "", "")["handler"]); cloudsOf(targets) == nil && !h.IsCluster() {
		return nil, nil
	}

	switch left, err := a.Leftovers(ctx, name); {
	case len(left) > 0:
		var ids []string
		for _, l := range left {
			ids = append(ids, l.ID)
		}
		text := a.translate("%s still has %s, which may cost: remove that first", name, strings.Join(ids, ", "))
		return nil, &Mistake{Err: ErrLeftovers, text: text}
	case err != nil: // a target whose account is gone must be removable
		return []string{a.translate("It is not known whether something is left there: %s", err)}, nil
	}

	return nil, nil
}
