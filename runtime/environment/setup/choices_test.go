package setup

import (
	"errors"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

func TestWrongAnswerGetsChoices(t *testing.T) {
	choices := []target.Choice{{Value: "m1.small", Detail: "2 GiB"}, {Value: "gpu.huge"}}
	for _, c := range []struct {
		answer string
		class  target.Class
		want   string
	}{
		{"m1.smal", target.NotFound, "no; the nearest choices: m1.small"},
		{"big", target.Invalid, "no; the first choices: m1.small (2 GiB), gpu.huge"},
		{"m1.small", target.Invalid, "read: no; advice"},
		{"big", target.Credentials, "read: no; advice"},
	} {
		err := &target.Error{Op: "read", Class: c.class, Err: errors.New("no"), Advice: "advice"}
		if got := (Application{}).explainRefusal(target.Question{
			Value:   c.answer,
			Choices: choices,
		}, err); got != c.want {
			t.Errorf("%s: %s", c.answer, got)
		}
	}
}
