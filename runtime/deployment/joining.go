package deployment

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/targetkeys"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/target"
	clouds "github.com/roboconf/workbench/runtime/target/cloud"
)

// bootTimeout is how long the agent of a new machine of a cloud may take to send its first message.
const bootTimeout = 10 * time.Minute

// startJoin opens the port for the machines of clouds.
func (s *Running) startJoin() (err error) {
	if s.Machines != Cloud {
		return nil
	}
	address := s.Target[target.ManagerAddress]
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return fmt.Errorf("the environment %s needs %s = HOST:PORT, by which its machines reach this manager", s.Environment, target.ManagerAddress)
	}
	agent, err := s.ownAgent()
	if err != nil {
		return err
	}
	s.joins, err = join.Start(join.Config{
		Dir: s.path("join"), Listen: ":" + port, Address: address, Agents: func() map[string][]byte { return s.Record.agents(agent) }, Log: s.log,
		Settings: func(ctx context.Context, machine string) (string, error) {
			key, err := s.keyOf(machine)
			if err != nil {
				return "", err
			}
			settings, err := s.manager.UserData(ctx, key)
			if err != nil {
				return "", err
			}
			return s.announced(ctx, key, settings)
		},
		Dial: func(ctx context.Context, machine string) (net.Conn, error) {
			key, err := s.keyOf(machine)
			if err != nil {
				return nil, err
			}
			return s.dialFor(ctx, key)
		},
	})
	return err
}

// ownAgent returns the agent's own program, which is beside this one.
func (s *Running) ownAgent() ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(filepath.Dir(s.opt.Agent[0]), agentProgram))
	if err != nil {
		return nil, fmt.Errorf("new machines download their agent from here: %w; it is a part of every release", err)
	}
	return text, nil
}

var (
	errNoMachine = errors.New("there is no such machine")
	errStarting  = errors.New("the manager is starting")
)

// keyOf returns the machine with a token.
func (s *Running) keyOf(token string) (target.Key, error) {
	if !s.opened.Load() {
		return target.Key{}, errStarting
	}
	for key := range s.machineKeys() {
		if key.Token() == token {
			return key, nil
		}
	}
	return target.Key{}, errNoMachine
}

// dialFor connects a machine to the broker that only this host reaches, through its link for faults.
func (s *Running) dialFor(ctx context.Context, key target.Key) (net.Conn, error) {
	to, err := s.faults.Route(key, s.brokers.Agents())
	if err != nil {
		return nil, err
	}
	return (&net.Dialer{}).DialContext(ctx, "tcp", to.Addresses[0])
}

// invite returns the user data of a new machine, which fetches its settings itself.
func (s *Running) invite(key target.Key) (string, error) {
	j := s.joins.Invite(key)
	p := s.infrastructure.properties(s.opt.Agent, s.Recipes, s.machineKeys()[key])
	if Clouds[strings.ToLower(p["handler"])] == nil {
		return j.Format(), nil
	}
	b, plain, err := bootOf(s.about(key.App).Source, p)
	if err != nil || plain {
		return j.Format(), err
	}
	return s.joins.CloudConfig(j, b)
}

// bootOf returns how the machines of a target boot (TG-165). With plain, an agent in their image reads the user data itself.
func bootOf(source string, p map[string]string) (b join.Boot, plain bool, err error) {
	format, install, extra := strings.ToLower(p[target.UserDataFormat]), strings.ToLower(p[target.AgentInstall]), p[target.UserDataExtra]
	b.InImage, plain = install == "image", format == "properties"
	switch conflicts := targetkeys.BootMistakes(p); {
	case !slices.Contains([]string{"", "cloud-config", "properties", "multipart"}, format):
		err = fmt.Errorf("%s must be cloud-config, properties or multipart, not %q", target.UserDataFormat, format)
	case !slices.Contains([]string{"", "download", "image"}, install):
		err = fmt.Errorf("%s must be download or image, not %q", target.AgentInstall, install)
	case conflicts != nil:
		err = errors.New(conflicts[0].Key + " " + conflicts[0].Text())
	case extra != "":
		b.Extra, err = readExtra(source, extra)
	}
	return b, plain, err
}

// readExtra reads a file for cloud-init. It must be one of the application, because it leaves the host of the manager.
func readExtra(source, name string) (string, error) {
	file, err := os.OpenInRoot(source, filepath.FromSlash(name))
	if err != nil {
		return "", fmt.Errorf("read %s: %w; name a file in the folder of the application", target.UserDataExtra, err)
	}
	defer file.Close()
	text, err := io.ReadAll(file)
	if err == nil && !bytes.HasPrefix(text, []byte("#")) {
		err = errors.New("cloud-init ignores it unless its first line says what it is, such as #cloud-config or #!/bin/sh")
	}
	if err != nil {
		return "", fmt.Errorf("read %s, %s: %w", target.UserDataExtra, name, err)
	}
	return string(text), nil
}

// checkUserData returns an error if the machines of a target cannot get their user data (TG-166). most is the limit of their cloud; 0 for none.
func (f *Record) checkUserData(p map[string]string, most int) error {
	b, plain, err := bootOf(f.Source, p)
	if err != nil || plain || most == 0 {
		return err
	}
	text, err := b.Sample(f.Target[target.ManagerAddress])
	if err == nil {
		_, err = clouds.UserData(text, most)
	}
	return err
}

// route returns how an agent reaches the broker.
func (s *Running) route(key target.Key, to bus.Settings) (bus.Settings, error) {
	switch s.Machines {
	case Hosts:
		return s.routeOnHost(key, to)
	case Cloud:
		return s.joins.Route(key, to), nil
	}
	return s.faults.Route(key, to)
}
