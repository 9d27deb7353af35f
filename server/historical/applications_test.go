package historical_test

import (
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

func TestTemplates(t *testing.T) { // RA-3, RA-20, RA-23
	run(t, func(s *site) {
		const target, definition = "graph/VM/target.properties", "id = vms\nname = VMs\nhandler = docker\n"
		const form = `{"name":"Cafe","displayName":"Café","desc":"a \"b\"","extVars":{"Server.port":"Db.p"},
			"version":"1.0","eep":"Db","apps":[],"tags":["x","y"]}`
		upload := s.upload("cafe", fixture.Files{target: definition, fixture.Descriptor: descriptor("Café",
			"description = a \"b\"\ntags = y, x\nexports-prefix = Db\nexports = Server.port as p\n")})
		s.ok(upload, form)
		s.fails(403, upload, "exists already")
		s.fails(409, s.upload("other", fixture.Files{target: definition}), "vms")
		broken := s.upload("broken", fixture.Files{fixture.Instances: "instance of Nothing { name: vm; }"})

		english := s.expect(406, broken, `{"reason":"…\ninstances/main.instances:1: …Nothing…,"errors":["…"]}`).Body
		s.ok("POST /preferences?key=user.language&value=FR", "")
		if s.expect(406, broken, "…Nothing…").Body.String() == english.String() { // RA-9
			s.t.Errorf("not in French: %s", english)
		}

		s.fails(406, "POST /applications/templates"+s.form("a.zip", "text"), "zip")
		s.fails(406, "POST /applications/templates", "multipart")
		s.fails(406, "POST /applications/templates/url?url=file://"+s.Source, "send a zip archive")
		s.fails(406, "POST /applications/templates/local?local-file-path="+s.Source, "send a zip archive")
		s.ok("GET //applications/templates/", "["+form+`,{"name":"first",…"apps":["first"],"tags":[]}]`) // RA-4
		s.ok("GET /applications/templates?tag=x", "["+form+"]")
		s.ok("GET /applications/templates?name=Cafe&qualifier=2", "[]")
		s.ok("POST /app/Cafe/tags?version=1.0&tags=b&tags=a", "")
		s.fails(404, "POST /app/Cafe/tags?version=2", "no template")
		s.restart()
		s.ok("GET /applications/templates?name=Cafe", `[{…"tags":["a","b"]}]`)
		s.fails(403, "DELETE /applications/templates/first/1.0", "is made from it")
		s.ok("DELETE /applications/templates/Cafe/1.0", "")
		s.fails(404, "DELETE /applications/templates/Cafe/1.0", "no template")
		s.ok(upload, form)
		s.Must(os.RemoveAll(s.Dir + "/manager/application-templates"))
		s.fails(401, s.upload("late", nil), "no such file")
	})
}

func TestLifeOfAnApplication(t *testing.T) { // RA-7, RA-22
	run(t, func(s *site) {
		const form = `{"name":"Ete 1","displayName":"Été 1","desc":"sales","tplName":"web","tplVersion":"1.0"`
		s.use(api.Grant{Name: "ci", Role: api.Author})
		s.ok(s.upload("web", nil), "{…}")
		s.ok("POST /applications\n"+strings.Replace(form, "Ete 1", "loses", 1)+`,"unknown":1}`, form+"}")
		s.fails(403, create("Ete 1", "web"), "already")
		s.fails(403, create("../x", "web"), "a name begins")
		s.fails(404, create("x", "none"), "no template")
		s.fails(400, "POST /applications\n{", "JSON")
		s.ok("POST /app/Ete 1/deploy-all", "")
		s.await("Ete 1", "/vm/server", lifecycle.DeployedStarted)
		s.fails(403, "DELETE /applications/Ete 1", "undeploy everything first")
		s.fails(403, "DELETE /applications/first", "needs the role")

		s.Options.Source = s.app("Ete 1").Source // as for roboconf up with its folder
		s.restart()
		s.ok("GET /applications?name=Ete 1", "["+form+`,"info":"ok"}]`)
		s.ok("POST /app/Ete 1/description\n", "")
		if plan, err := s.Propose(s.t.Context(), release.Wanted{}); err != nil || !plan.Empty() {
			s.t.Errorf("its plan: %v, %v", plan.Summary().Lines, err)
		}

		s.ok("POST /app/Ete 1/description\n\"new\"", "")
		s.ok("GET /applications", `[{…"desc":"\"new\"",…},{"name":"first",…}]`)
		s.ok("POST /app/Ete 1/resynchronize", "")
		s.ok("POST /applications/Ete 1/shutdown", "")
		s.await("Ete 1", "/vm", lifecycle.NotDeployed)
		s.ok("DELETE /applications/Ete 1", "")
		if _, err := os.Stat(s.Options.Source); err == nil || len(s.Current().Applications()) != 1 {
			s.t.Errorf("its folder or its record is left: %v", s.Current().Applications())
		}

		s.ok("GET /applications?name=Ete 1", "[]")
		s.ok("GET /targets", `[{"id":"here-VM","name":"machines of this host","handler":"fake"}]`)
		s.ok(create("Ete 1", "web"), "{…}")
		s.Must(s.app("first").RequestDown(s.t.Context(), func(api.Report) {}))
		s.ok("GET /applications/templates", `[{"name":"web",…"apps":["Ete 1"],"tags":[]}]`)
		s.fails(403, "DELETE /applications/Ete 1", "last application")
	})
}

func TestUnknownApplication(t *testing.T) { // RA-6
	run(t, func(s *site) {
		for list := range strings.FieldsSeq(`instances components components/children components/ancestors
			targets commands`) {
			s.ok("GET /app/none/"+list, "[]")
		}

		for action := range strings.FieldsSeq(`change-state deploy-all stop-all undeploy-all description instances
			resynchronize bind unbind bind-x commands/execute`) {
			s.fails(404, "POST /app/none/"+action, "no application")
		}

		for _, request := range []string{
			"DELETE /applications/none", "POST /applications/none/shutdown", "DELETE /app/none/instances",
			"GET /app/none/bind", "GET /app/none/commands/x", "GET /debug/check-agent", "GET /debug/diagnose-instance",
		} {
			s.fails(404, request, "no application")
		}

		s.ok("GET /debug/diagnose-application?application-name=none", "[]")
	})
}

func add(parent, name, component string) string {
	return "POST /app/shop/instances?instance-path=" + parent + "\n" +
		`{"name":"` + name + `","component":{"name":"` + component + `"}}`
}

func TestInstances(t *testing.T) { // RA-32
	run(t, func(s *site) {
		const vm, server = `{"name":"VM","installer":"target"}`, `{"name":"Server","installer":"script"}`
		s.shop(nil)
		s.ok("GET /app/shop/components", "["+vm+","+server+"]")
		s.ok("GET /app/shop/components/children", "["+vm+"]")
		s.ok("GET /app/shop/components/children?component-name=VM", "["+server+"]")
		s.ok("GET /app/shop/components/ancestors?component-name=Server", "["+vm+"]")
		s.ok("GET /app/shop/components/ancestors?component-name=None", "[]")
		s.ok("GET /app/shop/instances", `[{"name":"vm","path":"/vm","status":"NOT_DEPLOYED","component":`+vm+`,
			"data":{"application.name":"shop"}}]`)

		var child sync.WaitGroup
		child.Go(func() { s.ok(add("/a vm", "early", "Server"), "") })
		synctest.Wait()
		s.ok(add("", "a vm", "VM"), "")
		child.Wait()
		s.ok("GET /app/shop/instances?all-children=true", `[…"/a vm"…"/a vm/early"…"/vm"…"/vm/server"…]`)
		s.fails(404, add("/none", "x", "Server"), "no instance")
		s.fails(404, add("", "x", "None"), "no component")
		s.fails(403, add("", "x", "Server"), "cannot be a root")
		s.fails(403, add("", "vm", "VM"), "already")
		s.fails(403, add("", "$(x)", "VM"), "a name begins")
		s.ok("DELETE /app/shop/instances?instance-path=/vm/server", "")
		s.fails(404, "DELETE /app/shop/instances?instance-path=/vm/server", "no such instance")
		s.fails(403, "DELETE /app/first/instances?instance-path=/vm", "undeploy it first")

		const post = "POST /app/shop/instances?instance-path=/vm\n" + `{"component":` + server
		s.ok(post+`,"name":"b","channels":["c"],"exports":{"port":"81"},"data":{"k":"v","password":"p"}}`, "")
		s.ok("GET /app/shop/instances?instance-path=/vm", `[{"name":"b","path":"/vm/b","status":"NOT_DEPLOYED",
			"component":`+server+`,"channels":["c"],"exports":{"Server.ip":"","Server.port":"81"},
			"data":{"k":"v","password":"••••"}}]`)
		s.use(api.Grant{Name: "ops", Role: api.Operator})
		s.ok(post+`,"name":"same","exports":{"Server.ip":"10.0.0.1","Server.port":"80"}}`, "")
		s.fails(403, post+`,"name":"other","exports":{"Server.port":"82"}}`, "needs the role author")
	})
}

func TestStates(t *testing.T) { // RA-30, RA-31
	run(t, func(s *site) {
		const change = "POST /app/shop/change-state?instance-path="
		s.shop(fixture.Files{fixture.Graph: "VM { installer: target; children: Server; }\n" +
			"Server { installer: script; children: Page; }\nPage { installer: script; }\n"})
		s.ok(add("/vm/server", "page", "Page"), "")
		s.ok(change+"/vm&new-state=deployed_started", "")
		s.fails(403, change+"/vm/server/page&new-state=DEPLOYED_STARTED", "its parent is not deployed")
		s.ok(change+"/vm/server&new-state=DEPLOYED_STARTED", "")
		s.ok(change+"/vm/server/page&new-state=DEPLOYED_STARTED", "")
		s.await("shop", "/vm/server/page", lifecycle.DeployedStarted)
		s.ok("GET /app/shop/instances", `[{…"status":"DEPLOYED_STARTED",…"data":{…"ip.address":"…","machine.id":"…"}}]`)
		s.fails(403, change+"/vm&new-state=FLYING", "FLYING")
		s.fails(403, change+"/vm/server&new-state=STARTING", "can be requested")
		s.fails(403, change+"/vm&new-state=DEPLOYED_STOPPED", "never stopped")
		s.fails(404, change+"/none&new-state=NOT_DEPLOYED", "no instance")

		for _, all := range []string{"deploy-all", "stop-all", "undeploy-all"} { // a lost path would mean everything
			s.fails(404, "POST /app/shop/"+all+"?instance-path=/vm;x", "no such instance")
			s.fails(400, "POST /app/shop/"+all+"?instance-path=/100%", "parameters")
		}

		s.ok("POST /app/shop/stop-all", "")
		s.await("shop", "/vm/server", lifecycle.DeployedStopped)
		s.ok("POST /app/shop/undeploy-all?instance-path=/vm/server", "")
		s.await("shop", "/vm/server", lifecycle.NotDeployed)
		s.Expect("/vm")
		s.Must(s.Inject("kill /vm"))
		s.await("first", "/vm", lifecycle.Problem)
		s.ok("GET /applications", `[{"name":"first",…"info":"warn"},{…"info":"ok"}]`)
	})
}

func TestBindingsAndDiagnostics(t *testing.T) {
	run(t, func(s *site) {
		s.shop(fixture.Files{fixture.Graph: "VM { installer: target; children: Server; }\n" +
			"Server { installer: script; imports: external Db.p; }\n"})
		s.ok("GET /applications?name=shop", `[{…"extDep":["Db"],…}]`)
		s.ok("GET /app/shop/bind", `{"Db":[]}`)

		exports := descriptor("db", "exports-prefix = Db\nexports = Server.port as p\n")
		s.ok(s.upload("db", fixture.Files{fixture.Descriptor: exports}), "{…}")
		s.ok(create("a", "db"), `{…"extVars":{"Server.port":"Db.p"},…"tplEep":"Db"}`)
		s.ok(create("b", "db"), "{…}")
		s.ok("POST /app/shop/bind-x?bound-tpl=Db&app=a&app=b", "")
		s.ok("POST /app/shop/unbind?bound-tpl=Db&bound-app=a", "")
		s.ok("GET /app/shop/bind", `{"Db":[{"name":"a","bound":false},{"name":"b","bound":true}]}`)
		s.ok("POST /app/shop/bind-x?bound-tpl=Db", "")
		s.ok("POST /app/shop/bind?bound-tpl=Db&bound-app=a", "")
		s.ok("GET /app/shop/bind", `{"Db":[{"name":"a","bound":true},{"name":"b","bound":false}]}`)
		s.fails(403, "POST /app/shop/bind?bound-tpl=Db&bound-app=first", "does not export")
		s.fails(403, "POST /app/shop/bind-x?bound-tpl=Db&app=none", "no application")
		s.fails(403, "POST /app/shop/unbind", "the prefix is empty")

		s.ok("GET /debug/diagnose-application?application-name=shop", `[{"path":"/vm","dependencies":[]},
			{"path":"/vm/server","dependencies":[{"name":"Db","optional":"false","resolved":"false"}]}]`)
		s.fails(400, "GET /debug/check-agent?application-name=shop&scoped-instance-path=/vm", "NOT_DEPLOYED")
		s.ok("POST /app/a/deploy-all", "")
		s.ok("POST /app/shop/deploy-all", "")
		s.await("shop", "/vm/server", lifecycle.DeployedStarted)
		s.ok("GET /debug/diagnose-instance?application-name=shop&instance-path=/vm/server", `{…"resolved":"true"}]}`)
		s.fails(404, "GET /debug/diagnose-instance?application-name=shop&instance-path=/x", "no instance")
	})
}

func TestWithoutBroker(t *testing.T) {
	run(t, func(s *site) {
		s.Must(s.Inject("broker stop"))
		synctest.Wait()
		s.fails(401, create("shop", "first"), "broker")
		s.fails(406, "POST /app/first/resynchronize", "broker")
		s.fails(500, "GET /debug/check-dm", "broker")
		s.fails(500, "GET /debug/check-agent?application-name=first&scoped-instance-path=/vm", "broker")
	})
}

func TestIcons(t *testing.T) { // RA-21
	run(t, func(s *site) {
		const upload, svg = "POST /applications/image?name=", "<svg><script>alert(1)</script></svg>"
		s.shop(fixture.Files{"descriptor/logo.png": "own"})
		s.ok("GET /roboconf-icons/shop/any", "own")
		s.expect(204, upload+"web&qualifier=1.0"+s.form("a.JPG", "photo"), "")
		s.expect(204, upload+"shop"+s.form("a.gif", "replaced"), "")
		s.expect(204, upload+"shop"+s.form("a.svg", svg), "")
		s.ok("GET /applications?name=shop", `[{…"icon":"/shop/application.svg",…}]`)
		s.ok("GET /applications/templates?name=web", `[{…"icon":"/web/1.0/application.jpg",…}]`)
		s.ok("GET /roboconf-icons/web/1.0/application.jpg", "photo")

		h := s.expect(200, "GET /roboconf-icons/shop/application.svg", svg).Header()
		if h.Get("Content-Type") != "image/svg+xml" || h.Get("Content-Length") != "36" ||
			!strings.HasPrefix(h.Get("Content-Security-Policy"), "sandbox; default-src 'none';") {
			s.t.Errorf("headers: %v", h)
		}

		s.fails(404, "GET /roboconf-icons/first/x", "no icon")
		s.fails(404, "GET /roboconf-icons/web/2/x", "no template")
		s.fails(400, upload+"none"+s.form("a.png", "x"), "no application")
		s.fails(400, upload+"shop"+s.form("a.html", "x"), "extensions")
		s.fails(400, upload+"shop"+s.form("a.png", strings.Repeat("x", 1<<20+1)), "more than 1 MiB")
		fixture.Write(s.t, s.Dir, fixture.Files{"historical/icons/0": "no folder"})
		s.fails(500, upload+"first"+s.form("a.png", "x"), "not a directory")
	})
}
