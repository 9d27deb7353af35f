package oneserver

import (
	"cmp"
	"context"
	_ "embed"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/target"
)

//go:embed volume.sh
var volumeScript string

const (
	bootTimeout = 10 * time.Minute
	// retryPause keeps attempts below the rate at which OpenSSH locks a client out (sshd_config(5),
	// PerSourcePenalties).
	retryPause = 2 * time.Second
)

// Create creates or starts the server, and completes its setup. Each step may be interrupted, and the next call on any
// host then completes it.
func (s Server) Create(ctx context.Context, progress func(i18n.Text)) (m remote.RunningMachine, err error) {
	err = s.withSession(ctx, environment.Read, func(c *session) error {
		if err := c.checkAllowed(ctx); err != nil {
			return err
		}

		boots := !c.isComplete() || c.machine.Phase != target.Running

		if err := c.startMachine(ctx, progress); err != nil {
			return err
		}

		label, err := c.currentLabel()
		if err != nil {
			return err
		}

		if boots {
			progress(i18n.Textf("waiting for SSH at %s", c.machine.Address))
			if err := c.awaitLogin(ctx, label); err != nil {
				return err
			}
		}

		if label, err = c.finishSetup(ctx, label); err == nil {
			m.Expires = c.spec.Origin.Expires
			m.Host, err = c.sshHost(label.permanent)
		}

		return err
	})

	return m, err
}

// checkAllowed returns an error if a plan would refuse the push, for example because of the budget.
func (c *session) checkAllowed(ctx context.Context) error {
	reasons := c.findBlockers(time.Now())
	if !c.exists() {
		e, err := c.expenses(ctx)
		if err != nil {
			return err
		}
		reasons = append(reasons, e.Refused...)
	}

	if len(reasons) > 0 {
		return i18n.Errorf("refused: %s", i18n.Join("; ", reasons...))
	}

	return nil
}

// startMachine brings the machine to the running state, with its volume, its firewall and its labels.
func (c *session) startMachine(ctx context.Context, progress func(i18n.Text)) error {
	spec, complete := c.spec, c.isComplete()
	if !complete { // Azure creates a machine in parts, so an existing one may still need user data
		progress("creating the server")
		first, err := c.access.SetUserData(&spec, c.Dir, slices.Sorted(maps.Keys(c.OwnKeys())), c.powerOffTime())
		if err == nil {
			err = c.access.RecordAdmitted(spec.Key, first)
		}

		if err != nil {
			return err
		}

		spec.Origin.HostKey = hostKeyLabel{temporary: first}.String()
	} else if c.machine.Phase == target.Stopped {
		progress("starting the server")
	}

	running, err := target.Converge(ctx, c.cloud, spec, target.Up, target.Options{})
	if err == nil && !complete { // Among concurrent requests, the winner has set the labels.
		err = retryTransient(ctx, target.MayRetry, func() error {
			if err := c.findServer(ctx); err != nil || c.exists() {
				return err
			}
			return notReadyError(i18n.Errorf("its cloud does not list it"))
		})
	}

	if err != nil {
		return err
	}

	c.machine = running

	// an interruption leaves neither the old nor the new settings
	if label, err := c.currentLabel(); err == nil && label.appliedSettings != c.settingsDigest() {
		label.appliedSettings = ""
		c.spec.Origin.HostKey = label.String()
	}

	return c.relabel(ctx) // before SSH, because the firewall may block this host
}

func (c *session) relabel(ctx context.Context) error {
	return retryTransient(ctx, target.MayRetry, func() error { return c.cloud.Relabel(ctx, c.spec) })
}

// awaitLogin waits until the server has booted and accepts a login. Until cloud-init is done, a new server has
// different keys.
func (c *session) awaitLogin(ctx context.Context, label hostKeyLabel) error {
	isRefusal := func(err error) bool { return target.ClassOf(err) == target.Credentials }
	young := time.Since(c.spec.Origin.Began) < 2*bootTimeout || c.access.Admitted(c.spec.Key, label.temporary)
	err := retryTransient(ctx, func(err error) bool {
		return target.MayRetry(err) || (isRefusal(err) && young && label.permanent == "")
	}, func() error {
		_, err := c.shell(ctx, cmp.Or(label.permanent, label.temporary))(":")
		return err
	})
	if err == nil || ctx.Err() != nil {
		return err
	}

	if isRefusal(err) && !c.access.Admitted(c.spec.Key, cmp.Or(label.permanent, label.temporary)) {
		return c.explainLockout(err)
	}

	return i18n.Errorf("%w; the server %s exists: check allow and the image in its target, then deploy again or "+
		"destroy it%s", err, c.machine.ID, c.consoleTail(ctx))
}

