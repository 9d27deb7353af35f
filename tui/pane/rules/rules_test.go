package rules

import (
	"reflect"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
)

// A command with parameters runs after the user has given their values.
func TestParameters(t *testing.T) {
	p := New()
	p.Update(pane.Running{View: &live.View{Automation: manager.Automation{Scripts: []model.Script{
		{Name: "commands/main.commands", Text: "execute restart with path=/vm\n"},
		{Name: "commands/restart.commands", Text: "stop all $(path)\n"},
	}}}})

	options := p.chooseCommand()[0].(pane.Pick).Options
	if _, runs := options[0].Do()[0].(pane.Operate); !runs {
		t.Error("a command without parameters does not run at once")
	}

	ask, asks := options[1].Do()[0].(pane.Ask)
	if !asks || ask.Text != "path=" {
		t.Fatalf("it asks %+v", ask)
	}

	want := pane.Operate{Op: manager.RunCommand{Command: "restart", Given: map[string]string{"path": "/db"}}}
	if got := ask.Then("path=/db")[0]; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}

	if told, ok := ask.Then("/db")[0].(pane.ShowStatus); !ok || !told.Problem {
		t.Error("a value without a name is accepted")
	}
}
