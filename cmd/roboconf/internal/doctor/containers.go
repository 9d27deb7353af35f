package doctor

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/internal/sys/online"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/broker/rabbit"
)

// agentTrial is the result of running the agent in a container.
type agentTrial struct {
	processor       string
	agent           []string
	isolationReason i18n.Text // why the container does not reach this host
	err             error
}

// tryAgent runs the agent in a container, on a network like the network of a deployment, because firewalls treat that
// differently from the default network. It returns the zero value if e is nil.
func (h Host) tryAgent(ctx context.Context, e Engine) (t agentTrial) {
	if e == nil {
		return t
	}

	t.processor, t.err = e.Processor(ctx)
	if t.err == nil {
		t.agent, t.err = h.programs.Agent(ctx, t.processor)
	}
	if t.err == nil {
		t.err = linuxbin.Check(t.agent[0], t.processor)
	}

	if t.err == nil {
		name := "doctor-" + strings.ToLower(rand.Text()[:8])
		t.isolationReason, t.err = e.TryAgent(ctx, name, t.agent)
		t.err = errors.Join(t.err, e.RemoveNetwork(context.WithoutCancel(ctx), name))
	}

	return t
}

const withoutEngineText i18n.Text = "not tested, because that needs a container engine"

// requirement returns the result of the trial as the check "agent".
func (t agentTrial) requirement() api.Requirement {
	n := api.Requirement{Name: "agent"}
	switch {
	case t.err != nil:
		n.Problem = i18n.FromError(t.err)
		n.Fix = "until that is fixed, use roboconf up --machines processes"
	case t.agent == nil:
		n.Found = withoutEngineText
		n.Unchecked = true
	default:
		n.Found = i18n.Textf("%s ran in a container, on linux/%s", t.agent[0], t.processor)
	}

	return n
}

// checkBroker checks where the built-in broker can serve machines, and whether RabbitMQ is installed.
func (h Host) checkBroker(ctx context.Context, t agentTrial) api.Requirement {
	n := api.Requirement{Name: "broker"}

	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		n.Problem = i18n.Textf("the built-in broker cannot listen: %s", err)
		n.Fix = "allow programs to listen on 127.0.0.1, or use another broker: roboconf up --broker"
		return n
	}

	_ = l.Close() // nobody connected

	switch {
	case t.agent == nil || t.err != nil:
		n.Found = "the built-in broker can listen; it was not tested from a container"
	case t.isolationReason != "":
		return h.checkSidecarBroker(ctx, t)
	default:
		n.Found = "containers can reach the built-in broker on this host"
	}

	if _, err := rabbit.Find(); err == nil {
		n.Found = i18n.Textf("%s; RabbitMQ is also installed: roboconf up --broker rabbitmq", n.Found)
	}

	return n
}

// checkSidecarBroker checks that the program for a broker in a container is available.
func (h Host) checkSidecarBroker(ctx context.Context, t agentTrial) api.Requirement {
	n := api.Requirement{Name: "broker"}
	file, err := h.programs.Find(ctx, t.processor, linuxbin.Workbench)
	if err == nil {
		err = linuxbin.Check(file, t.processor)
	}

	if err != nil {
		n.Problem, n.Fix = t.isolationReason, i18n.FromError(err)
	} else {
		n.Found = i18n.Textf("the broker runs in a container beside the machines: %s", t.isolationReason)
	}

	return n
}

// checkPackages tries the Debian mirrors from a container. Without an image for that container, it checks the source
// from which the image would come.
func (h Host) checkPackages(ctx context.Context, e Engine) api.Requirement {
	n := api.Requirement{Name: "packages"}
	apt, err := h.readAptConfig(ctx, "/")
	if err != nil {
		n.Problem = i18n.FromError(err)
		n.Fix = "fix the configuration of apt; apt-config dump shows the error"
		return n
	} else if e == nil {
		n.Found = withoutEngineText
		n.Unchecked = true
		return n
	}

	base := docker.BaseOf(debian.Newest)
	images := []string{base.Tag, base.On.Tag, docker.Base().Tag, docker.Base().On.Tag}
	at := slices.IndexFunc(images, func(tag string) bool {
		there, _ := e.Has(ctx, tag) // an error counts as missing
		return there
	})

	switch {
	case at >= 0:
		n.Found, err = i18n.Textf("a container based on %s can reach a package mirror",
			images[at]), e.TryMirrors(ctx, images[at])
	case apt.Release != "": // the packages of this host can replace a registry
		n.Found = "this host can reach a package mirror; there is no image yet to test that from a container"
		if servers := online.Servers(apt.Sources()...); !h.isOnline(ctx, servers) {
			err = docker.ErrUnreachable
		}
	default:
		n.Found = i18n.Textf("%s is in the registry, and will be pulled on first start", base.On.Tag)
		err = e.TryRegistry(ctx, base.On.Tag)
	}

	if errors.Is(err, errors.ErrUnsupported) {
		n.Unchecked = true
		n.Found = "not tested, because there is no image yet; it is built on first start, or by roboconf image build"
	} else if err != nil && h.HasKit {
		n.Found = "no package mirror responds, but the contents of your kit work without one"
	} else if err != nil {
		n.Problem = i18n.FromError(err)
		n.Found = ""
		n.Fix = "check the network and the proxy of the engine, or use roboconf kit load"
	}

	return n
}
