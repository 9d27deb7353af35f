package config_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model/diag"
)

func TestWhatContradictsOneServer(t *testing.T) {
	const one, host = "one-server = true\n", "ssh\nembedded.ip = web1"
	for _, c := range []struct{ lines, handler, want string }{
		{one + "domain = shop.example.org\nmounts = copy", host, ""},
		{one, "iaas-ec2", ""},
		{one, "docker", ""},
		{"one-server = false\ndomain =", host, ""},
		{"domain = shop.example.org", host, "needs the line one-server"},
		{"web.check = /", "docker", ""},
		{"web.check = /", host, "needs the line one-server"},
		{"domain = shop.example.org", "docker", "needs the line one-server"},
		{"one-server = false\npublish = 1883", host, "needs the line one-server"},
		{"one-sever = true\ndomain = shop.example.org", host, "one-sever"},
		{one + "domain = a.test\nroute.api.a.test = api\nredirect./old = /new\ncompression = false", host, ""},
		{one + "domain = a.test\nroute.*.a.test = api", host, "your own certificate"},
		{one + "redirect./a = /a", host, "a loop"},
		{"route./api = api", "kubernetes", "needs a line such as domain"},
		{"domain = a.test\nroute./api = api\nweb.check = /\nbackup = sftp://me@vault/b", "kubernetes", ""},
		{"domain = a.test\nredirect./a = /a", "swarm", "a loop"},
		{"domain = a.test\ntls.email = ops@a.test", "kubernetes", "kubernetes.tls.issuer"},
		{"domain = a.test\ntls.email = ops@a.test", "swarm", "swarm.traefik.certresolver"},
		{"publish = 1883", "swarm", "engine.ports"},
		{"redirect./old = /new", "docker", "needs the line one-server"},
		{"compression = false", host, "needs the line one-server"},
		{one, host + ", web2", "several hosts"},
		{one + "target.@VM = t", host, "one target"},
		{one, "kubernetes", "the handler kubernetes"},
		{one, "swarm", "the handler swarm"},
		{one, "local", "the handler local"},
		{one, "iaas-ec2\nconnect = join", "connect = ssh"},
		{one + "manager = local", host, "runs its manager"},
		{one + "manager.address = web1:28568", host, "runs its manager"},
		{one + "mounts = live", host, "a copy"},
	} {
		e, err := config.ReadEnvironment(fstest.MapFS{
			config.Path(config.Environments, "prod"): {Data: []byte("target = t\n" + c.lines)},
			config.Path(config.Targets, "t"):         {Data: []byte("handler = " + c.handler)},
		}, "prod")
		if err != nil {
			t.Fatal(err)
		}

		var got []string
		for _, p := range e.Problems {
			got = append(got, p.Message(diag.English))
		}

		if len(got) != min(1, len(c.want)) || !strings.Contains(strings.Join(got, ""), c.want) {
			t.Errorf("%q on %q: %q", c.lines, c.handler, got)
		}
	}
}
