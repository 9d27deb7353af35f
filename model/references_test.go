package model_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
)

// variables parses "name=value" and "name", separated by blanks.
func variables(text string) (list []model.Variable) {
	for word := range strings.FieldsSeq(text) {
		name, value, set := strings.Cut(word, "=")
		list = append(list, model.Variable{Name: name, Value: model.Value{Set: set, Text: value}})
	}
	return list
}

const bindingPath = "/outer/vm/server/shop"

// binding returns an instance with some exports, on a server that extends another component, on a nested machine.
func binding(exports, values string) (*model.Graph, model.Finder) {
	g := model.NewGraph([]*model.Component{
		{Name: "Outer", Installer: model.Ref{Name: "target"}, Exports: variables("zone=a")},
		{Name: "VM", Installer: model.Ref{Name: "target"}, Exports: variables("size=2")},
		{
			Name:    "Base-SQL",
			Exports: variables("ip port=5432 admin.port=1 at=$(ip):$(port) id=$(ROBOCONF_INSTANCE_NAME)"),
		},
		{Name: "Server", Extends: model.Ref{Name: "Base-SQL"}},
		{Name: "Binding", Facets: []model.Ref{{Name: "sql"}}, Exports: variables(exports)},
	}, []*model.Facet{{Name: "sql", Exports: variables("user=nobody")}})

	i := &model.Instance{Name: "shop", Component: "Binding", Overrides: overridesExport(values)}
	for _, above := range [][3]string{{"server", "Server", "port=6000"}, {"vm", "VM"}, {"outer", "Outer"}} {
		i = &model.Instance{
			Name: above[0], Component: above[1], Overrides: overridesExport(above[2]), Children: []*model.Instance{i},
		}
	}

	return g, model.FinderOf([]*model.Instance{i})
}

func valueOf(exports []model.Variable, name string) string {
	return exports[slices.IndexFunc(exports, func(v model.Variable) bool { return v.Name == name })].Value.Text
}

// MOD-118.
func TestReferencesInValues(t *testing.T) {
	for _, c := range []struct{ name, exports, values, want string }{
		{"another export", "url=$(user)@$(db) db=x", "", "nobody@x"},
		{"a full name", "url=$(sql.user)/$(user)", "sql.user=a", "a/nobody"},
		{"a value of the instance", "url=$(user)", "user=me", "me"},
		{"in a value of the instance", "url db=x", "url=$(db)$(own), own=y", "xy"},
		{"through others", "url=$(a) a=$(b)$(b) b=$(ROBOCONF_INSTANCE_NAME)", "", "shopshop"},
		{"the address", "IP=1.1.1.1 url=$(ip)/$(IP)", "", "10.0.0.7/10.0.0.7"},
		{"above", "url=$(ANCESTOR_Server_port)/$(ANCESTOR_VM_size)", "", "6000/2"},
		{"a component that is extended", "url=$(ANCESTOR_Base-SQL_port)/$(ANCESTOR_Base_SQL_admin_port)", "", "6000/1"},
		{"references above", "port=1 url=$(ANCESTOR_Server_at)/$(ANCESTOR_Server_id)", "", "10.0.0.7:6000/server"},
		{"the address above", "ip url=$(ANCESTOR_Server_ip)", "", "10.0.0.7"},
		{"outside of the machine", "url=$(ANCESTOR_Outer_zone)", "", "$(ANCESTOR_Outer_zone)"},
		{"no variable", "url=$(date)$(ip)$($(user))$(user", "", "$(date)$(ip)$(nobody)$(user"},
		{"no value yet", "port url=$(user):$(port)", "", "nobody:$(port)"},
		{"a secret", "password url=:$(password)@", "password=${secret:shop-db}", ":${secret:shop-db}@"},
		{"a blank in a URL", "url=sql://$(user)@host", "user=my shop", "sql://my%20shop@host"},
		{"a blank elsewhere", "url=$(user)@host", "user=my shop", "my shop@host"},
		{"a secret in a URL", "password url=sql://$(password)", "password=${random:/a b:p}", "sql://${random:/a b:p}"},
		{"a cycle", "url=$(user)$(a) a=$(b) b=$(a)", "", "$(user)$(a)"},
		{"a cycle that the instance breaks", "url=$(a) a=$(url)", "a=1", "1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			g, find := binding(c.exports, c.values)
			now := model.ResolvedExports(g, bindingPath, find(bindingPath), "10.0.0.7", find)
			if got := valueOf(now, "Binding.url"); got != c.want {
				t.Errorf("url is %q, want %q", got, c.want)
			}

			later := model.WithAddress(model.ResolvedExports(g, bindingPath, find(bindingPath), "", find), "10.0.0.7")
			if !slices.Equal(later, now) {
				t.Errorf("with the address set later: %v, want %v", later, now)
			}
		})
	}
}

