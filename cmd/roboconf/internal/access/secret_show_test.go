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

	const ofShop = "\n  /db/shop admin\n  /db/shop password"
	for _, tt := range []struct {
		args     []string
		out, err string
	}{
		{nil, "'/db/a b' password\n/db/shop admin\n/db/shop password\n", ""},
		{[]string{"/db/a b"}, "ONE\n", ""},
		{[]string{"/db/shop", "password"}, "THREE\n", ""},
		{[]string{"/db/shop"}, "", "/db/shop has several secrets; name one:" + ofShop},
		{
			[]string{"/db/shop", "key"},
			"",
			"/db/shop key has no generated secret; there are:\n  '/db/a b' password" + ofShop,
		},
	} {
		var out strings.Builder
		failure := ""
		if err := showSecret(cli.Streams{Out: &out}, all, tt.args); err != nil {
			failure = err.Error()
		}

		if out.String() != tt.out || failure != tt.err {
			t.Errorf("%q prints %q and fails with %q", tt.args, out.String(), failure)
		}
	}
}
