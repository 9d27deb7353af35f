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
	onlyValue string
	// needsConsent means that the option gives the container access to the host.
	needsConsent bool
	// harmlessValues lists the values that need no note.
	harmlessValues []string
	// coversSubkeys means that other code handles all keys below this key.
	coversSubkeys bool
}

// handled is the treatment of a key that other code converts. Its subkeys have their own treatments.
func handled(text string) treatment { return treatment{Text: text} }

// handledFully is the treatment of a key that other code converts with all its subkeys.
func handledFully(text string) treatment { return treatment{Text: text, coversSubkeys: true} }

// leftOut is the treatment of a key that cannot be converted, for the given reason.
func leftOut(text i18n.Text) treatment { return treatment{Fate: Left, Text: i18n.Key(text)} }

// noEffect is the treatment of a key that does not affect the application.
func noEffect(text string) treatment { return treatment{Fate: Idle, Text: text} }

// asOption is the treatment of a key that becomes the named container option.
func asOption(name string) treatment { return treatment{Fate: Kept, option: name} }

// except returns the treatment with values that need no note.
func (t treatment) except(v ...string) treatment {
	t.harmlessValues = v
	return t
}

func (t treatment) withConsent() treatment {
	t.needsConsent = true
	return t
}

// hostNamespace is the treatment of a namespace, which a container can share only with the host.
func hostNamespace(name string) treatment {
	text := i18n.Key("only that of the host can be shared")
	return treatment{Fate: Kept, option: name, onlyValue: "host", needsConsent: true, Text: text}
}

const (
	noOption       = "Roboconf does not support this option"
	noNodes        = "there are no nodes"
	noPull         = "a local image is used without checking the registry"
	agentNeedsRoot = "Roboconf needs root privileges inside the container"
)

