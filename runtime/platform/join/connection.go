package join

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// Booter is a platform.Provider with machines that boot from user data. Other machines get the invitation as
// properties.
type Booter interface {
	// Boots reports whether the machines of a target boot from user data.
	Boots(properties map[string]string) bool
}

// Configurer is a platform.Provider whose agents need settings that are only known when their machine runs.
type Configurer interface {
	// AgentSettings returns those settings in properties format. The references in the properties of the machine are
	// not resolved.
	AgentSettings(ctx context.Context, s target.Spec) (string, error)
}

var (
	errNoMachine = i18n.Errorf("there is no such machine")
	errStarting  = i18n.Errorf("the manager is starting")
)

// connection lets the machines of a deployment join through the port of their manager.
type connection struct {
	server   *Server
	manager  platform.Manager
	provider platform.Provider
}

// Connect opens the port by which the machines of any provider reach their manager.
func Connect(_ context.Context, p platform.Provider, m platform.Manager) (platform.Connection, error) {
	return ConnectContainers(p, m, Containers{})
}

// Containers has the fields of Config that only a cluster needs.
type Containers struct {
	Plain fs.FS
	Guest func(ctx context.Context, name string, conn net.Conn)
}

// Port is a connection that also admits guests.
type Port interface {
	platform.Connection
	PassFor(name string) Pass
}

// ConnectContainers is Connect for machines that fetch their agent without TLS, see Config.Plain.
func ConnectContainers(p platform.Provider, m platform.Manager, containers Containers) (Port, error) {
	address := m.Target[target.ManagerAddress]
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, i18n.Errorf("the environment %s needs %s = HOST:PORT, by which its machines reach this manager",
			m.Origin.Environment, target.ManagerAddress)
	}

	config := Config{Plain: containers.Plain, Guest: containers.Guest, Agents: func() map[string][]byte { return nil }}
	if containers.Plain == nil {
		config.Agents, err = Agents(m)
		if err != nil {
			return nil, err
		}
	}

	c := &connection{manager: m, provider: p}
	config.Dir = filepath.Join(m.Dir, "join")
	config.Listen = ":" + port
	config.Address = address
	config.Log = m.Log
	config.Settings = c.agentSettings
	config.Dial = c.dialBroker
	config.Awaits = c.awaitsMachine
	config.Report = c.reportProblem

	c.server, err = Start(config)
	if err != nil {
		return nil, err
	}

	return c, nil
}

// Agents returns the function that a manager uses as Config.Agents.
func Agents(m platform.Manager) (func() map[string][]byte, error) {
	if err := m.Programs.FindUsual(context.Background(), linuxbin.Agent); err != nil &&
		len(readAgents(m.Deployment)) == 0 {
		return nil, i18n.Errorf("new machines download their agent from here: %w", err)
	}
	return func() map[string][]byte { return readAgents(m.Deployment) }, nil
}

// readAgents returns the agent executables for new machines, by CPU architecture.
func readAgents(d platform.Deployment) map[string][]byte {
	all := map[string][]byte{}
	for _, processor := range Processors() {
		file, _ := d.Programs.Installed().Find(context.Background(), processor, linuxbin.Agent)
		if text, err := os.ReadFile(file); err == nil { // a plan reports missing agents
			all[processor] = text
		}
	}

	return all
}

func (c *connection) PassFor(name string) Pass { return c.server.PassFor(name) }

func (c *connection) Close() { c.server.Close() }

// Route returns the settings with which an agent reaches the broker through the join port.
func (c *connection) Route(key target.Key, to bus.Settings) (bus.Settings, error) {
	return c.server.Route(key, to), nil
}

// Invite returns the user data of a new machine, with its token. They are for cloud-init if the machine boots from user
// data, and in properties format if the agent reads them itself.
func (c *connection) Invite(key target.Key) (string, error) {
	j := c.server.Invite(key)

	p := c.provider.Properties(c.manager.Machines()[key], c.manager.Agent)
	if booter, ok := c.provider.(Booter); !ok || !booter.Boots(p) {
		return j.Format(), nil
	}

	b, plain, err := BootOf(c.manager.Source(key.App), p)
	if err != nil || plain {
		return j.Format(), err
	}

	return c.server.UserData(j, b), nil
}

