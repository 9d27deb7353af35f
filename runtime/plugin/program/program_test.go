package program

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestLookUp(t *testing.T) {
	system := fstest.MapFS{
		"etc/passwd": {Data: []byte("root:x:0:0:root:/root:/bin/sh\r\nbroken\nnode:x:1000:1000::/home/node:/bin/sh\n")},
		"etc/group":  {Data: []byte("root:x:0:\nnode:x:1000:\nstaff:x:50:other,node\n")},
	}

	for user, want := range map[string]string{
		"":           "{0 0 [0] /root} <nil>",
		"node":       "{1000 1000 [1000 50] /home/node} <nil>",
		"1000":       "{1000 1000 [1000 50] /home/node} <nil>",
		"node:staff": "{1000 50 [50] /home/node} <nil>",
		"65532":      "{65532 0 [0] /} <nil>",
		"7:8":        "{7 8 [8] /} <nil>",
		":":          "{0 0 [0] /root} <nil>",
		"app":        "the image has no user app",
		"node:app":   "the image has no group app",
	} {
		if a, err := LookUp(system, user); !strings.HasSuffix(fmt.Sprint(a, err), want) {
			t.Errorf("%q: %v %v, want %s", user, a, err, want)
		}
	}

	if a, err := LookUp(fstest.MapFS{}, ""); err != nil || a.UID != 0 || a.Home != "/" {
		t.Errorf("in an empty image: %v, %v", a, err)
	}
}

func TestEnvOf(t *testing.T) {
	value, err := Encode(Program{Env: []string{"MODE=a=b", "URL={{Db_0_ip}}"}})
	if err != nil {
		t.Fatal(err)
	}

	machine := []string{"MODE=image", Variable("Web") + "=" + value}
	if got := EnvOf(machine); !slices.Equal(got, []string{"MODE=a=b"}) {
		t.Errorf("with one program: %q", got)
	}

	if got := EnvOf(append(machine, Variable("Job")+"="+value)); got != nil {
		t.Errorf("with two programs: %q", got)
	}
}

func TestEnviron(t *testing.T) {
	p := Program{
		Env:   []string{"URL=sql://{{Db_0_ip}}/{{ .Name }}{{other}}", "MODE=recipe", "GONE=1"},
		Unset: []string{"GONE"},
	}

	machine := []string{"HOME=/root", "MODE=machine", "HOSTNAME=web", "ROBOCONF_PEERS=db", "AGENT_PARAMETERS=file:x"}
	got := p.Environ(machine, "/home/app", func(name string) (string, bool) { return "10.0.0.2", name == "Db_0_ip" })

	want := []string{
		"HOME=/home/app", "HOSTNAME=web", "MODE=recipe", "PATH=" + defaultPath, "TINI_SUBREAPER=1",
		"URL=sql://10.0.0.2/{{ .Name }}{{other}}",
	}

	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestLookPath(t *testing.T) {
	dir := t.TempDir()
	for name, mode := range map[string]os.FileMode{"server": 0o755, "text": 0o644} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, mode); err != nil {
			t.Fatal(err)
		}
	}

	for name, want := range map[string]string{
		"server": "server<nil>", "./server": "server<nil>", "./text": "text is not an executable file",
		"missing": "run missing: the image has no such program",
	} {
		if file, err := LookPath(name, dir,
			[]string{"PATH=/nowhere:" + dir}); !strings.HasSuffix(fmt.Sprint(file, err), want) {
			t.Errorf("%s: %q, %v", name, file, err)
		}
	}
}

func TestEncode(t *testing.T) {
	p := Program{
		Args:  []string{"sh", "-c", "echo ${secret:x} {{ip}}"},
		Files: []File{{Path: "/a", Content: []byte{0, 255}}},
	}

	text, err := Encode(p)
	if got, failed := Decode(text); err != nil || failed != nil ||
		!reflect.DeepEqual(got, p) || strings.ContainsAny(text, "${") {
		t.Errorf("%q is %+v: %v, %v", text, got, err, failed)
	}

	p.Files[0].Content = make([]byte, MaxEncoded)

	if _, err := Encode(p); err == nil {
		t.Error("a program that no variable can hold is encoded")
	}
}
