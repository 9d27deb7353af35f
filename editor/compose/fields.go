package compose

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/internal/sorting"
)

// treatment defines how a key of a Compose file is converted.
type treatment struct {
	// Fate is "" for a key that other code of this package converts and reports.
	Fate Fate
	Text string
	// option is the name of the option in docker.option.run.OPTION.
	option string
	// usual are values that need no note.
	usual []string
	// whole means that other code handles all keys below it.
	whole bool
}

func own(text string) treatment               { return treatment{Text: text} }
func all(text string) treatment               { return treatment{Text: text, whole: true} }
func left(text string) treatment              { return treatment{Fate: Left, Text: text} }
func changed(text string) treatment           { return treatment{Fate: Changed, Text: text} }
func todo(text string) treatment              { return treatment{Fate: ToDo, Text: text} }
func option(name string) treatment            { return treatment{Fate: Kept, option: name} }
func (t treatment) but(v ...string) treatment { t.usual = v; return t }

// Idle is the fate of a key that does not affect the application.
const Idle Fate = "nothing to carry over"

func idle(text string) treatment { return treatment{Fate: Idle, Text: text} }

const (
	byHand      = "the target has no such option: set it on the machine"
	inStart     = "write it into run.sh, before the program"
	rootOfAgent = "the agent of the machine needs root privileges"
)

