package refactor_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

func TestFixesLeaveOneServer(t *testing.T) {
	const (
		graph = "Host {\n\tinstaller: target;\n\tchildren: Web, Db;\n}\n\n" +
			"Web {\n\tinstaller: script;\n\timports: Db.ip;\n}\n\nDb {\n\tinstaller: script;\n\texports: ip;\n}\n"
		web = "instance of Host {\n\tname: front;\n\tinstance of Web {\n\t\tname: web;\n\t}\n}\n"
		db  = "instance of Host {\n\tname: back;\n\tinstance of Db {\n\t\tname: db;\n\t}\n}\n"
	)
	files := func(databases string) map[string]string {
		return map[string]string{graphFile: graph, instancesFile: web + databases}
	}

	for _, c := range []fixable{
		{
			name: "a count", files: files(strings.Replace(db, "back;\n", "back;\n\tcount: 2;\n", 1)),
			titles: []string{"Remove the count, to keep one instance"},
		},
		{
			name: "a pasted machine", files: files(db + strings.Replace(db, "back", "standby", 1)),
			titles: []string{"Remove /standby"},
		},
	} {
		c.code = diag.XSplitData
		c.file = instancesFile
		c.want = web + db
		t.Run(c.name, c.run)
	}
}
