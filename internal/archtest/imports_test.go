package archtest

import (
	"path"
	"slices"
	"strings"
	"testing"
)

// What several packages may reach.
const (
	language = "model model/measure model/source model/textfile model/near model/diag model/syntax model/tint model/properties model/decl model/load model/bind model/rule model/command model/probe model/recipe model/check model/page internal/i18n internal/targetkeys internal/config internal/sshurl internal/profiletext mvdan.cc/sh/v3 model/cron model/job github.com/netresearch/go-cron "
	scripts  = "model/near model/source model/diag model/textfile model/syntax model/tint model/rule model/command model/measure model/probe runtime/manager/reaction runtime/manager/schedule model/job model/cron model/properties github.com/netresearch/go-cron "
	machines = scripts + "runtime/lifecycle internal/jsoncodec runtime/message runtime/fsm runtime/agent runtime/manager runtime/explain internal/phrase runtime/manager/operation "
	world    = language + machines + "internal/parallel runtime/bus/memory runtime/fault simulator/profile simulator/scenario simulator/trace simulator/property simulator/whatif simulator runtime/probe "
	values   = "internal/javaprops internal/jsoncodec model model/source model/textfile runtime/lifecycle runtime/message "
	settings = "model model/source model/diag model/near model/textfile model/syntax model/tint model/properties internal/i18n internal/targetkeys internal/config internal/sshurl "
	probing  = "model/measure runtime/probe runtime/probe/... "
	yaml     = "github.com/compose-spec/compose-go/v2 github.com/distribution/reference github.com/docker/go-connections github.com/docker/go-units github.com/go-viper/mapstructure/v2 github.com/mattn/go-shellwords github.com/opencontainers/go-digest github.com/santhosh-tekuri/jsonschema/v6 github.com/sirupsen/logrus github.com/xhit/go-str2duration/v2 go.yaml.in/yaml/v4 golang.org/x/sync golang.org/x/sys golang.org/x/text "
	engine   = "github.com/moby/... github.com/containerd/errdefs github.com/distribution/reference github.com/docker/go-connections github.com/docker/go-units github.com/felixge/httpsnoop github.com/go-logr/... github.com/opencontainers/... go.opentelemetry.io/... "
	clouds   = "runtime/target runtime/target/cloud internal/targetkeys internal/i18n model/diag model/source "
	system   = "internal/atomicfile internal/boot internal/daemon internal/filelock internal/freeport internal/secretenv internal/shellword internal/wal "
	cells    = "charm.land/... github.com/charmbracelet/... github.com/rivo/uniseg "
)

// Why an arrow must not be there.
const (
	ground   = "the model uses the standard library only, so that agents, servers and tools can all use it"
	pure     = "a state machine knows the model, the life cycle and the messages; event loops import it, not the reverse"
	pretend  = "the simulator runs the state machines in memory; an adapter could change a real machine"
	noScreen = "the editor packages do not know the terminal, because the language server uses them too"
	screen   = "the terminal imports no adapter; cmd passes them in"
	seam     = "an interface package has a few types; all its importers would depend on an adapter in it"
	leaf     = "it is used everywhere, so it imports no other package of ours"
	sdk      = "the SDK of a cloud stays in the package of its handler"
)

