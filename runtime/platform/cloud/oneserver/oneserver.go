// Package oneserver maintains the cloud machine that is the only server of an environment.
//
// The labels of the machine are its only record, so every host with credentials for the cloud finds the same machine.
package oneserver

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/target"
)

// Server creates, finds and removes the cloud machine of an environment. It implements remote.Machine.
type Server struct {
	Dir         string // the folder of the application
	App         string
	Environment string
	Keys        string // the folder with the SSH keys that this host has made for servers
	Secrets     platform.Secrets
	// Open returns a new handler of a cloud by its name; nil if there is none.
	Open func(handler string) target.Handler
	// Run runs a script on a host, and OwnKeys returns the SSH keys of the user. See RunOverSSH and ssh.OwnKeys.
	Run     func(ctx context.Context, host environment.Host, script string, arguments ...string) (string, error)
	OwnKeys func() map[string]string
}

var _ remote.Machine = Server{}

// session is one operation on a server. It holds the environment and the state of the cloud as they were when the
// operation started.
type session struct {
	Server
	env           environment.Environment
	cloud         target.Mux
	access        cloud.Access
	spec          target.Spec
	machine       target.Machine   // Absent if there is none
	olderMachines []target.Machine // machines of this environment from before it had one server
}

// withSession loads the environment with read, looks up the server in its cloud, and calls do.
func (s Server) withSession(
	ctx context.Context, read func(dir, name string) (environment.Environment, error), do func(*session) error,
) error {
	e, err := read(s.Dir, s.Environment)
	if err != nil {
		return err
	}

	name := platform.HandlerOf(e.Server)
	handler := s.Open(name)
	if handler == nil || !e.Manager.InCloud() {
		return i18n.Errorf("%s has no server in a cloud any more; open it again", s.Environment)
	}

	c := &session{Server: s, env: e, cloud: target.Mux{name: handler}}
	defer c.cloud.Close()

	c.spec.Key = target.ServerKey(s.App, e.DeployedName())
	c.access.Dir = filepath.Join(s.Keys, c.spec.Key.Domain)

	c.spec.Properties, err = s.Secrets.Resolve(target.ServerMachine(handler, e.Server))
	if err != nil {
		return err
	}

	c.spec.Properties[target.PortsKey] = strings.Join(openPorts(e), ", ")

	if err := c.findServer(ctx); err != nil {
		return err
	}

	return do(c)
}

// openPorts returns the ports that the firewall opens in addition to SSH.
func openPorts(e environment.Environment) []string {
	ports := append([]string{"80", "443"}, targetkeys.Items(target.ServerSettings(e.Target)[targetkeys.Publish])...)
	host, port, err := net.SplitHostPort(e.Web.Listen)
	if address, _ := netip.ParseAddr(host); err == nil && host != "localhost" && !address.IsLoopback() {
		ports = append(ports, port)
	}

	return ports
}

// findServer looks up the server by its labels, and stores the result in the session.
func (c *session) findServer(ctx context.Context) error {
	all, err := c.cloud.List(ctx, c.spec.Properties, "")
	if err != nil {
		return err
	}

	c.machine = target.Machine{Phase: target.Absent}
	c.olderMachines = nil
	for _, m := range all {
		switch {
		case m.Phase == target.Deleting, m.Phase == target.Absent:
		case m.Key == c.spec.Key && c.exists():
			return i18n.Errorf("two machines have the labels of the server, %s and %s; "+
				"in the cloud, remove the one without your data", c.machine.ID, m.ID)
		case m.Key == c.spec.Key:
			c.machine = m
		case m.Key.App == c.App && m.Origin.Environment == c.env.DeployedName():
			c.olderMachines = append(c.olderMachines, m)
		}
	}

	o := target.Origin{Environment: c.env.DeployedName(), HostKey: c.machine.Origin.HostKey}
	o.Began = cmp.Or(c.machine.Origin.Began, c.spec.Origin.Began, time.Now().UTC().Truncate(time.Minute))
	// environment.Read refuses an invalid value
	if life, err := target.Lifetime(c.env.Server[target.Expires]); err == nil {
		o.Expires = o.Began.Add(life)
	}

	c.spec.ID = c.machine.ID
	c.spec.Origin = o
	c.spec.EndsItself = !c.powerOffTime().IsZero()

	return nil
}

func (c *session) exists() bool { return c.machine.Phase != target.Absent }

// powerOffTime returns when the server powers off, or zero for never.
func (c *session) powerOffTime() time.Time {
	if c.env.Server[target.Expired] != target.ExpiredRemove {
		return time.Time{}
	}
	return c.spec.Origin.Expires
}

// settingsDigest returns a digest of the settings that Create applies to an existing server.
func (c *session) settingsDigest() string {
	p := c.spec.Properties
	all := fmt.Appendln(nil, p[target.PortsKey], p[target.AllowKey],
		c.spec.Origin.Expires.Unix(), c.powerOffTime().Unix())
	return fmt.Sprintf("%.4x", sha256.Sum256(all))
}

