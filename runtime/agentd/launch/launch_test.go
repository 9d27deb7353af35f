package launch

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// caller is a call of the program, with a folder of its own.
type caller struct {
	*Program
	t        *testing.T
	out, err bytes.Buffer
	dir      string
}

func call(t *testing.T, environ ...string) *caller {
	c := &caller{t: t, dir: t.TempDir()}
	c.Program = &Program{
		Out:     &c.out,
		Err:     &c.err,
		Version: "1.2.3",
		Environ: append(environ, "ROBOCONF_AGENT_DATA="+c.dir),
	}

	return c
}

func (c *caller) with(args ...string) (code int) {
	c.out.Reset()
	c.err.Reset()
	c.Args = args
	return c.Run(c.t.Context())
}

// write creates a file in the caller's folder.
func (c *caller) write(name, text string) string {
	path := filepath.Join(c.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return path
}

var machine = userdata.Data{
	Domain: "d",
	App:    "shop",
	Scope:  "/vm",
	Broker: bus.Settings{Addresses: []string{"127.0.0.1:5672"}, User: "u", Password: "s3cret"},
	Agent:  map[string]string{"heartbeat": "7s", "cascade": "deepest-first"},
}

// The precedence of settings file, user data, environment and arguments.
func TestWhatWins(t *testing.T) {
	c := call(t, "ROBOCONF_AGENT_DRAIN=3s", "ROBOCONF_AGENT_APPLICATION_NAME=fromEnvironment")
	c.write("conf", "drain = 1s\nrecipe-timeout = 2m\nheartbeat = 9s\ndomain = fromFile\n"+
		"net.roboconf.messaging.rabbitmq.server.username = file")

	user := c.write("told", userdata.Format(machine))
	args, err := (&Program{
		Args: []string{"--config", filepath.Join(c.dir, "conf"), "--parameters=" + user, "--on-reboot", "trust"},
	}).parseArguments()
	if err != nil {
		t.Fatal(err)
	}

	r, err := c.resolveSettings(t.Context(), args)
	if err != nil {
		t.Fatal(err)
	}

	x := r.config
	if x.App != "shop" || x.Domain != "d" || x.Scope != "/vm" || r.data.Broker.User != "u" || x.Address != "127.0.0.1" {
		t.Errorf("user data does not win: %+v, %+v", x, r.data)
	}

	if x.Drain != 3*time.Second || x.Timeout != 2*time.Minute || x.Heartbeat != 7*time.Second ||
		x.Cascade != agent.DeepestFirst || x.OnReboot != agent.Trust {
		t.Errorf("settings are %+v", x)
	}

	args.values["override-properties-with-user-data"] = "false"

	if r, err = c.resolveSettings(t.Context(), args); err != nil || r.config.App != "fromEnvironment" ||
		r.config.Domain != "fromFile" || r.config.Scope != "/vm" {
		t.Errorf("user data wins: %v, %+v", err, r)
	}
}

// Each error names the problem and its place, and the exit code is 2. No secret is printed.
func TestMistakes(t *testing.T) {
	tests := []struct{ arg, environ, words string }{
		{"--nonsense", "", "unknown option --nonsense"},
		{"nonsense", "", "is not an option"},
		{"--domain", "", "needs a value"},
		{"--broker-password=s3cret", "", "ROBOCONF_AGENT_BROKER_PASSWORD"},
		{"--heartbeat=often", "", "not a duration"},
		{"--cascade=s", "", "parent-only, deepest-first"},
		{"--run-as=x", "", "script=app"},
		{"--log-level=loud", "", "not a log level"},
		{"--max-recipe-bytes=-1", "", "not a positive number"},
		{"--simulate-plugins=maybe", "", "false, true"},
		{"--parameters=@iaas-moon", "", "unknown location"},
		{"--parameters=file://elsewhere/x", "", "is not a file of this machine"},
		{"--parameters=/nobody/here", "", "no such file"},
		{"--config=/nobody/here", "", "read the settings"},
		{"--version=1", "ROBOCONF_AGENT_HARTBEAT=1s", "--version"},
		{"--domain=d", "ROBOCONF_AGENT_HARTBEAT=1s", "unknown setting ROBOCONF_AGENT_HARTBEAT"},
		{"--scoped-instance-path=vm", "", "not the path of an instance"},
		{"--messaging-type=http", "", "must be rabbitmq"},
		{"--broker=", "", "the broker is missing"},
	}

	for _, test := range tests {
		c := call(t, "ROBOCONF_AGENT_APPLICATION_NAME=a",
			"ROBOCONF_AGENT_SCOPED_INSTANCE_PATH=/vm", "ROBOCONF_AGENT_MESSAGING_TYPE=rabbitmq",
			"ROBOCONF_AGENT_BROKER_PASSWORD=s3cret")
		if test.environ != "" {
			c.Environ = append(c.Environ, test.environ)
		}

		if code := c.with(test.arg); code != Usage || !strings.Contains(c.err.String(), test.words) ||
			strings.Contains(c.err.String(), "s3cret") {
			t.Errorf("%s %s: code %d, %s", test.arg, test.environ, code, c.err.String())
		}
	}
}

// --print-config prints the resulting settings in a form that can be read again, with masked secrets. --help lists
// every setting.
func TestPrint(t *testing.T) {
	c := call(t)
	secret := machine
	secret.Broker.CA = "CA"
	secret.Broker.Key = "s3cret key"

	user := c.write("told", userdata.Format(secret))
	if code := c.with("--parameters", user, "--print-config"); code != Fine {
		t.Fatal(c.err.String())
	}

	out := c.out.String()
	if strings.Contains(out, "s3cret") ||
		strings.Contains(out, base64.StdEncoding.EncodeToString([]byte("s3cret key"))) {
		t.Errorf("secrets are printed:\n%s", out)
	}

	for _, line := range []string{
		"heartbeat = 7s", "application.name = shop", "server.username = u", "ip-address-of-the-agent = 127.0.0.1",
	} {
		if !strings.Contains(out, line) {
			t.Errorf("%q is missing in\n%s", line, out)
		}
	}

	if code := c.with("--version"); code != Fine || c.out.String() != "1.2.3\n" {
		t.Error(code, c.out.String())
	}

	if code := c.with("--help"); code != Fine {
		t.Error(code)
	}

	for _, s := range allSettings() {
		if !strings.Contains(c.out.String(), s.name) || s.help == "" {
			t.Errorf("--help does not tell %s", s.name)
		}
	}
}

// TG-41: all sources of user data. A source that is not ready yet is read again.
func TestSources(t *testing.T) {
	text := userdata.Format(machine)
	answers := map[string]string{
		"/data":                        text,
		"/latest/user-data":            base64.StdEncoding.EncodeToString([]byte(text)),
		"/latest/meta-data/local-ipv4": "10.1.1.1",
	}

	misses := 2
	token := ""
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodPut:
			token = "tok"
			fmt.Fprint(w, token)
		case misses > 0:
			misses--
			http.Error(w, "not yet", http.StatusServiceUnavailable)
		case strings.HasPrefix(r.URL.Path, "/latest/") && r.Header.Get("X-Aws-Ec2-Metadata-Token") != "tok",
			answers[r.URL.Path] == "":
			http.NotFound(w, r)
		default:
			fmt.Fprint(w, answers[r.URL.Path])
		}
	}))

	defer server.Close()

	dir := t.TempDir()
	for name, content := range map[string]string{
		"told": text, "roboconf.properties": text,
		"ovf-env.xml": `<Environment xmlns:w="x"><w:P><w:CustomData>` +
			base64.StdEncoding.EncodeToString([]byte(text)) + `</w:CustomData></w:P></Environment>`,
		"SharedConfig.xml": `<SharedConfig><Instances><Instance id="x" address="10.2.2.2"/></Instances></SharedConfig>`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for from, address := range map[string]string{
		filepath.Join(dir, "told"):             "",
		"file:" + filepath.Join(dir, "told"):   "",
		"file://" + filepath.Join(dir, "told"): "",
		server.URL + "/data":                   "",
		"@iaas-ec2":                            "10.1.1.1",
		"@iaas-openstack":                      "10.1.1.1",
		"@iaas-azure":                          "10.2.2.2",
		"@iaas-vmware":                         "",
	} {
		s := newUserDataReader(values{"parameters": from, "metadata": server.URL + "/"})
		s.azureDir = dir
		s.vmwareDir = dir
		s.pause = time.Millisecond
		if got, err := s.read(t.Context()); err != nil || got.text != text || got.address != address {
			t.Errorf("%s: %v, %+v", from, err, got)
		}
	}

	s := newUserDataReader(values{"parameters": server.URL + "/nothing"})
	s.tries = 3
	s.pause = time.Millisecond

	if _, err := s.read(t.Context()); err == nil || !strings.Contains(err.Error(), "404") {
		t.Error(err)
	}

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	s.tries = 1000
	s.pause = time.Hour

	if _, err := s.read(ended); err == nil {
		t.Error("it waits after the end")
	}
}

