// Package launch starts an agent from its settings: arguments, environment, file, user data.
package launch

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/secretenv"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/openfiles"
	"github.com/roboconf/workbench/internal/sys/procmark"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/agentd/balancing"
	"github.com/roboconf/workbench/runtime/agentd/brokerlink"
	"github.com/roboconf/workbench/runtime/agentd/dbscan"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/agentd/session"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/patch"
	"github.com/roboconf/workbench/runtime/patch/tree"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/external"
	"github.com/roboconf/workbench/runtime/plugin/file"
	"github.com/roboconf/workbench/runtime/plugin/logger"
	"github.com/roboconf/workbench/runtime/plugin/mock"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/plugin/puppet"
	"github.com/roboconf/workbench/runtime/plugin/script"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// These are the exit codes of the program.
const (
	Fine     = 0
	Failed   = 1 // a runtime error, for instance of the folder or the disk
	Usage    = 2 // invalid or incomplete settings
	Replaced = 3 // another agent has taken over the machine
)

// Program describes how the agent was called.
type Program struct {
	Args    []string // without the program's name
	Environ []string // as "KEY=value"
	Out     io.Writer
	Err     io.Writer
	Version string
	Again   <-chan os.Signal // requests to reload the settings; nil for none

	handover *agentd.Handover // nil unless the machine is a successor
}

// defaultConfigFile is the default settings file.
const defaultConfigFile = "/etc/roboconf-agent/agent.properties"

// Run runs the program until the context ends and the agent has drained (LC-105). It returns the exit code.
func (p *Program) Run(ctx context.Context) int {
	openfiles.Raise()

	// Process 1 then has the variables of an image, which must not select another mode.
	if at := slices.Index(p.Args, pid1.ResumeFlag); at >= 0 && at+1 < len(p.Args) && os.Getpid() == 1 {
		return pid1.Resume(p.Args[at+1])
	}

	if q, found := execwire.ParseRequest(p.Args); found {
		if q.Mode == execwire.Health {
			return healthExitCode()
		}

		if code, found := p.answerCluster(q); found {
			return code
		}

		if q.Mode == execwire.OneOff && pid1.Wanted() {
			return pid1.RunOnce()
		}

		session.Main(ctx, q)
		return Fine
	}

	if at := slices.Index(p.Args, balancing.Flag); at >= 0 && at+1 < len(p.Args) {
		return p.serveBalancer(ctx, p.Args[at+1])
	}

	debug.SetGCPercent(25) // an agent needs 1 MiB; by default, it would grow to 4 MiB before garbage is collected

	if address := os.Getenv(pid1.ProbeVariable); address != "" {
		fmt.Fprintln(p.Out, pid1.Probe(address))
		return Fine
	}

	if os.Getenv(brokerlink.RelayVariable) != "" {
		return p.relayBroker(ctx)
	}

	if pid1.Wanted() {
		return pid1.Run()
	}
	if slices.Contains(p.Args, patch.Flag) {
		return p.relayPatches(ctx)
	}

	if at := slices.Index(p.Args, dbscan.Flag); at >= 0 {
		return p.searchFolders(p.Args[at+1:])
	}

	if at := slices.Index(p.Args, tree.UntouchedFlag); at >= 0 && at+1 < len(p.Args) {
		return p.checkUntouched(p.Args[at+1])
	}

	args, err := p.parseArguments()
	if err != nil {
		fmt.Fprintln(p.Err, "roboconf-agent:", err)
		return Usage
	}

	switch {
	case args.help:
		p.printUsage(p.Out)
		return Fine
	case args.version:
		fmt.Fprintln(p.Out, p.Version)
		return Fine
	}

	p.handover = handoverOf(p.Environ)

	for {
		again, err := p.runOnce(ctx, args)
		var invalid *settingsError
		switch {
		case err != nil && errors.Is(err, ctx.Err()): // stopped before the agent started: there is nothing to finish
			return Fine
		case errors.Is(err, agentd.ErrReplaced):
			fmt.Fprintln(p.Err, "roboconf-agent:", err)
			return Replaced
		case errors.As(err, &invalid):
			fmt.Fprintln(p.Err, "roboconf-agent:", err)
			return Usage
		case err != nil:
			fmt.Fprintln(p.Err, "roboconf-agent:", err)
			return Failed
		case !again:
			return Fine
		}
	}
}

// settingsError is an error in the settings.
type settingsError struct{ err error }

func (e *settingsError) Error() string { return e.err.Error() }
func (e *settingsError) Unwrap() error { return e.err }

