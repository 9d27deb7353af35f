package visitor

import (
	"testing"
	"time"
)

func TestProxyUsesACopyOfItsEntry(t *testing.T) {
	for component, interrupted := range map[string]bool{"Web": false, "Other": true} {
		var v Visitor
		v.Set(Process{Path: "/web/it", Component: "Web", Up: true})
		v.EnterByProxy([]string{"/web/it"})
		v.Check(0)
		v.Set(Process{Path: "/copy/it", Component: component, Up: true})
		v.Set(Process{Path: "/web/it", Component: "Web"})
		v.Check(time.Second)
		if v.Result().Interrupted != interrupted {
			t.Errorf("beside %s: %s", component, v.Result())
		}
	}
}
