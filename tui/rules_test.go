package tui_test

import "testing"

// A user accepts a rule, sets a load, and sees another machine come; then all rules are frozen.
func TestRulesByKeys(t *testing.T) {
	t.Parallel()
	p := sit(t, "lamp", 120, 36)
	p.Keys("f5")
	p.WaitRest()
	p.Keys("ctrl+k", "R")
	p.See("add-app", "busy ▸ add-app", "only observes")
	p.Keys("enter", "l")
	p.See("Set the load: sessions of /front/haproxy")
	p.Type("450 shared by Tomcat")
	p.Keys("enter")
	p.Wait("the third machine", func(screen string) bool { return p.state("/app3/tomcat/guestbook") != 0 })
	p.WaitRest()
	p.See("ran at")
	p.Keys("f")
	p.See("frozen", "all rules are frozen")
}