// runOnce runs the agent until it exits. restart means that it must be started again with new settings.
func (p *Program) runOnce(ctx context.Context, args arguments) (restart bool, err error) {
	s, err := p.resolveSettings(ctx, args)
	if err != nil {
		return false, &settingsError{err}
	}

	if args.print {
		s.print(p.Out)
		return false, nil
	}

	c, closeLog, err := p.buildAgentConfig(s)
	if err != nil {
		return false, err
	}
	defer closeLog()

	work, cancel := context.WithCancelCause(ctx)
	changed := make(chan bool, 1)
	go func() { changed <- p.watchSettings(work, cancel, args, s) }()
	err = agentd.Run(work, c)
	cancel(agentd.ErrReload)

	return <-changed && ctx.Err() == nil, err
}

// watchSettings reads the settings again on each request to reload them, at intervals while the manager has not
// confirmed the address, and when a successor gets other user data. If they have changed, it stops the agent and
// returns true.
func (p *Program) watchSettings(
	ctx context.Context, stop context.CancelCauseFunc, args arguments, current *resolvedSettings,
) bool {
	handedOver := p.watchForHandover(ctx, current)

	for unconfirmed, pause := current.addressUnconfirmed, firstRejoin; ; pause = min(2*pause, longestRejoin) {
		var retry <-chan time.Time
		if unconfirmed {
			retry = time.After(pause)
		}

		select {
		case <-ctx.Done():
			return false
		case <-p.Again:
		case <-retry:
		case <-handedOver:
		}

		next, err := p.resolveSettings(ctx, args)
		if err != nil {
			fmt.Fprintln(p.Err, "roboconf-agent: the settings are not changed:", err)
			continue
		}

		if !next.equal(current) {
			stop(p.reloadCause(current, next))
			return true
		}

		unconfirmed = next.addressUnconfirmed
	}
}

// resolvedSettings contains the settings of all sources, with the user data.
type resolvedSettings struct {
	values values
	data   userdata.Data
	config agentd.Config
	reset  bool
	file   string // the settings file; "" for none
	// originLine is the first line of the stored user data after a change of broker. See originLineFor.
	originLine string
	// addressUnconfirmed is set if the manager could not be asked for the address of this machine.
	addressUnconfirmed bool

	// movedBroker holds the settings of the broker after a change. It is nil while the agent uses the broker in data.
	movedBroker atomic.Pointer[bus.Settings]
}

// currentBroker returns the settings of the broker that the agent uses.
func (r *resolvedSettings) currentBroker() bus.Settings {
	if s := r.movedBroker.Load(); s != nil {
		return *s
	}
	return r.data.Broker
}

func (r *resolvedSettings) equal(o *resolvedSettings) bool {
	mine := r.data
	other := o.data
	mine.Broker, other.Broker = r.currentBroker(), o.currentBroker()
	return maps.Equal(r.values, o.values) && userdata.Format(mine) == userdata.Format(other) && r.reset == o.reset
}

// resolveSettings reads all sources. Arguments and environment override the file. User data overrides everything for
// the identity of the agent.
func (p *Program) resolveSettings(ctx context.Context, args arguments) (*resolvedSettings, error) {
	environment, err := fromEnvironment(p.Environ)
	if err != nil {
		return nil, err
	}

	explicit := environment.overriddenBy(args.values)
	r := &resolvedSettings{values: defaultValues().overriddenBy(explicit)}
	text, err := r.readSettingsFile(explicit["config"])
	if err != nil {
		return nil, err
	}

	written, err := fromText(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.file, err)
	}

	r.values = defaultValues().overriddenBy(written).overriddenBy(explicit)

	keys, err := r.readUserData(ctx)
	if err != nil {
		return nil, err
	}

	for key, value := range keys {
		if name, ours := strings.CutPrefix(key, userdata.AgentSetting); ours {
			if _, ok := findSetting(name); !ok {
				return nil, fmt.Errorf("user data: unknown setting %s", key)
			}

			if _, said := explicit[name]; !said || name == "ip-address-of-the-agent" {
				r.values[name] = value
			}
		}
	}

	r.data, err = userdata.Of(r.values.mergeUserData(keys), os.ReadFile)
	if err != nil {
		return nil, err
	}

	r.config, err = r.values.toConfig()
	if err != nil {
		return nil, err
	}

	return r, r.applyIdentity()
}

