package access

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

type openOptions struct {
	site, role, view  string
	printOnly, direct bool
	app, console      bool
}

// OpenCommand returns roboconf open.
func OpenCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var o openOptions
	cmd := &cobra.Command{
		Use:   "open [DIR|NAME] [SERVICE]",
		Short: "Open the application or its web console in the browser",
		Long: "In a terminal, opens your application in the browser. If the application has no web address, it " +
			"opens the web console instead. With SERVICE, it opens the address of that service, or of the load " +
			"balancer in front of it.\n\n" +
			"--console opens the web console, which shows services, logs and releases; --view, --role and --direct " +
			"imply it. Unless you name a service, --print and output to a pipe select the console too; add --app " +
			"to get the address of the application there.\n\n" +
			"A link to the console works once, within 10 minutes, and logs one browser in for 12 hours. The " +
			"console of a server is reached through a tunnel until you press Ctrl-C.",
		Example: "  roboconf open\n  roboconf open admin\n  roboconf open --console\n" +
			"  roboconf open web --view logs -e staging\n  roboconf open --role reader --print",
		Args:              cli.MaximumNArgs(2),
		ValidArgsFunction: names.CompleteFirst(h),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return i18n.Errorf("%q is not an application; you can open only one service at a time", args[0])
			}

			return o.run(cmd.Context(), s, h, strings.Join(args, ""))
		},
	}

	appdir.AddSite(cmd, &o.site)
	addRoleFlag(cmd, &o.role, "", "reader, operator or author (default: author, or less if your token allows less)")

	views := toStrings(api.ConsoleViews())
	cmd.Flags().StringVar(&o.view, "view", "", "begin with this view: "+strings.Join(views, ", "))
	cli.CompleteWords(cmd, "view", views...)
	cmd.Flags().BoolVar(&o.app, "app", false, "open the application, even in a script or with --print")
	cmd.Flags().BoolVar(&o.console, "console", false, "open the web console instead of the application")
	cmd.Flags().BoolVar(&o.printOnly, "print", false, "only print the link")
	cmd.Flags().BoolVar(&o.direct, "direct", false,
		"use the port of manager.listen instead of SSH, for a link to pass on")

	for _, ofConsole := range []string{"console", "view", "role", "direct"} {
		cmd.MarkFlagsMutuallyExclusive("app", ofConsole)
	}

	return cmd
}

func toStrings[T ~string](values []T) (words []string) {
	for _, v := range values {
		words = append(words, string(v))
	}
	return words
}

// wantsApplication reports whether the command opens the application rather than the console. Every command line that a
// script may use to get a link to the console keeps that meaning.
func (o openOptions) wantsApplication(word string, toTerminal bool) bool {
	switch {
	case o.app:
		return true
	case o.console, o.direct, o.view != "", o.role != "":
		return false
	case word != "":
		return isServiceName(word)
	}

	return toTerminal && !o.printOnly
}

// isServiceName reports whether the argument is a name, as opposed to the path of an instance or no argument at all.
func isServiceName(word string) bool { return word != "" && !strings.HasPrefix(word, "/") }

// run opens the application, a service or the console. word is a service, a path or "".
func (o openOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, word string) error {
	if views := toStrings(api.ConsoleViews()); o.view != "" && !slices.Contains(views, o.view) {
		return i18n.Errorf("unknown view %q: use one of %s", o.view, strings.Join(views, ", "))
	}

	d, err := h.Choose(ctx, o.site)
	if err != nil {
		return err
	}

	if isServiceName(word) {
		return o.openService(ctx, s, d, word)
	}

	path := word
	if path != "" {
		if _, err := client.Get(ctx, d.Client, api.GetWhy, api.PathQuery{Path: path}); err != nil { // an unknown path
			return err
		}
	}

	if !o.wantsApplication(path, cli.TerminalOf(s.Out) != nil) {
		return o.openConsole(ctx, s, d, path)
	}

	st, err := d.Status(ctx)
	if err != nil {
		return err
	}

	switch {
	case isWebAddress(st.Endpoint):
		return o.openApplication(s, st.Endpoint)
	case o.app:
		return i18n.Errorf("%s has no web address; roboconf port lists its published ports", st.Name)
	}

	s.Notify("%s has no web address, so this opens its console.", st.Name)
	return o.openConsole(ctx, s, d, path)
}

