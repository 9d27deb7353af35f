package archtest

// What several packages may reach. Each list ends with a blank, so that lists can be added.
const (
	language = `
		model model/measure model/source model/textfile model/near model/diag model/syntax model/tint
		model/properties model/decl model/load model/bind model/rule model/command model/probe model/recipe
		model/external model/image model/packages model/check model/page internal/config/targetkeys internal/config
		internal/config/sshurl internal/config/webrules model/services internal/codec/javaprops
		internal/config/profiletext mvdan.cc/sh/v3 model/cron model/job model/rollout github.com/netresearch/go-cron `
	scripts = `
		model/near model/source model/diag model/textfile model/syntax model/tint model/rule model/command
		model/measure model/probe runtime/api/planline
		runtime/manager/... runtime/status runtime/operation internal/codec/phrase
		model/job model/cron internal/codec/javaprops
		runtime/barrier model/properties model/rollout model/bind model/services github.com/netresearch/go-cron `
	machines = scripts + `
		runtime/lifecycle internal/codec/jsoncodec runtime/message runtime/fsm runtime/agent runtime/manager
		runtime/explain internal/codec/phrase runtime/operation `
	world = language + machines + `
		internal/parallel runtime/bus/memory runtime/fault simulator/profile simulator/scenario simulator/trace
		simulator/failover simulator/property simulator/visitor simulator/whatif simulator runtime/probe runtime/api/planline
		runtime/api/visit runtime/plan/... runtime/replicas simulator/timetable `
	weakPoints = " simulator/weak model/external runtime/target internal/retry internal/codec/javaprops "
	comparing  = " simulator/compare/... simulator/capacity/... internal/gitfiles "
	values     = `
		internal/codec/javaprops internal/codec/jsoncodec model model/source model/textfile runtime/lifecycle runtime/message `
	settings = `
		model model/source model/diag model/near model/textfile model/syntax model/tint model/properties
		internal/config/targetkeys internal/config internal/config/sshurl internal/config/webrules model/rollout `
	probing     = "model/measure runtime/probe runtime/probe/... runtime/patch/... runtime/deployment/database runtime/replicas "
	workflows   = " workflow editor/watch github.com/fsnotify/fsnotify golang.org/x/sys internal/gitfiles runtime/sources "
	dockerfiles = " internal/codec/dockersyntax github.com/moby/buildkit "
	yaml        = `
		github.com/compose-spec/compose-go/v2 github.com/distribution/reference github.com/docker/go-connections
		github.com/docker/go-units github.com/go-viper/mapstructure/v2 github.com/mattn/go-shellwords
		github.com/opencontainers/go-digest github.com/santhosh-tekuri/jsonschema/v6 github.com/sirupsen/logrus
		github.com/xhit/go-str2duration/v2 go.yaml.in/yaml/v4 golang.org/x/sync golang.org/x/sys golang.org/x/text `
	conversion = yaml + dockerfiles + `
		editor/compose editor/detect/... editor/merge internal/gitfiles internal/codec/javaprops
		github.com/Masterminds/semver/v3 github.com/pelletier/go-toml/v2 golang.org/x/mod `
	engine = dockerfiles + `
		model/image model/properties model/near model/syntax model/tint runtime/agentd/pid1 runtime/patch/...
		runtime/agentd/dbscan runtime/agentd/brokerlink runtime/target/userdata runtime/target/staging internal/secret
		docker/transfer github.com/klauspost/compress github.com/pelletier/go-toml/v2 github.com/vbatts/tar-split
		github.com/moby/... github.com/containerd/errdefs github.com/distribution/reference
		github.com/docker/go-connections github.com/docker/go-units github.com/felixge/httpsnoop
		github.com/go-logr/... github.com/opencontainers/... go.opentelemetry.io/... `
	// requests is what the proxy needs to answer requests.
	requests = `
		runtime/agentd/upstream runtime/platform/requestlog internal/config/webrules internal/config/targetkeys
		model/diag github.com/klauspost/compress `
	// acme comes with the platform of containers, whose proxy gets certificates.
	acme = `
		runtime/platform/container/certs github.com/caddyserver/... github.com/mholt/acmez/v3 go.uber.org/... `
	loadTests = `
		workflow/loadrun simulator/capacity/... github.com/tsenart/vegeta/v12 golang.org/x/net golang.org/x/sys `
	// sockets is what a new proxy needs to take over the ports of the old one.
	sockets = " internal/sys/takeover golang.org/x/sys "
	clouds  = "runtime/target runtime/target/cloud internal/config/targetkeys model model/diag model/source "
	// imageModel is the description of an image, with its volumes.
	imageModel = " model/image model/properties model/near model/syntax model/textfile model/tint "
	system     = `
		internal/locale internal/sys/atomicfile internal/sys/boot internal/sys/daemon internal/sys/filelock
		internal/sys/disk internal/sys/freeport internal/sys/linuxbin internal/secretenv internal/execwire
		internal/sys/online internal/retry internal/sys/procstat internal/sshargs internal/codec/tarfile
		internal/sys/noprompt internal/sys/procmark internal/shellword internal/codec/wal internal/codec/jsonfile
		internal/sys/openfiles internal/sys/cgroup internal/sys/confine internal/sys/resident internal/pgupgrade
		internal/sys/takeover `
	sourceParts = `
		runtime/sources internal/gitfiles internal/parallel internal/trust internal/codec/jsoncodec runtime/lifecycle
		runtime/message `
	cells    = "internal/cell internal/sanitize charm.land/... github.com/charmbracelet/... github.com/rivo/uniseg "
	managing = language + machines + sourceParts + `
		runtime/managerd/... runtime/bus runtime/eventloop runtime/plan/... runtime/plugin/mustache runtime/probe
		runtime/target/userdata internal/codec/javaprops internal/notify/...
		internal/secret github.com/emersion/...
		go.etcd.io/bbolt golang.org/x/sys `
	fixtures = sourceParts + `
		internal/codec/javaprops internal/codec/jsonfile internal/testing/wait internal/notify/...
		internal/secret internal/trust internal/proxy runtime/... samples
		github.com/emersion/... go.etcd.io/bbolt golang.org/x/sys go.yaml.in/yaml/v4
		golang.org/x/crypto github.com/klauspost/compress `
	apiTypes = scripts + settings + `
		model/bind internal/codec/jsoncodec runtime/lifecycle runtime/message runtime/fsm runtime/manager runtime/target
		runtime/platform/price present runtime/api/planline runtime/api/visit runtime/api runtime/api/feed
		internal/codec/phrase runtime/operation runtime/plan/...
		internal/trust internal/sys/atomicfile internal/retry `
	platformTypes = language + machines + apiTypes + sourceParts + `
		internal/codec/javaprops internal/secret internal/trust runtime/bus runtime/managerd/template runtime/plan/...
		runtime/platform/ingress runtime/platform/requestlog runtime/agentd/upstream runtime/plugin/cause
		runtime/plugin/program runtime/platform runtime/platform/reach go.yaml.in/yaml/v4 `
)

