package docker

import (
	"net/netip"
	"reflect"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
)

// setOption sets an option of a container by its name in the engine's API. Dashes and case are ignored, so cap-add
// means CapAdd.
func setOption(options *container.HostConfig, name, text string) error {
	value, err := targetkeys.ParseOption(name, text)
	if err != nil {
		return err
	}

	switch value := value.(type) {
	case []targetkeys.Device:
		for _, d := range value {
			options.Devices = append(options.Devices, container.DeviceMapping{
				PathOnHost:        d.OnHost,
				PathInContainer:   d.InContainer,
				CgroupPermissions: d.Permissions,
			})
		}
	case []targetkeys.Ulimit:
		for _, u := range value {
			options.Ulimits = append(options.Ulimits, &container.Ulimit{Name: u.Name, Soft: u.Soft, Hard: u.Hard})
		}
	case targetkeys.RestartPolicy:
		options.RestartPolicy.Name = container.RestartPolicyMode(value.Name)
		options.RestartPolicy.MaximumRetryCount = value.Times
	default:
		setField(findField(reflect.ValueOf(options).Elem(), targetkeys.OptionName(name)), reflect.ValueOf(value))
	}

	return nil
}

// setField sets a field, or the value that the field points to. It appends to a list, because an option can have
// several spellings.
func setField(field, value reflect.Value) {
	if field.Kind() == reflect.Pointer {
		field.Set(reflect.New(field.Type().Elem()))
		field = field.Elem()
	}

	value = value.Convert(field.Type())
	if field.Kind() == reflect.Slice {
		value = reflect.AppendSlice(field, value)
	}

	field.Set(value)
}

// findField returns the exported field with the given lower-case name. It also searches embedded structs.
func findField(v reflect.Value, name string) reflect.Value {
	for i := range v.NumField() {
		f := v.Type().Field(i)
		if f.Anonymous {
			if found := findField(v.Field(i), name); found.IsValid() {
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

// parsePublishedPort parses an item of docker.ports. A port without an address can be reached only from this host.
func parsePublishedPort(text string) (publishedPort, error) {
	p, err := model.ParsePublishedPort(text)
	if err != nil {
		return publishedPort{}, i18n.Errorf("must be HOST:CONTAINER such as 8080:80, not %q", text)
	}

	port, _ := network.PortFrom(p.Machine, network.IPProtocol(p.Protocol)) // the protocol is always set
	binding := network.PortBinding{HostIP: p.Address}
	if !p.Address.IsValid() {
		binding.HostIP = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}

	if p.Host != 0 { // otherwise the engine chooses a free one
		binding.HostPort = strconv.Itoa(int(p.Host))
	}

	return publishedPort{port: port, binding: binding, declared: p}, nil
}
