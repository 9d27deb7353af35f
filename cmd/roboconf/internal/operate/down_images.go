package operate

import (
	"context"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/build"
)

// checkComposeFlags rejects a wrong value of --rmi before anything is removed, and says that --timeout has no effect.
func (o downOptions) checkComposeFlags(hasTimeout bool) error {
	if o.images != "" && o.images != "local" && o.images != "all" {
		return i18n.Errorf("--rmi takes local or all, not %q", o.images)
	}

	if hasTimeout {
		o.streams.Notify("--timeout is ignored: each service gets the time to stop that its files give it.")
	}

	return nil
}

// removeImages removes the images that were built for a deployment, if the user has asked for that.
func (o downOptions) removeImages(ctx context.Context, d reach.Deployed) error {
	if o.images == "" || !build.MayHaveImages(d.Source) {
		return nil
	}

	b := imaging.Build{Host: o.host, Dir: d.Source, Environment: d.Environment}
	tags, err := b.RemoveBuilt(ctx, applicationName(d), o.dryRun)

	switch count := countImages(tags); {
	case count == 0:
	case o.dryRun:
		o.streams.Notify(i18n.Plural(count, "%d built image would be removed.", "%d built images would be removed."))
	default:
		o.streams.Notify(i18n.Plural(count, "Removed %d built image.", "Removed %d built images."))
	}

	return err
}

// countImages returns the number of different images among our tags, which end with the ID of their image.
func countImages(tags []string) int {
	ids := map[string]bool{}
	for _, tag := range tags {
		ids[tag[strings.LastIndexByte(tag, '-')+1:]] = true
	}

	return len(ids)
}

// forgetMigrations forgets the migrations with which a lab has run, if its data were deleted.
func (o downOptions) forgetMigrations(d reach.Deployed) error {
	if !o.volumes || d.Environment != "" || d.Source == "" {
		return nil
	}

	return imaging.LabMigrations(d.Source).Forget()
}
