package server

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/deployment/removal"
)

// failure is a request that fails.
type failure struct {
	request string
	status  int
	code    api.Code
	args    map[string]string // some of them
}

func (f failure) check(s script, headers ...string) {
	s.t.Helper()
	e := s.refused(f.status, f.code, f.request, headers...)
	for _, name := range slices.Sorted(maps.Keys(f.args)) {
		if e.Args[name].String() != f.args[name] {
			s.t.Errorf("%s: the arguments are %v, want %v", f.request, e.Args, f.args)
		}
	}
}

func operating(line string) string { return `POST /v1/operations {"operation": "` + line + `"}` }

var nowhere = map[string]string{"path": "/nowhere"}

// wrongRequests fail in the same way at a manager and at a gateway.
var wrongRequests = []failure{
	{"GET /v1/status?more=1", 400, "bad_request", nil},
	{"GET /v1/history?limit=many", 400, "bad_request", nil},
	{"GET /v1/history?limit=-1", 400, "bad_request", nil},
	{"POST /v1/apply {", 400, "bad_request", nil},
	{`POST /v1/apply {"force": true}`, 400, "bad_request", nil},
	{"POST /v1/apply?started=true", 400, "bad_request", nil},
	{"POST /v1/operations", 400, "bad_request", nil},
	{operating("dance /vm"), 400, "bad_request", nil},
	{`POST /v1/operations {"encoded": "AAAA"}`, 400, "bad_request", nil},
	{`POST /v1/faults {"fault": "flood /vm"}`, 400, "bad_request", nil},
	{`POST /v1/drifts {"path": "/vm", "what": "size", "choice": "repair"}`, 400, "bad_request", nil},

	{"GET /v1/plan?back=true&release=9", 404, "no_release", nil},
	{"GET /v1/dance", 404, "no_route", nil},
	{"GET /v2/status", 404, "no_route", nil},
	{"GET /v1/why?path=/nowhere", 404, "no_instance", nowhere},
	{operating("start /nowhere"), 404, "no_instance", nowhere},
	{operating("stop /nowhere"), 404, "no_instance", nowhere},
	{operating("stop all /nowhere"), 404, "no_instance", nowhere},
	{operating("deploy all /nowhere"), 404, "no_instance", nowhere},
	{operating("undeploy all /nowhere"), 404, "no_instance", nowhere},
	{operating("restart /nowhere"), 404, "no_instance", nowhere},
	{operating("remove /nowhere"), 404, "no_instance", nowhere},
	{operating("rename /nowhere as other"), 404, "no_instance", nowhere},
	{operating("replicate /nowhere as other"), 404, "no_instance", nowhere},
	{operating("add /nowhere/more as Server"), 404, "no_instance", nowhere},
	{operating("raise peak at /nowhere"), 404, "no_instance", nowhere},
	{operating("ping /nowhere"), 404, "no_instance", nowhere},
	{`POST /v1/faults {"fault": "kill /nowhere"}`, 404, "no_instance", nowhere},
	{`POST /v1/drifts {"path": "/nowhere", "what": "size", "choice": "replace"}`, 404, "no_instance", nowhere},
	{"GET /v1/result?operation=unknown", 404, "no_operation", nil},
	{"GET /v1/plan?back=true", 404, "no_version", nil},
	{`POST /v1/apply {"back": true}`, 404, "no_version", nil},
	{"GET /v1/operations", 405, "wrong_method", nil},
	{"DELETE /v1/status", 405, "wrong_method", nil},

	{operating("remove /vm/server"), 409, "refused", nil},
	{`POST /v1/apply {"machines": "others"}`, 409, "refused", nil},
	{"GET /v1/rehearsal?digest=0123456789abcdef", 409, "other_plan", nil},
	{"GET /v1/events?since=1", 410, "events_missed", nil},
}

var wrongForManagers = []failure{
	{`POST /v1/applications {"source": "."}`, 400, "bad_request", nil},
	{`POST /v1/broker {"broker": "pigeons"}`, 400, "bad_request", nil},
	{"GET /v1/applications/other/status", 404, "no_application", map[string]string{"name": "other"}},
	{"GET /v1/plan?files=" + strings.Repeat("0", 64), 404, "no_files", nil},
	{"GET /v1/applications/shop/dance", 404, "no_route", nil},
}

func TestWrongRequestsToAManager(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, onThisHost)
		for _, f := range slices.Concat(wrongRequests, wrongForManagers) {
			f.check(d.script)
		}
		d.unchanged()
	})
}

func TestWrongRequestsToAGateway(t *testing.T) {
	t.Parallel()

	d := prepare(t, onThisHost).listen()
	s := newScript(t, d.gateway().newRouter())
	s.ok(applyAndWait)
	for _, f := range wrongRequests {
		f.check(s)
	}
}

func breakFiles(d *served) { d.listen().Edit(fixture.Instances, "of Server", "of Unknown") }

// answerWith replaces the manager by a handler.
func answerWith(handler http.HandlerFunc) func(*served) {
	return func(d *served) {
		l := d.listen().replaceManager()
		go func() { _ = http.Serve(l, handler) }()
	}
}

