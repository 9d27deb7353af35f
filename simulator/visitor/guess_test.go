package visitor

import "testing"

func TestNewCopiesShareAssumedCalls(t *testing.T) {
	var v Visitor
	set := func(path, component string, up bool) { v.Set(Process{Path: path, Component: component, Up: up}) }
	set("/web", "Web", true)
	set("/api", "API", true)
	v.EnterByProxy([]string{"/web"})
	v.Assume("/web", []string{"/api"})
	set("/web2", "Web", true)
	set("/api2", "API", true)
	set("/web", "Web", false)
	set("/api", "API", false)

	for _, up := range []bool{true, false} {
		set("/api2", "API", up)
		v.Check(0)
		if v.Result().Unnoticed() != up {
			t.Errorf("the last copy is up: %v; %s", up, v.Result())
		}
	}
}
