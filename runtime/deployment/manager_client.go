package deployment

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/platform"
)

// FindManager returns the deployment of an application folder, and the status that its manager reports. domain
// optionally names a deployment that the application has yet to join. The error says why no manager answers.
func (h Host) FindManager(ctx context.Context, domain, dir string) (Handle, api.Status, error) {
	dir, environment := SplitReference(dir)
	source, err := absoluteDir(dir)
	if err != nil {
		return Handle{}, api.Status{}, err
	}

	folder, err := folderFor(h.Root, domain, source, environment)
	if err != nil {
		return Handle{}, api.Status{}, err
	}

	f, err := h.readHandle(folder)
	if err != nil {
		return Handle{}, api.Status{}, err
	}

	f.Record = f.selectSource(source)
	st, err := f.Manager().Status(ctx)
	return f, st, err
}

// Manager returns a client for the manager of the deployment. If no manager is running, its requests immediately return
// api.ErrNoManager.
func (h Handle) Manager() *client.Client {
	// Requests always name the application, because the first application may have changed when they arrive.
	return &client.Client{Transport: h.sendOrTranslate, Application: h.Name}
}

// sendRequest sends a request to the control socket of the manager. For an environment, it first offers the user's SSH
// agent to the manager.
func (f Record) sendRequest(ctx context.Context, r client.Request, take client.Take) error {
	if f.Environment != "" {
		platform.OfferSSHAgent(f.Dir)
	}

	at, err := f.Socket()
	if err != nil {
		return i18n.Errorf("find the control socket of %s: %w", f.Name, err)
	}

	if at == "" {
		at = f.legacySocket()
		if !f.answersAt(ctx, at) {
			return i18n.Errorf("%s: %w", r, api.ErrNoManager)
		}
	}

	err = client.Socket(at)(ctx, r, take)
	// Managers of older versions have only one application, and do not accept its name.
	if errors.Is(err, api.ErrOldManager) && f.Joined == 0 {
		r.Application = ""
		err = client.Socket(at)(ctx, r, take)
	}

	if errors.Is(err, api.ErrUnresponsive) {
		return f.unresponsiveError()
	}

	return err
}

// Ping returns api.ErrUnresponsive if the manager has its socket open but does not react.
func (f Record) Ping(ctx context.Context) error {
	at, err := f.Socket()
	if err != nil {
		return err
	}
	return client.Ping(ctx, cmp.Or(at, f.legacySocket()))
}

// WaitExit waits until the manager has exited, and reports whether it removed the application.
func (f Record) WaitExit(ctx context.Context) (removed bool, err error) {
	unlock, err := waitLock(ctx, f, exitTimeout)
	if unlock != nil {
		unlock()
	}
	return err == nil && unlock == nil, err
}

// AskOrRead calls ask, which sends requests to the manager. If no manager is running, it calls read while holding the
// lock of the deployment. If read is nil, it returns an error that says how to start a manager instead.
//
// Other readers, and a manager that is starting or stopping, hold the lock without answering. In that case, AskOrRead
// tries both again.
func (h Handle) AskOrRead(ctx context.Context, ask func(*client.Client) error, read func() error) error {
	return retryWhileLocked(ctx, func() error {
		err := ask(h.Manager())
		if !errors.Is(err, api.ErrNoManager) {
			return err
		}

		unlock, err := acquireLock(h.path(lockFile))
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return i18n.Errorf("read the deployment of %s: %w (%w)", h.Source, api.ErrNoDeployment, fs.ErrNotExist)
		case err != nil:
			return i18n.Errorf("read the deployment of %s: %w", h.Source, err)
		}

		defer unlock()

		if read == nil {
			return h.NotRunning()
		}

		return read()
	})
}

// NotRunning returns api.ErrNoManager with a message that tells the user how to start the manager.
func (f Record) NotRunning() error {
	if err := f.checkNotSuperseded(); err != nil {
		return api.ErrNoManager.Errorf("%w", err)
	}

	if f.Environment != "" { // A push may undo the release of a colleague.
		return api.ErrNoManager.Errorf("the manager of %s is not running; start it with roboconf manage on its host, "+
			"or apply your files too with %s", f.Name, f.startCommand())
	}

	return api.ErrNoManager.Errorf("the manager of %s is not running; start it with %s", f.Name, f.startCommand())
}

// App returns the state of the application from its manager. If no manager is running, it returns the state that the
// last manager stored.
func (h Handle) App(ctx context.Context) (app api.App, err error) {
	err = h.AskOrRead(ctx, func(c *client.Client) error {
		v, err := c.View(ctx)
		app = v.App
		return err
	}, func() (err error) {
		app, err = h.StoredApp(h.Name)
		return err
	})
	if err != nil {
		return app, err
	}

	return app, checkNotDamaged(h.Name, app)
}

// checkNotDamaged returns an error if the manager could not read the state of an application.
func checkNotDamaged(name string, app api.App) error {
	if app.Damaged != "" {
		return i18n.Errorf("the state of %s is damaged: %s", name, app.Damaged)
	}
	return nil
}

// unresponsiveError returns the error for a process that holds the lock of the deployment but does not answer.
func (f Record) unresponsiveError() error {
	return i18n.Errorf("the manager of %s (process %s) %w; if it is suspended, continue it with kill -CONT %[2]s; "+
		"otherwise end it with kill -9 %[2]s: the machines keep running, and %[4]s starts another one",
		cmp.Or(f.Name, f.Dir), filelock.Holder(f.path(lockFile)), api.ErrUnresponsive, f.startCommand())
}

// startCommand returns the command that starts a manager for the deployment.
func (f Record) startCommand() string {
	if f.Environment != "" {
		return shellword.Join("roboconf", "deploy", "-e", f.Environment, "-C", f.Source)
	}
	return shellword.Join("roboconf", "up", f.Source)
}

// Vanished reports whether a request failed because the application was removed in the meantime. If the manager is
// stopping, Vanished first waits for it to exit.
func (f Record) Vanished(ctx context.Context, err error) bool {
	if errors.Is(err, api.ErrEnded) {
		_, _ = f.WaitExit(ctx) // A manager closes its socket before it removes the folder.
	}
	return err != nil && f.IsRemoved()
}

// IsRemoved reports whether the application has left the deployment, or the deployment was removed or replaced.
func (f Record) IsRemoved() bool {
	now, err := readFolder(f.Dir)
	return errors.Is(err, fs.ErrNotExist) || (err == nil && (!now.hasSource(f.Source) || !now.Created.Equal(f.Created)))
}

// hasManager reports whether a process manages the deployment in this folder.
func (f Record) hasManager(ctx context.Context) bool {
	known, err := readFolder(f.Dir)
	if err != nil {
		return false
	}

	_, err = Handle{Record: known}.Manager().Status(ctx)
	return !errors.Is(err, api.ErrNoManager)
}

// retryWhileLocked calls try again as long as it returns api.ErrHeld, which means that another program holds the lock.
// It gives up after exitTimeout, which leaves time for a broker to start, or earlier if the caller chose a timeout
// below the default.
func retryWhileLocked(ctx context.Context, try func() error) error {
	limit := time.NewTimer(exitTimeout)
	if timeout := api.Timeout(ctx); timeout > 0 && timeout < api.DefaultTimeout {
		limit.Reset(timeout)
	}

	defer limit.Stop()

	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()

	for {
		err := try()
		if !errors.Is(err, api.ErrHeld) {
			return err
		}

		select {
		case <-tick.C:
		case <-limit.C:
			return err
		case <-ctx.Done():
			return err
		}
	}
}
