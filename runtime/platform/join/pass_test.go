package join

import (
	"bufio"
	"context"
	"io"
	"net"
	"strings"
	"testing"
)

func TestOnlyAValidPassIsAdmitted(t *testing.T) {
	greet := func(c *Config) {
		c.Guest = func(_ context.Context, name string, conn net.Conn) { _, _ = io.WriteString(conn, "hello "+name) }
	}
	server := open(t, t.TempDir(), greet)

	valid := server.PassFor("shop")
	renamed := valid
	renamed.Name = "bank"
	foreign := valid
	foreign.Signature = open(t, t.TempDir(), greet).PassFor("shop").Signature

	for pass, want := range map[Pass]string{valid: "hello shop", renamed: "", foreign: ""} {
		conn, err := pass.Dial(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		if got, _ := io.ReadAll(conn); string(got) != want {
			t.Errorf("the guest %s got %q, want %q", pass.Name, got, want)
		}

		_ = conn.Close()
	}
}

func FuzzPass(f *testing.F) {
	f.Add(`{"name": "shop", "signature": "00"}`)
	f.Add("")

	authority, err := openAuthority(f.TempDir())
	if err != nil {
		f.Fatal(err)
	}
	server := &Server{authority: authority}

	f.Fuzz(func(t *testing.T, line string) {
		if name, isValid := server.readPass(bufio.NewReader(strings.NewReader(passWord + line + "\n"))); isValid {
			t.Errorf("%q is admitted as %q", line, name)
		}
	})
}
