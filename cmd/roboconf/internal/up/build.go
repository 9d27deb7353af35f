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

func (o options) buildStep(dir string, progress func(i18n.Text)) imaging.Build {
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

// beginBuild builds while the manager of a lab starts. An environment changes only after its build. end cancels it.
func (u *runner) beginBuild(ctx context.Context, t *template.Template) (end func(), err error) {
	b := u.buildStep(u.dir, u.out.progress)
	u.built = func() error { return nil }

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

	u.built = func() error {
		<-done
		return failure
	}

	return func() {
		cancel()
		<-done
	}, nil
}

// awaitBuild waits for the build, after the start of the manager has ended with an error or nil. If the build has
// failed, it removes a deployment that this command began; any other one stays as it is.
func (u *runner) awaitBuild(ctx context.Context, started error) error {
	if started != nil && ctx.Err() == nil {
		return started
	}

	failure := u.built()
	if failure == nil || started != nil {
		return cmp.Or(failure, started)
	}

	ctx = context.WithoutCancel(ctx)
	if st, err := u.c.Status(ctx); err == nil && len(st.Instances) == 0 && u.fresh {
		_, err = u.c.Remove(ctx, api.RemovalRequest{}, func(i18n.Text) {})
		return errors.Join(failure, err)
	}

	return failure
}
