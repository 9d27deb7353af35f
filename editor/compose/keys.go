package compose

import "github.com/roboconf/workbench/internal/i18n"

// treatment defines how a key of a Compose file is converted.
type treatment struct {
	// Fate is "" for a key that other code of this package converts and reports.
	Fate Fate
	Text string
	// option is the name of the container option; see image.KeyOption.
	option string
	// onlyValue is the only value that the option can have, or "" if it can have any value.
	only string
	// needsConsent means that the option gives the container access to the host.
	consent bool
	// harmlessValues lists the values that need no note.
	usual []string
	// coversSubkeys means that other code handles all keys below this key.
	whole bool
}

// handled is the treatment of a key that other code converts. Its subkeys have their own treatments.
func own(text string) treatment { return treatment{Text: text} }

// handledFully is the treatment of a key that other code converts with all its subkeys.
func all(text string) treatment { return treatment{Text: text, whole: true} }

// leftOut is the treatment of a key that cannot be converted, for the given reason.
func left(text i18n.Text) treatment { return treatment{Fate: Left, Text: i18n.Key(text)} }

// noEffect is the treatment of a key that does not affect the application.
func idle(text string) treatment { return treatment{Fate: Idle, Text: text} }

// asOption is the treatment of a key that becomes the named container option.
func option(name string) treatment { return treatment{Fate: Kept, option: name} }

// except returns the treatment with values that need no note.
func (t treatment) but(v ...string) treatment {
	t.usual = v
	return t
}

func (t treatment) asked() treatment {
	t.consent = true
	return t
}

// hostNamespace is the treatment of a namespace, which a container can share only with the host.
func ofHost(name string) treatment {
	text := i18n.Key("only that of the host can be shared")
	return treatment{Fate: Kept, option: name, only: "host", consent: true, Text: text}
}

const (
	noOption    = "a machine has no such option"
	noNodes     = "there are no nodes"
	noPull      = "an image of the engine is used without asking a registry"
	rootOfAgent = "the agent of the machine needs the privileges of root"
)