// openService opens the address of a service, or its page in the console.
func (o openOptions) openService(ctx context.Context, s cli.Streams, d reach.Deployed, word string) error {
	st, err := d.Status(ctx)
	if err != nil {
		return err
	}

	named, err := names.Services(st, []string{word})
	if err != nil {
		return err
	}

	service := named[0]
	if !o.wantsApplication(word, cli.TerminalOf(s.Out) != nil) {
		return o.openConsole(ctx, s, d, service.Replicas[0].Path)
	}

	view, err := d.View(ctx)
	if err != nil {
		return err
	}

	all := services.Of(&model.Application{Graph: view.App.Graph, Instances: view.App.Instances})
	url := webAddressOf(st, service, all.BalancersOf(service.Name))
	if url == "" {
		return i18n.Errorf("%s has no web address. To reach one of its ports, run: %s",
			word, d.Selector().CommandWith("forward", shellword.Join(word)))
	}

	return o.openApplication(s, url)
}

// webAddressOf returns the URL that a service publishes, or else that of one of its load balancers, or else "".
func webAddressOf(st api.Status, service api.Service, balancers []string) string {
	replicas := slices.Clone(service.Replicas)
	for _, name := range balancers {
		balancer, _ := names.Service(st, name) // it has no replicas until it is deployed
		replicas = append(replicas, balancer.Replicas...)
	}

	for _, replica := range replicas {
		if url := api.MainEndpoint(replica.Host.Endpoints); isWebAddress(url) {
			return url
		}
	}

	return ""
}

func isWebAddress(endpoint string) bool {
	return strings.HasPrefix(endpoint, "http://") || strings.HasPrefix(endpoint, "https://")
}

func (o openOptions) openApplication(s cli.Streams, url string) error {
	if _, err := fmt.Fprintln(s.Cleaned().Out, url); err != nil {
		return err
	}

	if !o.printOnly && cli.Browse(url) != nil {
		s.Notify("No browser could be started. Open the address yourself.")
	}

	return nil
}

// openConsole prints a link to the console, and opens it in the browser. If the link needs a tunnel, it keeps that open
// until Ctrl-C.
func (o openOptions) openConsole(ctx context.Context, s cli.Streams, d reach.Deployed, path string) error {
	link, tunnel, err := o.createLink(ctx, d)
	if err != nil {
		return err
	}

	url := api.ConsolePage{Application: d.Name, Path: path, View: api.ConsoleView(o.view)}.URL(link)
	if _, err := fmt.Fprintln(s.Out, url); err != nil {
		return err
	}

	printFingerprint(s, link.Fingerprint)

	if !o.printOnly && cli.Browse(url) != nil {
		s.Notify("no browser could be started: open the link yourself; it works once, within 10 minutes")
	}

	if tunnel == nil {
		return nil
	}

	s.Notify("the console is reached through a tunnel until you press Ctrl-C")

	if err := tunnel.Wait(); ctx.Err() == nil {
		return err
	}

	return nil
}

// createLink asks the manager for a new link to the console. It opens a tunnel if the link needs one; otherwise tunnel
// is nil.
func (o openOptions) createLink(
	ctx context.Context, d reach.Deployed,
) (link api.Credential, tunnel *client.Tunnel, err error) {
	q := api.LinkRequest{Role: parseRole(o.role), Tunnel: d.Remote != nil && !o.direct}

	if d.Remote != nil && o.direct {
		if l, err := client.Get(ctx, d.Client, api.GetListen, api.None{}); err == nil && l.Listen == "" {
			return link, nil, i18n.Errorf("the manager has no port: set manager.listen in the environment, and push")
		}
	}

	if link, err = client.Get(ctx, d.Client, api.PostLink, q); err != nil || !q.Tunnel {
		return link, nil, err
	}

	if tunnel, err = d.OpenTunnel(ctx); err == nil {
		link.Address = tunnel.Address
	}

	return link, tunnel, err
}

func printFingerprint(s cli.Streams, fingerprint string) {
	if fingerprint != "" {
		s.Notify("the manager made its own certificate, so browsers warn; its fingerprint is %s", fingerprint)
	}
}
