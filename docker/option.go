package docker

import (
	"cmp"
	"fmt"
	"net/netip"
	"reflect"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/scalar"
)

// setOption sets an option of a container by its name in the engine's API, without regard to dashes and case: cap-add
// is CapAdd. Lists are separated by commas; sizes may end with k, m or g.
func setOption(options *container.HostConfig, name, value string) error {
	field := fieldOf(reflect.ValueOf(options).Elem(), optionName(name))
	if !field.IsValid() {
		return fmt.Errorf("is not an option of a container")
	}
	if field.Kind() == reflect.Pointer {
		field.Set(reflect.New(field.Type().Elem()))
		field = field.Elem()
	}
	if read := written[optionName(name)]; read != nil {
		return read(options, items(value))
	}
	switch field.Kind() {
	case reflect.String:
		field.SetString(value)
	case reflect.Bool:
		b, err := scalar.Bool(value)
		if err != nil {
			return fmt.Errorf("must be true or false, not %q", value)
		}
		field.SetBool(b)
	case reflect.Int, reflect.Int64:
		n, err := size(value)
		if err != nil {
			return err
		}
		field.SetInt(n)
	case reflect.Map:
		field.Set(reflect.MakeMap(field.Type()))
		for _, item := range items(value) {
			key, text, found := strings.Cut(item, "=")
			if !found || field.Type().Elem().Kind() != reflect.String {
				return fmt.Errorf("must be NAME=VALUE, separated by commas, not %q", item)
			}
			field.SetMapIndex(reflect.ValueOf(key), reflect.ValueOf(text))
		}
	case reflect.Slice:
		if field.Type().Elem().Kind() != reflect.String {
			return fmt.Errorf("cannot be set with a text")
		}
		for _, item := range items(value) {
			field.Set(reflect.Append(field, reflect.ValueOf(item).Convert(field.Type().Elem())))
		}
	default:
		return fmt.Errorf("cannot be set with a text")
	}
	return nil
}

// items returns the items of a comma-separated list.
func items(text string) []string {
	var list []string
	for _, item := range strings.Split(text, ",") {
		if item = strings.TrimSpace(item); item != "" {
			list = append(list, item)
		}
	}
	return list
}

// written parses the options with a structure. Their syntax is that of docker run.
var written = map[string]func(o *container.HostConfig, items []string) error{
	"tmpfs": func(o *container.HostConfig, items []string) error {
		o.Tmpfs = map[string]string{}
		last := ""
		for _, item := range items {
			switch dir, how, _ := strings.Cut(item, ":"); {
			case strings.HasPrefix(item, "/"):
				last, o.Tmpfs[dir] = dir, how
			case last == "":
				return fmt.Errorf("must be FOLDER[:OPTIONS], such as /run:size=64m, not %q", item)
			default: // the options of a folder are also separated by commas
				o.Tmpfs[last] = strings.TrimPrefix(o.Tmpfs[last]+","+item, ",")
			}
		}
		return nil
	},
	"devices": func(o *container.HostConfig, items []string) error {
		for _, item := range items {
			part := append(strings.Split(item, ":"), "", "")
			if !strings.HasPrefix(item, "/") || len(part) > 5 {
				return fmt.Errorf("must be DEVICE[:DEVICE-INSIDE[:rwm]], such as /dev/fuse, not %q", item)
			}
			o.Devices = append(o.Devices, container.DeviceMapping{
				PathOnHost: part[0], PathInContainer: cmp.Or(part[1], part[0]), CgroupPermissions: cmp.Or(part[2], "rwm"),
			})
		}
		return nil
	},
	"ulimits": func(o *container.HostConfig, items []string) error {
		for _, item := range items {
			name, limits, _ := strings.Cut(item, "=")
			first, second, _ := strings.Cut(limits, ":")
			soft, err := strconv.ParseInt(first, 10, 64)
			hard, wrong := strconv.ParseInt(cmp.Or(second, first), 10, 64)
			if name == "" || err != nil || wrong != nil {
				return fmt.Errorf("must be NAME=SOFT[:HARD], such as nofile=1024:2048, not %q", item)
			}
			o.Ulimits = append(o.Ulimits, &container.Ulimit{Name: name, Soft: soft, Hard: hard})
		}
		return nil
	},
	"dns": func(o *container.HostConfig, items []string) error {
		for _, item := range items {
			address, err := netip.ParseAddr(item)
			if err != nil {
				return fmt.Errorf("must contain addresses such as 9.9.9.9, not %q", item)
			}
			o.DNS = append(o.DNS, address)
		}
		return nil
	},
	"restartpolicy": func(o *container.HostConfig, items []string) error {
		name, times, _ := strings.Cut(strings.Join(items, ","), ":")
		n, err := strconv.Atoi(cmp.Or(times, "0"))
		o.RestartPolicy = container.RestartPolicy{Name: container.RestartPolicyMode(name), MaximumRetryCount: n}
		if err == nil {
			err = container.ValidateRestartPolicy(o.RestartPolicy)
		}
		if err != nil {
			return fmt.Errorf("must be no, always, unless-stopped or on-failure[:TIMES], not %q", strings.Join(items, ","))
		}
		return nil
	},
}

// optionName returns the name of an option in lower case without dashes.
func optionName(name string) string { return strings.ToLower(strings.ReplaceAll(name, "-", "")) }

// fieldOf returns an exported field by name, including those of embedded structs.
func fieldOf(v reflect.Value, name string) reflect.Value {
	for i := range v.NumField() {
		f := v.Type().Field(i)
		if f.Anonymous {
			if found := fieldOf(v.Field(i), name); found.IsValid() {
				return found
			}
			continue
		}
		if f.IsExported() && strings.ToLower(f.Name) == name {
			return v.Field(i)
		}
	}
	return reflect.Value{}
}

// size parses an integer with an optional unit k, m or g (powers of 1024).
func size(text string) (int64, error) {
	digits := strings.TrimRight(strings.ToLower(strings.TrimSpace(text)), "b")
	shift := 0
	for i, unit := range []string{"k", "m", "g"} {
		if rest, found := strings.CutSuffix(digits, unit); found {
			digits, shift = rest, 10*(i+1)
		}
	}
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || n<<shift>>shift != n {
		return 0, fmt.Errorf("must be an integer such as 512m, not %q", text)
	}
	return n << shift, nil
}

// publish parses an item of docker.ports. A port without an address can be reached only from this host.
func publish(text string) (published, error) {
	p, err := model.ParsePublishedPort(text)
	if err != nil {
		return published{}, fmt.Errorf("must be HOST:CONTAINER such as 8080:80, not %q", text)
	}
	port, _ := network.PortFrom(p.Machine, network.IPProtocol(p.Protocol)) // the protocol is always set
	at := network.PortBinding{HostIP: p.Address}
	if !p.Address.IsValid() {
		at.HostIP = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	if p.Host != 0 { // otherwise the engine chooses a free one
		at.HostPort = strconv.Itoa(int(p.Host))
	}
	return published{port, at}, nil
}