// Find returns the login and the expiry of the running server. It returns the zero value if the server does not exist
// or its setup is incomplete, and remote.ErrMachineOff if it does not run.
func (s Server) Find(ctx context.Context) (m remote.RunningMachine, err error) {
	err = s.withSession(ctx, environment.Open, func(c *session) error {
		if !c.exists() {
			return nil
		}

		label, err := c.currentLabel()
		if err != nil || label.temporary != "" {
			return err
		}

		m.Expires = c.machine.Origin.Expires // the files may have an expiry that is not pushed yet

		c.machine, err = c.cloud.Observe(ctx, c.spec)
		if err != nil { // a list may lack state and address
			return err
		}

		if c.machine.Phase == target.Stopped && !m.Expires.IsZero() && m.Expires.Before(time.Now()) {
			return i18n.Errorf("%w: %s expired at %s; raise expires in the environment and push, or destroy it",
				remote.ErrMachineOff, c.spec.ID, formatTime(m.Expires))
		}

		if c.machine.Phase != target.Running || c.machine.Address == "" {
			return i18n.Errorf("%w: %s has the state %s; start it in its cloud",
				remote.ErrMachineOff, c.spec.ID, c.machine.Phase)
		}

		m.Host, err = c.sshHost(label.permanent)
		if err != nil || m.Login.KeyFile != "" {
			return err
		}

		if _, err := c.Run(ctx, m.Host, ":"); target.ClassOf(err) == target.Credentials {
			return c.explainLockout(err)
		}

		return nil // the next connection reports other errors
	})

	return m, err
}

// Remove destroys the server and its other resources. The volume with the data is only removed if volume is true.
// Without that flag, it refuses to remove a server whose data are on its own disk.
func (s Server) Remove(ctx context.Context, volume bool, progress func(i18n.Text)) error {
	return s.withSession(ctx, environment.Open, func(c *session) error {
		if len(c.olderMachines) > 0 && !c.exists() {
			return i18n.Errorf("%s", environment.OneServerAddedText(c.Environment))
		}

		if c.exists() && !volume && !c.hasVolume() && c.isComplete() {
			return i18n.Errorf("the server %s stays, because its disk has the data; destroy --volumes removes both",
				c.machine.ID)
		}

		if c.exists() {
			progress(i18n.Textf("removing the server %s", c.machine.ID))
			c.syncVolume(ctx, volume)
		}

		if _, err := target.Converge(ctx, c.cloud, c.spec, target.Gone, target.Options{}); err != nil {
			return err
		}

		d := platform.Deployment{Domain: c.spec.Key.Domain, Progress: progress}
		if err := d.RemoveLeftovers(ctx, cleaner{c, volume}, nil); err != nil {
			return err
		}

		kept, err := c.leftovers(ctx)
		for _, l := range kept {
			progress(i18n.Textf("the %s %s is kept for the next deployment; destroy --volumes removes it",
				i18n.FromKey(l.Kind), l.ID))
		}

		return err
	})
}

// syncVolume writes pending data to a volume that is kept, because some clouds remove a machine without shutting it
// down. It does nothing if the volume is removed too.
func (c *session) syncVolume(ctx context.Context, removeVolume bool) {
	if removeVolume || !c.isComplete() || c.machine.Phase != target.Running {
		return
	}

	label, _ := c.currentLabel() // isComplete has read it
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	_, _ = c.shell(ctx, label.permanent)("sync") // a server that does not answer must be removable
}

// Left returns everything that the server still has in its cloud: the id of the machine, and the resources that it left
// behind.
func (s Server) Left(ctx context.Context) (machine string, left []target.Leftover, err error) {
	err = s.withSession(ctx, environment.Open, func(c *session) error {
		machine = c.machine.ID
		left, err = c.leftovers(ctx)
		return err
	})
	return machine, left, err
}

func (c *session) leftovers(ctx context.Context) ([]target.Leftover, error) {
	left, err := c.cloud.Leftovers(ctx, c.spec.Properties, c.spec.Key.Domain)
	return slices.DeleteFunc(left, func(l target.Leftover) bool { return l.Key.Domain != c.spec.Key.Domain }), err
}

// cleaner implements target.Cleaner for the target of a session. If removeVolume is set, no leftover counts as kept.
type cleaner struct {
	session      *session
	removeVolume bool
}

func (c cleaner) Leftovers(ctx context.Context, _ map[string]string, _ string) ([]target.Leftover, error) {
	left, err := c.session.leftovers(ctx)
	for i := range left {
		left[i].Kept = left[i].Kept && !c.removeVolume
	}
	return left, err
}

func (c cleaner) Remove(ctx context.Context, _ map[string]string, l target.Leftover) error {
	return c.session.cloud.Remove(ctx, c.session.spec.Properties, l)
}

// hasVolume reports whether the cloud supports volumes. Otherwise the data are on the disk of the machine.
func (c *session) hasVolume() bool {
	_, ok := target.As[target.VolumeAttacher](c.cloud, c.spec.Properties)
	return ok
}