// ofService defines how the keys of a service are converted (compose-spec, 05-services.md, deploy.md, build.md). A key
// that is missing here has its subkeys here. A test checks that all keys of the library are covered.
var ofService = map[string]treatment{
	"annotations":   left("the workbench sets its own labels"),
	"attach":        idle("it selects whose output is shown"),
	"blkio_config":  left(byHand),
	"build":         all("`docker compose build` builds the image; the target names it"),
	"cap_add":       option("cap-add"),
	"cap_drop":      left(rootOfAgent),
	"cgroup":        left(byHand),
	"cgroup_parent": option("cgroup-parent"),
	"command": own("`run.sh` runs it; " +
		"arguments without a program need the entry point of the image, which you write there"),
	"configs":                         own("copy the file into the `files` folder of the component, and install it in `deploy.sh`"),
	"configs.gid":                     idle("set it in deploy.sh"),
	"configs.mode":                    idle("set it in deploy.sh"),
	"configs.source":                  own("the file"),
	"configs.target":                  own("its path"),
	"configs.uid":                     idle("set it in deploy.sh"),
	"container_name":                  changed("containers have the name of the deployment; where other services name it as a host, they get its address"),
	"cpu_count":                       left(byHand),
	"cpu_percent":                     left(byHand),
	"cpu_period":                      option("cpu-period"),
	"cpu_quota":                       option("cpu-quota"),
	"cpu_rt_period":                   option("cpu-realtime-period"),
	"cpu_rt_runtime":                  option("cpu-realtime-runtime"),
	"cpu_shares":                      option("cpu-shares"),
	"cpus":                            option("nano-cpus"),
	"cpuset":                          option("cpuset-cpus"),
	"credential_spec":                 left("only for Windows containers"),
	"depends_on":                      own("an import: the service starts after the other one"),
	"depends_on.condition":            own("`service_completed_successfully` makes the other service a job: its start ends when its program succeeds"),
	"depends_on.required":             own("`false`: the import is optional"),
	"depends_on.restart":              own("it stops and starts with the service that it needs"),
	"deploy.endpoint_mode":            left("each machine has its own address, and all addresses are imported").but("vip"),
	"deploy.labels":                   left("the workbench sets its own labels"),
	"deploy.mode":                     own("`global` becomes one machine, because there are no nodes"),
	"deploy.placement":                left("there are no nodes"),
	"deploy.replicas":                 own("the number of machines; with 0 there is none, and other services do not wait for it"),
	"deploy.resources.limits.cpus":    option("nano-cpus"),
	"deploy.resources.limits.devices": left(byHand),
	"deploy.resources.limits.generic_resources":       left(byHand),
	"deploy.resources.limits.memory":                  option("memory"),
	"deploy.resources.limits.pids":                    option("pids-limit"),
	"deploy.resources.reservations.cpus":              left("there are no nodes with reserved resources"),
	"deploy.resources.reservations.devices":           left(byHand),
	"deploy.resources.reservations.generic_resources": left(byHand),
	"deploy.resources.reservations.memory":            option("memory-reservation"),
	"deploy.resources.reservations.pids":              left("there are no nodes with reserved resources"),
	"deploy.restart_policy":                           own("as `restart`"),
	"deploy.restart_policy.condition":                 own("as `restart`"),
	"deploy.restart_policy.delay":                     own("`restart.delay` in `recipe.properties`"),
	"deploy.restart_policy.max_attempts":              own("as `restart`"),
	"deploy.restart_policy.window":                    own("ignored"),
	"deploy.rollback_config":                          left("the plan shows the effects of a change before it is applied"),
	"deploy.update_config":                            left("the plan shows the effects of a change before it is applied"),
	"develop":                                         left("`roboconf up --watch` applies changes of files"),
	"device_cgroup_rules":                             option("device-cgroup-rules"),
	"devices":                                         option("devices"),
	"dns":                                             option("dns"),
	"dns_opt":                                         option("dns-options"),
	"dns_search":                                      option("dns-search"),
	"dockerfile":                                      left("write it below build: `docker compose build` builds the image"),
	"domainname":                                      left(byHand),
	"entrypoint":                                      own("`run.sh` runs it, with the command"),
	"env_file":                                        own("variables of the recipes; the report asks for a missing file"),
	"env_file.format":                                 own("used to read the file"),
	"env_file.path":                                   own("relative to the folder of its Compose file"),
	"env_file.required":                               own("`false`: the file may be missing"),
	"environment":                                     own("variables of the recipes; addresses of other services are imported, the report asks for secrets"),
	"expose":                                          own("exported as `port` and `port_NUMBER`"),
	"extends":                                         idle("the keys of the extended service are included"),
	"external_links":                                  own("services outside of the file are not imported"),
	"extra_hosts":                                     option("extra-hosts"),
	"gpus":                                            left(byHand),
	"group_add":                                       option("group-add"),
	"healthcheck": own("`ready` in `recipe.properties`: " +
		"the service is started while it succeeds"),
	"healthcheck.disable":        own("the start does not wait"),
	"healthcheck.interval":       own("with `retries` and `start_period`: `timeout.start`"),
	"healthcheck.retries":        own("see `interval`"),
	"healthcheck.start_interval": idle("the agent checks at short intervals"),
	"healthcheck.start_period":   own("see `interval`"),
	"healthcheck.test":           own("the command of `health.sh`"),
	"healthcheck.timeout":        own("time limit of one check, at most 5 s"),
	"hostname":                   changed("the machine has the name of its instance; where other services name it as a host, they get its address"),
	"image":                      own("the image of the machine (`docker.image`)"),
	"init":                       idle("a machine always has an init process"),
	"ipc":                        left("machines do not share memory").but("private", "shareable"),
	"isolation":                  left("only for Windows containers").but("default"),
	"label_file":                 left("the workbench sets its own labels"),
	"labels":                     left("the workbench sets its own labels"),
	"links":                      own("as `depends_on`; the alias is a name of the other service"),
	"log_driver":                 left("`roboconf logs` shows what recipes print"),
	"log_opt":                    left("`roboconf logs` shows what recipes print"),
	"logging":                    left("`roboconf logs` shows what recipes print"),
	"mac_address":                left(byHand),
	"mem_limit":                  option("memory"),
	"mem_reservation":            option("memory-reservation"),
	"mem_swappiness":             option("memory-swappiness"),
	"memswap_limit":              option("memory-swap"),
	"models":                     left("models are not services: write their addresses into the environment"),
	"net":                        left("each service has its own machine and address"),
	"network_mode":               left("each service has its own machine and address").but("bridge", "default"),
	"networks":                   all("all machines of an application reach each other; aliases are names of the service"),
	"oom_kill_disable":           option("oom-kill-disable"),
	"oom_score_adj":              option("oom-score-adj"),
	"pid":                        left("machines do not share processes"),
	"pids_limit":                 option("pids-limit"),
	"platform":                   left("the engine chooses the image for its platform"),
	"ports":                      own("exported as `port` and `port_NUMBER`, published on this host (`docker.ports`)"),
	"ports.app_protocol":         idle("not used on one host"),
	"ports.host_ip":              own("the address on this host; without it, only this host reaches the port"),
	"ports.mode":                 idle("there are no nodes"),
	"ports.name":                 idle("only a description"),
	"ports.protocol":             own("`udp` and `sctp` are kept"),
	"ports.published":            own("a range becomes one free port of this host"),
	"ports.target":               own("the exported port"),
	"post_start":                 todo("write the commands into run.sh, in the background"),
	"pre_start": todo("write the commands into deploy.sh, " +
		"or at the beginning of run.sh"),
	"pre_stop":           todo("write the commands into stop.sh"),
	"privileged":         left("if it is necessary, set docker.option.run.privileged = true in the target"),
	"profiles":           own("as in Compose, a service with a profile has no instance unless another service needs it"),
	"provider":           todo("the file does not say what the provider creates: write recipes for it"),
	"pull_policy":        left("an image of the engine is used without asking a registry").but("missing", "if_not_present"),
	"pull_refresh_after": left("an image of the engine is used without asking a registry"),
	"read_only":          left("the agent writes files on its machine"),
	"restart":            own("`restart` in `recipe.properties`"),
	"runtime":            option("runtime"),
	"scale":              own("as `deploy.replicas`"),
	"secrets":            own("`up` asks for it, and `run.sh` writes it to /run/secrets"),
	"secrets.gid":        left("run.sh writes a file that only root can read"),
	"secrets.mode":       left("run.sh writes a file that only root can read"),
	"secrets.source":     own("its name"),
	"secrets.target":     own("its path"),
	"secrets.uid":        left("run.sh writes a file that only root can read"),
	"security_opt":       option("security-opt"),
	"shm_size":           option("shm-size"),
	"stdin_open":         left("programs of recipes have no terminal"),
	"stop_grace_period":  own("`timeout.stop` in `recipe.properties`"),
	"stop_signal":        own("`stop.sh` sends it"),
	"storage_opt":        option("storage-opt"),
	"sysctls":            option("sysctls"),
	"tmpfs":              option("tmpfs"),
	"tty":                left("programs of recipes have no terminal"),
	"ulimits":            option("ulimits"),
	"umask":              left(inStart + " (umask)"),
	"use_api_socket":     left("machines do not reach the container engine"),
	"user": left("the program runs as root: " +
		"write user into recipe.properties"),
	"userns_mode":         left(rootOfAgent),
	"uts":                 left(byHand),
	"volume_driver":       left(byHand),
	"volumes":             own("named volumes outlive the machine (`docker.volumes`); copy files of your host yourself"),
	"volumes.bind":        idle("files are copied, not mounted"),
	"volumes.consistency": idle("files are copied, not mounted"),
	"volumes.image":       left("images cannot be mounted"),
	"volumes.read_only":   idle("the machine has its own copy"),
	"volumes.source":      own("its name, or a path of your host"),
	"volumes.target":      own("its path"),
	"volumes.tmpfs":       all("the option `tmpfs` contains its size"),
	"volumes.type":        own("a named volume, or files of your host"),
	"volumes.volume":      left("the data is on the machine: create the folder in deploy.sh"),
	"volumes_from":        left("machines do not share files"),
	"working_dir":         own("`run.sh` changes to it"),
}

