package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

type openOptions struct {
	site, role, view string
	print, direct    bool
}

func openCommand(s streams) *cobra.Command {
	var o openOptions
	cmd := &cobra.Command{
		Use:   "open [DIR|NAME] [PATH]",
		Short: "Show a deployment in the browser",
		Long: "Opens the console of the manager, at the instance with PATH if one is given. The link logs one browser in\n" +
			"for 12 hours. It works once, within 10 minutes. A reader's link only shows this application.\n" +
			"A manager on another host is reached through a tunnel until Ctrl-C, and opens no port for that.",
		Example: "  roboconf open\n  roboconf open /back/mysql --view logs --at staging\n" +
			"  roboconf open --role reader --print",
		Args: cobra.MaximumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 || len(args) > 0 && !strings.HasPrefix(args[0], "/") {
				return fmt.Errorf("%q names no application; name one, then at most one instance, such as /vm/server", args[0])
			}
			return o.run(cmd.Context(), s, strings.Join(args, ""))
		},
	}
	addSite(cmd, &o.site)
	roleFlag(cmd, &o.role, "", "reader, operator or author (default: author, or less if your token allows less)")
	views := wordsOf(api.ConsoleViews())
	cmd.Flags().StringVar(&o.view, "view", "", "begin with this view: "+strings.Join(views, ", "))
	completeWords(cmd, "view", views...)
	cmd.Flags().BoolVar(&o.print, "print", false, "only print the link")
	cmd.Flags().BoolVar(&o.direct, "direct", false, "use the port of manager.listen instead of SSH, for a link to pass on")
	return cmd
}

// addSite adds --site to a command whose arguments do not name the application.
func addSite(cmd *cobra.Command, to *string) {
	cmd.Flags().StringVar(to, "site", "", "folder or name of the application (default: this folder, or the only deployment)")
}

func wordsOf[T ~string](values []T) (words []string) {
	for _, v := range values {
		words = append(words, string(v))
	}
	return words
}

func (o openOptions) run(ctx context.Context, s streams, path string) error {
	if views := wordsOf(api.ConsoleViews()); o.view != "" && !slices.Contains(views, o.view) {
		return fmt.Errorf("unknown view %q: use one of %s", o.view, strings.Join(views, ", "))
	}
	d, err := theSite(ctx, o.site)
	if err == nil && path != "" {
		_, err = client.Get(ctx, d.Client, api.GetWhy, api.PathQuery{Path: path}) // it refuses an unknown path
	}
	if err != nil {
		return err
	}
	link, tunnel, err := o.link(ctx, d)
	if err != nil {
		return err
	}
	url := api.ConsolePage{Application: d.Name, Path: path, View: api.ConsoleView(o.view)}.URL(link)
	if _, err := fmt.Fprintln(s.out, url); err != nil {
		return err
	}
	sayFingerprint(s, link.Fingerprint)
	if !o.print && browse(url) != nil {
		s.tell("no browser could be started: open the link yourself; it works once, within 10 minutes")
	}
	if tunnel == nil {
		return nil
	}
	s.tell("the console is reached through a tunnel until you press Ctrl-C")
	if err := tunnel.Wait(); ctx.Err() == nil {
		return err
	}
	return nil
}

// link returns a new link, and its tunnel if it needs one.
func (o openOptions) link(ctx context.Context, d deployed) (link api.Credential, tunnel *client.Tunnel, err error) {
	q := api.LinkRequest{Role: roleOf(o.role), Tunnel: d.remote != nil && !o.direct}
	if d.remote != nil && o.direct {
		if l, err := client.Get(ctx, d.Client, api.GetListen, api.None{}); err == nil && l.Listen == "" {
			return link, nil, errors.New("the manager has no port: set manager.listen in the environment, and push")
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

func sayFingerprint(s streams, fingerprint string) {
	if fingerprint != "" {
		s.tell("the manager made its own certificate, so browsers warn; its fingerprint is %s", fingerprint)
	}
}
