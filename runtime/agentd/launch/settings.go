package launch

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin/mounts"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// setting describes a setting of the program. It can be given as --NAME, as ROBOCONF_AGENT_NAME, as NAME in a file or
// as agent.NAME in user data.
type setting struct {
	name, defaultValue, help string
	key                      string // the key in user data with the same meaning, or ""
	secret                   bool   // not allowed as an argument, because other users can read arguments
}

// allSettings returns all settings, in the order of the help text.
func allSettings() []setting {
	return []setting{
		{
			name: "config",
			help: "properties file with these settings; a missing file is an error only if it is named here",
		},
		{
			name: "parameters",
			help: "location of the user data: a file, a file: or http(s): address, @iaas-ec2, @iaas-openstack, " +
				"@iaas-azure, @iaas-vmware; @reset@ resets the agent",
		},
		{
			name:         "override-properties-with-user-data",
			defaultValue: "true",
			help:         "user data overrides the settings for application, scope, domain, address and messaging",
		},
		{name: "application-name", key: userdata.KeyApp, help: "the application"},
		{
			name: "scoped-instance-path",
			key:  userdata.KeyScope,
			help: "path of the instance that stands for this machine, such as /vm",
		},
		{name: "domain", key: userdata.KeyDomain, help: "domain of the manager; default when empty"},
		{name: "messaging-type", key: userdata.KeyType, help: "rabbitmq"},
		{name: "broker", key: userdata.KeyServer, help: "host:port of the broker; separate several with commas"},
		{name: "broker-user", key: userdata.KeyUser, help: "user of the broker"},
		{name: "broker-password", key: userdata.KeyPassword, secret: true, help: "password of that user"},
		{name: "data", defaultValue: "/var/lib/roboconf-agent", help: "folder of the agent"},
		{name: "ip-address-of-the-agent", help: "address of this machine for other machines; detected when empty"},
		{
			name: "network-interface",
			help: "network interface with that address; when empty or unknown, the one that reaches the broker",
		},
		{
			name: userdata.VolumesSetting,
			help: "devices to mount before recipes: NAME:FOLDER:DEVICE, separated by commas",
		},
		{name: "simulate-plugins", defaultValue: "false", help: "simulate recipes instead of running them"},
		{name: "simulation", help: "file with the durations and failures of simulated recipes; roboconf up writes it"},
		{name: "heartbeat", defaultValue: "60s", help: "period of heartbeats"},
		{
			name: "resync-grace",
			help: "how long imports of the previous process may stay unconfirmed; two heartbeats when empty",
		},
		{
			name:         "cascade",
			defaultValue: "parent-only",
			help:         "whose recipes run when a parent stops: parent-only, deepest-first",
		},
		{name: "boot-id", help: "changes when the machine reboots; read from the system when empty"},
		{
			name:         "on-reboot",
			defaultValue: "restart",
			help:         "what to do with started instances after a reboot: restart, trust (assume that they run)",
		},
		{
			name:         "agent-script-on-restart",
			defaultValue: "false",
			help:         "run the scripts of the target again when the agent restarts",
		},
		{
			name:         "max-recipe-bytes",
			defaultValue: strconv.FormatInt(message.MaxRequestSize, 10),
			help:         "maximum size of the files of one request, in bytes",
		},
		{name: "recipe-timeout", defaultValue: "15m", help: "time limit of a recipe without its own"},
		{name: "drain", defaultValue: "60s", help: "how long a recipe may continue after a shutdown request"},
		{
			name:         "ends-with-machine",
			defaultValue: "false",
			help:         "a shutdown request stops the instances, because the machine ends",
		},
		{name: "readiness-port", help: "TCP port that is open while the programs are ready; needs ends-with-machine"},
		{name: "stop-delay", help: "how long programs keep running after the readiness port has closed"},
		{name: "host-names", help: "names that the readiness port tells the agents of callers, separated by spaces"},
		{name: "run-as", help: "user that runs the recipes of an installer: script=app,puppet=root"},
		{name: "probe-every", defaultValue: "10s", help: "time between two checks of a probe without its own"},
		{
			name:         "probe-delete-anywhere",
			defaultValue: "false",
			help:         "probes may delete files outside of the directory of their instance and of temporary folders",
		},
		{name: "cfg-injection", help: "folder with templates of configuration files"},
		{name: "log-level", defaultValue: "info", help: "off, error, warn, info, debug, trace"},
		{name: "metadata", defaultValue: "http://169.254.169.254", help: "address of the cloud's metadata service"},
	}
}

// findSetting returns a setting by name.
func findSetting(name string) (setting, bool) {
	all := allSettings()
	if k := slices.IndexFunc(all, func(s setting) bool { return s.name == name }); k >= 0 {
		return all[k], true
	}
	return setting{}, false
}

// envName returns the name of the environment variable for a setting.
func envName(name string) string {
	return agentd.Prefix + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
}

// values contains settings by name, and user data by key.
type values map[string]string

// overriddenBy returns a copy of the values in which others take precedence.
func (v values) overriddenBy(others values) values {
	all := maps.Clone(v)
	if all == nil {
		all = values{}
	}

	maps.Copy(all, others)
	return all
}

func defaultValues() values {
	v := values{}
	for _, s := range allSettings() {
		if s.defaultValue != "" {
			v[s.name] = s.defaultValue
		}
	}
	return v
}