// mayReach says what a package may import, directly or through others: packages of ours, then other modules.
// The standard library is always in reach; a path that ends with ... stands for all below it. The packages of system are
// in reach of all that may use files, and model/scalar is in reach of all.
var mayReach = map[string]struct{ reach, why string }{
	"model/source":                 {"", ground},
	"model/textfile":               {"", ground},
	"model":                        {"model/source", ground},
	"model/diag":                   {"model/source", ground},
	"model/syntax":                 {"model/textfile model/source model/diag", ground},
	"model/decl":                   {"model model/near model/source model/diag model/textfile model/syntax", ground},
	"model/bind":                   {"model model/source", "it resolves values; check reports problems"},
	"model/scalar":                 {"", ground},
	"model/near":                   {"", ground},
	"model/properties":             {"model/near model/source model/diag model/textfile model/syntax model/tint", ground},
	"model/load":                   {"model model/textfile model/near model/source model/diag model/syntax model/tint model/properties model/decl model/bind", ground},
	"model/tint":                   {"model/source model/diag model/textfile model/syntax", ground},
	"model/rule":                   {"model/source model/diag model/textfile model/syntax model/tint", ground},
	"model/command":                {"model model/near model/source model/diag model/textfile model/syntax model/tint", ground},
	"model/measure":                {"", "agents use it, without the parser of probe files"},
	"model/probe":                  {"model/measure model/near model/source model/diag model/textfile model/syntax model/tint", ground},
	"model/cron":                   {"model/source model/diag github.com/netresearch/go-cron", "it computes times from texts; the caller has the clock"},
	"model/job":                    {"model/near model model/source model/diag model/textfile model/syntax model/tint model/properties model/cron github.com/netresearch/go-cron", "it reads small files, which name times"},
	"model/recipe":                 {"model/near model/source model/diag model/textfile model/syntax model/tint model/properties mvdan.cc/sh/v3", "it reads scripts as text, and needs a shell parser only"},
	"model/check":                  {language, "the rules read scripts and jobs too, which needs a shell parser and the times of jobs"},
	"model/page":                   {"model/source model/diag", ground},
	"editor/text":                  {"model/source github.com/rivo/uniseg", noScreen},
	"editor/vim":                   {"model/source editor/text github.com/rivo/uniseg", noScreen},
	"editor/workspace":             {language + "editor/langquery", noScreen},
	"editor/langquery":             {language, noScreen},
	"editor/names":                 {language + "editor/langquery", noScreen},
	"editor/assist/...":            {language + "editor/langquery editor/names editor/assist/... internal/i18n github.com/sahilm/fuzzy", noScreen},
	"editor/refactor":              {language + "editor/langquery editor/names", "changes are computed from the model only; the caller applies them"},
	"editor/compose":               {language + "runtime/plugin/mustache " + yaml, "it reads another format, which only new projects need"},
	"editor/lsp/...":               {language + "editor/... internal/i18n github.com/fsnotify/fsnotify github.com/sahilm/fuzzy github.com/rivo/uniseg", "the language server does not know the terminal"},
	"editor/autosave":              {language + "editor/langquery editor/text editor/workspace github.com/rivo/uniseg", noScreen},
	"editor/filesearch":            {language + "editor/langquery editor/text editor/workspace github.com/rivo/uniseg", noScreen},
	"editor/watch":                 {"model/textfile github.com/fsnotify/fsnotify", noScreen},
	"runtime/lifecycle":            {"", pure},
	"runtime/message":              {"model model/source runtime/lifecycle internal/jsoncodec", pure},
	"runtime/fsm":                  {"model model/source runtime/lifecycle internal/jsoncodec runtime/message", pure},
	"runtime/agent":                {"model model/source runtime/lifecycle internal/jsoncodec runtime/message runtime/fsm", "a machine gets its model by message, so it needs no parser"},
	"runtime/manager/reaction":     {"model/source model/diag model/textfile model/syntax model/tint model/rule", "it decides about events; the manager knows the instances"},
	"runtime/manager":              {scripts + "model model/bind runtime/lifecycle internal/jsoncodec runtime/message runtime/fsm", pure},
	"runtime/probe":                {"model/measure", "it decides about events from values; handlers on agents and load curves of the simulator measure them"},
	"runtime/probe/handler":        {values + probing + "runtime/fsm runtime/agent runtime/plugin runtime/plugin/process", "it measures values on a machine and decides nothing"},
	"runtime/fsmtest":              {"model model/source model/bind " + machines, "it tests state machines with values only"},
	"runtime/manager/operation":    {scripts + "model model/source model/bind runtime/lifecycle internal/jsoncodec internal/phrase runtime/message runtime/fsm runtime/manager", "it reads and writes operations as text, without executing them"},
	"runtime/explain":              {scripts + "model model/source model/bind runtime/lifecycle internal/jsoncodec runtime/message runtime/fsm runtime/manager", pure},
	"runtime/bus/memory":           {"model model/source runtime/lifecycle internal/jsoncodec runtime/message runtime/fsm", "a broker delivers messages; it does not know the state machines"},
	"runtime/bus":                  {values, seam},
	"runtime/bus/...":              {values + "runtime/bus runtime/bus/... runtime/broker/... github.com/rabbitmq/amqp091-go", seam},
	"runtime/eventloop":            {values + "runtime/fsm", "it runs any state machine"},
	"runtime/broker":               {"runtime/broker/...", "the broker does not know agents; it delivers any messages"},
	"runtime/broker/brokertest":    {"runtime/broker runtime/broker/... internal/wait github.com/rabbitmq/amqp091-go", "it tests any broker"},
	"runtime/bus/bustest":          {values + "runtime/bus internal/wait", "it tests any bus"},
	"runtime/bus/amqp/amqptest":    {values + "runtime/bus runtime/bus/... runtime/broker runtime/broker/... internal/wait github.com/rabbitmq/amqp091-go", "it tests the bus on any broker"},
	"runtime/plugin/plugintest":    {values + "runtime/fsm runtime/agent runtime/plugin runtime/plugin/... internal/wait", "it tests any plugin"},
	"runtime/agentd/agentdtest":    {values + probing + "runtime/agentd runtime/fsm runtime/agent runtime/eventloop runtime/bus runtime/bus/... runtime/target/userdata runtime/plugin/... runtime/agentd/... internal/wait github.com/rabbitmq/amqp091-go", "it runs an agent for tests"},
	"runtime/broker/...":           {"runtime/broker/... internal/testenv github.com/rabbitmq/amqp091-go", "the broker does not know agents; RabbitMQ is a separate process"},
	"runtime/plugin/...":           {values + "runtime/fsm runtime/agent runtime/plugin runtime/plugin/...", "a plugin runs recipes on a machine; it knows only the agent's view of an instance"},
	"runtime/target":               {"", seam},
	"runtime/target/embedded":      {"runtime/target internal/proxy internal/targetkeys internal/i18n model/diag model/source golang.org/x/crypto golang.org/x/sys", "it reaches hosts over SSH, and describes its keys for the editor too"},
	"runtime/target/ec2":           {clouds + "github.com/aws/...", sdk},
	"runtime/target/openstack":     {clouds + "github.com/gophercloud/... go.yaml.in/yaml/v4", sdk},
	"runtime/target/azure":         {clouds + "github.com/Azure/... github.com/AzureAD/... github.com/google/uuid github.com/kylelemons/godebug github.com/pkg/browser github.com/golang-jwt/... golang.org/x/crypto golang.org/x/net golang.org/x/sys golang.org/x/text", sdk},
	"runtime/target/vsphere":       {clouds, "it sends its few requests itself, because the vendor's SDK has 11 MB"},
	"runtime/platform/join":        {values + "runtime/bus internal/proxy runtime/target runtime/target/userdata", "it serves machines, whose settings the caller knows"},
	"runtime/platform/reach":       {"runtime/target", "it compares the networks of targets"},
	"runtime/platform/price":       {settings + "runtime/target", "it reads a file and multiplies"},
	"runtime/target/cloud":         {"runtime/target internal/targetkeys internal/i18n model/diag model/source", "it has what the handlers of clouds share"},
	"runtime/target/targettest":    {"runtime/target internal/wait", "it holds any handler against the contract, for tests"},
	"runtime/target/...":           {"runtime/target runtime/target/...", "a target creates machines; the settings of their agents are bytes to it"},
	"runtime/manager/schedule":     {"model/near model model/source model/diag model/textfile model/syntax model/tint model/properties model/cron model/job github.com/netresearch/go-cron", "it decides when jobs run; the caller has the clock, and runs the commands"},
	"runtime/api":                  {"", leaf},
	"internal/mail":                {"github.com/emersion/...", "it sends messages; the caller knows who asked for them"},
	"runtime/managerd/preferences": {settings + machines + "model model/bind internal/targetkeys internal/i18n internal/mail github.com/emersion/...", "it reads a small file for the process of a manager"},
	"internal/proxy":               {"", "it forwards bytes of any protocol"},
	"runtime/target/userdata":      {values + "runtime/bus", seam},
	"runtime/plan":                 {"model model/source model/bind " + machines, pure},
	"runtime/managerd/store":       {values + scripts + "model/bind runtime/fsm runtime/manager go.etcd.io/bbolt golang.org/x/sys", "it stores the state of the manager; the caller decides what is stored"},
	"runtime/agentd":               {values + probing + "runtime/fsm runtime/agent runtime/eventloop runtime/bus runtime/bus/amqp runtime/target/userdata runtime/plugin/... runtime/agentd/... runtime/bus/reconnect github.com/rabbitmq/amqp091-go", "the agent runs on every machine and stays small: no parser, no store, one external module"},
	"runtime/agentd/...":           {values + "runtime/fsm runtime/agent runtime/eventloop runtime/agentd/...", "parts of the agent's process need its state machine, but no protocol"},
	"runtime/agentd/launch":        {values + probing + "runtime/agentd runtime/fsm runtime/agent runtime/eventloop runtime/bus runtime/bus/amqp runtime/target/userdata runtime/plugin/... runtime/agentd/... runtime/bus/reconnect github.com/rabbitmq/amqp091-go", "it starts the agent's program and stays as small as that"},
	"cmd/roboconf-agent":           {values + probing + "runtime/agentd runtime/fsm runtime/agent runtime/eventloop runtime/bus runtime/bus/amqp runtime/target/userdata runtime/plugin/... runtime/agentd/... runtime/agentd/launch runtime/bus/reconnect github.com/rabbitmq/amqp091-go", "the agent's program has no parser, no terminal and one external module"},
	"internal/secret":              {"", leaf},
	"internal/trust":               {"", leaf},
	"runtime/environment":          {settings + "model/decl model/load model/bind internal/javaprops runtime/environment/remote runtime/target", "it reads a few small files"},
	"runtime/environment/remote":   {"internal/sshurl", "it runs the program ssh"},
	"runtime/managerd":             {language + machines + "internal/javaprops runtime/eventloop runtime/bus internal/mail runtime/target/userdata runtime/plan internal/secret runtime/managerd/store runtime/target runtime/managerd/... runtime/plugin/mustache github.com/emersion/... go.etcd.io/bbolt golang.org/x/sys", "cmd passes brokers and targets in"},
	"docker":                       {values + "runtime/bus runtime/target docker/hostimage docker/aptconfig model/diag internal/i18n internal/targetkeys " + engine, "it creates containers; the caller decides what runs in them"},
	"docker/aptconfig":             {"", leaf},
	"docker/hostimage":             {"", leaf},
	"simulator":                    {world, pretend},
	"simulator/property":           {world, pretend},
	"simulator/calibrate":          {world, "it measures events that the caller passes in"},
	"runtime/fault":                {world, pretend},
	"simulator/profile":            {world, pretend},
	"simulator/scenario":           {world, pretend},
	"simulator/trace":              {world, pretend},
	"course":                       {world + "samples internal/i18n", "exercises are values; checking and packing them needs no terminal"},
	"simulator/whatif":             {world, pretend},
	"simulator/flapping":           {world, pretend},
	"simulator/rehearsal":          {world + "runtime/plan", pretend},
	"tui/cell":                     {cells, screen},
	"tui/theme":                    {"tui/cell internal/i18n model/source model/diag " + cells, screen},
	"tui/canvas/export":            {world + "tui/canvas tui/canvas/scene tui/cell golang.org/x/image golang.org/x/text " + cells, "documents do not depend on panes"},
	"tui/...":                      {world + "runtime/plan editor/... tui/... internal/i18n samples course github.com/fsnotify/fsnotify github.com/sahilm/fuzzy golang.org/x/image golang.org/x/text golang.org/x/sys " + cells, screen},
	"tui/tuitest/terminal":         {"github.com/creack/pty golang.org/x/sys golang.org/x/text " + cells, "it runs whole programs"},
	"tui/tuitest":                  {"tui/cell golang.org/x/image " + cells, "it sends keys and reads screens, independent of the panes"},
	"cmd/roboconf/lab":             {world + "github.com/emersion/... internal/javaprops runtime/... docker/... " + engine + "tui/live tui/sanitize github.com/charmbracelet/x/ansi tui/session editor/watch samples software.sslmate.com/... golang.org/x/crypto go.etcd.io/bbolt github.com/rabbitmq/amqp091-go github.com/fsnotify/fsnotify golang.org/x/sys", "cmd passes it to the terminal, which imports no adapter; it knows no pane"},
	"samples":                      {"", leaf},
	"internal/excerpt":             {"model/source model/diag internal/i18n github.com/rivo/uniseg", "it prints findings with and without a terminal"},
	"internal/atomicfile":          {"", leaf},
	"internal/boot":                {"", leaf},
	"internal/daemon":              {"", leaf},
	"internal/filelock":            {"", leaf},
	"internal/freeport":            {"", leaf},
	"internal/heap":                {"", leaf},
	"internal/golden":              {"", leaf},
	"internal/javaprops":           {"", leaf},
	"internal/i18n":                {"model/source model/diag", "every program with texts for users imports it"},
	"internal/jsoncodec":           {"", leaf},
	"internal/parallel":            {"", leaf},
	"internal/secretenv":           {"", leaf},
	"internal/shellword":           {"", leaf},
	"internal/phrase":              {"", leaf},
	"internal/config":              {settings, "checks and commands share it, so it only reads files"},
	"internal/profiletext":         {"model/source model/diag model/textfile", "checks and the simulator share it"},
	"internal/sshurl":              {"", leaf},
	"internal/targetkeys":          {"model/source model/diag internal/i18n", "it has tables and rules for text, which model, editor and handlers use"},
	"internal/testenv":             {"", leaf},
	"internal/wait":                {"", leaf},
	"internal/seed":                {"", leaf},
	"e2e":                          {"internal/testenv", "it finds programs, and every end-to-end test imports it"},
	"e2e/...":                      {world + engine + "e2e/... internal/... runtime/... docker/... samples github.com/... golang.org/x/... go.etcd.io/bbolt software.sslmate.com/... editor/watch", "end-to-end tests use the product; nothing uses them"},
	"internal/clitest":             {world + engine + "internal/... runtime/... docker/... samples tui/tuitest/terminal editor/watch github.com/... golang.org/x/... go.etcd.io/bbolt software.sslmate.com/...", "it runs the program in tests, and removes what they deployed"},
	"cmd/roboconf/history":         {world + engine + "simulator/calibrate internal/... runtime/... docker/... samples editor/watch github.com/... golang.org/x/... go.etcd.io/bbolt software.sslmate.com/...", "it connects the history of a deployment to the calibration; it knows no terminal"},
	"internal/wal":                 {"", leaf},
	"internal/archtest":            {"", leaf},
	"internal/...":                 {world + "internal/... github.com/... charm.land/... golang.org/x/...", "internal tools know the model, not the programs"},
	"cmd/roboconf":                 {world + "github.com/emersion/... simulator/calibrate simulator/flapping simulator/rehearsal cmd/roboconf/lab cmd/roboconf/history runtime/... docker/... " + engine + "editor/... tui/... samples course internal/... software.sslmate.com/... golang.org/x/crypto golang.org/x/image go.etcd.io/bbolt github.com/rabbitmq/amqp091-go github.com/spf13/... github.com/fsnotify/fsnotify github.com/sahilm/fuzzy github.com/aws/... github.com/Azure/... github.com/gophercloud/... " + yaml + cells, "cmd connects everything"},

	"runtime/agentd/journal":    {values + "runtime/fsm runtime/agent", "the journal knows the agent's state machine, but no brokers or recipes"},
	"runtime/managerd/...":      {language + "runtime/lifecycle internal/jsoncodec runtime/message samples", "parts of the manager's process that need neither its state machine nor its store"},
	"runtime/api/feed/feedtest": {values + "runtime/api/feed internal/wait", "it records events for tests"},

	"runtime/managerd/report":           {"model model/source model/bind " + machines + "runtime/plugin/mustache", "it creates documents from values"},
	"runtime/deployment/outputlog":      {"", leaf},
	"runtime/deployment/faults":         {values + machines + "model/bind runtime/bus internal/proxy runtime/target runtime/fault", "it injects faults into machines of any target and links to any broker, which site passes in"},
	"runtime/deployment/deploymenttest": {world + "internal/javaprops internal/seed internal/wait runtime/... samples github.com/emersion/... go.etcd.io/bbolt golang.org/x/sys", "it waits for a manager and simulates samples, for tests"},
	"simulator/player":                  {values + machines + "runtime/api/feed model/bind runtime/fault simulator/scenario simulator/trace", "it runs scenarios against an interface that site implements"},
	"runtime/deployment":                {language + machines + engine + "github.com/emersion/... internal/javaprops runtime/fault simulator/profile simulator/scenario simulator/trace runtime/... docker docker/aptconfig docker/hostimage samples software.sslmate.com/... golang.org/x/crypto go.etcd.io/bbolt github.com/rabbitmq/amqp091-go github.com/fsnotify/fsnotify editor/watch golang.org/x/sys", "it selects the broker and the machines of one host, and connects them for cmd"},
}

