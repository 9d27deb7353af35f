package historical_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

func TestTargets(t *testing.T) { // RA-41, RA-43, RA-44
	run(t, func(s *site) {
		const post = "POST /targets\nid: cloud\n# mine\nhandler: iaas-ec2\nec2.secret.key: gold\n"
		s.ok(post, "cloud")
		s.fails(500, post, "already")
		s.fails(403, "POST /targets\nid = x", "no handler")
		s.fails(403, "POST /targets?target-id=none\nhandler = fake", "no target")
		s.fails(403, "POST /targets?target-id=here-VM\nhandler = fake", "reserved")
		s.ok("GET /targets/cloud", `{"s":"# mine\nhandler: iaas-ec2\nec2.secret.key = ••••\n"}`)
		s.ok("POST /targets?target-id=cloud\nhandler: iaas-ec2\nname: A\ndescription: B\nec2.secret.key = ••••",
			"cloud")

		all, err := managerd.Query(s.t.Context(), s.Manager(), (*manager.Manager).Targets)
		if err != nil || all[0].Properties["ec2.secret.key"] != "gold" {
			s.t.Errorf("after the mask was saved: %v, %v", all, err)
		}

		s.ok("GET /targets/cloud/details", `{"id":"cloud","name":"A","handler":"iaas-ec2","desc":"B"}`)

		archive := func(second string) string {
			dir := s.t.TempDir()
			fixture.Write(s.t, dir, fixture.Files{"a.properties": "id = a\nhandler = fake", "b/b.properties": second})
			return "POST /targets/archive" + s.zipped(dir)
		}

		s.fails(403, archive("id = b"), "b/b.properties")
		s.fails(406, archive("id = cloud\nhandler = fake"), "already")
		s.fails(406, archive(strings.Repeat("#", 2<<20)), "more than 1 MiB")
		s.fails(406, "POST /targets/archive"+s.form("a.zip", "text"), "zip")
		s.ok(archive("id = b\nhandler = fake"), `["a","b"]`)
		s.ok("DELETE /targets/a", "")
		s.ok("DELETE /targets/a", "")
		s.fails(403, "DELETE /targets/here-VM", "reserved")
		s.fails(404, "GET /targets/a", "no target")
		s.fails(404, "GET /targets/a/details", "no target")
		s.ok("GET /targets/a/usage", "[]")
	})
}

func TestAssociations(t *testing.T) { // RA-33, RA-40, RA-42
	run(t, func(s *site) {
		const own = `[{"path":""},{"path":"/vm","component":"VM"},{"path":"@VM","desc":{"id":"here-VM.1",…}}]`
		const associate = "POST /targets/a/associations?bind=true&name="
		s.shop(fixture.Files{"graph/VM/target.properties": "id = vms\nname = VMs\nhandler = docker\n"})
		s.ok("GET /app/shop/targets", own)
		s.ok("POST /targets\nid = a\nhandler = fake", "a")
		s.ok(associate+"shop", "")
		s.ok("GET /app/shop/targets", `[{"path":"","desc":{"id":"a","handler":"fake","default":"true"}},
			{"path":"/vm","component":"VM"},{"path":"@VM"}]`)
		s.ok("POST /app/shop/deploy-all", "")
		s.await("shop", "/vm/server", lifecycle.DeployedStarted)
		s.ok(associate+"web&qualifier=1.0&elt=@VM", "")
		s.ok(create("twin", "web"), "{…}")
		s.ok("GET /targets/a/usage", `[{"name":"shop","using":"true","referencing":"true"},
			{"name":"twin","referencing":"true"},
			{"name":"web","version":"1.0","qualifier":"1.0","referencing":"true"}]`)
		s.fails(403, "DELETE /targets/a", "uses it")
		s.fails(403, associate+"shop&elt=/vm", "undeploy it first")
		s.fails(400, associate+"none", "no application")
		s.fails(400, associate+"web&qualifier=2", "no template")
		s.fails(403, "POST /targets/vms/associations?bind=true&name=shop", "with the handler fake")
		s.fails(403, "POST /targets?target-id=a\nhandler = fake\nsize = 9", "cannot set size")
		s.ok("POST /targets/-1/associations?bind=false&name=shop", "")
		s.ok("GET /app/shop/targets", own)

		s.ok("POST /targets/a/hints?bind=true&name=shop", "")
		s.ok("GET /targets?name=shop", `[{"id":"a",…{"id":"vms",…]`)
		s.ok("GET /targets?name=web&qualifier=1.0", `[{"id":"here-VM",…{"id":"vms",…]`)
		s.ok("POST /targets/a/hints?bind=false&name=shop", "")
		s.ok("GET /targets?name=first", `[{"id":"a",…"handler":"fake"}]`)
		s.ok("GET /targets?name=none", "[]")
		s.fails(400, "POST /targets/a/hints?bind=true&name=none", "no application")
		s.fails(500, "POST /targets/none/hints?bind=true&name=shop", "no such target")
	})
}