// readSettingsFile returns the content of the named settings file, or of the default file, which may be missing. It
// stores the name of the file in r.
func (r *resolvedSettings) readSettingsFile(name string) (string, error) {
	r.file = name
	if name == "" {
		r.file = defaultConfigFile
	}

	text, err := os.ReadFile(r.file)
	if errors.Is(err, fs.ErrNotExist) && name == "" {
		r.file = ""
		return "", nil
	}

	if err != nil {
		return "", fmt.Errorf("read the settings: %w", err)
	}

	return string(text), nil
}

// storedUserDataPath returns the path of the copy of the last user data, which is used when the source cannot be read.
func (r *resolvedSettings) storedUserDataPath() string {
	return filepath.Join(r.values["data"], "user-data")
}

// readUserData reads the user data of the machine. If that fails, it uses the stored copy.
func (r *resolvedSettings) readUserData(ctx context.Context) (map[string]string, error) {
	r.reset = r.values["parameters"] == resetParameter
	var now machineData
	var err error
	from := newUserDataReader(r.values)
	if r.reset {
		err = errors.New("the agent is reset")
	} else if now, err = from.read(ctx); err == nil && now.text == "" {
		return nil, nil
	}

	if err != nil {
		before, bad := os.ReadFile(r.storedUserDataPath())
		if bad != nil {
			return nil, err
		}

		now.text = string(before)
		r.originLine = originLineFor(now.text)
		if strings.HasPrefix(now.text, originLinePrefix) {
			r.originLine, _, _ = strings.Cut(now.text, "\n")
			r.originLine += "\n"
		}
	} else if now.text, err = r.storeUserData(ctx, from, now.text); err != nil {
		return nil, err
	}

	keys, err := userdata.Keys(now.text)

	if now.address != "" && r.values["ip-address-of-the-agent"] == "" {
		r.values["ip-address-of-the-agent"] = now.address
	}

	return keys, err
}

// storeUserData stores a copy of the user data for times when the source cannot be read, and returns the user data to
// use. It first joins the manager if the user data ask for that. If the agent has joined its manager, or changed its
// broker, since these user data were first read, the stored copy stays, except for the address.
func (r *resolvedSettings) storeUserData(ctx context.Context, from *userDataReader, text string) (string, error) {
	r.originLine = originLineFor(text)

	j, joins, err := userdata.ParseJoin(text)
	if err != nil {
		return "", err
	}

	if before, err := os.ReadFile(r.storedUserDataPath()); err == nil &&
		strings.HasPrefix(string(before), r.originLine) {
		if joins {
			return r.refreshAddress(ctx, *from, j)
		}
		return string(before), nil
	}

	if joins {
		if text, err = from.joinManager(ctx, j, r.values["data"]); err != nil {
			return "", err
		}
		text = r.originLine + text
	}

	if err := writePrivateFile(r.storedUserDataPath(), text); err != nil {
		return "", fmt.Errorf("save the user data: %w", err)
	}

	return text, nil
}

const originLinePrefix = "# messaging moved from "

// originLineFor returns the first line of the user data that are stored after a change of broker. The line identifies
// the original user data by their digest.
func originLineFor(text string) string {
	return fmt.Sprintf("%s%x\n", originLinePrefix, sha256.Sum256([]byte(text)))
}

// writePrivateFile replaces a file atomically. Only the user of the agent can read it.
func writePrivateFile(path, text string) error {
	if before, err := os.ReadFile(path); err == nil && string(before) == text {
		return nil
	}

	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}

	return atomicfile.Write(path, []byte(text), 0o600)
}

// applyIdentity copies identity, broker and address into the configuration.
func (r *resolvedSettings) applyIdentity() error {
	c := &r.config
	c.Domain = r.data.Domain
	c.App = r.data.App
	c.Scope = r.data.Scope
	c.Setup.Packages = r.data.Packages
	c.Setup.Folders = r.data.Folders

	if len(r.data.Broker.Addresses) == 0 {
		return errors.New("the broker is missing: use the setting --broker or user data")
	}

	c.Address = cmp.Or(c.Address, linkedAddress())
	if c.Address == "" {
		c.Address = agentd.FindAddress(r.values["network-interface"], r.data.Broker.Addresses)
	}

	if r.file != "" {
		own, err := filepath.Abs(r.file)
		if err != nil {
			return err
		}
		c.Own = own
	}

	return nil
}