// situations are those in which a right request to a gateway fails.
var situations = []struct {
	failure
	prepare func(*served)
	headers []string
}{
	{failure{"GET /v1/status", 404, "no_deployment", nil}, func(*served) {}, nil},
	{failure{"POST /v1/removal", 404, "mistaken", nil}, func(d *served) {
		d.Options.Source = fixture.App(d.listen().t, "shop", nil) // a copy
	}, nil},
	{failure{"GET /v1/plan", 422, "invalid_files", nil}, breakFiles, nil},
	{failure{"POST /v1/apply", 422, "invalid_files", nil}, breakFiles, nil},
	{failure{"GET /v1/plan", 422, "invalid_files", nil}, func(d *served) {
		breakFiles(d)
		d.Close()
	}, nil},
	{failure{"GET /v1/plan", 422, "invalid_files", nil}, func(d *served) {
		d.Write(fixture.Files{".roboconf/environments/staging.properties": "targte = memory\n"})
	}, nil},
	{failure{"POST /v1/apply", 403, "untrusted", nil}, func(d *served) {
		d.uses = []trust.Use{hostUse}
		d.listen()
	}, nil},
	{failure{"POST /v1/apply", 409, "blocked", nil}, func(d *served) {
		d.blockers = []string{"no quota"}
		d.listen()
	}, nil},
	{failure{"POST /v1/apply", 409, "missing_secrets", map[string]string{"names": "token"}}, func(d *served) {
		d.secret = "token"
		d.Options.Secret = func(string) (string, error) { return "", secret.ErrNone }
		d.listen()
	}, nil},
	{failure{"POST /v1/manager", 409, "restart_needed", nil}, func(d *served) {
		d.listen().Close()
		d.Write(fixture.Files{".roboconf/environments/staging.properties": "target = memory\nbudget = 10\n"})
	}, nil},
	{
		failure{"POST /v1/removal", 428, "confirmation_needed", nil},
		func(d *served) { d.listen() },
		[]string{interactive},
	},
	{
		failure{"POST /v1/removal", 412, "wrong_confirmation", nil},
		func(d *served) { d.listen() },
		[]string{confirming("y")},
	},
	{failure{upgradeAndWait, 412, "loses_data", nil}, func(d *served) {
		d.listen().Up()
		d.Edit(fixture.Instances, serverInstance, "")
	}, nil},
	{failure{"GET /v1/status", 423, "in_use", nil}, (*served).Open, []string{"Roboconf-Timeout: 100ms"}},
	{failure{"GET /v1/externals", 501, "old_manager", nil}, answerWith(http.NotFound), nil},
	{failure{"GET /v1/status", 502, "ended", nil}, answerWith(func(http.ResponseWriter, *http.Request) {
		panic(http.ErrAbortHandler)
	}), nil},
	{failure{"POST /v1/manager", 502, "manager_ended", nil}, func(*served) {}, nil},
	{failure{operating("start /vm"), 503, "no_manager", nil}, func(d *served) { d.listen().Close() }, nil},
	{failure{"GET /v1/status", 504, "unresponsive", nil}, func(d *served) {
		d.listen().replaceManager() // the system accepts connections for it
	}, []string{"Roboconf-Timeout: 500ms"}},
}

func TestSituationsThatFailARequest(t *testing.T) {
	t.Parallel()

	for _, c := range situations {
		t.Run(string(c.code), func(t *testing.T) {
			t.Parallel()
			d := prepare(t, ordinary)
			c.prepare(d)
			g := d.gateway()
			g.Manage = []string{os.Args[0], "-test.list=^$"} // a program that ends without a word
			c.check(newScript(t, g.newRouter()), c.headers...)
		})
	}
}

// These errors come after other values or need real hosts, so no request of these tests shows their status.
var lateErrors = map[api.Code]error{
	"backup_key": api.ErrBackupKey, // it needs a container engine, see backup_server.txtar

	"stuck":      fmt.Errorf("the rollback failed: %w", api.ErrStuck),
	"replaced":   api.ErrReplaced.Errorf("release 1 was replaced by release 2"),
	"incomplete": fmt.Errorf("%w: the host one could not be asked", api.ErrIncomplete),
	"hosts_away": &removal.HostsAwayError{Hosts: []string{"one"}},
}

func TestEveryCodeIsTested(t *testing.T) {
	tested := map[api.Code]bool{}
	for _, f := range slices.Concat(wrongRequests, wrongForManagers, []failure{unhealthy("store")}) {
		tested[f.code] = true
	}

	for _, c := range situations {
		tested[c.code] = true
	}

	for _, c := range refusedAtThePort {
		tested[c.code] = true
	}

	for code, err := range lateErrors {
		tested[code] = toAPIError(err).Code == code
	}

	for _, kind := range api.ErrorKinds() {
		if !tested[kind.Code] {
			t.Errorf("no request fails with %s", kind.Code)
		}
	}
}