func TestImportsGoDown(t *testing.T) {
	reached := closure(ours(t))
	for _, p := range ours(t) {
		rule, known := ruleOf(p.Name)
		if !known {
			t.Errorf("%s stands nowhere: give it a line in mayReach, with the reason (ARCHITECTURE.md has the arrows)", p.Name)
			continue
		}
		reach := rule.reach + " model/scalar"
		if !slices.Contains(deterministic, p.Name) {
			reach += " " + system
		}
		for _, other := range reached[p.Name] {
			if !allowed(reach, other) {
				t.Errorf("%s reaches %s (%s): %s", p.Name, other, chain(ours(t), p.Name, other), rule.why)
			}
		}
	}
}

func TestNobodyImportsACommand(t *testing.T) {
	for _, p := range ours(t) {
		for _, path := range p.Imports {
			own := strings.HasPrefix(short(path)+"/", p.Name+"/") // a command has parts
			if strings.HasPrefix(short(path), "cmd/") && !own {
				t.Errorf("%s imports %s: commands wire everything, nothing stands on them", p.Name, short(path))
			}
		}
	}
}

func TestNoPackageIsCalledAfterNothing(t *testing.T) {
	for _, p := range ours(t) {
		last := p.Name[strings.LastIndex(p.Name, "/")+1:]
		if slices.Contains([]string{"utils", "util", "common", "types", "core", "runtime", "helpers", "misc"}, last) {
			t.Errorf("%s: a package is named after what it gives; this name must be renamed at nearly every import", p.Name)
		}
	}
}

