package node

import "testing"

func TestValuesThatDependOnTheBuild(t *testing.T) {
	for config, want := range map[string]string{
		`base: "/shop/"`: "/shop/",
		`base: mode === "production" ? "/shop/" : "/"`:                     "/shop/",
		"base: process.env.NODE_ENV === 'production'\n ? '/shop/'\n : '/'": "/shop/",
		`base: command !== "serve" ? "/shop/" : "/"`:                       "/shop/",
		`base: process.env.BASE || "/shop/"`:                               "/shop/",
		`base: isProd ? "/shop/" : "/"`:                                    "/shop/",
		`base: command === "serve" ? "/" : "/shop/"`:                       "/shop/",
		`base: process.env.GITHUB_ACTIONS ? "/shop/" : "/"`:                "/",
		`base: isProd && onPages ? "/shop/" : "/"`:                         "/",
		`base: findBase(), open: isProd ? "a" : "b"`:                       "",
	} {
		if got := configValue(config, "base"); got != want {
			t.Errorf("%s: got %q, want %q", config, got, want)
		}
	}
}
