package server

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/price"
)

// The tests in this file and those that use it send requests as a script does, without package client. Each response is
// validated against docs/reference/openapi.json.

var openAPI = sync.OnceValues(func() (*openapi3.T, error) {
	return openapi3.NewLoader().LoadFromFile("../docs/reference/openapi.json")
})

var compileOnce = openapi3.WithJSONSchema2020Cache(new(openapi3.JSONSchema2020Cache))

// script sends requests with net/http.
type script struct {
	t    *testing.T
	http *http.Client
}

// newScript serves a handler over pipes, which work in virtual time.
func newScript(t *testing.T, handler http.Handler) script {
	listener := make(pipes)
	server := &http.Server{Handler: handler}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })

	dial := func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		listener <- far
		return near, nil
	}

	return script{t, &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}}
}

// answer is a response that was read.
type answer struct {
	request string
	status  int
	lines   []string
	failure api.Error // the last line, if that is an error
}

func (a answer) String() string { return fmt.Sprintf("%s: %d %s", a.request, a.status, a.lines) }

// send sends a request such as `POST /v1/apply {"started": true}`, with headers such as "Roboconf-By: ada". It reads
// the whole response.
func (s script) send(request string, headers ...string) answer {
	s.t.Helper()
	return s.sendUntil(func(string) bool { return false }, request, headers...)
}

// sendUntil is send for a client that ends after a line.
func (s script) sendUntil(enough func(line string) bool, request string, headers ...string) answer {
	s.t.Helper()

	method, rest, _ := strings.Cut(request, " ")
	target, body, _ := strings.Cut(rest, " ")
	req, err := http.NewRequestWithContext(s.t.Context(), method, "http://roboconf"+target, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}

	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		req.Header.Set(name, value)
	}

	res, err := s.http.Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer res.Body.Close()

	a := answer{request: strings.Join(append([]string{request}, headers...), ", "), status: res.StatusCode}
	for in := bufio.NewReader(res.Body); ; {
		line, err := in.ReadString('\n')
		if errors.Is(err, io.EOF) && line == "" {
			break
		} else if err != nil {
			s.t.Fatalf("%s: %v", a, err)
		}

		a.lines = append(a.lines, line)

		if strings.HasPrefix(line, `{"error":`) {
			a.failure = decode[api.Error](s.t, line)
		}

		if enough(line) {
			break
		}
	}

	if err := validate(req, res.Header.Get("Content-Type"), a); err != nil {
		s.t.Errorf("%s differs from openapi.json, see make generate: %v", a, err)
	}

	return a
}

// ok is send for a request that must succeed.
func (s script) ok(request string, headers ...string) answer {
	s.t.Helper()
	a := s.send(request, headers...)
	if a.status != http.StatusOK || a.failure.Message != "" {
		s.t.Fatal(a)
	}
	return a
}

// refused is send for a request that must fail.
func (s script) refused(status int, code api.Code, request string, headers ...string) api.Error {
	s.t.Helper()
	a := s.send(request, headers...)
	if a.status != status || a.failure.Code != code {
		s.t.Errorf("%s, want %d %s", a, status, code)
	}
	return a.failure
}

func decode[V any](t *testing.T, line string) (value V) {
	t.Helper()
	if err := json.Unmarshal([]byte(line), &value); err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return value
}

func (s script) plan() api.Plan {
	s.t.Helper()
	return decode[api.Plan](s.t, s.ok("GET /v1/plan").lines[0])
}

// states returns the paths and states of the instances.
func (s script) states() string {
	s.t.Helper()
	var list []string
	for _, i := range decode[api.Status](s.t, s.ok("GET /v1/status").lines[0]).Instances {
		list = append(list, i.Path+" "+i.State.Word())
	}
	return strings.Join(list, ", ")
}

// validate returns how a response differs from the OpenAPI document.
func validate(req *http.Request, contentType string, a answer) error {
	doc, err := openAPI()
	if err != nil {
		return err
	}

	response := doc.Components.Responses["Error"]
	if a.status == http.StatusOK {
		path := req.URL.Path
		if rest, named := strings.CutPrefix(path, api.ApplicationPrefix); named {
			_, rest, _ = strings.Cut(rest, "/")
			path = api.ApplicationPrefix + "{application}/" + rest
		}

		item := doc.Paths.Value(path)
		if item == nil || item.GetOperation(req.Method) == nil {
			return errors.New("it has no such request")
		}

		response = item.GetOperation(req.Method).Responses.Status(http.StatusOK)
	}

	for _, line := range a.lines {
		content := response.Value.Content[contentType]
		if content == nil && req.Host == "roboconf" && contentType == "application/x-ndjson" { // as on the socket
			content = response.Value.Content["application/json"]
		}

		if content == nil {
			return fmt.Errorf("it has no content of the type %q", contentType)
		}
		if content.Schema == nil { // a document
			break
		}

		var value any
		if err := json.Unmarshal([]byte(line), &value); err != nil {
			return err
		}

		if err := content.Schema.Value.VisitJSON(value, openapi3.EnableJSONSchema2020(), compileOnce); err != nil {
			return err
		}
	}

	return validateArguments(a.failure)
}

