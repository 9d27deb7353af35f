package targetkeys

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/scalar"
)

// These types hold the values of container options that have a structure.
type (
	// Device is an item of the option devices.
	Device struct{ OnHost, InContainer, Permissions string }
	// Ulimit is an item of the option ulimits.
	Ulimit struct {
		Name       string
		Soft, Hard int64
	}
	// RestartPolicy is the value of the option restart-policy.
	RestartPolicy struct {
		Name  string
		Times int
	}
)

// containerOptions lists the fields of HostConfig in the API of the engine, grouped by their parser. A test in package
// docker compares them with that type, which the checks cannot import.
var containerOptions = []struct {
	names string
	parse func(text string) (any, error)
}{
	{
		"containeridfile networkmode volumedriver cgroupnsmode ipcmode cgroup pidmode utsmode usernsmode runtime " +
			"isolation cgroupparent cpusetcpus cpusetmems",
		func(text string) (any, error) { return text, nil },
	},
	{
		"binds volumesfrom capadd capdrop dnsoptions dnssearch extrahosts groupadd links securityopt " +
			"devicecgrouprules maskedpaths readonlypaths",
		func(text string) (any, error) { return Items(text), nil },
	},
	{
		"oomscoreadj shmsize cpushares memory nanocpus cpuperiod cpuquota cpurealtimeperiod cpurealtimeruntime " +
			"memoryreservation memoryswap memoryswappiness pidslimit cpucount cpupercent",
		parseSize,
	},
	{"autoremove privileged publishallports readonlyrootfs oomkilldisable init", parseBool},
	{"annotations storageopt sysctls", parsePairs},
	{"tmpfs", parseTmpfs},
	{"devices", parseDevices},
	{"ulimits", parseUlimits},
	{"dns", parseAddresses},
	{"restartpolicy", parseRestartPolicy},
	{
		"logconfig portbindings consolesize umask mounts blkioweight blkioweightdevice blkiodevicereadbps " +
			"blkiodevicewritebps blkiodevicereadiops blkiodevicewriteiops devicerequests iomaximumiops " +
			"iomaximumbandwidth",
		func(string) (any, error) { return nil, reasonError(diag.Say("it cannot be set with a text")) },
	},
}

// OptionName normalizes the name of a container option: it converts it to lower case and removes dashes.
func OptionName(name string) string { return strings.ToLower(strings.ReplaceAll(name, "-", "")) }

// ParseOption parses the value of docker.option.run.NAME, which has the syntax of docker run. The result is a string,
// a bool, an int64, a map of strings, a RestartPolicy, or a slice of strings, addresses, Device or Ulimit.
func ParseOption(name, text string) (any, error) {
	for _, o := range containerOptions {
		if slices.Contains(strings.Fields(o.names), OptionName(name)) {
			return o.parse(text)
		}
	}
	return nil, reasonError(diag.Say("it is not an option of a container"))
}

// syntaxError returns the error for a text that does not have the expected form.
func syntaxError(form, example, text string) error {
	return reasonError(diag.Say("it must be %s such as %s, not %s", form, example, strconv.Quote(text)))
}

func parseBool(text string) (any, error) {
	on, err := scalar.Bool(text)
	if err != nil {
		return nil, reasonError(diag.Say("it must be true or false, not %s", strconv.Quote(text)))
	}
	return on, nil
}

// parseSize parses an integer with an optional unit k, m or g (powers of 1024).
func parseSize(text string) (any, error) {
	digits := strings.TrimRight(strings.ToLower(strings.TrimSpace(text)), "b")
	shift := 0
	for i, unit := range []string{"k", "m", "g"} {
		if rest, found := strings.CutSuffix(digits, unit); found {
			digits = rest
			shift = 10 * (i + 1)
		}
	}

	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || n<<shift>>shift != n {
		return nil, reasonError(diag.Say("it must be an integer such as 512m, not %s", strconv.Quote(text)))
	}

	return n << shift, nil
}

func parsePairs(text string) (any, error) {
	pairs := map[string]string{}
	for _, item := range Items(text) {
		name, value, found := strings.Cut(item, "=")
		if !found {
			return nil, reasonError(diag.Say("it must be NAME=VALUE, separated by commas, not %s", strconv.Quote(item)))
		}
		pairs[name] = value
	}

	return pairs, nil
}

// parseTmpfs parses a comma-separated list of FOLDER[:OPTIONS] into a map[string]string from each folder to its mount
// options. An item that does not begin with a slash is another option of the previous folder.
func parseTmpfs(text string) (any, error) {
	folders := map[string]string{}
	last := ""
	for _, item := range Items(text) {
		switch dir, how, _ := strings.Cut(item, ":"); {
		case strings.HasPrefix(item, "/"):
			last = dir
			folders[dir] = how
		case last == "":
			return nil, syntaxError("FOLDER[:OPTIONS]", "/run:size=64m", item)
		// The options of a folder are also separated by commas.
		default:
			folders[last] = strings.TrimPrefix(folders[last]+","+item, ",")
		}
	}

	return folders, nil
}

func parseDevices(text string) (any, error) {
	var list []Device
	for _, item := range Items(text) {
		part := append(strings.Split(item, ":"), "", "")
		if !strings.HasPrefix(item, "/") || len(part) > 5 {
			return nil, syntaxError("DEVICE[:DEVICE-INSIDE[:rwm]]", "/dev/fuse", item)
		}
		list = append(list, Device{part[0], cmp.Or(part[1], part[0]), cmp.Or(part[2], "rwm")})
	}

	return list, nil
}

func parseUlimits(text string) (any, error) {
	var list []Ulimit
	for _, item := range Items(text) {
		name, limits, _ := strings.Cut(item, "=")
		first, second, _ := strings.Cut(limits, ":")
		soft, softErr := strconv.ParseInt(first, 10, 64)
		hard, hardErr := strconv.ParseInt(cmp.Or(second, first), 10, 64)
		if name == "" || softErr != nil || hardErr != nil {
			return nil, syntaxError("NAME=SOFT[:HARD]", "nofile=1024:2048", item)
		}
		list = append(list, Ulimit{name, soft, hard})
	}

	return list, nil
}

func parseAddresses(text string) (any, error) {
	var list []netip.Addr
	for _, item := range Items(text) {
		address, err := netip.ParseAddr(item)
		if err != nil {
			return nil, reasonError(diag.Say("it must contain addresses such as 9.9.9.9, not %s", strconv.Quote(item)))
		}
		list = append(list, address)
	}

	return list, nil
}

func parseRestartPolicy(text string) (any, error) {
	name, times, _ := strings.Cut(strings.Join(Items(text), ","), ":")
	n, err := strconv.Atoi(cmp.Or(times, "0"))
	plain := n == 0 && slices.Contains([]string{"no", "always", "unless-stopped"}, name)
	if err != nil || (!plain && name != "" && (name != "on-failure" || n < 0)) {
		return nil, reasonError(diag.Say("it must be no, always, unless-stopped or on-failure[:TIMES], not %s",
			strconv.Quote(text)))
	}

	return RestartPolicy{name, n}, nil
}