// findMachine returns the machine whose target.Key.Token is token.
func (c *connection) findMachine(token string) (target.Key, manager.Machine, error) {
	select {
	case <-c.manager.Ready:
	default:
		return target.Key{}, manager.Machine{}, errStarting
	}

	for key, m := range c.manager.Machines() {
		if key.Token() == token {
			return key, m, nil
		}
	}

	return target.Key{}, manager.Machine{}, errNoMachine
}

// awaitsMachine reports whether the manager has the machine with this token, or is creating it.
func (c *connection) awaitsMachine(token string) (bool, error) {
	_, _, err := c.findMachine(token)
	if errors.Is(err, errNoMachine) {
		return false, nil
	}
	return err == nil, err
}

// reportProblem shows users why a machine cannot join.
func (c *connection) reportProblem(token string, problem error) {
	if key, _, err := c.findMachine(token); err == nil {
		c.manager.Report(key, problem)
	}
}

func (c *connection) dialBroker(ctx context.Context, token string) (net.Conn, error) {
	key, _, err := c.findMachine(token)
	if err != nil {
		return nil, err
	}
	return c.manager.Dial(ctx, key)
}

// agentSettings returns the settings of an agent. They include the address by which machines of other networks reach
// it, because the machine only knows its private address. An agent asks at each start, and asks again until the public
// address is assigned.
func (c *connection) agentSettings(ctx context.Context, token string) (string, error) {
	key, m, err := c.findMachine(token)
	if err != nil {
		return "", err
	}

	settings, err := c.manager.Settings(ctx, key)
	h := c.provider.Handler()

	p := c.provider.Properties(m, c.manager.Agent)
	if configurer, ok := c.provider.(Configurer); ok && err == nil {
		var more string
		more, err = configurer.AgentSettings(ctx, target.Spec{
			Key:        key,
			Origin:     c.manager.Origin,
			ID:         m.MachineID,
			Component:  m.Component,
			Properties: p,
		})
		settings += more
	}

	if err != nil || !target.NetworkOf(h, p).Public {
		return settings, err
	}

	if p, err = c.manager.Secrets.Resolve(p); err != nil {
		return "", err
	}

	seen, err := h.Observe(ctx, target.Spec{Key: key, ID: m.MachineID, Component: m.Component, Properties: p})
	if err != nil {
		return "", err
	}

	at := platform.PublicAddress(seen)
	switch {
	case at == "" && p[target.AddressKey] != target.AddressPublic: // a host that only has a name
		return settings, nil
	case at == "":
		return "", i18n.Errorf("it has no public address yet")
	}

	return settings + "agent.ip-address-of-the-agent = " + at + "\n", nil
}

// BootOf returns how the machines of a target boot (TG-165). If plain is true, an agent in their image reads the user
// data itself.
func BootOf(source string, p map[string]string) (b Boot, plain bool, err error) {
	format := strings.ToLower(p[target.UserDataFormat])
	install := strings.ToLower(p[target.AgentInstall])
	extra := p[target.UserDataExtra]
	b.InImage = install == "image"
	plain = targetkeys.AgentReadsUserData(p)

	switch conflicts := targetkeys.BootMistakes(p); {
	case !slices.Contains([]string{"", "cloud-config", "properties", "multipart"}, format):
		err = i18n.Errorf("%s must be cloud-config, properties or multipart, not %q", target.UserDataFormat, format)
	case !slices.Contains([]string{"", "download", "image"}, install):
		err = i18n.Errorf("%s must be download or image, not %q", target.AgentInstall, install)
	case conflicts != nil:
		err = i18n.Errorf(i18n.Textf("%s %s", conflicts[0].Key, conflicts[0].Text()))
	case extra != "":
		b.Extra, err = platform.ReadExtra(source, extra)
	}

	return b, plain, err
}
