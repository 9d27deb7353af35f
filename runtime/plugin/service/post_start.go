package service

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// runPostStart runs the commands that follow the start of an image's program. If one fails, it stops the program.
func (svc *service) runPostStart(ctx context.Context) error {
	i := svc.spec.image
	if i == nil {
		return nil
	}

	timeout := recipeTimeout(svc.spec.call.Dir, lifecycle.Start, startTimeout)
	for _, hook := range i.PostStart {
		d, err := i.hookProcess(hook)
		if err == nil {
			err = d.Check(ctx, timeout)
		}

		if err != nil {
			_, _ = svc.stop(context.WithoutCancel(ctx), svc.record.stopOptions()) // The first error counts.
			reason := i18n.Textf("its post-start command %s failed: %w", strings.Join(hook.Args, " "), err)
			return i18n.Errorf(process.MaskText(reason, svc.spec.call.Secrets))
		}
	}

	return nil
}

// hookProcess describes the process of a hook. What the hook does not set is that of the program.
func (i *image) hookProcess(hook program.Hook) (process.Direct, error) {
	own := *i
	own.direct.Dir = cmp.Or(hook.Dir, i.direct.Dir)
	own.direct.Env = slices.Concat(i.direct.Env, hook.Env) // The last value of a variable counts.

	if hook.User != "" {
		account, err := program.LookUp(os.DirFS("/"), hook.User)
		if err != nil {
			return process.Direct{}, err
		}

		own.direct.UID = account.UID
		own.direct.GID = account.GID
		own.direct.Groups = account.Groups
	}

	return own.newProcess(hook.Args)
}
