package operation

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

var lines = []struct {
	line string
	want Op
}{
	{"deploy all", DeployAndStart{}},
	{"deploy all /a vm", DeployAndStart{Path: "/a vm"}},
	{"stop /all", Request{Path: "/all", State: lifecycle.DeployedStopped}},
	{"stop all /vm", StopAll{Path: "/vm"}},
	{"undeploy software", UndeployAll{Software: true}},
	{"request problem /vm", Request{Path: "/vm", State: lifecycle.Problem}},
	{"cancel id-7 /vm/a b", Cancel{ID: "id-7", Path: "/vm/a b"}},
	{"add /vm as x/web as Web", Add{Parent: "/vm as x", Instance: &model.Instance{Name: "web", Component: "Web"}}},
	{"remove /vm later", Remove{Path: "/vm", Deferred: true}},
	{"describe", Describe{}},
	{"describe a shop, stop all", Describe{Description: "a shop, stop all"}},
	{"bind Shop to one, two to three", Bind{Prefix: "Shop", Apps: []string{"one", "two to three"}}},
	{"unbind Shop", Bind{Prefix: "Shop"}},
	{"upgrade to Shop - 2.0", Upgrade{Template: TemplateID{Name: "Shop", Version: "2.0"}}},
	{"delete template Shop - x - 2", DeleteTemplate{ID: TemplateID{Name: "Shop - x", Version: "2"}}},
	{"delete template Shop with targets", DeleteTemplate{ID: TemplateID{Name: "Shop"}, Targets: true}},
	{"delete target paris by force", RemoveTarget{ID: "paris", Force: true}},
	{"associate default with paris", Associate{Target: "paris"}},
	{
		"associate @VM with paris in Shop - 1",
		Associate{Element: "@VM", Target: "paris", Template: TemplateID{Name: "Shop", Version: "1"}},
	},
	{"dissociate /vm", Associate{Element: "/vm"}},
	{"hint paris to My shop", Hint{Target: "paris", App: "My shop"}},
	{"unhint paris to template Shop", Hint{Target: "paris", Template: TemplateID{Name: "Shop"}, Off: true}},
	{
		"execute add app with hosts=a, b, path=/vm 1",
		RunCommand{Command: "add app", Given: map[string]string{"hosts": "a, b", "path": "/vm 1"}},
	},
	{"execute start with care", RunCommand{Command: "start with care"}},
	{"execute add app", RunCommand{Command: "add app"}},
	{"accept rules", SetRule{Do: Accept}},
	{"continue rules heal", SetRule{Do: Continue, Name: "heal"}},
	{"freeze rules", SetRule{Do: Freeze}},
	{"raise busy at /vm/a b", Raise{Event: "busy", Path: "/vm/a b"}},
	{"hold rules", SetRule{Do: Hold}},
	{"release rules", SetRule{Do: Release}},
	{"allow 3 machines of rules", SetLimits{Limited: true, Machines: 3}},
	{"allow all machines of rules", SetLimits{}},
	{"recheck machines of docker", Recheck{Handler: "docker"}},
	{"log level debug of bus /vm", SetLogLevel{Level: "debug", Logger: "bus", Path: "/vm"}},
}

func TestReadAndWords(t *testing.T) {
	for _, tt := range lines {
		op, err := Read(tt.line)
		if err != nil || !reflect.DeepEqual(op, tt.want) {
			t.Errorf("%s: got %#v, %v", tt.line, op, err)
		}

		if got := Words(tt.want); got != tt.line {
			t.Errorf("%s: written as %q", tt.line, got)
		}
	}
}

func TestMistakes(t *testing.T) {
	for line, want := range map[string]string{
		"":                    `"" is unknown: write abort, accept, add, `,
		"create the shop":     `"create" is unknown`,
		"bind Shop to a,,b":   "names of applications are needed",
		"associate VM with x": "@COMPONENT",
		"delete shop":         `write "delete the application", "delete template TEMPLATE"`,
	} {
		if op, err := Read(line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, %v; want %s", line, op, err, want)
		}
	}
}

// Contents such as a graph have no words. The words of such an operation must not read as a smaller one.
func TestContentsAreNotLost(t *testing.T) {
	for _, op := range []Op{
		SetGraph{Graph: model.NewGraph(nil, nil)},
		Ping{Nonce: "1"},
		GatherLogs{MaxBytes: 1},
		SetTarget{Target: Target{ID: "paris"}},
		Add{Instance: &model.Instance{Name: "vm", Component: "VM", Children: []*model.Instance{{Name: "x"}}}},
	} {
		words := Words(op)
		if again, err := Read(words); err == nil {
			t.Errorf("%#v is written as %q, which is %#v", op, words, again)
		}
	}
}

// Every type with the method op stands in the table.
func TestEveryOperationIsInTheTable(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}

	known := map[string]bool{}
	for _, f := range slices.Concat(basicForms(), agentForms(), rolloutForms(), ruleForms()) {
		known[reflect.TypeOf(f.Value).Name()] = true
	}

	found := 0
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}

		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Recv == nil || f.Name.Name != "op" {
				continue
			}

			found++

			if of := f.Recv.List[0].Type.(*ast.Ident).Name; !known[of] {
				t.Errorf("%s is not in the table", of)
			}
		}
	}

	if found < 26 {
		t.Errorf("found %d operations", found)
	}
}

// What was read is written as a line that reads the same.
func FuzzRead(f *testing.F) {
	for _, tt := range lines {
		f.Add(tt.line)
	}

	f.Fuzz(func(t *testing.T, line string) {
		op, err := Read(line)
		if err != nil {
			return
		}

		words := Words(op)
		if again, err := Read(words); err != nil || !reflect.DeepEqual(again, op) {
			t.Errorf("%q is %#v, written as %q, which is %#v, %v", line, op, words, again, err)
		}
	})
}
