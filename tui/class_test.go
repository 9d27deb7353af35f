package tui_test

import (
	"context"
	"net/netip"
	"testing"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/course/class"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/tui"
)

type classmate struct {
	tui.Class
	member class.Membership
}

func (c *classmate) Membership() (class.Membership, error) { return c.member, nil }

func (c *classmate) Join(_ context.Context, code class.Code, name string) error {
	c.member.Code = code
	c.member.Name = name
	return nil
}

func TestStudentChangesTheName(t *testing.T) {
	code := class.Code{Address: netip.MustParseAddrPort("127.0.0.1:17460")}
	link := &classmate{member: class.Membership{Code: code, Name: "user7"}}
	p := drive(t, 80, 24, tui.Config{
		Getenv: getenv(), Group: &workspace.Group{},
		Course: &tui.Course{Course: course.Builtin(), Choose: true, Class: link, JustJoined: true, Last: 20},
	}, new(*tui.Model))

	p.See("Change my name")
	p.Type("rAnn\n")
	p.See("Promote and roll back")
	if link.member.Name != "Ann" || link.member.Code != code {
		t.Errorf("%+v", link.member)
	}
}
