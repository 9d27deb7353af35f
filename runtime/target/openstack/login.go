package openstack

import (
	"cmp"
	"crypto/tls"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack/config/clouds"
	"go.yaml.in/yaml/v4"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// loginAdvice is the advice for a user without a login.
const loginAdvice = "save the clouds.yaml of an application credential (dashboard: Identity, Application Credentials) " +
	"in ~/.config/openstack, or run \"source openrc.sh\"; \"openstack token issue\" tests either"

// readCloud returns the account of a cloud of clouds.yaml.
func readCloud(name string) (o gophercloud.AuthOptions, at gophercloud.EndpointOpts, config *tls.Config, err error) {
	defer func() {
		if recover() != nil { // Parse follows a nil pointer for a cloud without the section
			err = i18n.Errorf("the cloud %s has no section auth", name)
		}
		if err != nil {
			err = invalidTargetError(i18n.Textf("read clouds.yaml: %s", err), "correct the file or "+keyCloud)
		}
	}()

	o, at, config, err = clouds.Parse(clouds.WithCloudName(name))
	if err == nil && o.Password == "" && o.ApplicationCredentialSecret == "" && o.TokenID == "" {
		err = i18n.Errorf("the cloud %s has neither a password nor an application credential", name)
	}

	return o, at, config, err
}

// cloudNames returns the clouds in the clouds.yaml that readCloud uses, or nil if there is no such file.
func cloudNames() ([]string, error) {
	home, _ := os.UserHomeDir() // without one, the file is not found there
	config := cmp.Or(os.Getenv("XDG_CONFIG_HOME"), filepath.Join(home, ".config"))
	files := []string{"clouds.yaml", filepath.Join(config, "openstack", "clouds.yaml"), "/etc/openstack/clouds.yaml"}
	if file := os.Getenv("OS_CLIENT_CONFIG_FILE"); file != "" {
		files = []string{file}
	}

	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			continue
		}

		var content struct{ Clouds map[string]any }
		if err := yaml.Unmarshal(text, &content); err != nil {
			return nil, invalidTargetError(i18n.Textf("read %s: %v", file, err), "correct the file")
		}

		return slices.Sorted(maps.Keys(content.Clouds)), nil
	}

	return nil, nil
}

// openrcSettings returns the account in the environment variables of an openrc file. A target gets a copy of the
// account, because a later command may run without these variables, or with the variables of another project.
func openrcSettings() ([]target.Setting, error) {
	env := os.Getenv
	all := []target.Setting{{Key: keyURL, Value: env("OS_AUTH_URL")}}
	if id := env("OS_APPLICATION_CREDENTIAL_ID"); id != "" {
		all = append(all, target.Setting{Key: keyCredential, Value: id},
			target.Setting{Key: keyCredentialSecret, Value: env("OS_APPLICATION_CREDENTIAL_SECRET"), Secret: true})
	} else {
		domainOf := func(part string) string {
			if name := cmp.Or(env("OS_"+part+"_DOMAIN_NAME"), env("OS_DOMAIN_NAME")); name != "" {
				return name
			}

			if cmp.Or(env("OS_"+part+"_DOMAIN_ID"), env("OS_DOMAIN_ID"), "default") == "default" {
				return "Default"
			}

			return "" // a target has no key for the id of a domain
		}

		name := cmp.Or(env("OS_PROJECT_NAME"), env("OS_TENANT_NAME"))
		project := target.Setting{
			Key:     keyProjectID,
			Value:   cmp.Or(env("OS_PROJECT_ID"), env("OS_TENANT_ID")),
			Comment: name,
		}

		if project.Value == "" && domainOf("PROJECT") == domainOf("USER") {
			project = target.Setting{Key: keyProject, Value: name}
		}

		all = append(all, project, target.Setting{Key: keyDomain, Value: domainOf("USER")},
			target.Setting{Key: keyUser, Value: env("OS_USERNAME")},
			target.Setting{Key: keyPassword, Value: env("OS_PASSWORD"), Secret: true})
	}

	variables := map[string]string{
		keyCredentialSecret: "OS_APPLICATION_CREDENTIAL_SECRET",
		keyProjectID:        "OS_PROJECT_ID",
		keyProject:          "OS_PROJECT_ID",
		keyDomain:           "OS_USER_DOMAIN_NAME",
		keyUser:             "OS_USERNAME",
		keyPassword:         "OS_PASSWORD",
	}

	for _, s := range all {
		if s.Value == "" {
			reason := i18n.Errorf(i18n.Textf("OS_AUTH_URL is set, but %s is not", variables[s.Key]))
			return nil, &target.Error{Class: target.Credentials, Err: reason, Fix: loginAdvice}
		}
	}

	return all, nil
}