// serviceTreatments defines how the keys of a service are converted (compose-spec, 05-services.md, deploy.md,
// build.md). If a key is not listed, its subkeys are. A test checks that all keys of the library are covered.
var serviceTreatments = map[string]treatment{
	"annotations":     asOption("annotations"),
	"attach":          noEffect("it selects whose output is shown"),
	"blkio_config":    leftOut(noOption),
	"build":           handled("`build`, from the root of the project"),
	"cap_add":         asOption("cap-add").withConsent(),
	"cap_drop":        handled("`cap-drop`"),
	"cgroup":          asOption("cgroupns-mode"),
	"cgroup_parent":   asOption("cgroup-parent"),
	"command":         handled("`command`"),
	"configs":         handledFully("a read-only item of `volumes` for a file, else `file.PATH`"),
	"container_name":  handled("an item of `aliases`"),
	"cpu_count":       leftOut(noOption),
	"cpu_percent":     leftOut(noOption),
	"cpu_period":      asOption("cpu-period"),
	"cpu_quota":       asOption("cpu-quota"),
	"cpu_rt_period":   asOption("cpu-realtime-period"),
	"cpu_rt_runtime":  asOption("cpu-realtime-runtime"),
	"cpu_shares":      asOption("cpu-shares"),
	"cpus":            asOption("nano-cpus"),
	"cpuset":          asOption("cpuset-cpus"),
	"credential_spec": leftOut("only for Windows containers"),
	"depends_on": handled("an import, and an item of `start-after` unless it waits for more. " +
		"For the plain image of a known database, cache or queue, it waits until that accepts connections"),
	"develop":             handledFully("`watch.N` for each rule, see [live reload](../guides/reload.md)"),
	"device_cgroup_rules": asOption("device-cgroup-rules"),
	"devices":             asOption("devices").withConsent(),
	"dns":                 asOption("dns"),
	"dns_opt":             asOption("dns-options"),
	"dns_search":          asOption("dns-search"),
	"dockerfile":          leftOut("write it below `build`"),
	"domainname":          leftOut(noOption),
	"entrypoint":          handled("`entrypoint`"),
	"env_file":            handledFully("`env-files`; a missing file is a finding"),
	"environment":         handled("`env.NAME`; `env-pass` without a value"),
	"expose":              handled("the first port is exported as `port`"),
	"extends":             noEffect("the keys of the extended service are included"),
	"external_links":      leftOut("containers outside of the application are not reached by name"),
	"extra_hosts":         asOption("extra-hosts"),
	"gpus":                leftOut(noOption),
	"group_add":           asOption("group-add"),
	"healthcheck":         handledFully("`health` and `health.*`"),
	"hostname":            handled("`hostname`"),
	"image":               handled("`image`; with `build`, the tag to set"),
	"init":                noEffect("a container always has an init process"),
	"ipc":                 hostNamespace("ipc-mode").except("private", "shareable"),
	"isolation":           leftOut("only for Windows containers").except("default"),
	"label_file":          leftOut("write the labels as `label.NAME`"),
	"labels":              handled("`label.NAME`"),
	"links":               handled("as `depends_on`; the alias goes to `aliases` of the other service"),
	"log_driver":          leftOut("`roboconf logs` shows the output"),
	"log_opt":             leftOut("`roboconf logs` shows the output"),
	"logging":             leftOut("`roboconf logs` shows the output"),
	"mac_address":         leftOut(noOption),
	"mem_limit":           asOption("memory"),
	"mem_reservation":     asOption("memory-reservation"),
	"mem_swappiness":      asOption("memory-swappiness"),
	"memswap_limit":       asOption("memory-swap"),
	"models":              leftOut("models are not services; write their addresses into the environment"),
	"net":                 leftOut("each service has its own address on the network of the application"),
	"network_mode":        handled("`network-mode`; `host` is a finding"),
	"networks":            handledFully("`networks`, and `network.NAME` for aliases and addresses"),
	"oom_kill_disable":    asOption("oom-kill-disable"),
	"oom_score_adj":       asOption("oom-score-adj"),
	"pid":                 hostNamespace("pid-mode"),
	"pids_limit":          asOption("pids-limit"),
	"platform":            handled("`platform`"),
	"ports":               handledFully("`ports`; the first is exported as `port`"),
	"post_start":          handledFully("`post-start.N`, with its user, directory and variables"),
	"pre_start":           leftOut("hooks are not run; put the commands into `command`, or into a job"),
	"pre_stop":            leftOut("hooks are not run; put the commands into `command`, or into a job"),
	"privileged":          asOption("privileged").withConsent(),
	"profiles":            handled("see [Profiles](../guides/compose.md#profiles)"),
	"provider":            leftOut("the file does not say what the provider creates; write recipes for it"),
	"pull_policy":         leftOut(noPull).except("missing", "if_not_present", "never", "build"),
	"pull_refresh_after":  leftOut(noPull),
	"read_only":           asOption("readonly-rootfs"),
	"restart":             handled("`restart`; `unless-stopped` is `always`"),
	"runtime":             asOption("runtime"),
	"scale":               handled("as `deploy.replicas`"),
	"secrets":             handledFully("`file.PATH`, with `file-owner.PATH` and `file-mode.PATH`"),
	"security_opt":        asOption("security-opt"),
	"shm_size":            asOption("shm-size"),
	"stdin_open":          handled("`stdin`"),
	"stop_grace_period":   handled("`timeout.stop`"),
	"stop_signal":         handled("`stop-signal`"),
	"storage_opt":         asOption("storage-opt"),
	"sysctls":             asOption("sysctls"),
	"tmpfs":               asOption("tmpfs"),
	"tty":                 handled("`tty`"),
	"ulimits":             asOption("ulimits"),
	"umask":               leftOut(noOption),
	"use_api_socket":      leftOut("mount the Docker socket in `volumes`"),
	"user":                handled("`user`"),
	"userns_mode":         leftOut(agentNeedsRoot),
	"uts":                 hostNamespace("uts-mode"),
	"volume_driver":       leftOut(noOption),
	"volumes":             handledFully("`volumes`; `option.tmpfs` for that type"),
	"volumes_from":        handled("the named volumes and mounts of the other service"),
	"working_dir":         handled("`workdir`"),

	"build.additional_contexts":          handled("`build.context.NAME`"),
	"build.args":                         handled("`build.arg.NAME`; `build.pass` without a value"),
	"build.cache_from":                   leftOut("the build has no such option"),
	"build.cache_to":                     leftOut("the build has no such option"),
	"build.context":                      handled("`build`"),
	"build.dockerfile":                   handled("`build.dockerfile`"),
	"build.dockerfile_inline":            handled("a `Dockerfile` beside the recipe"),
	"build.entitlements":                 leftOut("the build has no such option"),
	"build.extra_hosts":                  leftOut("the build has no such option"),
	"build.isolation":                    leftOut("the build has no such option"),
	"build.labels":                       leftOut("the build has no such option"),
	"build.network":                      handled("`build.network`"),
	"build.no_cache":                     leftOut("the build has no such option"),
	"build.no_cache_filter":              leftOut("the build has no such option"),
	"build.platforms":                    leftOut("the image is built for `platform`, or else for the engine"),
	"build.privileged":                   leftOut("the build has no such option"),
	"build.provenance":                   leftOut("the build has no such option"),
	"build.pull":                         leftOut("the build has no such option"),
	"build.sbom":                         leftOut("the build has no such option"),
	"build.secrets":                      handledFully("`build.secret.ID`"),
	"build.shm_size":                     leftOut("the build has no such option"),
	"build.ssh":                          leftOut("the build has no such option"),
	"build.tags":                         leftOut("the build has no such option"),
	"build.target":                       handled("`build.target`"),
	"build.ulimits":                      leftOut("the build has no such option"),
	"depends_on.condition":               handled("a service that must complete gets `job = true`"),
	"depends_on.required":                handled("`false`: the import is optional"),
	"depends_on.restart":                 leftOut("a service keeps running when another one restarts"),
	"deploy.endpoint_mode":               leftOut(noNodes).except("vip", "dnsrr"),
	"deploy.labels":                      noEffect("only Swarm reads them"),
	"deploy.mode":                        handled("`global` becomes one replica"),
	"deploy.placement":                   leftOut(noNodes),
	"deploy.replicas":                    handled("`count` of the instance; with 0 there is none"),
	"deploy.restart_policy":              handled("as `restart`"),
	"deploy.restart_policy.condition":    handled("as `restart`"),
	"deploy.restart_policy.delay":        handled("`restart.delay`"),
	"deploy.restart_policy.max_attempts": handled("as `restart`"),
	"deploy.restart_policy.window":       noEffect("Compose ignores it, too"),
	"deploy.rollback_config":             leftOut("see `application.rollout`"),

	"deploy.update_config.delay":             handled("`watch` in `application.rollout`, if there are several batches"),
	"deploy.update_config.failure_action":    handled("`update.failure-action`; `continue` becomes `pause`"),
	"deploy.update_config.max_failure_ratio": leftOut("an update stops at its first failure"),
	"deploy.update_config.monitor":           handled("`watch` in `application.rollout`"),
	"deploy.update_config.order":             handled("`surge` for `start-first`, `roll` for `stop-first`, in `application.rollout`"),
	"deploy.update_config.parallelism":       handled("the number of `surge` and `roll`"),

	"deploy.resources.limits.cpus":                    asOption("nano-cpus"),
	"deploy.resources.limits.devices":                 leftOut(noOption),
	"deploy.resources.limits.generic_resources":       leftOut(noOption),
	"deploy.resources.limits.memory":                  asOption("memory"),
	"deploy.resources.limits.pids":                    asOption("pids-limit"),
	"deploy.resources.reservations.cpus":              leftOut(noNodes),
	"deploy.resources.reservations.devices":           leftOut(noOption),
	"deploy.resources.reservations.generic_resources": leftOut(noOption),
	"deploy.resources.reservations.memory":            asOption("memory-reservation"),
	"deploy.resources.reservations.pids":              leftOut(noNodes),
}

// topLevelTreatments defines how the top-level keys of a Compose file are converted.
var topLevelTreatments = map[string]treatment{
	"configs":  handledFully("converted for the services that use them"),
	"include":  handledFully("their services are included"),
	"jobs":     leftOut("write a file of commands for each job"),
	"models":   leftOut("models are not services; write their addresses into the environment"),
	"name":     handled("the name of the application, for `init`"),
	"networks": handledFully("`network.NAME` in each service that joins the network"),
	"secrets":  handledFully("converted for the services that use them; an external one is a finding"),
	"services": handledFully("a component with its own machine and an instance"),
	"version":  noEffect("Compose ignores it, too"),
	"volumes":  handledFully("shared by the components; `volume.NAME` for `external`, `name`, `driver` and `driver_opts`"),
	"x-...":    noEffect("only referenced by other keys"),
}