func validateArguments(e api.Error) error {
	for _, kind := range api.ErrorKinds() {
		for name := range e.Args {
			if kind.Code == e.Code && !slices.Contains(kind.Args, name) {
				return fmt.Errorf("%s has no argument %s", e.Code, name)
			}
		}
	}

	return nil
}

// demands is a provider of the fake platform that counts plans, and needs what a test wants.
type demands struct {
	platform.Provider
	*needs
}

type needs struct {
	plans    atomic.Int32 // those that create or start something
	blockers []string
	uses     []trust.Use
	secret   string
}

func (d demands) Estimate(context.Context, string, *template.Template, func(string) bool) (platform.Estimate, error) {
	d.plans.Add(1)
	var e platform.Estimate
	e.Reach.Blockers = i18n.RawAll(d.blockers)
	return e, nil
}

func (d demands) Bill(_ context.Context, _ string, machines []map[string]string) (price.Bill, error) {
	month := 73 * float64(len(machines))
	lines := []price.Line{{What: "small", Count: len(machines), Month: month}}
	return price.Bill{Month: month, Currency: "EUR", Date: "2026-12-01", Lines: lines}, nil
}

func (d demands) Uses(map[string]string, func(string) string) []trust.Use { return d.uses }

func (d demands) Properties(m manager.Machine, agent []string) map[string]string {
	properties := d.Provider.Properties(m, agent)
	if d.secret != "" {
		properties["password"] = "${secret:" + d.secret + "}"
	}
	return properties
}

// The places of a deployment.
const (
	onThisHost = ""
	ordinary   = "staging"
	protected  = "production"
)

const (
	// allStarted are the states of the application of a served deployment.
	allStarted = "/vm started, /vm/server started"
	// serverInstance is its instance that a plan can remove.
	serverInstance = "instance of Server {\nname: server;\n}"
	applyAndWait   = `POST /v1/apply {"started": true}`
)

// served is a deployment on the fake platform.
type served struct {
	*fixture.Deployment
	script
	*needs
}

// prepare returns a deployment at a place, which is not open yet.
func prepare(t *testing.T, place string) *served {
	d := &served{script: script{t: t}, needs: &needs{}}
	d.Deployment = fixture.New(t, fixture.App(t, "shop", fixture.Files{
		".roboconf/environments/" + ordinary + ".properties":  "target = memory\n",
		".roboconf/environments/" + protected + ".properties": "target = memory\nprotected = true\n",
		"commands/rest.commands":                              "stop all /vm\n",
		".roboconf/targets/memory.properties":                 "handler = local\n",
	}))

	d.Options.Environment = place

	if place != onThisHost {
		d.Options.Target = map[string]string{"handler": "local"}
		d.Options.Recipes = platform.Run
	}

	d.Options.Platforms[0].Handlers = []string{"local"} // files can only name the handlers of the program
	open := d.Options.Platforms[0].Open
	d.Options.Platforms[0].Open = func(p platform.Deployment) platform.Provider { return demands{open(p), d.needs} }

	return d
}

// serve starts the manager, and sends further requests to it.
func (d *served) serve() *served {
	d.Open()
	d.script = newScript(d.t, Handler(d.Running, "test"))
	return d
}

// started returns a deployment at a place whose instances are started.
func started(t *testing.T, place string) *served {
	d := prepare(t, place).serve()
	d.ok(applyAndWait)
	return d
}

// manage lets the manager react to requests for its end. wait returns after that end.
func (d *served) manage() (wait func()) {
	ctx, cancel := context.WithCancel(context.Background())
	running := d.Release()
	var work sync.WaitGroup
	work.Go(func() {
		if err := running.Manage(ctx); err != nil {
			d.t.Error(err)
		}
	})

	d.t.Cleanup(func() {
		cancel()
		work.Wait()
	})

	return work.Wait
}

// gateway returns a gateway for the deployment. It calls managers on their sockets, so it needs real time.
func (d *served) gateway() *Gateway {
	reference := deployment.In(d.Options.Source, d.Options.Environment)
	return &Gateway{Program: Program{Version: "test", Options: d.Options}, Reference: reference}
}
