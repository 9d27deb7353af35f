package online

import (
	"net"
	"slices"
	"testing"
)

func TestServersHaveNoCredentialsAndNoComments(t *testing.T) {
	got := Servers("# http://old.test\ndeb https://ann:pw@a.test/debian main", "http_proxy='http://b.test:3128'")
	if !slices.Equal(got, []string{"a.test:443", "b.test:3128"}) {
		t.Error(got)
	}
}

func TestOneServerIsEnough(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	if Any(t.Context(), []string{"no port"}) || !Any(t.Context(), []string{"no port", l.Addr().String()}) {
		t.Error("wrong answer")
	}
}