// TG-41: each cloud has a second place for the user data.
func TestOtherSources(t *testing.T) {
	text := userdata.Format(machine)
	encoded := base64.StdEncoding.EncodeToString([]byte(text))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Metadata") != "true" || r.FormValue("api-version") == "" || r.FormValue("format") != "text":
			http.Error(w, "required", http.StatusBadRequest)
		case r.URL.Path == "/metadata/instance/compute/userData":
			fmt.Fprint(w, encoded)
		case strings.HasSuffix(r.URL.Path, "/privateIpAddress"):
			fmt.Fprint(w, "10.3.3.3")
		}
	}))

	defer server.Close()

	dir := t.TempDir()
	for name, content := range map[string]string{
		"drive": text,
		"mount": `#!/bin/sh` + "\n" +
			`[ "$2" = ro ] && mkdir -p "$4/openstack/latest" && cp "$3" "$4/openstack/latest/user_data"`,
		"umount":         `#!/bin/sh` + "\n" + `rm -r "$1/openstack"`,
		"vmware-rpctool": `#!/bin/sh` + "\n" + `[ "$1" = "info-get guestinfo.roboconf.userdata" ] && echo ` + encoded,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)

	source := func(from, drive string) *userDataReader {
		s := newUserDataReader(values{"parameters": from, "metadata": server.URL})
		s.azureDir = dir
		s.configDrive = filepath.Join(dir, drive)
		s.tries = 1
		return s
	}

	for from, address := range map[string]string{"@iaas-openstack": "", "@iaas-azure": "10.3.3.3", "@iaas-vmware": ""} {
		if got, err := source(from, "drive").read(t.Context()); err != nil ||
			got.text != text || got.address != address {
			t.Errorf("%s: %v, %+v", from, err, got)
		}
	}

	if left, _ := os.ReadDir(temporary); len(left) > 0 {
		t.Errorf("the drive is still mounted: %v", left)
	}

	if _, err := source("@iaas-openstack", "no-drive").read(t.Context()); err == nil ||
		!strings.Contains(err.Error(), "400") || !strings.Contains(err.Error(), "no-drive") {
		t.Errorf("the error does not name both places: %v", err)
	}
}

