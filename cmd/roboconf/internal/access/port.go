package access

import (
	"fmt"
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
)

// publishedPort is a port of a service that can be reached from outside of its container.
type publishedPort struct {
	Service string `json:"service"`
	Port    string `json:"port"`
	Address string `json:"address"`
}

// PortCommand returns roboconf port.
func PortCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var site string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "port [SERVICE [PORT]]",
		Short: "Show the published ports of services",
		Long: "Lists the ports that containers publish on their host. With a service and a port, prints only the " +
			"address. For a port that is not published, use roboconf forward.",
		Example:           "  roboconf port\n  roboconf port haproxy 8000",
		Args:              cli.MaximumNArgs(2),
		ValidArgsFunction: names.CompleteFirst(h),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := h.Choose(cmd.Context(), site)
			if err != nil {
				return err
			}

			st, err := d.Status(cmd.Context())
			if err != nil {
				return err
			}

			ports, err := publishedPorts(st, args)
			if err != nil {
				return err
			}

			if len(ports) == 0 && len(args) > 0 {
				view, err := d.View(cmd.Context())
				if err != nil {
					return err
				}

				app := &model.Application{Graph: view.App.Graph, Instances: view.App.Instances}
				ports = balancedPorts(st, app, args)
			}

			if len(ports) == 0 && len(args) > 0 {
				return notPublishedError(d.Selector(), st, args)
			}

			return printPorts(s, ports, len(args) == 2, asJSON)
		},
	}

	appdir.AddSite(cmd, &site)
	cli.JSONFlag(cmd, &asJSON)

	return cmd
}

// publishedPorts returns the published ports that the arguments [SERVICE [PORT]] select.
func publishedPorts(st api.Status, args []string) ([]publishedPort, error) {
	services, err := names.Services(st, args[:min(1, len(args))])
	if err != nil {
		return nil, err
	}

	ports := []publishedPort{}
	for _, service := range services {
		for _, replica := range service.Replicas {
			for mapping := range strings.FieldsSeq(replica.Host.Published) {
				address, port, _ := strings.Cut(mapping, "->")
				if len(args) < 2 || args[1] == port {
					ports = append(ports, publishedPort{service.Name, port, address})
				}
			}
		}
	}

	return ports, nil
}

// balancedPorts returns the addresses at which load balancers publish the port that the arguments SERVICE [PORT] select.
// Only the port that the service exports can be behind a balancer.
func balancedPorts(st api.Status, app *model.Application, args []string) (ports []publishedPort) {
	service, found := names.Service(st, args[0])
	if !found {
		return nil
	}

	port := exportedPort(app, service.Replicas[0].Path)
	if len(args) == 2 && args[1] != port {
		return nil
	}

	for _, balancer := range services.Of(app).BalancersOf(service.Name) {
		published, _ := publishedPorts(st, []string{balancer}) // it has none until it is deployed
		if len(published) > 0 {
			ports = append(ports, publishedPort{service.Name, port, published[0].Address})
		}
	}

	return ports
}

// exportedPort returns the value of the variable port of the instance at a path, or "".
func exportedPort(app *model.Application, path string) string {
	instance := model.Find(app.Instances, path)
	if instance == nil {
		return ""
	}

	for _, v := range model.EffectiveExports(app.Graph, path, instance, "") {
		if v.Name == instance.Component+".port" {
			return v.Value.Text
		}
	}

	return ""
}

func notPublishedError(selector appdir.Selector, st api.Status, args []string) error {
	forward := selector.CommandWith("forward", shellword.Join(args...))
	if st.Endpoint == "" {
		return i18n.Errorf("%s does not publish that port; to reach it, run: %s", args[0], forward)
	}

	return i18n.Errorf("%s does not publish that port. The application is at %s; to reach the service directly, run: %s",
		args[0], st.Endpoint, forward)
}

func printPorts(s cli.Streams, ports []publishedPort, addressOnly, asJSON bool) error {
	if asJSON {
		return cli.WriteJSON(s.Out, ports, "")
	}

	if addressOnly {
		_, err := fmt.Fprintln(s.Out, ports[0].Address)
		return err
	}

	var rows [][]string
	for _, p := range ports {
		rows = append(rows, []string{p.Service, p.Port, p.Address})
	}

	return s.List(rows, "SERVICE", "PORT", "ADDRESS")
}