// ofFile defines how the other keys of a Compose file are converted.
var ofFile = map[string]treatment{
	"configs":  idle("reported for the service that uses them"),
	"include":  idle("their services are included"),
	"jobs":     left("write a file of commands for each job"),
	"models":   left("models are not services: write their addresses into the environment"),
	"name":     idle("the application has the name of its folder"),
	"networks": all("all machines of an application reach each other"),
	"secrets":  idle("reported for the service that uses them"),
	"services": all("a component with its own machine and an instance"),
	"version":  idle("Compose ignores it, too"),
	"volumes":  idle("reported for the service that uses them"),
	"x-...":    idle("only referenced by other keys"),
}

// serviceKeys returns the possible keys of a service, sorted.
func serviceKeys() []string {
	var keys []string
	for _, f := range fieldsOf(reflect.TypeFor[types.ServiceConfig]()) {
		keys = append(keys, f.key)
	}
	slices.Sort(keys)
	return keys
}

// field is a field of a type of the library, with its key in a file.
type field struct {
	key   string
	index []int
	typ   reflect.Type
}

// fieldsOf returns the fields of a structure that a file can contain, including embedded ones, without extensions
// (x-...).
func fieldsOf(t reflect.Type) []field {
	var all []field
	for i := range t.NumField() {
		f := t.Field(i)
		key, rest, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		switch {
		case !f.IsExported() || key == "-" || f.Type == reflect.TypeFor[types.Extensions]():
		case key == "" && strings.Contains(rest, "inline"):
			for _, inner := range fieldsOf(f.Type) {
				inner.index = append([]int{i}, inner.index...)
				all = append(all, inner)
			}
		default:
			if key == "" {
				key = strings.ToLower(f.Name)
			}
			all = append(all, field{key, []int{i}, f.Type})
		}
	}
	return all
}

