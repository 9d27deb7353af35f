package command

import (
	"fmt"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
)

// CMD-66: a webhook has an optional name, never a URL. Values stay text.
func TestWebhook(t *testing.T) {
	c := Context{Graph: model.NewGraph(nil, nil), Instances: Of(nil), Given: map[string]string{"info": `$(x)\n`}}
	for line, want := range map[string]string{
		`webhook with a\nb with c`:           "a\nb with c",
		`WEBHOOK ops with $(info)`:           `ops: $(x)\n`,
		`webhook ops`:                        fmt.Sprint(diag.CmdInvalidSyntax),
		`webhook with`:                       fmt.Sprint(diag.CmdInvalidSyntax),
		`webhook https://a.invalid/k with x`: fmt.Sprint(diag.CmdInvalidSyntax),
	} {
		r := Run(Parse("c.commands", "c", line+"\n"), c)
		got := r.Instructions[0].Message.Text
		for _, name := range r.Instructions[0].To {
			got = name.Text + ": " + got
		}

		if code := r.Problems[0].Code; code != diag.XCmdExtension {
			got = fmt.Sprint(code)
		}

		if got != want {
			t.Errorf("%s: got %q", line, got)
		}
	}
}
