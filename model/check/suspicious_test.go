package check_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
)

func TestSuspiciousValuesOfTheModel(t *testing.T) {
	graph := func(exports string) string { return "Host {\n\tinstaller: target;\n\texports: " + exports + ";\n}\n" }

	host := func(line string) string { return "instance of Host {\n\tname: h;\n\t" + line + ";\n}\n" }
	const plain, code = "ip, port = 1, db.ip = 2", " X_SUSPICIOUS_VALUE "
	inGraph := []string{"g:3:18" + code + "(port)"}
	inInstance := []string{"i:3:8" + code + "(port)"}
	run(t, "X_SUSPICIOUS_VALUE", []example{
		{"single quotes in the graph", graph("port = '6003'"), "", inGraph},
		{"a comment in the graph", graph("port = 6003 // c"), "", inGraph},
		{"meant in the graph", graph(`a = "'b'", c = "d // e", url = http://h/a, f = it's`), "", nil},
		{"single quotes in an instance", graph(plain), host("port: '6003'"), inInstance},
		{"a comment in an instance", graph(plain), host("port: 6003 // c"), inInstance},
		{"meant in an instance", graph(plain), host(`port: "1 // 2"`), nil},
		{"an address", graph(plain), host("ip: 10.9.9.9"), []string{"i:3:6" + code + "(ip)"}},
		{"another address", graph(plain), host("Host.db.ip: 10.9.9.9"), nil},
	})
}

func TestSuspiciousValuesOfSettings(t *testing.T) {
	files := project("Host {\n\tinstaller: target;\n\texports: ip, a = 1, b = 2, c = 3, d = 4;\n}\n",
		"instance of Host {\n\tname: h;\n}\n")
	for name, text := range map[string]string{
		".roboconf/environments/e.properties": "target = t\nexport./h.Host.a = 7001;\nexport./h.Host.b = blue // red\n" +
			"export./h.Host.c = C:\\temp\\new\nexport./h.Host.ip = 10.9.9.9\nexport./h.Host.d = http://h/\n",
		".roboconf/preferences.properties":     "mail.user = CORP\\tom\n",
		".roboconf/prices/iaas-ec2.properties": "date = 2026-12-01\ncurrency = EUR;\n",
		".roboconf/targets/t.properties":       "handler = embedded\nscp.user = debian;\n",
		"scheduler/night.properties":           "job-name = night // late\n",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}

	_, found := check.Dir(files, load.Options{})
	same(t, found, "X_SUSPICIOUS_VALUE", []string{
		".roboconf/environments/e.properties:2:24 X_SUSPICIOUS_VALUE (export./h.Host.a)",
		".roboconf/environments/e.properties:3:25 X_SUSPICIOUS_VALUE (export./h.Host.b)",
		".roboconf/environments/e.properties:4:20 X_SUSPICIOUS_VALUE (export./h.Host.c)",
		".roboconf/environments/e.properties:5:1 X_SUSPICIOUS_VALUE (export./h.Host.ip)",
		".roboconf/preferences.properties:1:13 X_SUSPICIOUS_VALUE (mail.user)",
		".roboconf/prices/iaas-ec2.properties:2:15 X_SUSPICIOUS_VALUE (currency)",
		".roboconf/targets/t.properties:2:18 X_SUSPICIOUS_VALUE (scp.user)",
		"scheduler/night.properties:1:18 X_SUSPICIOUS_VALUE (job-name)",
	})
}

func TestTargetIDsThatTheManagerRefuses(t *testing.T) {
	for id, refused := range map[string]bool{
		"c app-db": true, "café": true, ".a": true, "_a": true, "a.": true, "a/b": true, strings.Repeat("a", 65): true,
		"first": true, "Shop_1.db-2": false, strings.Repeat("a", 64): false,
	} {
		files := project("A {\n\tinstaller: target;\n}\nB {\n\tinstaller: target;\n}\nC {\n\textends: A;\n}\n",
			"# none\n")
		files["graph/A/target.properties"] = &fstest.MapFile{Data: []byte("id = first\nname = a\nhandler = docker\n")}
		files["graph/B/target.properties"] = &fstest.MapFile{
			Data: []byte("id = " + id + "\nname = b\nhandler = docker\n"),
		}

		var want []string
		if refused {
			want = []string{"graph/B/target.properties:1:6 X_TARGET_ID (" + id + ")"}
		}

		_, found := check.Dir(files, load.Options{})
		same(t, found, "X_TARGET_ID", want)
		if check.Blocked(found) != refused {
			t.Errorf("%s: got %v", id, found)
		}
	}
}