// buildAgentConfig creates everything that the agent works with. closeLog closes its log.
func (p *Program) buildAgentConfig(r *resolvedSettings) (c agentd.Config, closeLog func(), err error) {
	c = r.config
	c.Version = p.Version
	c.Reset = r.reset
	c.Sessions = true
	c.Balancer = balancerCommand()
	c.Handover = p.handover
	level := &slog.LevelVar{}

	word, err := agentd.Level(r.values["log-level"])
	if err != nil {
		return c, nil, err
	}

	level.Set(word)

	out, err := openLog(filepath.Join(c.Dir, "agent.log"), p.Err)
	if err != nil {
		return c, nil, err
	}

	c.Level = level
	c.Log = slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{Level: level}))
	c.Environ = slices.DeleteFunc(slices.Clone(p.Environ), func(s string) bool {
		return strings.HasPrefix(s, agentd.Prefix)
	})
	extractImagePrograms(&c)

	c.Secrets = secretenv.Secrets(p.Environ)
	if s := r.data.Broker.Password; s != "" {
		c.Secrets = append(c.Secrets, s)
	}

	c.Bus = newOpener(r.data.Broker, c.Log)
	c.Switch = r.brokerOpener(c.Log)

	c.Switched = func(_ string, s map[string]string) {
		if err := r.switchBroker(s); err != nil {
			c.Log.Error("save the settings of the other broker", "error", err)
		}
	}

	c.Probes = true
	c.SharedHost = slices.Contains(p.Environ, "ROBOCONF_SHARED_HOST=true")

	for _, v := range p.Environ {
		if id, found := strings.CutPrefix(v, "ROBOCONF_MACHINE="); found {
			c.Machine = id
			procmark.Set(procmark.Machine(id))
		}
	}

	c.Plugins = plugin.NewRegistry(script.New(),
		puppet.New(puppet.Options{}), file.New(file.Options{}), logger.New(c.Log))
	c.Any = external.New()
	if on, _ := scalar.Bool(r.values["simulate-plugins"]); on { // toConfig reports an invalid value
		c.Probes = false // probes would check what no recipe has started
		c.Setup = agentd.Setup{}
		c.Balancer = nil
		c.Plugins = nil
		c.Any = mock.New("any", mock.Options{File: r.values["simulation"], Log: c.Log})
	}

	return c, func() { _ = out.Close() }, nil
}

// extractImagePrograms moves the descriptions of images out of the environment, because it would become too large for
// recipes.
func extractImagePrograms(c *agentd.Config) {
	c.Programs = map[string]string{}
	c.Environ = slices.DeleteFunc(c.Environ, func(v string) bool {
		switch name, value, _ := strings.Cut(v, "="); {
		case name == program.HeldVariable:
			c.Held = program.ParseHeldPorts(value)
		case name == program.WritableVariable:
			// Only printWrittenFiles reads it.
		case name == program.PeersVariable:
			c.Peers = strings.FieldsFunc(value, func(r rune) bool { return r == ',' })
		case strings.HasPrefix(name, program.VariablePrefix):
			c.Programs[name] = value
			c.Console = pid1.Console
		default:
			return false
		}

		return true
	})
}

// switchBroker records the settings of another broker, and stores the user data of this agent with them.
func (r *resolvedSettings) switchBroker(s map[string]string) error {
	next, err := r.parseBrokerSettings(s)
	if err != nil {
		return err
	}

	r.movedBroker.Store(&next)
	d := r.data
	d.Broker = next

	return writePrivateFile(r.storedUserDataPath(), r.originLine+userdata.Format(d))
}

// parseBrokerSettings reads the settings of another broker. The manager sends complete user data, which is used alone.
// Single keys are merged with the current settings, so that for instance the password can stay.
func (r *resolvedSettings) parseBrokerSettings(s map[string]string) (bus.Settings, error) {
	if s[userdata.KeyApp] == "" {
		keys, err := userdata.Keys(userdata.Format(r.data))
		if err != nil {
			return bus.Settings{}, err
		}
		s = values(keys).overriddenBy(s)
	}

	d, err := userdata.Of(s, nil)
	return d.Broker, err
}

// brokerOpener returns the function that opens another broker (MS-90). That function returns nil if the settings are
// those of the current broker.
func (r *resolvedSettings) brokerOpener(log *slog.Logger) func(string, map[string]string) (bus.Opener, error) {
	return func(kind string, s map[string]string) (bus.Opener, error) {
		if !strings.EqualFold(kind, userdata.RabbitMQ) {
			return nil, fmt.Errorf("the messaging type %q is not supported", kind)
		}

		next, err := r.parseBrokerSettings(s)
		if err != nil || next.Equal(r.currentBroker()) {
			return nil, err
		}

		return newOpener(next, log), nil
	}
}

// healthExitCode returns the exit code of the mode execwire.Health.
func healthExitCode() int {
	if pid1.IsReady() {
		return Fine
	}
	return Failed
}