// consoleTail returns the last lines of the server's console, each preceded by a line break.
func (c *session) consoleTail(ctx context.Context) string {
	const limit = 10
	text := ""
	if reader, ok := target.As[target.ConsoleReader](c.cloud, c.spec.Properties); ok {
		text, _ = reader.Console(ctx, c.spec) // the text only adds detail to another error
	}

	lines := strings.Split(strings.TrimSpace(sanitize.Plain(text)), "\n")
	return strings.TrimRight("\n  "+strings.Join(lines[max(0, len(lines)-limit):], "\n  "), "\n ")
}

// finishSetup replaces the host key from the user data, which others may be able to read. It also sets the power-off
// time and mounts the volume. It stores its progress in the label, and returns the updated label.
func (c *session) finishSetup(ctx context.Context, label hostKeyLabel) (_ hostKeyLabel, err error) {
	if label.permanent == "" {
		label.permanent, err = c.learnHostKey(ctx, label.temporary)
		if err != nil {
			return label, err
		}

		c.spec.Origin.HostKey = label.String()

		if err := c.relabel(ctx); err != nil {
			return label, err
		}
	}

	run := c.shell(ctx, label.permanent)
	if label.temporary != "" {
		if err := retryTransient(ctx, target.MayRetry,
			func() error { return run.ReplaceHostKey(label.temporary) }); err != nil {
			return label, err
		}
	}

	// sshd restarts to load its new key
	restarts := func(err error) bool { return label.temporary != "" && target.MayRetry(err) }
	if err := retryTransient(ctx, restarts, func() error { return run.SetPowerOffTime(c.powerOffTime()) }); err != nil {
		return label, err
	}

	if err := c.mountVolume(ctx, run); err != nil || label.appliedSettings == c.settingsDigest() {
		return label, err
	}

	label.temporary = ""
	label.appliedSettings = c.settingsDigest()
	c.spec.Origin.HostKey = label.String()

	return label, c.relabel(ctx)
}

// learnHostKey returns a host key that the server has generated itself. It logs in with the temporary host key.
func (c *session) learnHostKey(ctx context.Context, temporaryKey string) (key string, err error) {
	if key, err = c.shell(ctx, temporaryKey).HostKey(); err == nil {
		key, err = shortKey(key)
	}

	if err == nil && c.access.Admitted(c.spec.Key, temporaryKey) {
		err = c.access.RecordAdmitted(c.spec.Key, key)
	}

	return key, err
}

// mountVolume puts the data of the container engine and of the account on the volume. The mounts persist across
// reboots.
func (c *session) mountVolume(ctx context.Context, run cloud.Shell) error {
	attacher, attaches := target.As[target.VolumeAttacher](c.cloud, c.spec.Properties)
	if !attaches {
		return nil
	}

	var devices []string
	err := retryTransient(ctx, target.MayRetry, func() (err error) {
		if devices, err = attacher.Devices(ctx, c.spec, target.ServerVolume); err == nil && devices == nil {
			err = notReadyError(i18n.Errorf("it is not attached yet"))
		}
		return err
	})

	if err == nil {
		const install = `set -e; p=/usr/local/sbin/roboconf-volume; mkdir -p "${p%/*}"
printf %s "$1" >"$p.$$"; chmod 755 "$p.$$"; sync "$p.$$"; mv "$p.$$" "$p"; shift; exec "$p" "$@"`
		_, err = run(install, append([]string{volumeScript, cloud.Account}, devices...)...)
	}

	if err != nil {
		return i18n.Errorf("mount the data volume of the server: %w", err)
	}

	return nil
}

// notReadyError wraps reason in a retryable error that says that the server is not ready yet.
func notReadyError(reason error) error {
	return &target.Error{Op: i18n.Key("wait for the server"), Class: target.Unavailable, Retry: true, Err: reason}
}

// retryTransient calls do until it succeeds. It gives up after bootTimeout, or when isTransient rejects an error.
func retryTransient(ctx context.Context, isTransient func(error) bool, do func() error) error {
	for deadline := time.Now().Add(bootTimeout); ; {
		if err := do(); err == nil || !isTransient(err) || time.Now().After(deadline) {
			return err
		}

		if err := retry.Sleep(ctx, retryPause); err != nil {
			return err
		}
	}
}
