package agentd

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/boot"
	"github.com/roboconf/workbench/internal/sys/procstat"
	"github.com/roboconf/workbench/runtime/message"
)

// Off is a log level above every logged message.
const Off = slog.Level(100)

// Level returns the log level for error, warn, info, debug, trace or off.
func Level(word string) (slog.Level, error) {
	switch strings.ToLower(word) {
	case message.LevelOff:
		return Off, nil
	case message.LevelError:
		return slog.LevelError, nil
	case message.LevelWarn:
		return slog.LevelWarn, nil
	case message.LevelInfo, "":
		return slog.LevelInfo, nil
	case message.LevelDebug:
		return slog.LevelDebug, nil
	case message.LevelTrace:
		return slog.LevelDebug - 4, nil
	}

	return 0, fmt.Errorf("%q is not a log level: use off, error, warn, info, debug or trace", word)
}

// systemBootID returns an ID that changes when the machine reboots. The machine may be a container, which can restart
// without its host, so the ID contains the start time of process 1.
func systemBootID() string {
	id := boot.ID()
	if id == "" {
		return "" // The ID is unknown, so every start of the agent counts as a reboot.
	}

	if stat, err := procstat.Read(1); err == nil {
		id += "." + stat.StartTime
	}

	return id
}

// FindAddress returns the address at which other machines reach this machine. It prefers the address of the given
// network interface, then the source address for connections to a broker, then the first address that is not a loopback
// address.
func FindAddress(networkInterface string, brokers []string) string {
	if i, err := net.InterfaceByName(networkInterface); err == nil {
		if a := interfaceAddress(i); a != "" {
			return a
		}
	}

	for _, b := range brokers {
		if a := sourceAddressFor(b); a != "" {
			return a
		}
	}

	all, _ := net.Interfaces() // After an error, the fallback below is used.
	for k := range all {
		if i := &all[k]; i.Flags&net.FlagUp != 0 && i.Flags&net.FlagLoopback == 0 {
			if a := interfaceAddress(i); a != "" {
				return a
			}
		}
	}

	return "127.0.0.1"
}

// sourceAddressFor returns the source address of packets to a broker, or "" if it is unknown. It sends nothing.
func sourceAddressFor(broker string) string {
	host, _, err := net.SplitHostPort(broker)
	if err != nil {
		host = broker
	}

	if net.ParseIP(host) == nil {
		return "" // Resolving a name may take a long time.
	}

	c, err := net.Dial("udp", net.JoinHostPort(host, "9"))
	if err != nil {
		return ""
	}
	defer c.Close()

	a, ok := c.LocalAddr().(*net.UDPAddr)
	if !ok || a.IP.IsUnspecified() {
		return ""
	}

	return a.IP.String()
}

// interfaceAddress returns the first address of an interface that other machines can reach, preferring IPv4 to IPv6.
func interfaceAddress(i *net.Interface) (found string) {
	addresses, err := i.Addrs()
	if err != nil {
		return ""
	}

	for _, a := range addresses {
		n, ok := a.(*net.IPNet)
		switch {
		case !ok || n.IP.IsLinkLocalUnicast() || n.IP.IsMulticast():
			// Other machines cannot use this address.
		case n.IP.To4() != nil:
			return n.IP.String()
		case found == "":
			found = n.IP.String()
		}
	}

	return found
}

// templateSuffix is the suffix of the templates of configuration files (PL-80).
const templateSuffix = ".cfg.tpl"

// writeConfigFiles writes configuration files from templates (PL-80). Each file goes into the parent of the templates'
// folder, in the same subfolder as its template, and without ".tpl" in its name. After an error it continues with the
// next template.
func (c *Config) writeConfigFiles() error {
	if c.Inject == "" {
		return nil
	}

	values := strings.NewReplacer(
		"<domain>", c.Domain, "<application-name>", c.App, "<scoped-instance-path>", c.Scope, "<ip-address>", c.Address,
	)
	root := os.DirFS(c.Inject)
	var errs []error
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil && name == "." && errors.Is(err, fs.ErrNotExist):
			return fs.SkipAll
		case err != nil:
			errs = append(errs, err)
		case d.Type().IsRegular() && strings.HasSuffix(name, templateSuffix):
			errs = append(errs, c.writeConfigFile(root, name, values))
		}

		return nil
	})

	return errors.Join(append(errs, err)...)
}

// writeConfigFile replaces the placeholders in the template at name, and writes the result atomically, without the
// suffix .tpl, below the folder two levels above c.Inject. It creates missing folders, and refuses to overwrite the
// agent's own configuration.
func (c *Config) writeConfigFile(root fs.FS, name string, values *strings.Replacer) error {
	text, err := fs.ReadFile(root, name)
	if err != nil {
		return err
	}

	base := filepath.Dir(filepath.Dir(filepath.Clean(c.Inject)))
	dest := filepath.Join(base, filepath.FromSlash(strings.TrimSuffix(name, ".tpl")))
	if err := os.MkdirAll(filepath.Dir(dest), 0o755); err != nil {
		return err
	}

	if absDest, err := filepath.Abs(dest); c.Own != "" && err == nil && absDest == c.Own {
		return fmt.Errorf("%s is the agent's own configuration: a template must not replace it", dest)
	}

	return atomicfile.Write(dest, []byte(values.Replace(string(text))), 0o644)
}
