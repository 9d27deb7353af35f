package ssh

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"net"
	"os"
	"os/exec"
	"os/user"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sshargs"
)

// defaultAccount is tried where a target names no account.
const defaultAccount = "ubuntu"

// route says how the SSH server of a host is reached.
type route struct {
	server     host                // its address, with the account that ssh would use
	asked      host                // the name that ssh is given
	fromTarget bool                // the target specifies the route
	options    map[string][]string // what ssh -G prints; nil if ssh cannot be used
	refusal    string              // why ssh cannot be used although it is installed
}

// option returns a setting of ssh, or "" if it is not set.
func (r route) option(name string) string {
	if values := r.options[name]; len(values) > 0 && values[0] != "none" {
		return values[0]
	}
	return ""
}

func (r route) isProxied() bool { return r.option("proxyjump") != "" || r.option("proxycommand") != "" }

// redirects reports whether the route uses a proxy, or leads to a different address than the name of the host.
func (r route) redirects(to host) bool {
	return r.isProxied() || !strings.EqualFold(r.server.Address(), to.Address())
}

// accountsToTry returns the accounts to log in with, in order. named is the account in the target, if any.
// defaultAccount comes first unless the route redirects, because it worked for such hosts before the configuration of
// ssh was consulted.
func (r route) accountsToTry(to host, named string) []string {
	switch {
	case named != "":
		return []string{named}
	case r.server.User == "" || r.server.User == defaultAccount:
		return []string{defaultAccount}
	case r.redirects(to):
		return []string{r.server.User, defaultAccount}
	}

	return []string{defaultAccount, r.server.User}
}

// resolveRoute asks ssh how it would reach a host.
func (s settings) resolveRoute(ctx context.Context, to host) route {
	r := route{asked: to}
	if given, err := targetkeys.ParseHost(s.routes[to.ID()]); err == nil {
		r.asked = given
		r.fromTarget = true
	}

	r.asked.User = cmp.Or(to.User, s.user, r.asked.User)
	r.server = r.asked

	// ssh inserts both into the shell commands of its configuration, and other people may have written the target.
	if !canUseOpenSSH || strings.ContainsAny(r.asked.Name+r.asked.User, "`$;&|<>(){}\\'\" \t\r\n") {
		return r
	}

	var out, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "ssh", append([]string{"-G", "-T"}, r.destinationArguments(r.asked.User)...)...)
	cmd.Stdout = &out
	cmd.Stderr = &stderr
	cmd.WaitDelay = time.Second

	if cmd.Run() != nil {
		r.refusal, _, _ = strings.Cut(strings.TrimSpace(stderr.String()), "\n")
		return r
	}

	r.options = map[string][]string{}
	for line := range strings.Lines(out.String()) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		r.options[name] = append(r.options[name], value)
	}

	r.server.User = cmp.Or(r.option("user"), r.server.User)
	r.server.Name, r.server.Port = cmp.Or(r.option("hostname"), r.server.Name), cmp.Or(r.option("port"), r.server.Port)
	return r
}

// destinationArguments returns the last arguments of ssh, which name the host. The account may be "".
func (r route) destinationArguments(account string) []string {
	args := append(configArguments(), sshargs.Flag("-l", account)...)
	if r.asked.HasPort {
		args = append(args, "-p", r.asked.Port)
	}

	return append(args, "--", r.asked.Name)
}

// filesInOverriddenHome returns the files that exist among the given ones, but only if HOME differs from the home
// folder of the account. ssh ignores HOME.
func filesInOverriddenHome(files ...string) (found []string) {
	if me, err := user.Current(); err == nil && me.HomeDir == os.Getenv("HOME") {
		return nil
	}

	for _, file := range files {
		if _, err := os.Stat(expandHome(file)); err == nil {
			found = append(found, expandHome(file))
		}
	}

	return found
}

// configArguments returns the arguments with which ssh reads the configuration in HOME.
func configArguments() []string {
	if files := filesInOverriddenHome(userConfig); files != nil {
		return []string{"-F", files[0]}
	}
	return nil
}

// proxyCommand returns the program whose streams lead to the server (ssh_config(5), ProxyJump, ProxyCommand, TOKENS).
func (r route) proxyCommand(account string) []string {
	if command := r.option("proxycommand"); command != "" {
		tokens := strings.NewReplacer(
			"%%", "%", "%h", r.server.Name, "%p", r.server.Port, "%r", account, "%n", r.asked.Name)
		return []string{"/bin/sh", "-c", "exec " + tokens.Replace(command)}
	}

	args := slices.Concat(
		[]string{"ssh"},
		sshargs.Options("BatchMode=yes"),
		[]string{"-W", r.server.Address()},
		configArguments(),
	)

	last := r.option("proxyjump")
	if at := strings.LastIndexByte(last, ','); at >= 0 {
		args = append(args, "-J", last[:at])
		last = last[at+1:]
	}

	if name, bracketed := strings.CutPrefix(last, "["); bracketed && strings.Count(name, ":") < 2 {
		last = strings.Replace(name, "]", "", 1) // ssh -G also prints IPv4 addresses in brackets
	}

	return append(args, "--", "ssh://"+strings.TrimPrefix(last, "ssh://"))
}

// dialServer connects to the server. closed closes the connection, and returns the error output of a proxy.
func (r route) dialServer(ctx context.Context, account, agent string) (conn net.Conn, closed func() string, err error) {
	if !r.isProxied() {
		conn, err = (&net.Dialer{}).DialContext(ctx, "tcp", r.server.Address())
		return conn, func() string {
			_ = conn.Close()
			return ""
		}, err
	}

	near, far := net.Pipe()
	proxy, err := startChild("", agent, far, r.proxyCommand(account)...)
	if err != nil {
		return nil, nil, i18n.Errorf("start the proxy: %w", err)
	}

	go func() {
		_, _ = io.Copy(proxy.input, far)
		proxy.stop()
	}()

	go func() {
		<-proxy.done
		_ = far.Close()
	}()

	return near, func() string {
		_ = near.Close()
		return proxy.stop()
	}, nil
}

// Routes returns properties that record the addresses and accounts that the ssh configuration gives to the hosts of a
// target. They are for a manager that lacks this configuration.
func Routes(ctx context.Context, properties map[string]string) map[string]string {
	routes := map[string]string{}
	s, _ := new(Handler).readSettings(properties) // a wrong list has no hosts; Check reports it
	me, _ := user.Current()
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()

	for i, r := range forEachHost(s.hosts, func(to host) route { return s.resolveRoute(ctx, to) }) {
		to := s.hosts[i]
		account := ""
		if cmp.Or(to.User, s.user) == "" && r.server.User != "" {
			account = r.server.User + "@"
		}

		ownAccount := me != nil && me.Username == r.server.User // it would differ for each user of the environment
		if !r.fromTarget && (r.redirects(to) || (account != "" && !ownAccount)) {
			routes[strings.TrimSuffix(keyRoute, "<host>")+to.ID()] = account + r.server.Address()
		}
	}

	return routes
}
