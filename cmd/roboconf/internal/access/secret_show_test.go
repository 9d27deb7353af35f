package access

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/runtime/api"
)

func TestShowSecret(t *testing.T) {
	t.Parallel()

	all := []api.GeneratedSecret{
		{Path: "/db/a b", Name: "password", Value: "ONE"},
		{Path: "/db/shop", Name: "admin", Value: "TWO"},
		{Path: "/db/shop", Name: "password", Value: "THREE"},
	}

	st := api.Status{Instances: []api.Instance{
		{Path: "/db", ServiceName: "postgresql", Replica: "/db"},
		{Path: "/db/a b", ServiceName: "postgresql", Replica: "/db"},
		{Path: "/db/shop", ServiceName: "postgresql", Replica: "/db"},
	}}

	const ofShop = "\n  /db/shop admin\n  /db/shop password"
	for _, tt := range []struct {
		args     []string
		out, err string
	}{
		{nil, "'/db/a b' password\n/db/shop admin\n/db/shop password\n", ""},
		{[]string{"/db/a b"}, "ONE\n", ""},
		{[]string{"/db/shop", "password"}, "THREE\n", ""},
		{[]string{"postgresql", "admin"}, "TWO\n", ""},
		{[]string{"shop", "password"}, "THREE\n", ""},
		{[]string{"postgresql"}, "", "postgresql has several secrets; name one:\n  '/db/a b' password" + ofShop},
		{[]string{"web"}, "", "web has no generated secret; there are:\n  '/db/a b' password" + ofShop},
		{[]string{"/db/shop"}, "", "/db/shop has several secrets; name one:" + ofShop},
		{
			[]string{"/db/shop", "key"},
			"",
			"/db/shop key has no generated secret; there are:\n  '/db/a b' password" + ofShop,
		},
	} {
		var out strings.Builder
		failure := ""
		if err := showSecret(cli.Streams{Out: &out}, st, all, tt.args); err != nil {
			failure = err.Error()
		}

		if out.String() != tt.out || failure != tt.err {
			t.Errorf("%q prints %q and fails with %q", tt.args, out.String(), failure)
		}
	}
}