// serviceTreatments defines how the keys of a service are converted (compose-spec, 05-services.md, deploy.md,
// build.md). If a key is not listed, its subkeys are. A test checks that all keys of the library are covered.
var ofService = map[string]treatment{
	"annotations":         option("annotations"),
	"attach":              idle("it selects whose output is shown"),
	"blkio_config":        left(noOption),
	"build":               own("`build`, from the root of the project"),
	"cap_add":             option("cap-add").asked(),
	"cap_drop":            left(rootOfAgent),
	"cgroup":              option("cgroupns-mode"),
	"cgroup_parent":       option("cgroup-parent"),
	"command":             own("`command`"),
	"configs":             all("a read-only item of `volumes` for a file, else `file.PATH`"),
	"container_name":      own("an item of `aliases`"),
	"cpu_count":           left(noOption),
	"cpu_percent":         left(noOption),
	"cpu_period":          option("cpu-period"),
	"cpu_quota":           option("cpu-quota"),
	"cpu_rt_period":       option("cpu-realtime-period"),
	"cpu_rt_runtime":      option("cpu-realtime-runtime"),
	"cpu_shares":          option("cpu-shares"),
	"cpus":                option("nano-cpus"),
	"cpuset":              option("cpuset-cpus"),
	"credential_spec":     left("only for Windows containers"),
	"depends_on":          own("an import, and an item of `start-after` unless it waits for more"),
	"develop":             all("`watch.N` for each rule, see [live reload](../guides/reload.md)"),
	"device_cgroup_rules": option("device-cgroup-rules"),
	"devices":             option("devices").asked(),
	"dns":                 option("dns"),
	"dns_opt":             option("dns-options"),
	"dns_search":          option("dns-search"),
	"dockerfile":          left("write it below `build`"),
	"domainname":          left(noOption),
	"entrypoint":          own("`entrypoint`"),
	"env_file":            all("`env-files`; a missing file is a finding"),
	"environment":         own("`env.NAME`; `env-pass` without a value"),
	"expose":              own("the first port is exported as `port`"),
	"extends":             idle("the keys of the extended service are included"),
	"external_links":      left("containers outside of the application are not reached by name"),
	"extra_hosts":         option("extra-hosts"),
	"gpus":                left(noOption),
	"group_add":           option("group-add"),
	"healthcheck":         all("`health` and `health.*`"),
	"hostname":            own("`hostname`"),
	"image":               own("`image`; with `build`, the tag to set"),
	"init":                idle("a machine always has an init process"),
	"ipc":                 ofHost("ipc-mode").but("private", "shareable"),
	"isolation":           left("only for Windows containers").but("default"),
	"label_file":          left("write the labels as `label.NAME`"),
	"labels":              own("`label.NAME`"),
	"links":               own("as `depends_on`; the alias goes to `aliases` of the other service"),
	"log_driver":          left("`roboconf logs` shows the output"),
	"log_opt":             left("`roboconf logs` shows the output"),
	"logging":             left("`roboconf logs` shows the output"),
	"mac_address":         left(noOption),
	"mem_limit":           option("memory"),
	"mem_reservation":     option("memory-reservation"),
	"mem_swappiness":      option("memory-swappiness"),
	"memswap_limit":       option("memory-swap"),
	"models":              left("models are not services; write their addresses into the environment"),
	"net":                 left("each service has its own address on the network of the application"),
	"network_mode": left("each service has its own address on the network of the application").but("bridge",
		"default"),
	"networks":           all("`aliases`; there is one network, and anything else is a finding"),
	"oom_kill_disable":   option("oom-kill-disable"),
	"oom_score_adj":      option("oom-score-adj"),
	"pid":                ofHost("pid-mode"),
	"pids_limit":         option("pids-limit"),
	"platform":           own("`platform`"),
	"ports":              all("`ports`; the first is exported as `port`"),
	"post_start":         left("hooks are not run; put the commands into `command`, or into a job"),
	"pre_start":          left("hooks are not run; put the commands into `command`, or into a job"),
	"pre_stop":           left("hooks are not run; put the commands into `command`, or into a job"),
	"privileged":         option("privileged").asked(),
	"profiles":           own("no instance unless `COMPOSE_PROFILES` or a dependency asks for it"),
	"provider":           left("the file does not say what the provider creates; write recipes for it"),
	"pull_policy":        left(noPull).but("missing", "if_not_present", "never", "build"),
	"pull_refresh_after": left(noPull),
	"read_only":          option("readonly-rootfs"),
	"restart":            own("`restart`; `unless-stopped` is `always`"),
	"runtime":            option("runtime"),
	"scale":              own("as `deploy.replicas`"),
	"secrets":            all("`file.PATH`, with `file-owner.PATH` and `file-mode.PATH`"),
	"security_opt":       option("security-opt"),
	"shm_size":           option("shm-size"),
	"stdin_open":         own("`stdin`"),
	"stop_grace_period":  own("`timeout.stop`"),
	"stop_signal":        own("`stop-signal`"),
	"storage_opt":        option("storage-opt"),
	"sysctls":            option("sysctls"),
	"tmpfs":              option("tmpfs"),
	"tty":                own("`tty`"),
	"ulimits":            option("ulimits"),
	"umask":              left(noOption),
	"use_api_socket":     left("mount the socket of the engine in `volumes`"),
	"user":               own("`user`"),
	"userns_mode":        left(rootOfAgent),
	"uts":                ofHost("uts-mode"),
	"volume_driver":      left(noOption),
	"volumes":            all("`volumes`; `option.tmpfs` for that type"),
	"volumes_from":       own("the named volumes and mounts of the other service"),
	"working_dir":        own("`workdir`"),

	"build.additional_contexts":          own("`build.context.NAME`"),
	"build.args":                         own("`build.arg.NAME`; `build.pass` without a value"),
	"build.cache_from":                   left("the build has no such option"),
	"build.cache_to":                     left("the build has no such option"),
	"build.context":                      own("`build`"),
	"build.dockerfile":                   own("`build.dockerfile`"),
	"build.dockerfile_inline":            own("a `Dockerfile` beside the recipe"),
	"build.entitlements":                 left("the build has no such option"),
	"build.extra_hosts":                  left("the build has no such option"),
	"build.isolation":                    left("the build has no such option"),
	"build.labels":                       left("the build has no such option"),
	"build.network":                      own("`build.network`"),
	"build.no_cache":                     left("the build has no such option"),
	"build.no_cache_filter":              left("the build has no such option"),
	"build.platforms":                    left("the image is built for `platform`, or else for the engine"),
	"build.privileged":                   left("the build has no such option"),
	"build.provenance":                   left("the build has no such option"),
	"build.pull":                         left("the build has no such option"),
	"build.sbom":                         left("the build has no such option"),
	"build.secrets":                      all("`build.secret.ID`"),
	"build.shm_size":                     left("the build has no such option"),
	"build.ssh":                          left("the build has no such option"),
	"build.tags":                         left("the build has no such option"),
	"build.target":                       own("`build.target`"),
	"build.ulimits":                      left("the build has no such option"),
	"depends_on.condition":               own("a service that must complete gets `job = true`"),
	"depends_on.required":                own("`false`: the import is optional"),
	"depends_on.restart":                 left("a service keeps running when another one restarts"),
	"deploy.endpoint_mode":               left(noNodes).but("vip", "dnsrr"),
	"deploy.labels":                      idle("only Swarm reads them"),
	"deploy.mode":                        own("`global` becomes one machine"),
	"deploy.placement":                   left(noNodes),
	"deploy.replicas":                    own("`count` of the instance; with 0 there is none"),
	"deploy.restart_policy":              own("as `restart`"),
	"deploy.restart_policy.condition":    own("as `restart`"),
	"deploy.restart_policy.delay":        own("`restart.delay`"),
	"deploy.restart_policy.max_attempts": own("as `restart`"),
	"deploy.restart_policy.window":       idle("Compose ignores it, too"),
	"deploy.rollback_config":             left("see `application.rollout`"),

	"deploy.update_config.delay":             own("`watch` in `application.rollout`, if there are several batches"),
	"deploy.update_config.failure_action":    own("`update.failure-action`; `continue` becomes `pause`"),
	"deploy.update_config.max_failure_ratio": left("an update stops at its first failure"),
	"deploy.update_config.monitor":           own("`watch` in `application.rollout`"),
	"deploy.update_config.order":             own("`surge` for `start-first`, `roll` for `stop-first`, in `application.rollout`"),
	"deploy.update_config.parallelism":       own("the number of `surge` and `roll`"),

	"deploy.resources.limits.cpus":                    option("nano-cpus"),
	"deploy.resources.limits.devices":                 left(noOption),
	"deploy.resources.limits.generic_resources":       left(noOption),
	"deploy.resources.limits.memory":                  option("memory"),
	"deploy.resources.limits.pids":                    option("pids-limit"),
	"deploy.resources.reservations.cpus":              left(noNodes),
	"deploy.resources.reservations.devices":           left(noOption),
	"deploy.resources.reservations.generic_resources": left(noOption),
	"deploy.resources.reservations.memory":            option("memory-reservation"),
	"deploy.resources.reservations.pids":              left(noNodes),
}

// topLevelTreatments defines how the top-level keys of a Compose file are converted.
var ofFile = map[string]treatment{
	"configs":  all("converted for the services that use them"),
	"include":  all("their services are included"),
	"jobs":     left("write a file of commands for each job"),
	"models":   left("models are not services; write their addresses into the environment"),
	"name":     own("the name of the application, for `init`"),
	"networks": all("all machines of an application share one network; several are a finding"),
	"secrets":  all("converted for the services that use them; an external one is a finding"),
	"services": all("a component with its own machine and an instance"),
	"version":  idle("Compose ignores it, too"),
	"volumes":  all("shared by the components; `volume.NAME` for `external`, `name`, `driver` and `driver_opts`"),
	"x-...":    idle("only referenced by other keys"),
}