// LC-105: an agent that is asked to end while it waits for its user data ends with exit code 0.
func TestEndedBeforeItWorks(t *testing.T) {
	ctx, end := context.WithCancel(t.Context())
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		end()
		http.Error(w, "not yet", http.StatusServiceUnavailable)
	}))

	defer server.Close()

	c := call(t)
	c.Args = []string{"--parameters", server.URL}
	if code := c.Run(ctx); code != Fine || c.err.Len() > 0 || ctx.Err() == nil {
		t.Errorf("code %d, %s", code, c.err.String())
	}
}

// When user data cannot be read, the previous values are used. MS-90: a change of broker survives a restart.
func TestKeptUserData(t *testing.T) {
	c := call(t)
	user := c.write("told", userdata.Format(machine))
	args := arguments{values: values{"parameters": user}}
	r, err := c.resolveSettings(t.Context(), args)
	if err != nil {
		t.Fatal(err)
	}

	if info, err := os.Stat(r.storedUserDataPath()); err != nil || info.Mode() != 0o600 {
		t.Errorf("kept as %v, %v", info, err)
	}

	if err := os.Remove(user); err != nil {
		t.Fatal(err)
	}

	if r, err = c.resolveSettings(t.Context(), args); err != nil || r.config.App != "shop" {
		t.Errorf("previous values are lost: %v", err)
	}

	c.write("told", userdata.Format(machine))
	if r, err = c.resolveSettings(t.Context(), args); err != nil {
		t.Fatal(err)
	}

	next, err := r.parseBrokerSettings(map[string]string{userdata.KeyServer: "10.9.9.9:5671"})
	if err != nil || next.Addresses[0] != "10.9.9.9:5671" || next.Password != "s3cret" {
		t.Errorf("%v, %+v", err, next)
	}

	to := map[string]string{userdata.KeyServer: "10.9.9.9:5671"}
	if err := r.switchBroker(to); err != nil {
		t.Fatal(err)
	}

	if again, err := r.brokerOpener(nil)(userdata.RabbitMQ, to); again != nil || err != nil {
		t.Errorf("MS-41: it would go where it is: %v", err)
	}

	for range 2 {
		if r, err = c.resolveSettings(t.Context(), args); err != nil || r.data.Broker.Addresses[0] != "10.9.9.9:5671" {
			t.Errorf("the move is forgotten: %v, %+v", err, r.data.Broker)
		}
	}

	whole, err := userdata.Keys(userdata.Format(userdata.Data{
		App: "shop", Scope: "/vm", Broker: bus.Settings{Addresses: []string{"10.7.7.7:5672"}, User: "u", Password: "p"},
	}))
	r.data.Broker.VHost = "/old"
	if next, bad := r.parseBrokerSettings(whole); err != nil || bad != nil || next.VHost != "" || next.User != "u" {
		t.Errorf("of the old broker stays: %+v, %v, %v", next, err, bad)
	}

	other := machine
	other.Broker.Addresses = []string{"10.8.8.8:5672"}
	c.write("told", userdata.Format(other))
	if r, err = c.resolveSettings(t.Context(), args); err != nil || r.data.Broker.Addresses[0] != "10.8.8.8:5672" {
		t.Errorf("new user data does not win: %v, %+v", err, r.data.Broker)
	}
}

// The size of the agent's log is limited.
func TestLogRotates(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "agent.log")
	var also bytes.Buffer
	l, err := openLog(path, &also)
	if err != nil {
		t.Fatal(err)
	}

	line := bytes.Repeat([]byte("x"), 64<<10)
	for range 100 {
		if n, err := l.Write(line); n != len(line) || err != nil {
			t.Fatal(n, err)
		}
	}

	if err := l.Close(); err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{path, path + ".1"} {
		if info, err := os.Stat(name); err != nil || info.Size() > maxLogSize+int64(len(line)) || info.Mode() != 0o600 {
			t.Errorf("%s: %v, %v", name, info, err)
		}
	}

	if also.Len() != 100*len(line) {
		t.Errorf("%d bytes came to the other reader", also.Len())
	}
}
