package deployment

import (
	"strings"
	"testing"
)

func TestASecondApplicationOnAServerIsOnlyNamed(t *testing.T) {
	record := func(name, copies string) Record {
		f := Record{Dir: "/sites/" + name, Application: Application{Name: name, Source: copies + name}}
		f.Environment = "prod"
		f.Target = map[string]string{"domain": name}
		return f
	}

	blog := record("blog", "/copies/prod/")
	c := Plan{}
	p := planner{Handle: Handle{Record: blog}, source: blog.Source}
	p.addNeighbourNotes(&c, []Record{blog, record("shop", "/copies/prod/"), record("wiki", "/home/ada/")})
	if c.joins != nil || len(c.Notes) != 1 || !strings.Contains(c.Notes[0].Text.String(), "blog beside shop, with") {
		t.Errorf("it joins %q, with the notes %v", c.joins, c.Notes)
	}
}
