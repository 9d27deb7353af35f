package up

import (
	"cmp"
	"context"
	"errors"

	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// imageBuild returns the build of the images of the application in dir, configured from the options.
func (o options) imageBuild(dir string, progress func(i18n.Text)) imaging.Build {
	return imaging.Build{
		Host:        o.host,
		Dir:         dir,
		Environment: o.environment,
		Choices:     o.choices(),
		Trust:       o.trust,
		Progress:    progress,
		Observer:    o.observer,
		To:          o.deployed,
	}
}

// beginBuild builds the images. For a lab, the build runs in the background while the manager starts, and
// u.waitForBuild waits for it. For an environment, it finishes before beginBuild returns, so that nothing changes there
// earlier. The returned function cancels a background build.
func (u *runner) beginBuild(ctx context.Context, t *template.Template) (end func(), err error) {
	b := u.imageBuild(u.dir, u.out.progress)
	u.waitForBuild = func() error { return nil }

	if !imaging.HasImages(t) || u.environment != "" {
		return func() {}, b.Run(ctx, t)
	}

	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	var failure error
	go func() {
		defer close(done)
		failure = b.Run(ctx, t)
	}()

	u.waitForBuild = func() error {
		<-done
		return failure
	}

	return func() {
		cancel()
		<-done
	}, nil
}

// awaitBuild waits for the build after the manager was started; startErr is the result of that start. If the build has
// failed, awaitBuild removes an empty deployment that this command created. Any other deployment stays as it is.
func (u *runner) awaitBuild(ctx context.Context, startErr error) error {
	if startErr != nil && ctx.Err() == nil {
		return startErr
	}

	failure := u.waitForBuild()
	if failure == nil || startErr != nil {
		return cmp.Or(failure, startErr)
	}

	ctx = context.WithoutCancel(ctx)
	if st, err := u.client.Status(ctx); err == nil && len(st.Instances) == 0 && u.startedManager {
		_, err = u.client.Remove(ctx, api.RemovalRequest{}, func(i18n.Text) {})
		return errors.Join(failure, err)
	}

	return failure
}