func TestUnresolvedExports(t *testing.T) {
	g, find := binding("a=$(b) b=$(c) c=$(b) ok=$(user)", "")
	got := model.UnresolvedExports(g, bindingPath, find(bindingPath), find)
	if len(got) != 1 || got[0].Name != "Binding.b" || !slices.Equal(got[0].Cycle, []string{"b", "c"}) {
		t.Errorf("got %v, want the cycle of b and c", got)
	}
}

func FuzzReferences(f *testing.F) {
	f.Add("a=$(b)$(b) b=$(ANCESTOR_Server_at) c=$(c) d=$($(a))", "a=$(d)")
	doubling := "a=0123456789"
	for c := 'b'; c <= 'z'; c++ {
		doubling += " " + string(c) + "=" + strings.Repeat("$("+string(c-1)+")", 4)
	}

	f.Add(doubling, "")

	f.Fuzz(func(t *testing.T, exports, values string) {
		g, find := binding(exports, values)
		for _, v := range model.ResolvedExports(g, bindingPath, find(bindingPath), "", find) {
			if len(v.Value.Text) > model.MaxValueBytes+len(exports)+len(values) {
				t.Errorf("%s has %d bytes", v.Name, len(v.Value.Text))
			}
		}

		for _, ref := range append(slices.Collect(model.References(exports)), model.ForTypes(exports)...) {
			if ref.Span.Of(exports) != ref.Name {
				t.Errorf("%q is not at %v", ref.Name, ref.Span)
			}
		}
	})
}

// MOD-117.
func TestMayImport(t *testing.T) {
	g := model.NewGraph([]*model.Component{
		{Name: "Db", Exports: variables("port=1")},
		{Name: "Loop", Exports: variables("for=ever")},
		{Name: "Shop"},
		{Name: "ShopWeb", Extends: model.Ref{Name: "Shop"}},
		{Name: "Blog", Facets: []model.Ref{{Name: "php"}}},
	}, []*model.Facet{{Name: "web"}, {Name: "php", Extends: []model.Ref{{Name: "web"}}}})

	for _, c := range []struct{ component, types, want string }{
		{"Db", "Shop", "Shop ShopWeb"},
		{"Db", " ShopWeb ,web,", "ShopWeb Blog"},
		{"Db", "Gone", ""},
		{"Loop", "Shop", "Shop ShopWeb Blog"}, // it sets the variable
	} {
		i := &model.Instance{Component: c.component, Overrides: []model.Override{{Name: "for", Value: c.types}}}
		got := slices.DeleteFunc([]string{"Shop", "ShopWeb", "Blog"}, func(name string) bool {
			return !model.MayImport(g, name, i)
		})
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s for %s: %v may import, want %s", c.component, c.types, got, c.want)
		}

		exports := model.EffectiveExports(g, "/i", i, "")
		if len(exports) != 1 || (exports[0].Value.Text == c.types) != (c.component == "Loop") {
			t.Errorf("%s for %s exports %v", c.component, c.types, exports)
		}
	}
}
