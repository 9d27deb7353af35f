package service

import (
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/environ"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/plugin/relay"
)

// image is the program of a container image, with the environment and the account that it gets on this machine.
type image struct {
	program.Program
	instanceEnv []string       // the variables that a script of the instance would get
	direct      process.Direct // without the path and the streams
}

// errNoImage is the failure of a component whose machine was not made from its image.
var errNoImage = i18n.Errorf("its machine does not run its image; add the instance to the files, and apply them, " +
	"or give the image a machine component of its own")

// addImage completes the commandSpec of a component that is an image, and opens the relays for its localhost ports and
// its published ports. instance holds the variables that a script would get.
func (s *Supervisor) addImage(spec *commandSpec, instance environ.Environ) error {
	c := spec.call
	encoded, ok := s.options.Programs[program.Variable(c.View.Component)]
	if !ok {
		return errNoImage
	}

	p, err := program.Decode(encoded)
	if err != nil {
		return err
	}

	p.Configure(environ.Configured(c.View.Policy.Variables), model.EnvInterpolated)

	if err := s.forwardLocalPorts(p.Localhost); err != nil {
		return err
	}

	if err := s.openPublishedPorts(); err != nil {
		return err
	}

	account, err := program.LookUp(os.DirFS("/"), p.User)
	if err != nil {
		return err
	}

	added, _ := os.Getgroups() // added by the engine's option group-add
	machine := s.options.Environ
	if run := c.View.Policy.Run; run != model.RunImage && run != "" {
		p.Args = append([]string{spec.Path}, spec.Args...)
		machine = nil
		isHome := func(v string) bool { return strings.HasPrefix(v, "HOME=") }
		p.Env = append(slices.DeleteFunc(slices.Clone(instance.Vars), isHome), p.Env...)
	}

	spec.Dir, spec.Env = cmp.Or(p.Dir, "/"), p.Environ(machine, account.Home, instance.Lookup)
	c.Secrets = slices.Concat(c.Secrets, p.Secrets)
	spec.image = &image{p, instance.Vars, process.Direct{
		Env:    spec.Env,
		Dir:    spec.Dir,
		UID:    account.UID,
		GID:    account.GID,
		Groups: append(account.Groups, nonRootGroups(added)...),

		Restrictions: p.Restrictions,
	}}

	return nil
}

// forwardLocalPorts opens the ports of localhost that lead to other machines. They stay open as long as the agent runs.
func (s *Supervisor) forwardLocalPorts(ports map[uint16]string) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	for port, to := range ports {
		s.localRelays[port] = cmp.Or(s.localRelays[port], &relay.Relay{})
		if err := s.localRelays[port].Forward(port, to); err != nil {
			return i18n.Errorf("relay localhost:%d to %s: %w", port, to, err)
		}
	}

	return nil
}

// nonRootGroups returns the given group ids, except the group of root.
func nonRootGroups(ids []int) (groups []uint32) {
	for _, id := range ids {
		if id != 0 {
			groups = append(groups, uint32(id))
		}
	}
	return groups
}

// newProcess describes a process that runs args with the environment, the folder and the account of the image.
func (i *image) newProcess(args []string) (d process.Direct, err error) {
	if len(args) == 0 {
		return d, i18n.Errorf("the image has no command; write one into the recipe, with the key command")
	}

	d = i.direct
	d.Args = args
	d.Path, err = program.LookPath(args[0], d.Dir, d.Env)

	return d, err
}

// spawnImage starts the program of an image, with its output copied to a file.
func (svc *service) spawnImage(record func(process.ID) error) (*process.Daemon, error) {
	i := svc.spec.image
	if err := errors.Join(os.MkdirAll(i.direct.Dir, 0o755), i.writeFiles()); err != nil {
		return nil, err
	}

	d, err := i.newProcess(i.Args)
	if err != nil {
		return nil, err
	}

	closeStreams, err := svc.connectStreams(&d, i.Program)
	if err != nil {
		return nil, i18n.Errorf("connect the output of the program: %w", err)
	}
	defer closeStreams()

	const marks = 1_000_000
	mark := svc.options.Mark.Service(1 + int(crc32.ChecksumIEEE([]byte(svc.path))%marks))
	if i.ProcessOne {
		return spawnAsProcessOne(d, mark, record)
	}

	svc.mirrorInProcessOne(d)

	return d.Spawn(mark, record)
}

// writeFiles writes the secrets and configs of the program.
func (i *image) writeFiles() error {
	for _, f := range i.Files {
		owner, err := program.LookUp(os.DirFS("/"), f.Owner)
		if err == nil {
			err = errors.Join(os.MkdirAll(filepath.Dir(f.Path), 0o755), os.WriteFile(f.Path, f.Content, 0o600))
		}
		if err == nil {
			err = errors.Join(os.Chown(f.Path, int(owner.UID), int(owner.GID)), os.Chmod(f.Path, fs.FileMode(f.Mode)))
		}

		if err != nil {
			return i18n.Errorf("write %s: %w", f.Path, err)
		}
	}

	return nil
}

// runJob runs the program of an image as a job, and waits until it exits or the context ends.
func (s *Supervisor) runJob(ctx context.Context, c *plugin.Call, spec commandSpec) plugin.Result {
	began := time.Now()

	svc, r := s.startProcess(ctx, spec)
	if r.Failed() {
		return r
	}
	defer svc.release()

	select {
	case <-svc.daemon.Done():
		r = svc.exitResult()
		if svc.exitedWithZero() {
			r = plugin.Result{}
		}
	case <-ctx.Done():
		r = plugin.Fail(plugin.WhyOver(ctx, began))
	}

	if _, err := svc.stop(context.WithoutCancel(ctx),
		svc.record.stopOptions()); errors.Join(err, svc.removeRecord()) != nil {
		c.Print("not all processes of the job could be ended")
	}

	return r
}

// peersTimeout limits the wait for the names of other machines.
const peersTimeout = 30 * time.Second

// awaitPeers waits until the names of the machines that were created with this one resolve, because programs such as
// nginx resolve names once, and exit if one is missing. It only waits before the first start on the machine.
func (s *Supervisor) awaitPeers(ctx context.Context, c *plugin.Call) {
	done := filepath.Join(s.options.Dir, "peers-found")
	if _, err := os.Stat(done); err == nil || len(s.options.Peers) == 0 {
		return
	}

	limited, cancel := context.WithTimeout(ctx, peersTimeout)
	defer cancel()

	missing := slices.Clone(s.options.Peers)
	retry.Until(limited, func() bool {
		for len(missing) > 0 && canResolve(limited, missing[0]) {
			missing = missing[1:]
		}
		return len(missing) == 0
	})

	if ctx.Err() != nil {
		return
	}

	if len(missing) > 0 {
		c.Print("starting although the name " + missing[0] + " does not resolve")
	}

	_ = os.WriteFile(done, nil, 0o600) // otherwise the next start waits too
}

// canResolve reports whether the container engine knows a name. It gives up quickly, because the engine forwards
// unknown names to a server that may not answer.
func canResolve(ctx context.Context, name string) bool {
	ctx, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	_, err := net.DefaultResolver.LookupNetIP(ctx, "ip4", name+".")
	return err == nil
}