// structure returns the structure type to which a value refers, through pointers, lists and maps; nil if there is none.
func structure(t reflect.Type) reflect.Type {
	for {
		switch t.Kind() {
		case reflect.Struct:
			return t
		case reflect.Pointer, reflect.Slice, reflect.Map:
			t = t.Elem()
		default:
			return nil
		}
	}
}

// structures returns the structures to which a value refers, in the order of lists and names.
func structures(v reflect.Value) (found []reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		return []reflect.Value{v}
	case reflect.Pointer:
		if !v.IsNil() {
			return structures(v.Elem())
		}
	case reflect.Slice:
		for i := range v.Len() {
			found = append(found, structures(v.Index(i))...)
		}
	case reflect.Map:
		keys := v.MapKeys()
		sorting.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
		for _, key := range keys {
			found = append(found, structures(v.MapIndex(key))...)
		}
	}
	return found
}

// tellFields adds notes for the keys of a structure, as defined in a table. Keys that are not in the table are reported
// as lost.
func (c *conversion) tellFields(s *service, table map[string]treatment, path string, v reflect.Value) {
	for _, f := range fieldsOf(v.Type()) {
		value := v.FieldByIndex(f.index)
		if empty(value) || path == "" && f.key == "name" {
			continue
		}
		at := strings.TrimPrefix(path+"."+f.key, ".")
		t, known := table[at]
		if structure(f.typ) != nil && (!known || t.Fate == "" && !t.whole) {
			for _, inner := range structures(value) {
				c.tellFields(s, table, at, inner)
			}
			continue
		}
		if !known {
			t = left("has no counterpart in the model")
		}
		c.treat(s, at, t, value)
	}
}

func (c *conversion) treat(s *service, key string, t treatment, value reflect.Value) {
	name := ""
	if s != nil {
		name = s.Name
	}
	switch {
	case t.Fate == "" || t.Fate == Idle || slices.Contains(t.usual, fmt.Sprint(value)):
	case t.option != "" && c.unset(value.Interface()) != "":
		c.askUnset(name, key, c.unset(value.Interface()), "it is left out")
	case t.option != "":
		text := c.vault.spelled(optionText(value))
		s.setOption(t.option, text)
		c.note(name, Kept, key, "docker.option.run.%s = %s in target.properties", t.option, text)
	default:
		c.note(name, t.Fate, key, "%s", strings.ReplaceAll(t.Text, "`", ""))
	}
}

// empty reports whether a value is empty, so that nothing is lost without it.
func empty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Slice, reflect.Map:
		return v.Len() == 0
	case reflect.Pointer:
		return v.IsNil() || v.Elem().Kind() == reflect.Struct && v.Elem().IsZero()
	default:
		return v.IsZero()
	}
}

// optionText writes a value for an option of a container (docker/option.go).
func optionText(v reflect.Value) string {
	switch value := reflect.Indirect(v).Interface().(type) {
	case types.HostsList:
		hosts := value.AsList(":")
		slices.Sort(hosts)
		return strings.Join(hosts, ",")
	case types.StringList:
		return strings.Join(value, ",")
	case []string:
		return strings.Join(value, ",")
	case types.Mapping:
		return assignments(value)
	case map[string]string:
		return assignments(value)
	case []types.DeviceMapping:
		var devices []string
		for _, d := range value {
			devices = append(devices, strings.TrimRight(d.Source+":"+d.Target+":"+d.Permissions, ":"))
		}
		return strings.Join(devices, ",")
	case map[string]*types.UlimitsConfig:
		limits := map[string]string{}
		for name, l := range value {
			if limits[name] = fmt.Sprint(l.Single); l.Single == 0 {
				limits[name] = fmt.Sprintf("%d:%d", l.Soft, l.Hard)
			}
		}
		return assignments(limits)
	case types.UnitBytes:
		return fmt.Sprint(int64(value))
	case types.NanoCPUs:
		return nano(float32(value))
	case float32:
		return nano(value)
	default:
		return fmt.Sprint(value)
	}
}

func assignments(m map[string]string) string {
	var list []string
	for _, name := range sortedKeys(m) {
		list = append(list, name+"="+m[name])
	}
	return strings.Join(list, ",")
}

// setOption sets an option of the container. Folders in memory come from tmpfs, and from volumes of that type.
func (s *service) setOption(name, value string) {
	if before := s.options[name]; name == "tmpfs" && before != "" {
		value = before + "," + value
	}
	s.options[name] = value
}

// nano returns a number of processors in billionths. It is rounded to thousandths, because the library stores only
// about seven digits.
func nano(cpus float32) string { return fmt.Sprint(int64(math.Round(float64(cpus)*1e3)) * 1e6) }