func TestRulesAreOfPackagesThatExist(t *testing.T) {
	for name := range mayReach {
		found := slices.ContainsFunc(ours(t), func(p pkg) bool { return allowed(name, p.Name) })
		if !found {
			t.Errorf("mayReach speaks of %s, which does not exist", name)
		}
	}
}

// ruleOf finds the rule of a package: its own, else that of the nearest folder.
func ruleOf(name string) (rule struct{ reach, why string }, known bool) {
	if rule, known = mayReach[name]; known {
		return rule, true
	}
	for dir := name; dir != "."; dir = path.Dir(dir) {
		if rule, known = mayReach[dir+"/..."]; known {
			return rule, true
		}
	}
	return rule, false
}

// allowed reports whether one of the words of reach covers a path.
func allowed(reach, path string) bool {
	return slices.ContainsFunc(strings.Fields(reach), func(word string) bool {
		if dir, below := strings.CutSuffix(word, "/..."); below {
			return path == dir || strings.HasPrefix(path, dir+"/")
		}
		return path == word || (outside(word) && strings.HasPrefix(path, word+"/"))
	})
}

func outside(path string) bool {
	return strings.Contains(strings.Split(path, "/")[0], ".")
}

func short(path string) string { return strings.TrimPrefix(path, module+"/") }

