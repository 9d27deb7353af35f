package openstack

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/openstack/openstacktest"
)

// noLogin hides the logins of the user who runs the tests.
func noLogin(t *testing.T) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "OS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("OS_CLIENT_CONFIG_FILE", filepath.Join(t.TempDir(), "absent.yaml"))
}

func targetOf(p target.Proposal) map[string]string {
	all := map[string]string{target.ConnectKey: target.ConnectSSH}
	for _, s := range p.Settings {
		all[s.Key] = s.Value
	}
	return all
}

// proposed returns the target for a user with a clouds.yaml.
func proposed(t *testing.T, c *openstacktest.Cloud, answers target.Answers) map[string]string {
	t.Helper()

	noLogin(t)
	writeClouds(t, c, "paris")

	h := newHandler(t)
	p, err := h.Propose(t.Context(), answers)
	if err == nil {
		err = h.Probe(t.Context(), targetOf(p))
	}

	if err != nil || slices.ContainsFunc(p.Questions, isUnanswered) {
		t.Fatalf("%+v: %v", p, err)
	}

	return targetOf(p)
}

func TestProposeFromCloudsYAML(t *testing.T) {
	c := openstacktest.Start(t)

	usual := map[string]string{
		target.ConnectKey: target.ConnectSSH, keyCloud: "paris", keyRegion: openstacktest.Region,
		keyFlavor: openstacktest.Flavor, keyImage: openstacktest.ImageID, keyPool: openstacktest.Pool,
	}

	for _, one := range []struct {
		answers target.Answers
		changed map[string]string
	}{
		{nil, nil},
		{
			target.Answers{target.TopicSize: "small.arm64"},
			map[string]string{keyFlavor: "small.arm64", keyImage: openstacktest.ArmImage},
		},
		{
			target.Answers{target.TopicSize: "4"},
			map[string]string{keyFlavor: openstacktest.Diskless, keyBootVolume: "20"},
		},
		{
			target.Answers{target.TopicImage: "Debian 12 with Docker"},
			map[string]string{keyImage: openstacktest.LargeImage, keyBootVolume: "40"},
		},
	} {
		want := maps.Clone(usual)
		maps.Copy(want, one.changed)
		wantEqual(t, fmt.Sprint(one.answers), proposed(t, c, one.answers), fmt.Sprint(want))
	}

	c.AddNetwork("campus", openstacktest.Net{External: true, Default: true, Range: "198.51.100.0/24"})
	wantEqual(t, "the default of the cloud", proposed(t, c, nil)[keyPool], "campus")
	wantLeft(t, c)
}

func TestWrongAnswerIsTheLastQuestion(t *testing.T) {
	noLogin(t)
	writeClouds(t, openstacktest.Start(t), "paris")

	for _, topic := range []target.Topic{
		target.TopicProfile, target.TopicRegion, target.TopicSize, target.TopicImage, target.TopicPublicNetwork,
	} {
		p, err := newHandler(t).Propose(t.Context(), target.Answers{topic: "absent"})
		last := p.Questions[len(p.Questions)-1]
		if err == nil || !strings.Contains(err.Error(), "absent") || last.Topic != topic || len(last.Choices) == 0 {
			t.Errorf("%s: %+v, %v", topic, last, err)
		}
	}
}

func TestProposeFromOpenRC(t *testing.T) {
	c := openstacktest.Start(t)
	for name, variables := range map[string]map[string]string{
		"of the dashboard": {
			"OS_USERNAME":          openstacktest.User,
			"OS_PASSWORD":          openstacktest.Password,
			"OS_USER_DOMAIN_NAME":  "Default",
			"OS_PROJECT_ID":        openstacktest.ProjectID,
			"OS_PROJECT_NAME":      openstacktest.Project,
			"OS_PROJECT_DOMAIN_ID": "other",
		},
		"of the install guide": {
			"OS_USERNAME": openstacktest.User, "OS_PASSWORD": openstacktest.Password, "OS_USER_DOMAIN_ID": "default",
			"OS_PROJECT_NAME": openstacktest.Project, "OS_PROJECT_DOMAIN_NAME": "Default",
		},
		"of an application credential": {
			"OS_APPLICATION_CREDENTIAL_ID":     openstacktest.Credential,
			"OS_APPLICATION_CREDENTIAL_SECRET": openstacktest.Password,
		},
	} {
		noLogin(t)
		t.Setenv("OS_AUTH_URL", c.URL)
		for variable, value := range variables {
			t.Setenv(variable, value)
		}

		p, err := newHandler(t).Propose(t.Context(), nil)
		noLogin(t) // the manager has none of them
		if err == nil {
			err = newHandler(t).Probe(t.Context(), targetOf(p))
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}

		for _, s := range p.Settings {
			if s.Secret != (s.Value == openstacktest.Password) {
				t.Errorf("%s: %+v", name, s)
			}
		}
	}
}

func TestProposeWithoutALogin(t *testing.T) {
	noLogin(t)
	h := newHandler(t)

	_, err := h.Propose(t.Context(), nil)
	wantError(t, err, target.Credentials, "source openrc.sh")
	for content, want := range map[string]string{
		"clouds: [":                          "absent.yaml",
		"clouds: {a: {region_name: x}}":      "no section auth",
		"clouds: {a: {auth: {username: u}}}": "neither a password nor",
	} {
		if err := os.WriteFile(os.Getenv("OS_CLIENT_CONFIG_FILE"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err = h.Propose(t.Context(), nil)
		wantError(t, err, target.Invalid, want)
	}

	t.Setenv("OS_AUTH_URL", openstacktest.Start(t).URL)
	t.Setenv("OS_PROJECT_NAME", "demo")
	_, err = h.Propose(t.Context(), nil)
	wantError(t, err, target.Credentials, "OS_USERNAME is not")
}
