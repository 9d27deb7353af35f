package operate

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

const forwardHelp = `Forwards TCP ports from 127.0.0.1 on this computer to a service, until you press Ctrl-C. The ports
do not have to be published. After a restart or an update, new connections go to the new process.

Without PORT, it uses the port of the service, and prints the URL of a database. Without LOCAL, it
uses the same port number here, or a free port if that one is taken.`

// ForwardCommand returns roboconf forward.
func ForwardCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	named := ""
	showPassword := false
	cmd := &cobra.Command{
		Use:               "forward [DIR|NAME] SERVICE [[LOCAL:]PORT...]",
		Short:             "Forward a local port to a service",
		Long:              forwardHelp,
		Example:           "  roboconf forward web 5678\n  roboconf forward -e prod postgresql 15432:5432",
		ValidArgsFunction: names.CompleteFirst(h),
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 || strings.Trim(args[0], "0123456789:") == "" {
				return errNoService
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, cancel := context.WithCancel(cmd.Context())
			defer cancel()

			ports, err := parsePorts(args[1:])
			if err != nil {
				return err
			}

			d, err := h.Choose(ctx, named)
			if err != nil {
				return err
			}

			link := &redialer{
				deployed: d,
				helpers:  map[string]*execwire.Mux{},
				dial:     func() (reach.Deployed, error) { return h.Choose(ctx, named) },
			}

			f := &forwarder{
				name:        args[0],
				anyInstance: len(args) > 1,
				status:      link.status,
				openSession: link.openSession,
				report:      s.Report,
			}

			return forwardPorts(ctx, s, f, ports, showPassword)
		},
	}

	cmd.Flags().StringVar(&named, "site", "", appdir.SiteUsage)
	cmd.Flags().BoolVar(&showPassword, "show-password", false, "print the URL of a database with its password")
	return cmd
}

// redialer reconnects to a deployment after the connection was lost, for example because a laptop has slept.
type redialer struct {
	dial     func() (reach.Deployed, error)
	mu       sync.Mutex
	deployed reach.Deployed
	helpers  map[string]*execwire.Mux // by instance path
}

// status returns the status of the deployment. It reconnects first if the connection was lost.
func (r *redialer) status(ctx context.Context) (api.Status, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	st, err := r.deployed.Status(ctx)
	if errors.Is(err, client.ErrConnection) || errors.Is(err, api.ErrEnded) {
		if again, err := r.dial(); err == nil && again.Name == r.deployed.Name &&
			again.Environment == r.deployed.Environment {
			r.deployed = again
			return again.Status(ctx)
		}
	}

	return st, err
}

// openSession opens a session through the helper program of the request's instance.
func (r *redialer) openSession(ctx context.Context, q execwire.Request) (*execwire.Session, error) {
	helper, err := r.ensureHelper(ctx, q.Path)
	if err != nil {
		return nil, err
	}
	return openSessionOver(ctx, helper.Run, q)
}

// ensureHelper returns the helper program of an instance, and starts it unless it is running. The helper exits when ctx
// is cancelled or its machine stops.
func (r *redialer) ensureHelper(ctx context.Context, path string) (*execwire.Mux, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if helper := r.helpers[path]; helper == nil || helper.Ended() {
		session, err := openSession(ctx, r.deployed.Client, execwire.Request{Mode: execwire.Multiplex, Path: path})
		if err != nil {
			return nil, err
		}
		r.helpers[path] = execwire.NewMux(session)
	}

	return r.helpers[path], nil
}

// portPair is a port of this host and the port of an instance to which it leads. 0 stands for the default.
type portPair struct{ local, remote uint16 }

// parsePorts parses arguments of the form PORT or LOCAL:PORT. Without arguments, it returns one pair of defaults.
func parsePorts(args []string) (pairs []portPair, err error) {
	if len(args) == 0 {
		return []portPair{{}}, nil
	}

	for _, arg := range args {
		var p portPair
		for _, part := range strings.SplitN(arg, ":", 2) {
			n, err := strconv.ParseUint(part, 10, 16)
			if err != nil || n == 0 {
				return nil, i18n.Errorf("%q is not a TCP port; write PORT or LOCAL:PORT, with numbers from 1 to 65535",
					arg)
			}
			p = portPair{p.remote, uint16(n)}
		}

		pairs = append(pairs, p)
	}

	return pairs, nil
}

// forwardPorts opens the local ports, prints how to use them, and relays their connections until ctx is cancelled.
func forwardPorts(ctx context.Context, s cli.Streams, f *forwarder, ports []portPair, showPassword bool) error {
	label, info, err := f.describeInstance(ctx)
	if err != nil {
		return err
	}
	if ports[0].remote == 0 && info.Port == 0 {
		return i18n.Errorf("%s has no default port; name one, as in: roboconf forward %[1]s 8080", f.name)
	}

	listeners, err := listenAll(ports, info)
	for _, l := range listeners {
		defer l.Close()
	}

	if err != nil {
		return err
	}

	for k, l := range listeners {
		remote := cmp.Or(ports[k].remote, info.Port)
		s.Print("%s is forwarded to port %d of %s", l.Addr().String(), remote, label)
		if address, hidden := localURL(info.URL, l.Addr().String(), showPassword); address != "" &&
			remote == info.Port {
			s.Print("Connect to %s", address)
			if hidden {
				s.Print("Add --show-password to include the password.")
			}
		}
	}

	s.Notify("Press Ctrl-C to stop forwarding.")
	serving, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	var all sync.WaitGroup
	for k, l := range listeners {
		all.Go(func() { fail(f.serve(serving, l, ports[k].remote)) })
	}

	all.Wait()

	if ctx.Err() != nil {
		return nil
	}

	return context.Cause(serving)
}

// listenAll opens the local ports. If it fails, it still returns the listeners that are open, and the caller must close
// them.
func listenAll(ports []portPair, info execwire.Info) (listeners []net.Listener, err error) {
	listen := func(port uint16) (net.Listener, error) {
		return net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(int(port)))
	}
	for _, p := range ports {
		wanted := cmp.Or(p.local, p.remote, info.Port)
		loops := info.Network == execwire.Network() &&
			slices.ContainsFunc(ports, func(o portPair) bool { return cmp.Or(o.remote, info.Port) == wanted })
		switch {
		case loops && p.local != 0:
			return listeners, i18n.Errorf("the service itself uses port %d on this computer; choose another one", wanted)
		case loops, p.local == 0 && slices.ContainsFunc(ports, func(o portPair) bool { return o.local == wanted }):
			wanted = 0
		}

		l, err := listen(wanted)
		if err != nil && p.local == 0 {
			l, err = listen(0)
		}

		if err != nil {
			return listeners, i18n.Errorf("%w; choose another local port, or leave it out for a free one", err)
		}

		listeners = append(listeners, l)
	}

	return listeners, nil
}

// localURL returns the URL that an instance exports, with its host replaced by a local address, or "" if the instance
// has no URL. hidden is true if the password was left out, or the query, which may contain a password.
func localURL(exported, address string, showPassword bool) (local string, hidden bool) {
	u, err := url.Parse(exported)
	if err != nil || u.Host == "" {
		return "", false
	}

	u.Host = address
	whole := u.String()

	if showPassword {
		return whole, false
	}

	u.RawQuery = ""

	if u.User != nil {
		u.User = url.User(u.User.Username())
	}

	return u.String(), u.String() != whole
}