// closure gives what each package of ours reaches: ours by name, the first package of another module, no standard
// library.
func closure(all []pkg) map[string][]string {
	direct := map[string][]string{}
	for _, p := range all {
		for _, path := range p.Imports {
			if outside(path) {
				direct[p.Name] = append(direct[p.Name], short(path))
			}
		}
	}
	reached := map[string][]string{}
	for _, p := range all {
		seen := map[string]bool{p.Name: true}
		for todo := slices.Clone(direct[p.Name]); len(todo) > 0; todo = todo[1:] {
			if !seen[todo[0]] {
				seen[todo[0]] = true
				todo = append(todo, direct[todo[0]]...)
				reached[p.Name] = append(reached[p.Name], todo[0])
			}
		}
		slices.Sort(reached[p.Name])
	}
	return reached
}

// chain shows a way from one package to what it reaches.
func chain(all []pkg, from, to string) string {
	before := map[string]string{from: ""}
	for todo := []string{from}; len(todo) > 0; todo = todo[1:] {
		i := slices.IndexFunc(all, func(p pkg) bool { return p.Name == todo[0] })
		if i < 0 {
			continue
		}
		for _, path := range all[i].Imports {
			if _, seen := before[short(path)]; !seen {
				before[short(path)] = todo[0]
				todo = append(todo, short(path))
			}
		}
	}
	way := to
	for at := before[to]; at != ""; at = before[at] {
		way = at + " -> " + way
	}
	return way
}

// Templates of the standard library call methods by name. Then the linker keeps all methods of all packages: 35 MB more for the
// SDK of one cloud.
func TestNobodyCallsMethodsByName(t *testing.T) {
	for _, p := range ours(t) {
		if slices.Contains(p.Imports, "text/template") || slices.Contains(p.Imports, "html/template") {
			t.Errorf("%s imports a template package of the standard library; use runtime/plugin/mustache", p.Name)
		}
	}
}
