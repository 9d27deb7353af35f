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
	"github.com/roboconf/workbench/runtime/manager"
)

var lines = []struct {
	line string
	want manager.Op
}{
	{"deploy all", manager.DeployAndStart{}},
	{"deploy all /a vm", manager.DeployAndStart{Path: "/a vm"}},
	{"stop /all", manager.Request{Path: "/all", State: lifecycle.DeployedStopped}},
	{"stop all /vm", manager.StopAll{Path: "/vm"}},
	{"undeploy software", manager.UndeployAll{Software: true}},
	{"request problem /vm", manager.Request{Path: "/vm", State: lifecycle.Problem}},
	{"cancel id-7 /vm/a b", manager.Cancel{ID: "id-7", Path: "/vm/a b"}},
	{"add /vm as x/web as Web", manager.Add{Parent: "/vm as x", Instance: &model.Instance{Name: "web", Component: "Web"}}},
	{"remove /vm later", manager.Remove{Path: "/vm", Deferred: true}},
	{"describe", manager.Describe{}},
	{"describe a shop, stop all", manager.Describe{Description: "a shop, stop all"}},
	{"bind Shop to one, two to three", manager.Bind{Prefix: "Shop", Apps: []string{"one", "two to three"}}},
	{"unbind Shop", manager.Bind{Prefix: "Shop"}},
	{"upgrade to Shop - 2.0", manager.Upgrade{Template: manager.TemplateID{Name: "Shop", Version: "2.0"}}},
	{"delete template Shop - x - 2", manager.DeleteTemplate{ID: manager.TemplateID{Name: "Shop - x", Version: "2"}}},
	{"delete template Shop with targets", manager.DeleteTemplate{ID: manager.TemplateID{Name: "Shop"}, Targets: true}},
	{"delete target paris by force", manager.RemoveTarget{ID: "paris", Force: true}},
	{"associate default with paris", manager.Associate{Target: "paris"}},
	{"associate @VM with paris in Shop - 1", manager.Associate{Element: "@VM", Target: "paris", Template: manager.TemplateID{Name: "Shop", Version: "1"}}},
	{"dissociate /vm", manager.Associate{Element: "/vm"}},
	{"hint paris to My shop", manager.Hint{Target: "paris", App: "My shop"}},
	{"unhint paris to template Shop", manager.Hint{Target: "paris", Template: manager.TemplateID{Name: "Shop"}, Off: true}},
	{"execute add app with hosts=a, b, path=/vm 1", manager.RunCommand{Command: "add app", Given: map[string]string{"hosts": "a, b", "path": "/vm 1"}}},
	{"execute start with care", manager.RunCommand{Command: "start with care"}},
	{"execute add app", manager.RunCommand{Command: "add app"}},
	{"accept rules", manager.SetRule{Do: manager.Accept}},
	{"continue rules heal", manager.SetRule{Do: manager.Continue, Name: "heal"}},
	{"freeze rules", manager.SetRule{Do: manager.Freeze}},
	{"raise busy at /vm/a b", manager.Raise{Event: "busy", Path: "/vm/a b"}},
	{"hold rules", manager.SetRule{Do: manager.Hold}},
	{"release rules", manager.SetRule{Do: manager.Release}},
	{"allow 3 machines of rules", manager.SetLimits{Limited: true, Machines: 3}},
	{"allow all machines of rules", manager.SetLimits{}},
	{"recheck machines of docker", manager.Recheck{Handler: "docker"}},
	{"log level debug of bus /vm", manager.SetLogLevel{Level: "debug", Logger: "bus", Path: "/vm"}},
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
	for _, op := range []manager.Op{
		manager.SetGraph{Graph: model.NewGraph(nil, nil)},
		manager.Ping{Nonce: "1"},
		manager.GatherLogs{MaxBytes: 1},
		manager.SetTarget{Target: manager.Target{ID: "paris"}},
		manager.Add{Instance: &model.Instance{Name: "vm", Component: "VM", Children: []*model.Instance{{Name: "x"}}}},
	} {
		words := Words(op)
		if again, err := Read(words); err == nil {
			t.Errorf("%#v is written as %q, which is %#v", op, words, again)
		}
	}
}

// Every type in runtime/manager with the method op stands in the table.
func TestEveryOperationIsInTheTable(t *testing.T) {
	files, err := filepath.Glob("../*.go")
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{}
	for _, f := range slices.Concat(forms(), formsOfRollouts(), formsOfRules()) {
		known[reflect.TypeOf(f.Value).Name()] = true
	}
	found := 0
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			f, is := d.(*ast.FuncDecl)
			if !is || f.Recv == nil || f.Name.Name != "op" {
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
