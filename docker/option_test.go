package docker

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"

	"github.com/roboconf/workbench/runtime/target"
)

// Options are written as for docker run. Each option that a text can express reaches the engine.
func TestOptions(t *testing.T) {
	for _, tt := range []struct{ name, value, want string }{
		{"memory", "512m", `"Memory":536870912`},
		{"tmpfs", "/run", `"Tmpfs":{"/run":""}`},
		{"tmpfs", "/run:size=64m,mode=755, /tmp", `"Tmpfs":{"/run":"size=64m,mode=755","/tmp":""}`},
		{"tmpfs", "size=64m", ""},
		{
			"sysctls",
			"net.core.somaxconn=1024, kernel.msgmax=1",
			`"Sysctls":{"kernel.msgmax":"1","net.core.somaxconn":"1024"}`,
		},
		{"sysctls", "net", ""},
		{
			"devices",
			"/dev/fuse, /dev/a:/dev/b:r",
			`"Devices":[{"PathOnHost":"/dev/fuse","PathInContainer":"/dev/fuse","CgroupPermissions":"rwm"},` +
				`{"PathOnHost":"/dev/a","PathInContainer":"/dev/b","CgroupPermissions":"r"}]`,
		},
		{"devices", "fuse", ""},
		{
			"ulimits",
			"nofile=1024:2048, core=0",
			`"Ulimits":[{"Name":"nofile","Hard":2048,"Soft":1024},{"Name":"core","Hard":0,"Soft":0}]`,
		},
		{"ulimits", "nofile", ""},
		{"dns", "9.9.9.9", `"Dns":["9.9.9.9"]`},
		{"dns", "quad9", ""},
		{"restart-policy", "on-failure:3", `"RestartPolicy":{"Name":"on-failure","MaximumRetryCount":3}`},
		{"restart-policy", "sometimes", ""},
		{"cap-add", "NET_ADMIN, SYS_TIME", `"CapAdd":["NET_ADMIN","SYS_TIME"]`},
		{"mounts", "/x", ""},
		{"colour", "blue", ""},
	} {
		var o container.HostConfig
		err := setOption(&o, tt.name, tt.value)

		if tt.want == "" {
			if err == nil {
				t.Errorf("%s = %s is taken", tt.name, tt.value)
			}
			continue
		}

		text, problem := json.Marshal(o)
		if err != nil || problem != nil || !strings.Contains(string(text), tt.want) {
			t.Errorf("%s = %s: %v\n%s\nhas no %s", tt.name, tt.value, err, text, tt.want)
		}
	}
}

// The table of targetkeys has each option of the engine, and its parser fits the type of the field.
func TestOptionsAreThoseOfTheEngine(t *testing.T) {
	for _, f := range reflect.VisibleFields(reflect.TypeFor[container.HostConfig]()) {
		if f.Anonymous {
			continue
		}

		kind := f.Type
		if kind.Kind() == reflect.Pointer {
			kind = kind.Elem()
		}

		text := map[reflect.Kind]string{
			reflect.String: "a", reflect.Bool: "true", reflect.Int: "1", reflect.Int64: "1",
		}[kind.Kind()]
		if (kind.Kind() == reflect.Slice || kind.Kind() == reflect.Map) && kind.Elem().Kind() == reflect.String {
			text = "/a=b"
		}

		var o container.HostConfig
		err := setOption(&o, f.Name, text)
		if (text != "" && (err != nil || reflect.ValueOf(o).FieldByIndex(f.Index).IsZero())) ||
			(err != nil && strings.Contains(err.Error(), "not an option")) {
			t.Errorf("%s = %s: %v", f.Name, text, err)
		}
	}
}

func TestVolumes(t *testing.T) {
	for text, want := range map[string]keptFolder{
		"data:/var/lib/mysql": {"data", "/var/lib/mysql"},
		"/host:/x":            {},
		"data":                {},
		"data:relative":       {},
		"data:/":              {},
		"data:/a/../b":        {},
		"data:/a:ro":          {},
	} {
		if got, err := parseKeptFolder(text); got != want || (err == nil) != (want != keptFolder{}) {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}

	one := target.Key{
		Domain: "d",
		App:    "a",
		Scope:  "/vm",
		Gen:    1,
	}

	again := target.Key{Domain: "d", App: "a", Scope: "/vm", Gen: 2}
	other := target.Key{Domain: "d", App: "a", Scope: "/vm2", Gen: 1}
	k := keptFolder{"data", "/x"}
	if k.volumeName(one) != k.volumeName(again) || k.volumeName(one) == k.volumeName(other) {
		t.Error("a volume belongs to the path of its machine")
	}
}