// fromEnvironment reads ROBOCONF_AGENT_ variables. An unknown one is an error, because it is probably misspelt.
func fromEnvironment(environ []string) (values, error) {
	v := values{}
	var errs []error
	for _, line := range environ {
		name, value, _ := strings.Cut(line, "=")
		rest, ours := strings.CutPrefix(name, agentd.Prefix)
		if !ours {
			continue
		}

		key := strings.ToLower(strings.ReplaceAll(rest, "_", "-"))
		if _, ok := findSetting(key); !ok {
			errs = append(errs, fmt.Errorf("unknown setting %s", name))
			continue
		}

		v[key] = value
	}

	return v, errors.Join(errs...)
}

// fromText reads a settings file. It may also contain the messaging properties of user data.
func fromText(text string) (values, error) {
	keys, err := userdata.Keys(text)
	if err != nil {
		return nil, err
	}

	var errs []error
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if _, ok := findSetting(key); !ok &&
			!strings.HasPrefix(strings.TrimPrefix(key, userdata.Embedded), userdata.Messaging) && !isIdentity(key) {
			errs = append(errs, fmt.Errorf("unknown setting %s", key))
		}
	}

	return keys, errors.Join(errs...)
}

func isIdentity(key string) bool {
	return key == userdata.KeyApp || key == userdata.KeyScope || key == userdata.KeyDomain
}

// userDataKeys returns the settings as keys of user data, with the keys that the user gave directly.
func (v values) userDataKeys() map[string]string {
	keys := map[string]string{}
	for key, value := range v {
		if _, ok := findSetting(key); !ok {
			keys[key] = value
		}
	}

	for _, s := range allSettings() {
		if value := v[s.name]; s.key != "" && value != "" {
			keys[s.key] = value
		}
	}

	return keys
}

// mergeUserData merges the settings with user data. The setting override-properties-with-user-data decides which of
// them wins.
func (v values) mergeUserData(userData map[string]string) map[string]string {
	own := v.userDataKeys()
	if on, err := scalar.Bool(v["override-properties-with-user-data"]); err == nil && !on {
		return values(userData).overriddenBy(own)
	}
	return values(own).overriddenBy(userData)
}

// toConfig converts the values into a configuration without identity, bus and plugins. The error contains all invalid
// settings.
func (v values) toConfig() (agentd.Config, error) {
	r := &valueParser{v: v}
	c := agentd.Config{
		Dir:              v["data"],
		Address:          v["ip-address-of-the-agent"],
		BootID:           v["boot-id"],
		Inject:           v["cfg-injection"],
		Heartbeat:        r.parseDuration("heartbeat"),
		ResyncGrace:      r.parseDuration("resync-grace"),
		Timeout:          r.parseDuration("recipe-timeout"),
		Drain:            r.parseDuration("drain"),
		ScriptsOnRestart: r.parseBool("agent-script-on-restart"),
		MaxRecipeBytes:   r.parseNumber("max-recipe-bytes"),
		ProbeEvery:       r.parseDuration("probe-every"),
		DeleteAnywhere:   r.parseBool("probe-delete-anywhere"),
		EndsWithMachine:  r.parseBool("ends-with-machine"),
		ReadinessPort:    int(r.parseNumber("readiness-port")),
		StopDelay:        r.parseDuration("stop-delay"),
		HostNames:        strings.Fields(r.v["host-names"]),
	}

	if r.parseChoice("cascade", "parent-only", "deepest-first") == "deepest-first" {
		c.Cascade = agent.DeepestFirst
	}
	if r.parseChoice("on-reboot", "restart", "trust") == "trust" {
		c.OnReboot = agent.Trust
	}

	for pair := range strings.SplitSeq(v["run-as"], ",") {
		installer, user, ok := strings.Cut(strings.TrimSpace(pair), "=")
		switch {
		case pair == "":
		case !ok || installer == "" || user == "":
			r.reject("run-as", "is not a list such as script=app,puppet=root")
		default:
			if c.RunAs == nil {
				c.RunAs = map[string]string{}
			}
			c.RunAs[strings.ToLower(installer)] = user
		}
	}

	var err error
	c.Setup.Volumes, err = mounts.Parse(v[userdata.VolumesSetting])
	if err != nil {
		r.reject(userdata.VolumesSetting, err.Error())
	}

	r.parseBool("simulate-plugins")
	r.parseBool("override-properties-with-user-data")

	if _, err := agentd.Level(v["log-level"]); err != nil {
		r.errs = append(r.errs, fmt.Errorf("setting log-level: %w", err))
	}

	return c, errors.Join(r.errs...)
}

// valueParser parses values and collects the errors.
type valueParser struct {
	v    values
	errs []error
}

func (r *valueParser) reject(name, reason string) {
	r.errs = append(r.errs, fmt.Errorf("setting %s: %q %s", name, r.v[name], reason))
}

func (r *valueParser) parseDuration(name string) time.Duration {
	text := r.v[name]
	if text == "" {
		return 0
	}

	d, err := scalar.Seconds(text)
	if err != nil || d <= 0 {
		r.reject(name, "is not a duration such as 60s or 15m")
	}

	return d
}

func (r *valueParser) parseNumber(name string) int64 {
	text := r.v[name]
	if text == "" {
		return 0
	}

	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n <= 0 {
		r.reject(name, "is not a positive number")
	}

	return n
}

func (r *valueParser) parseChoice(name string, words ...string) string {
	text := strings.ToLower(r.v[name])
	if text != "" && !slices.Contains(words, text) {
		r.reject(name, "is not one of "+strings.Join(words, ", "))
	}
	return text
}

func (r *valueParser) parseBool(name string) bool {
	on, err := scalar.Bool(r.v[name])
	if err != nil && r.v[name] != "" {
		r.reject(name, "is not one of false, true")
	}
	return on
}
