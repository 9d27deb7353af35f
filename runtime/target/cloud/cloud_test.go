package cloud

import (
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/target"
)

func TestVolumeName(t *testing.T) {
	k := target.Key{App: "my shop", Scope: "/back end/db"}
	if got := VolumeName("roboconf-%APP%-%NAME%_1", k); got != "roboconf-my-shop-db-1" {
		t.Error(got)
	}
}

func TestUserData(t *testing.T) {
	const limit = 1000
	if got, err := UserData("short", limit); err != nil || string(got) != "short" {
		t.Error(string(got), err)
	}

	long := strings.Repeat("the same line\n", limit)
	got, err := UserData(long, limit)
	if err != nil {
		t.Fatal(err)
	}

	r, err := gzip.NewReader(bytes.NewReader(got))
	if err != nil {
		t.Fatal(err)
	}

	if text, err := io.ReadAll(r); err != nil || string(text) != long {
		t.Errorf("%d bytes, %v", len(text), err)
	}

	noise := make([]byte, 3*limit)
	chance := seed.Rand(t)
	for i := range noise {
		noise[i] = byte(chance.IntN(256))
	}

	if _, err := UserData(string(noise), limit); err == nil {
		t.Error("too much data is accepted")
	}
}