// Why an arrow must not be there.
const (
	stdOnly  = "the model uses the standard library only, so that agents, servers and tools can all use it"
	pure     = "a state machine knows the model, the life cycle and the messages; event loops import it"
	inMemory = "the simulator runs the state machines in memory; an adapter could change a real machine"
	noScreen = "the editor packages do not know the terminal, because the language server uses them too"
	screen   = "the terminal imports no adapter; cmd passes them in"
	seam     = "an interface package has a few types; all its importers would depend on an adapter in it"
	leaf     = "it is used everywhere, so it imports no other package of ours"
	part     = "it is a part of a deployment, which passes in what it needs"
	sdk      = "the SDK of a cloud stays in the package of its handler"
)

// importRule says what a package may import, directly or through others, and why no more.
type importRule struct{ pkg, reason, reach string }

// mayReach has one rule per package, sorted by name. A path that ends with ... stands for all below it. The standard
// library, model/debian and model/scalar are in reach of all; those of system, of all that may use files.
var mayReach = []importRule{
	{"catalogue/...", "commands and the terminal share it, so it knows only files", language + `
		catalogue/... editor/langquery editor/names editor/refactor editor/text github.com/rivo/uniseg`},
	{"catalogue/edit", "commands and the terminal share it, so it knows only files", language + conversion + `
		catalogue/... editor/langquery editor/names editor/refactor editor/text github.com/rivo/uniseg model/services`},
	{"catalogue/harden", "commands and the terminal share it, so it knows neither", world + weakPoints + sourceParts +
		conversion + `
		catalogue/... editor/... samples github.com/rivo/uniseg`},
	{"catalogue/packagetest", "it is a client of the API, like a command", world + apiTypes + conversion + `
		catalogue/... editor/compose editor/merge editor/langquery editor/names editor/refactor editor/text
		github.com/rivo/uniseg
		editor/workspace internal/codec/javaprops runtime/api/client runtime/plugin/mustache samples`},
	{"catalogue/scaffold", "it writes files, then checks them", language + conversion + `
		catalogue catalogue/edit editor/names editor/refactor
		editor/compose editor/text editor/workspace editor/langquery github.com/rivo/uniseg internal/sys/atomicfile
		internal/codec/javaprops samples editor/merge model/services`},
	{"cmd/roboconf", "cmd connects everything", world + loadTests + engine + acme + conversion + cells + `
		docs/reference docs/start cmd/roboconf/internal/... workflow workflow/move
		github.com/emersion/... simulator/calibrate simulator/explore simulator/rehearsal simulator/weak
		simulator/compare/...
		catalogue/... simulator/calibrate/history present runtime/... docker/... editor/... tui/... diagram/...
		samples course/... internal/...
		software.sslmate.com/... golang.org/x/crypto golang.org/x/image go.etcd.io/bbolt filippo.io/age
		github.com/rabbitmq/amqp091-go github.com/spf13/... github.com/fsnotify/fsnotify github.com/sahilm/fuzzy
		github.com/aws/... github.com/Azure/... github.com/gophercloud/... simulator/player server/...
		github.com/creack/pty golang.org/x/net github.com/coder/websocket k8s.io/...
		golang.org/x/crypto/x509roots/fallback
		simulator/trace/recorded`},
	{
		"cmd/roboconf-agent", "the agent's program has no parser, no terminal and one external module",
		values + probing + `
		runtime/agentd runtime/fsm runtime/agent runtime/eventloop runtime/bus runtime/bus/amqp
		runtime/target/userdata runtime/plugin/... runtime/agentd/... runtime/agentd/launch runtime/bus/reconnect
		github.com/rabbitmq/amqp091-go`,
	},
	{
		"simulator/calibrate/history",
		"it connects the history of a deployment to the calibration; it knows no terminal",
		world + engine + `
		simulator/calibrate internal/... present runtime/... docker/... samples editor/watch github.com/... golang.org/x/...
		go.etcd.io/bbolt software.sslmate.com/...`,
	},
	{
		"cmd/roboconf/internal/...",
		"package main passes in the clouds, whose SDKs make each test slow to link", world + loadTests + engine + acme + `
		catalogue/... cmd/roboconf/internal/... course/... diagram/... docker/... docs/reference editor/... internal/...
		workflow present runtime/... samples server/... simulator/... tui/... filippo.io/age github.com/coder/websocket k8s.io/...
		github.com/rogpeppe/go-internal workflow/move
		github.com/creack/pty github.com/emersion/... github.com/fsnotify/fsnotify github.com/rabbitmq/amqp091-go
		github.com/sahilm/fuzzy github.com/spf13/... go.etcd.io/bbolt golang.org/x/... software.sslmate.com/... ` +
			conversion + cells,
	},
	{"course", "exercises are values; checking and packing them needs no terminal", world + weakPoints + `
		runtime/plan/...
		samples catalogue editor/langquery editor/names editor/refactor editor/text github.com/rivo/uniseg`},
	{"course/class/...", "a class knows the names of exercises, but no file of a student", "course/class/..."},
	{"course/coursetest", "it gives the same keys to tests with and without a real terminal", world + weakPoints + `
		course internal/testing/english internal/testing/testenv
		samples catalogue editor/langquery editor/names editor/refactor editor/text github.com/rivo/uniseg`},
	{"docker", "it creates containers; the caller decides what runs in them", values + engine + `
		runtime/bus runtime/target docker/hostimage docker/hostport docker/aptconfig docker/dockerfile
		model/diag internal/i18n
		internal/config/targetkeys runtime/plugin/program`},
	{"docker/aptconfig", leaf, ""},
	{
		"docker/dockerfile",
		"it works on text and files, and knows no engine",
		dockerfiles + "github.com/moby/patternmatcher",
	},
	{"docker/hostimage", leaf, ""},
	{"docker/hostport", "it decides about ports, and knows no engine", values + "internal/sys/atomicfile"},
	{"docker/swarm", "it creates services; the caller decides what runs in them", values + engine + clouds + `
		docker/... runtime/bus runtime/target/cluster runtime/plugin/program internal/config/webrules`},
	{"docker/transfer", leaf, "github.com/klauspost/compress github.com/opencontainers/... github.com/vbatts/tar-split"},
	{"docs/reference", leaf, ""},
	{"e2e", "it finds programs, and every end-to-end test imports it", "internal/testing/testenv"},
	{"e2e/...", "end-to-end tests use the product; nothing uses them", world + engine + acme + `
		e2e/... internal/... present runtime/... docker/... samples github.com/... golang.org/x/... go.etcd.io/bbolt
		software.sslmate.com/... go.yaml.in/yaml/v4 catalogue/... editor/...`},
	{"e2e/clustertest/story", "it is an end-to-end test, with the helpers of those", world + engine + acme + `
		e2e/... internal/... present runtime/... docker/... samples github.com/... golang.org/x/... go.etcd.io/bbolt
		software.sslmate.com/... go.yaml.in/yaml/v4 editor/... docs/reference server/... simulator/... tui/... diagram/...`},
	{"editor/assist/...", noScreen, language + `
		editor/langquery editor/names editor/assist/... github.com/sahilm/fuzzy`},
	{"editor/autosave", noScreen, language + "editor/langquery editor/text editor/workspace github.com/rivo/uniseg"},
	{"editor/compose", "it reads another format, which only new projects need", language + yaml + dockerfiles + `
		editor/detect editor/detect/routes github.com/pelletier/go-toml/v2 github.com/Masterminds/semver/v3
		internal/codec/javaprops internal/shellword`},
	{"editor/detect/...", "a language only reads the files that it is given", language + dockerfiles + `
		editor/detect/... internal/testing/golden internal/shellword github.com/rogpeppe/go-internal
		github.com/pelletier/go-toml/v2 github.com/Masterminds/semver/v3 golang.org/x/mod go.yaml.in/yaml/v4`},
	{"editor/filesearch", noScreen, language + "editor/langquery editor/text editor/workspace github.com/rivo/uniseg"},
	{"editor/langquery", noScreen, language},
	{"editor/lsp/...", "the language server does not know the terminal", language + `
		editor/... github.com/fsnotify/fsnotify github.com/sahilm/fuzzy github.com/rivo/uniseg`},
	{"editor/merge", noScreen, language + "editor/text github.com/rivo/uniseg"},
	{"editor/names", noScreen, language + "editor/langquery"},
	{"editor/refactor", "changes are computed from the model only; the caller applies them", language + `
		editor/langquery editor/names`},
	{"editor/text", noScreen, "model/source github.com/rivo/uniseg"},
	{"editor/vim", noScreen, "model/source editor/text github.com/rivo/uniseg"},
	{"editor/watch", noScreen, "model/textfile github.com/fsnotify/fsnotify"},
	{"editor/workspace", noScreen, language + "editor/langquery"},
	{"internal/...", "internal tools know the model, not the programs", world + `
		internal/... github.com/... charm.land/... golang.org/x/...`},
	{"internal/testing/animation", "it records the program from outside", cells + `
		internal/cell tui/tuitest tui/tuitest/terminal github.com/creack/pty golang.org/x/...`},
	{"internal/testing/archtest", leaf, ""},
	{"internal/sys/atomicfile", leaf, ""},
	{"internal/codec/jsonfile", leaf, "internal/sys/atomicfile"},
	{"internal/sys/boot", leaf, ""},
	{
		"cmd/roboconf/internal/checker/...", "it checks folders for commands, which pass in their streams and styles",
		language + sourceParts + `
		editor/... cmd/roboconf/internal/checker cmd/roboconf/internal/excerpt github.com/fsnotify/fsnotify
		github.com/rivo/uniseg`,
	},
	{"internal/testing/clitest", "it runs the program in tests, and removes what they deployed", world + engine + acme + `
		docs/reference
		server/picture diagram diagram/overview diagram/scene internal/cell editor/text
		internal/... present runtime/... docker/... samples tui/tuitest/terminal editor/watch github.com/...
		golang.org/x/... go.etcd.io/bbolt software.sslmate.com/... server/... simulator/... go.yaml.in/yaml/v4
		simulator/trace/recorded internal/sanitize`},
	{"cmd/roboconf/internal/kitfile", "it is a format, and knows no engine", `
		docker/transfer github.com/klauspost/compress github.com/opencontainers/... github.com/vbatts/tar-split`},
	{"cmd/roboconf/internal/clipboard", leaf, ""},
	{
		"cmd/roboconf/internal/help",
		"it knows no command",
		"model/source model/diag internal/locale github.com/spf13/...",
	},
	{"docs/start", leaf, ""},
	{"internal/config", "checks and commands share it, so it only reads files", settings},
	{"internal/locale", "it has the catalogue, and knows no value", "model/source model/diag"},
	{"internal/sys/daemon", leaf, ""},
	{
		"cmd/roboconf/internal/doctor",
		"it looks at the engine, the broker, the disk and the terminal", world + engine + acme + cells + `
		docker/... editor/watch internal/... present runtime/... samples internal/cell tui/theme github.com/...
		golang.org/x/...
		go.etcd.io/bbolt software.sslmate.com/... go.yaml.in/yaml/v4`,
	},
	{"cmd/roboconf/internal/excerpt", "it prints findings with and without a terminal", `
		model/source model/diag github.com/rivo/uniseg`},
	{"internal/sys/disk", leaf, ""},
	{"internal/sys/filelock", leaf, ""},
	{"internal/sys/freeport", leaf, ""},
	{"internal/sys/online", leaf, ""},
	{"internal/gitfiles", "it lists files for models, builds and watchers", "model/source model/textfile"},
	{"internal/testing/elftest", leaf, ""},
	{"internal/testing/english", "it reads the catalogue as files", "internal/testing/testenv"},
	{"internal/testing/golden", leaf, ""},
	{"internal/i18n", leaf, ""},
	{"internal/codec/dockersyntax", leaf, "github.com/moby/buildkit"},
	{"internal/codec/javaprops", leaf, ""},
	{"internal/codec/jsoncodec", leaf, ""},
	{"internal/notify/mail", "it sends messages; the caller knows who asked for them", "github.com/emersion/..."},
	{"internal/notify/webhook", "it posts messages; the caller knows who asked for them", ""},
	{"internal/parallel", leaf, ""},
	{"internal/codec/pgdump", leaf, ""},
	{"internal/pgupgrade", leaf, ""},
	{"internal/codec/phrase", leaf, ""},
	{"internal/sys/linuxbin", leaf, ""},
	{"internal/sys/noprompt", leaf, ""},
	{"internal/sys/openfiles", leaf, ""},
	{"internal/sys/resident", leaf, ""},
	{"internal/sys/takeover", leaf, "golang.org/x/sys"},
	{"internal/sys/procmark", leaf, ""},
	{"internal/sys/cgroup", leaf, ""},
	{"internal/sys/confine", leaf, ""},
	{"internal/sys/procstat", leaf, ""},
	{"internal/config/profiletext", "checks and the simulator share it", "model/source model/diag model/textfile"},
	{"internal/proxy", "it forwards bytes of any protocol", ""},
	{"cmd/roboconf/internal/resolved", "it reads a model", "model model/source"},
	{"internal/retry", leaf, ""},
	{"internal/secret", leaf, ""},
	{"internal/secretenv", leaf, ""},
	{"internal/testing/manualtest", "it types commands into a shell", "internal/testing/testenv internal/testing/wait"},
	{"internal/testing/seed", leaf, ""},
	{"internal/shellword", leaf, ""},
	{"internal/sshargs", leaf, ""},
	{"internal/execwire", leaf, ""},
	{"runtime/sources", "checks, watchers and the manager share it", language + sourceParts},
	{"internal/config/sshurl", leaf, ""},
	{"internal/config/targetkeys", "it has tables and rules for text, which model, editor and handlers use", `
		model/source model/diag internal/i18n`},
	{"internal/config/webrules", "checks, plans and the proxy share it", `
		internal/config/targetkeys model/source model/diag`},
	{"internal/testing/testenv", leaf, ""},
	{"internal/trust", leaf, ""},
	{
		"cmd/roboconf/internal/userconfig", "cmd passes it to the terminal",
		sourceParts + world + apiTypes + cells + conversion + loadTests + comparing + `
		simulator/rehearsal simulator/weak model/external
		catalogue/... course/... editor/... runtime/plan/... runtime/plugin/mustache samples tui/... diagram/...
		runtime/environment runtime/environment/setup internal/codec/javaprops workflow/move
		github.com/fsnotify/fsnotify github.com/sahilm/fuzzy golang.org/x/image`,
	},
	{"internal/testing/wait", leaf, ""},
	{"internal/codec/tarfile", leaf, ""},
	{"internal/codec/wal", leaf, ""},
	{"model", stdOnly, "model/source"},
	{"model/bind", "it resolves values; check reports problems", "model model/source"},
	{"model/check", "the rules read scripts and jobs too, which needs a shell parser and the times of jobs", language},
	{"model/command", stdOnly, "model model/near model/source model/diag model/textfile model/syntax model/tint"},
	{"model/cron", "it computes times from texts; the caller has the clock", `
		model/source model/diag github.com/netresearch/go-cron`},
	{"model/debian", stdOnly, ""},
	{"model/decl", stdOnly, "model model/near model/source model/diag model/textfile model/syntax"},
	{"model/diag", stdOnly, "model/source"},
	{"model/external", "it changes a model, with its commands and jobs", scripts + "model model/bind model/services"},
	{
		"model/image",
		stdOnly,
		"model model/near model/source model/diag model/textfile model/syntax model/tint model/properties",
	},
	{"model/job", "it reads small files, which name times", `
		model/near model model/source model/diag model/textfile model/syntax model/tint model/properties model/cron
		github.com/netresearch/go-cron internal/codec/javaprops`},
	{"model/load", stdOnly, `
		model/image
		model model/textfile model/near model/source model/diag model/syntax model/tint model/properties model/decl
		model/bind model/packages model/rollout`},
	{"model/measure", "agents use it, without the parser of probe files", ""},
	{"model/near", stdOnly, ""},
	{
		"model/packages",
		stdOnly,
		"model model/near model/source model/diag model/textfile model/syntax model/tint model/properties",
	},
	{"model/page", stdOnly, "model/source model/diag"},
	{"model/probe", stdOnly, "model/measure model/near model/source model/diag model/textfile model/syntax model/tint"},
	{"model/properties", stdOnly, "model/near model/source model/diag model/textfile model/syntax model/tint"},
	{"model/recipe", "it reads scripts as text, and needs a shell parser only", `
		model/near model/source model/diag model/textfile model/syntax model/tint model/properties mvdan.cc/sh/v3`},
	{"model/rollout", stdOnly, "model model/near model/source model/diag model/textfile model/syntax model/tint"},
	{"model/rule", "rules pass parameters as commands do, and name time zones as jobs do", `
		model model/near model/source model/diag model/textfile model/syntax model/tint model/command model/cron
		github.com/netresearch/go-cron`},
	{"model/scalar", stdOnly, ""},
	{
		"model/services",
		stdOnly,
		"model model/near model/source model/diag model/textfile model/syntax model/decl model/bind",
	},
	{"model/source", stdOnly, ""},
	{"model/syntax", stdOnly, "model/textfile model/source model/diag"},
	{"model/textfile", stdOnly, ""},
	{"model/tint", stdOnly, "model/source model/diag model/textfile model/syntax"},
	{"runtime/agent", "a machine gets its model by message, so it needs no parser", `
		model model/source runtime/lifecycle internal/codec/jsoncodec runtime/message runtime/fsm`},
	{
		"runtime/agentd", "the agent runs on every machine and stays small: no parser, no store, one external module",
		values + probing + `
		runtime/fsm runtime/agent runtime/eventloop runtime/bus runtime/bus/amqp runtime/target/userdata
		runtime/plugin/... runtime/agentd/... runtime/bus/reconnect github.com/rabbitmq/amqp091-go`,
	},
	{"runtime/agentd/...", "parts of the agent's process need its state machine, but no protocol", values + `
		runtime/fsm runtime/agent runtime/eventloop runtime/agentd/...`},
	{"runtime/agentd/agentdtest", "it runs an agent for tests", values + probing + `
		runtime/agentd runtime/fsm runtime/agent runtime/eventloop runtime/bus runtime/bus/...
		runtime/target/userdata runtime/plugin/... runtime/agentd/... internal/testing/wait github.com/rabbitmq/amqp091-go`},
	{"runtime/agentd/balancing", "it runs the load balancer for the imports of the agent", values + `
		runtime/replicas runtime/fsm runtime/agent runtime/plugin runtime/plugin/...`},
	{"runtime/agentd/dbscan", leaf, ""},
	{"runtime/agentd/journal", "the journal knows the agent's state machine, but no brokers or recipes", values + `
		runtime/fsm runtime/agent`},
	{"runtime/agentd/session", "it runs commands like the services of the agent", values + probing + `
		runtime/patch runtime/fsm runtime/agent runtime/plugin runtime/plugin/... runtime/agentd/redis
		runtime/agentd/pid1 runtime/agentd/balancing runtime/agentd/pause runtime/agentd/repoint`},
	{"runtime/agentd/repoint", leaf, ""},
	{"runtime/agentd/pause", leaf, ""},
	{"runtime/agentd/redis", leaf, ""},
	{"runtime/agentd/launch", "it starts the agent's program and stays as small as that", values + probing + `
		runtime/agentd runtime/fsm runtime/agent runtime/eventloop runtime/bus runtime/bus/amqp
		runtime/target/userdata runtime/plugin/... runtime/agentd/... runtime/bus/reconnect
		github.com/rabbitmq/amqp091-go`},
	{"present", "it words the values of the API, for all clients", apiTypes},
	{"runtime/api/planline", leaf, ""},
	{"runtime/plan/deployed", "it converts values of the API for the planner", apiTypes},
	{"runtime/status", "clients import it, so it has values only", values + scripts},
	{"runtime/manager/automation", pure, values + scripts + "runtime/fsm"},
	{"runtime/manager/codec", pure, values},
	{"runtime/manager/rollout", pure, values + scripts + "runtime/fsm"},
	{"runtime/deployment/datacopy", part, apiTypes + "github.com/klauspost/compress"},
	{"runtime/deployment/movestate", part, platformTypes},
	{"runtime/deployment/release", part, managing + platformTypes + "runtime/deployment/outputlog"},
	{"runtime/deployment/removal", part, managing + platformTypes},
	{"runtime/deployment/secrets", part, managing + platformTypes},
	{"runtime/deployment/suspended", part, apiTypes},
	{"runtime/deployment/task", part, machines + values + "runtime/plugin runtime/plugin/process runtime/plugin/cause"},
	{"runtime/deployment/website", part, platformTypes},
	{"runtime/api", "clients import it, so it has values only, nothing of a server", apiTypes},
	{"runtime/api/client", "a client imports nothing of the server", apiTypes},
	{"runtime/api/feed", "it passes events to subscribers; managers publish them", values},
	{"runtime/api/feed/feedtest", "it records events for tests", values + "runtime/api/feed internal/testing/wait"},
	{"runtime/broker", "the broker does not know agents; it delivers any messages", "runtime/broker/..."},
	{"runtime/broker/...", "the broker does not know agents; RabbitMQ is a separate process", `
		runtime/broker/... internal/testing/testenv github.com/rabbitmq/amqp091-go`},
	{"runtime/broker/brokertest", "it tests any broker", `
		runtime/broker runtime/broker/... internal/testing/wait github.com/rabbitmq/amqp091-go`},
	{"runtime/build", "it runs for the user before a plan; it knows no deployment", platformTypes + engine + yaml + `
		docker/... runtime/plugin/program runtime/build/... github.com/pelletier/go-toml/v2 software.sslmate.com/...
		golang.org/x/crypto internal/gitfiles`},
	{"runtime/build/mirrors", "it reads the settings of the user, and knows no builder", `
		docker/aptconfig internal/shellword model/textfile github.com/pelletier/go-toml/v2 software.sslmate.com/...
		golang.org/x/crypto`},
	{"runtime/build/route", "it decides from values, and knows no builder", `
		model model/source model/diag model/near model/textfile model/syntax model/tint model/properties model/image
		docker/dockerfile github.com/moby/patternmatcher` + dockerfiles},
	{"runtime/build/snapshot", "it copies files, and knows no builder", `
		internal/sys/atomicfile internal/sys/filelock internal/gitfiles model/textfile`},
	{"runtime/bus", seam, values},
	{"runtime/bus/...", seam, values + "runtime/bus runtime/bus/... runtime/broker/... github.com/rabbitmq/amqp091-go"},
	{"runtime/bus/amqp/amqptest", "it tests the bus on any broker", values + `
		runtime/bus runtime/bus/... runtime/broker runtime/broker/... internal/testing/wait github.com/rabbitmq/amqp091-go`},
	{"runtime/bus/bustest", "it tests any bus", values + "runtime/bus internal/testing/wait"},
	{"runtime/bus/memory", "a broker delivers messages; it does not know the state machines", `
		model model/source runtime/lifecycle internal/codec/jsoncodec runtime/message runtime/fsm`},
	{
		"runtime/deployment", "it selects the broker and the machines of one host, and connects them for cmd",
		sourceParts + language + machines + engine + `
		github.com/emersion/... internal/codec/javaprops runtime/... docker docker/aptconfig docker/hostimage samples
		docker/hostport
		golang.org/x/crypto go.etcd.io/bbolt github.com/fsnotify/fsnotify
		editor/watch golang.org/x/sys internal/notify/...
		internal/codec/jsonfile internal/proxy internal/secret internal/trust go.yaml.in/yaml/v4`,
	},
	{
		"runtime/changes/...", "servers and clients share it, so it knows only files",
		language + apiTypes + sourceParts + `
		runtime/changes runtime/api/client internal/secret editor/text github.com/rivo/uniseg`,
	},
	{"runtime/deployment/brokers", "it imports no adapter; cmd passes the drivers in", managing + apiTypes},
	{
		"runtime/deployment/brokers/drivers", "it starts real brokers; the package brokers decides when",
		managing + apiTypes + engine + `
		runtime/deployment/brokers runtime/bus/... runtime/broker/... docker/... software.sslmate.com/...
		golang.org/x/crypto github.com/rabbitmq/amqp091-go runtime/plugin/program`,
	},
	{
		"runtime/deployment/deploymenttest/...",
		"it runs deployments in memory, for tests",
		language + machines + fixtures,
	},
	{
		"runtime/deployment/faults",
		"it injects faults into machines of any target and links to any broker, which the deployment passes in",
		values + machines + apiTypes + "runtime/bus internal/proxy runtime/fault",
	},
	{"runtime/deployment/backup", "it is a file format", ""},
	{"runtime/deployment/database", "it compares versions; the deployment finds them", ""},
	{"cmd/roboconf/internal/agefile", "it encrypts any file", "filippo.io/age"},
	{
		"runtime/deployment/offsite",
		part,
		platformTypes + "runtime/deployment/backup golang.org/x/crypto golang.org/x/sys",
	},
	{"runtime/deployment/outputlog", "it stores lines; the deployment passes them in", apiTypes},
	{"runtime/deployment/updates", "it merges streams; their sources are passed in", apiTypes + "runtime/plan/... "},
	{"runtime/environment", "it reads a few small files", settings + `
		model/decl model/image model/load model/packages model/bind internal/codec/javaprops runtime/target`},
	{
		"runtime/environment/remote", "it is a client; it knows no server and no platform",
		language + machines + apiTypes +
			sourceParts + `
		runtime/api/client runtime/environment runtime/managerd/template runtime/managerd/preferences runtime/platform
		runtime/plugin/program runtime/deployment/offsite runtime/deployment/backup golang.org/x/crypto
		runtime/platform/reach runtime/bus runtime/target/userdata samples internal/codec/javaprops internal/notify/...
		internal/secret internal/codec/jsonfile
		github.com/emersion/... go.yaml.in/yaml/v4`,
	},
	{"runtime/environment/setup/...", "the terminal uses it, so cmd passes the handlers in", settings + `
		runtime/environment/setup
		model/decl model/image model/load model/packages model/bind internal/codec/javaprops runtime/target
		runtime/environment
		runtime/platform/price`},
	{"runtime/eventloop", "it runs any state machine", values + "runtime/fsm"},
	{"runtime/explain", pure, scripts + `
		model model/bind runtime/lifecycle internal/codec/jsoncodec runtime/message runtime/fsm runtime/manager`},
	{"runtime/fault", "faults are values, for the simulator as for real machines", values + machines},
	{"runtime/fsm", pure, "model model/source runtime/lifecycle internal/codec/jsoncodec runtime/message"},
	{"runtime/fsmtest", "it tests state machines with values only", machines + "model model/bind"},
	{"runtime/lifecycle", pure, ""},
	{"runtime/manager", pure, scripts + `
		model model/bind runtime/lifecycle internal/codec/jsoncodec runtime/message runtime/fsm`},
	{"runtime/operation", "it reads and writes operations as text, without executing them", scripts + `
		model model/bind runtime/lifecycle internal/codec/jsoncodec internal/codec/phrase runtime/message runtime/fsm
		runtime/manager`},
	{"runtime/replicas", "agents and the simulator share it", values + "runtime/fsm runtime/agent"},
	{"runtime/barrier", "it knows versions and states; the manager knows the model, and asks", `
		model model/source model/scalar internal/codec/jsoncodec runtime/lifecycle runtime/message`},
	{"runtime/manager/reaction", "it decides about events; the manager knows the instances", `
		model model/near model/source model/diag model/textfile model/syntax model/tint model/rule model/command
		model/cron github.com/netresearch/go-cron`},
	{"runtime/manager/schedule", "it decides when jobs run; the caller has the clock, and runs the commands", `
		model/near model model/source model/diag model/textfile model/syntax model/tint model/properties model/cron
		model/job internal/codec/javaprops github.com/netresearch/go-cron`},
	{"runtime/managerd", "cmd passes brokers and targets in", sourceParts + language + machines + apiTypes + `
		internal/codec/javaprops runtime/eventloop runtime/bus internal/notify/...
		runtime/target/userdata runtime/plan/...
		internal/secret runtime/managerd/store runtime/target runtime/managerd/... runtime/plugin/mustache
		github.com/emersion/... go.etcd.io/bbolt golang.org/x/sys runtime/api/feed`},
	{
		"runtime/managerd/...", "parts of the manager's process that need neither its state machine nor its store",
		language + sourceParts + "internal/codec/javaprops samples",
	},
	{"runtime/managerd/preferences", "it reads a small file for the process of a manager", settings + machines + `
		model/bind internal/notify/...
		github.com/emersion/...`},
	{"runtime/managerd/report", "it creates documents from values", machines + `
		model model/bind runtime/plugin/mustache`},
	{
		"runtime/managerd/store", "it stores the state of the manager; the caller decides what is stored",
		values + scripts + "model/bind runtime/fsm runtime/manager go.etcd.io/bbolt golang.org/x/sys",
	},
	{"runtime/message", pure, "model model/source runtime/lifecycle internal/codec/jsoncodec"},
	{"runtime/plan/...", pure, machines + "model model/bind runtime/plan/search"},
	{"runtime/plan/search", pure, "model/..."},
	{"runtime/api/visit", pure, ""},
	{"runtime/platform", "an interface package imports no adapter", platformTypes},
	{"runtime/platform/cloud", "cmd passes the clouds in; hosts and containers may stand beside them", platformTypes +
		engine + acme + `
		docker/... internal/proxy internal/notify/...
		runtime/managerd/preferences runtime/platform/... runtime/target/cloud
		runtime/plugin/mounts
		runtime/target/ssh runtime/target/userdata github.com/emersion/... golang.org/x/crypto golang.org/x/sys`},
	{"runtime/platform/cloud/oneserver", "cmd passes the clouds in", platformTypes + engine + acme + sourceParts + `
		internal/sanitize github.com/charmbracelet/x/ansi
		docker/... internal/proxy internal/notify/... runtime/api/client runtime/environment runtime/environment/remote
		runtime/managerd/preferences runtime/platform/... runtime/target/cloud runtime/plugin/mounts runtime/deployment/offsite
		runtime/deployment/backup
		runtime/target/ssh runtime/target/userdata github.com/emersion/... golang.org/x/crypto golang.org/x/sys`},
	{"runtime/platform/cluster", "cmd passes the engines in; images have the names of a lab", platformTypes + engine +
		acme + sockets + `
		runtime/platform/cluster/proxylink runtime/platform/container/front
		docker docker/aptconfig docker/dockerfile docker/hostimage docker/hostport
		internal/proxy runtime/platform/join runtime/target/cloud
		runtime/target/cluster runtime/target/userdata runtime/platform/cluster/stage`},
	{"runtime/platform/cluster/stage", "it copies data through any engine of a cluster", platformTypes + `
		runtime/agentd/pid1 runtime/target/cluster runtime/target/staging`},
	{
		"runtime/platform/cluster/proxylink", "it runs in the proxy of a cluster, and knows no engine",
		platformTypes + acme +
			sockets + `
		internal/proxy runtime/platform/container/front runtime/platform/join runtime/target/cloud
		runtime/target/cluster runtime/target/userdata runtime/agentd/pid1 github.com/klauspost/compress/...`,
	},
	{"runtime/platform/container", "it adapts the container engine", platformTypes + engine + acme + sockets + `
		docker/... runtime/platform/container/proxysite runtime/platform/container/front
		runtime/platform/container/proxyd`},
	{"runtime/platform/container/certs", "it adapts certmagic", acme},
	{"runtime/platform/container/proxyd", "it runs in the container of the proxy, and knows no engine", values + acme +
		requests + sockets + "runtime/platform/container/front"},
	{"runtime/platform/container/proxysite", "it adapts the proxy of one server", platformTypes + engine + acme +
		sockets + `
		docker/... runtime/platform/container/front runtime/platform/container/proxyd`},
	{
		"runtime/platform/container/front",
		"it faces the internet, and knows only files and sockets",
		values + acme + requests + sockets,
	},
	{"runtime/platform/ingress", "it decides about visitors, and knows no engine", platformTypes},
	{"runtime/agentd/upstream", leaf, ""},
	{"runtime/platform/requestlog", leaf, ""},
	{"runtime/platform/join", "it serves the machines of any provider", platformTypes + `
		internal/proxy runtime/target/cloud runtime/target/userdata`},
	{"runtime/platform/platformtest", "it runs agents in memory, for tests", platformTypes + probing + `
		runtime/agentd/... runtime/eventloop runtime/plugin/... runtime/target/fake runtime/target/userdata`},
	{"runtime/platform/price", "it reads a file and multiplies", settings + "runtime/target"},
	{"runtime/platform/process", "it adapts the processes of this host", platformTypes + `
		runtime/target/local github.com/creack/pty`},
	{"runtime/platform/reach", "it compares the networks of targets", "runtime/target internal/retry"},
	{"runtime/platform/ssh", "it adapts the handler of hosts", platformTypes + `
		internal/proxy runtime/target/ssh golang.org/x/crypto golang.org/x/sys`},
	{
		"runtime/plugin/...", "a plugin runs recipes on a machine; it knows only the agent's view of an instance",
		values + "runtime/fsm runtime/agent runtime/plugin runtime/plugin/...",
	},
	{"runtime/patch/...", "agents and clients share it", "model model/source runtime/patch runtime/plugin/program"},
	{"runtime/plugin/plugintest", "it tests any plugin", values + `
		runtime/fsm runtime/agent runtime/plugin runtime/plugin/... internal/testing/wait`},
	{"runtime/plugin/service", "it checks services with the handlers of probes", values + probing + `
		runtime/fsm runtime/agent runtime/agentd/pid1 runtime/plugin runtime/plugin/...`},
	{
		"runtime/probe",
		"it decides about events from values; handlers on agents and load curves of the simulator measure them",
		"model/measure",
	},
	{"runtime/probe/handler", "it measures values on a machine and decides nothing", values + probing + `
		runtime/fsm runtime/agent runtime/plugin runtime/plugin/process`},
	{"runtime/target", seam, ""},
	{"runtime/target/...", "a target creates machines; the settings of their agents are bytes to it", `
		runtime/target runtime/target/...`},
	{"runtime/target/azure", sdk, clouds + `
		github.com/Azure/... github.com/AzureAD/... github.com/google/uuid github.com/kylelemons/godebug
		github.com/pkg/browser github.com/golang-jwt/... golang.org/x/crypto golang.org/x/net golang.org/x/sys
		golang.org/x/text`},
	{"runtime/target/azure/azuretest", "it is a fake that shares no code with the handler or its SDK", `
		runtime/target runtime/target/cloud/cloudtest`},
	{"runtime/target/cloud", "it has what the handlers of clouds share", clouds},
	{"runtime/target/cluster", "it has what the handlers of clusters share", clouds + imageModel +
		"runtime/agentd/pid1 internal/config/webrules runtime/plugin/program"},
	{"runtime/target/ec2", sdk, clouds + "github.com/aws/..."},
	{"runtime/target/ssh", "it reaches hosts over SSH, and describes its keys for the editor too", `
		runtime/target internal/proxy internal/config/targetkeys model/diag model/source golang.org/x/crypto
		golang.org/x/sys model`},
	{"runtime/target/kubernetes/...", "it creates objects in a cluster, and knows no manager", clouds + imageModel + `
		internal/config/webrules runtime/agentd/pid1 runtime/plugin/program
		runtime/target/cluster runtime/target/kubernetes/... k8s.io/... github.com/coder/websocket go.yaml.in/yaml/v4`},
	{"runtime/target/kubernetes/kubetest", "it holds the handler against a cluster or a recording", clouds + imageModel + `
		internal/config/webrules runtime/agentd/pid1 runtime/plugin/program runtime/target/... internal/testing/wait
		k8s.io/... github.com/coder/websocket`},
	{"runtime/target/openstack", sdk, clouds + "internal/shellword github.com/gophercloud/... go.yaml.in/yaml/v4"},
	{"runtime/target/targettest", "it holds any handler against the contract, for tests", `
		runtime/target internal/testing/wait`},
	{"runtime/target/userdata", seam, values + "runtime/bus"},
	{"runtime/target/vsphere", "it sends its few requests itself, because the vendor's SDK has 11 MB", clouds},
	{"samples", leaf, ""},
	{"samples/samplestest", "it makes variants of the samples, for tests", "samples"},
	{
		"server/...", "it answers for deployments; cmd passes the platforms and the brokers in",
		sourceParts + world + apiTypes + `
		docs/reference
		editor/watch internal/codec/javaprops internal/notify/mail internal/notify/webhook runtime/plugin/program
		internal/proxy internal/secret runtime/api/client runtime/bus golang.org/x/net internal/codec/jsonfile
		runtime/deployment runtime/deployment/brokers runtime/deployment/faults runtime/deployment/outputlog
		runtime/deployment/updates github.com/coder/websocket runtime/target/cluster runtime/agentd/pid1
		runtime/deployment/backup runtime/deployment/database runtime/deployment/offsite golang.org/x/crypto
		runtime/deployment/datacopy runtime/deployment/movestate github.com/klauspost/compress
		runtime/platform/ingress runtime/platform/requestlog runtime/agentd/upstream
		runtime/environment/... runtime/eventloop runtime/managerd/... runtime/platform runtime/platform/reach
		runtime/deployment/release runtime/deployment/removal runtime/deployment/secrets
		runtime/deployment/suspended runtime/deployment/website runtime/deployment/task runtime/plugin/process
		runtime/plugin runtime/plugin/mock runtime/plugin/mustache runtime/target/userdata samples server/...
		runtime/plugin/listen runtime/plugin/cause runtime/changes editor/text
		internal/shellword simulator/trace/recorded internal/sanitize
		simulator/player simulator/rehearsal go.yaml.in/yaml/v4
		diagram diagram/overview diagram/scene internal/cell github.com/charmbracelet/... github.com/rivo/uniseg
		github.com/emersion/... github.com/fsnotify/fsnotify go.etcd.io/bbolt golang.org/x/sys`,
	},
	{"simulator", inMemory, world},
	{"simulator/calibrate", "it measures events that the caller passes in", world},
	{"simulator/capacity", inMemory, world + weakPoints},
	{"simulator/capacity/stored", "it reads the files of a project, and knows no deployment", world + weakPoints + `
		simulator/capacity internal/gitfiles`},
	{"simulator/compare", inMemory, world + weakPoints + "simulator/capacity"},
	{"simulator/compare/designs", "it reads folders and revisions; prices come from its caller", world + weakPoints +
		comparing + "editor/..."},
	{"simulator/explore", inMemory, world},
	{"simulator/failover", inMemory, world},
	{"simulator/fault", "it has only aliases, for the released import path", values + machines + "runtime/fault"},
	{"simulator/player", "it runs scenarios against an interface that a deployment implements", world + `
		internal/codec/javaprops runtime/api/feed runtime/plugin runtime/plugin/mock`},
	{"simulator/profile", inMemory, world},
	{"simulator/property", inMemory, world},
	{"simulator/rehearsal", inMemory, world + apiTypes + "runtime/plan/... "},
	{"simulator/scenario", inMemory, world},
	{
		"simulator/simulatortest",
		"it compares deployments with simulations, for tests",
		world + fixtures + "internal/testing/seed",
	},
	{"simulator/timetable", inMemory, world},
	{"simulator/trace", inMemory, world},
	{"simulator/trace/recorded", "it converts records that the caller passes in", apiTypes + "simulator/trace"},
	{"simulator/visitor", inMemory, world},
	{"simulator/weak", inMemory, world + weakPoints},
	{"simulator/whatif", inMemory, world},
	{"tui/...", screen, world + weakPoints + loadTests + comparing + cells + apiTypes + sourceParts + conversion + `
		simulator/rehearsal runtime/api/client runtime/environment runtime/environment/setup internal/codec/javaprops
		workflow/move
		runtime/plan/... editor/... tui/... diagram/... samples course course/class github.com/fsnotify/fsnotify
		github.com/sahilm/fuzzy
		catalogue/... golang.org/x/image golang.org/x/text golang.org/x/sys`},
	{"diagram/...", "documents do not depend on panes", world + cells + `
		diagram diagram/overview diagram/scene internal/cell golang.org/x/image golang.org/x/text`},
	{"internal/cell", screen, cells},
	{"tui/lab", "it shows a deployment through the client only; it knows no pane", world + apiTypes + workflows + `
		runtime/api/client runtime/plan/... tui/live tui/traceback internal/sanitize github.com/charmbracelet/x/ansi
		simulator/trace/recorded`},
	{
		"workflow/...", "commands and the terminal share it, so it gets its adapters from them and shows nothing",
		language + machines + apiTypes + workflows + "present runtime/api/client runtime/plan/... internal/secret internal/parallel",
	},
	{"workflow/move", "commands and the terminal share it, so it gets its places from them", apiTypes},
	{
		"workflow/loadrun", "commands and the terminal share it, so it gets its lab from them and shows nothing",
		world + weakPoints + apiTypes + loadTests,
	},
	{"tui/theme", screen, cells + "internal/cell model/source model/diag"},
	{"tui/traceback", leaf, ""},
	{"tui/external", leaf, ""},
	{
		"tui/tuitest",
		"it sends keys and reads screens, independent of the panes",
		cells + "internal/cell golang.org/x/image",
	},
	{"tui/tuitest/terminal", "it runs whole programs", cells + `
		internal/cell github.com/creack/pty golang.org/x/sys golang.org/x/text`},
}
