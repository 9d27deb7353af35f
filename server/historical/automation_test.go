package historical_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
)

func TestCommandsAndHistory(t *testing.T) { // RA-34, RA-60
	run(t, func(s *site) {
		s.shop(fixture.Files{
			"commands/copy.commands": "replicate /vm as copy\n", "commands/slow.commands": "execute copy\nwait 2s\n",
		})
		s.ok("GET /app/shop/commands", `["copy","slow"]`)
		s.ok("GET /app/shop/commands/copy", "replicate /vm as copy\n")
		s.expect(204, "GET /app/shop/commands/none", "")
		s.ok("GET /history/size/commands", "0")
		s.ok("POST /app/shop/commands/execute?command-name=slow", "")
		s.ok("GET /history/commands", `[{"app":"shop","cmd":"copy","details":"slow",…"result":1,"origin":4},
			{"app":"shop","cmd":"slow","details":"token:admin","start":9466848…,
			"duration":2000,"result":1,"origin":2}]`)
		s.fails(409, "POST /app/shop/commands/execute?command-name=copy", "failed")
		s.fails(404, "POST /app/shop/commands/execute?command-name=none", "no command")
		s.restart()

		const one = "GET /history/commands?itemsPerPage=1&sortingCriteria="
		s.ok(one+"unknown&sortingOrder=desc", `[{"app":"shop","cmd":"copy",…"result":3,"origin":2}]`)
		s.ok(one+"command&page=3", `[{"app":"shop","cmd":"slow",…}]`)
		s.ok(one+"origin&page=3", `[{…"origin":4}]`)
		s.ok(one+"result&page=4", "[]")
		s.ok("GET /history/commands?name=first", "[]")
		s.ok("GET /history/size/commands?itemsPerPage=3", "1")
		s.ok("GET /history/size/commands?itemsPerPage=2&name=shop", "2")
	})
}

func TestScheduler(t *testing.T) { // RA-55, RA-56
	run(t, func(s *site) {
		const post = "POST /scheduler?job-name=a job&cmd-name=stop&app-name="

		s.shop(fixture.Files{
			"commands/stop.commands":     "stop all /vm\n",
			"scheduler/night.properties": "job-name = night\ncommand-file-name = stop\ncron = 0 0 3 1 7 ?\n",
		})

		s.ok(create("twin", "web"), "{…}")
		firstValue := func(body string) string { return strings.Split(body, `"`)[3] }
		s.ok("DELETE /scheduler/"+firstValue(s.ok("GET /scheduler?app-name=shop", `[{…"job-name":"night",…}]`)), "")

		id := firstValue(s.ok(post+"shop&cron=*/2 * * * * ?", `{"s":"…"}`))
		s.restart()

		form := `{"id":"` + id + `","job-name":"a job","app-name":"shop","cmd-name":"stop","cron":"*/2 * * * * ?"}`
		s.ok("GET /scheduler/"+id, form)
		s.ok("GET /scheduler", "["+form+`,{…"job-name":"night","app-name":"twin",…}]`)
		s.ok("GET /scheduler?cmd-name=stop", "[]")
		advance(3 * time.Second)
		s.ok("GET /history/commands", `[{"app":"shop","cmd":"stop","details":"a job",…"origin":1}]`)
		s.ok(post+"twin&cron=0 0 1 ? * 6%233 2099&job-id="+id, `{"s":"`+id+`"}`)
		s.ok("GET /scheduler/"+id, `{…"app-name":"twin",…"cron":"0 0 1 ? * 6#3 2099"}`)
		s.ok("GET /scheduler?app-name=shop", "[]")
		s.fails(400, post+"shop", "cron is missing")
		s.fails(400, post+"shop&cron=often", "often")
		s.fails(404, post+"none&cron=0 0 1 L * ?", "no application")
		s.fails(404, post+"first&cron=0 0 1 L * ?", "no command")
		s.ok("DELETE /scheduler/"+id, "")
		s.fails(404, "GET /scheduler/"+id, "no job")
	})
}

func TestPreferences(t *testing.T) { // RA-50
	run(t, func(s *site) {
		s.ok("GET /preferences", `[…{"name":"mail.smtp.port","value":"587","category":"email"}…"web.extensions"…]`)
		s.ok("POST /preferences?key=mail.password&value=gold", "")
		s.shop(nil)
		s.ok("POST /preferences?key=mail.smtp.port&value=25", "")
		s.ok("POST /preferences?key=mail.password&value=••••", "")
		s.ok("GET /preferences?key=mail.password", `[{"name":"mail.password","value":"••••","category":"email"}]`)

		p, err := preferences.Read(s.app("shop").Source)
		if err != nil || p.All()["mail.password"] != "gold" || p.All()["mail.smtp.port"] != "25" ||
			preferences.Exist(s.Source) {
			s.t.Errorf("only shop should have both preferences: %v, %v", p.All(), err)
		}

		s.ok("POST /preferences?key=autonomic.strict.maximum.vm.number&value=false", "")
		s.ok("POST /preferences?key=autonomic.maximum.vm.number&value=3", "")

		want := manager.SetLimits{Limited: true, Machines: 3, Lenient: true}
		if app, _ := s.Manager().App("first"); app.Automation.Limits != want {
			s.t.Errorf("limits: %+v", app.Automation.Limits)
		}

		s.fails(500, "POST /preferences?key=mail.smtp.port&value=high", "a whole number")
		s.fails(500, "POST /preferences?key=user.language&value=DE", "EN or FR")
		s.fails(500, "POST /preferences?key=forbidden.random.ports&value=1", "is always 35197")
	})
}

func TestStoredSettings(t *testing.T) {
	run(t, func(s *site) {
		stored, err := os.ReadFile("testdata/settings-1.json")
		s.Must(err)
		fixture.Write(s.t, s.Dir, fixture.Files{"historical/settings.json": string(stored)})
		s.ok("GET /preferences?key=user.language", `[{…"value":"FR",…}]`)
		s.ok("GET /applications/templates?tag=kept", `[{"name":"first",…}]`)
		fixture.Write(s.t, s.Dir, fixture.Files{"historical/settings.json": `{"version": 2}`})
		s.fails(500, "POST /preferences?key=user.language&value=EN", "of a newer version")
	})
}
