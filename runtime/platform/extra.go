package platform

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// ReadExtra reads an additional file for cloud-init. The file must be inside the application, because it leaves the
// host of the manager. ReadExtra refuses a file that cloud-init would ignore, or with which it would not run our
// scripts.
func ReadExtra(source, name string) (string, error) {
	file, err := os.OpenInRoot(source, filepath.FromSlash(name))
	if err != nil {
		return "", i18n.Errorf("read %s: %w; name a file in the folder of the application",
			target.UserDataExtra, err)
	}
	defer file.Close()

	text, err := io.ReadAll(file)
	if err == nil {
		err = checkExtra(text)
	}

	if err != nil {
		return "", i18n.Errorf("read %s, %s: %w", target.UserDataExtra, name, err)
	}

	return string(text), nil
}

// checkExtra returns an error if cloud-init would ignore the user data, or would not start the agent.
func checkExtra(text []byte) error {
	switch targetkeys.UserDataHeader(string(text)) {
	case "":
		return i18n.Errorf("cloud-init ignores it unless its first line says what it is, " +
			"such as #cloud-config or #!/bin/sh")
	case "#cloud-config":
		return checkCloudConfig(text)
	}

	return nil
}

// checkCloudConfig accepts one YAML mapping, or only comments. It decodes YAML nodes instead of maps, because
// cloud-init allows repeated keys.
func checkCloudConfig(text []byte) error {
	var document, second yaml.Node
	documents := yaml.NewDecoder(bytes.NewReader(text))
	err := documents.Decode(&document)
	if err == nil {
		err = documents.Decode(&second)
	}

	switch {
	case err == nil:
		return i18n.Errorf("cloud-init ignores it, because a second YAML document begins at line %d", second.Line)
	case !errors.Is(err, io.EOF):
		return i18n.Errorf("cloud-init ignores it, because it is not valid YAML: %w", err)
	case len(document.Content) == 0 || document.Content[0].ShortTag() == "!!null":
		return nil
	case document.Content[0].Kind != yaml.MappingNode:
		return i18n.Errorf("cloud-init ignores it, because it is not a YAML mapping, with lines such as packages: [git]")
	}

	for entry := range slices.Chunk(document.Content[0].Content, 2) {
		if entry[0].Value == "cloud_final_modules" && !hasScriptsModule(entry[1]) {
			return i18n.Errorf("the agent would not start, because cloud_final_modules in line %d lacks scripts-user",
				entry[0].Line)
		}
	}

	return nil
}

// hasScriptsModule reports whether a list of cloud-init modules contains the module that runs the scripts of user data.
// An item is a name, or a list or mapping with the name and more (cloudinit/config/modules.py).
func hasScriptsModule(n *yaml.Node) bool {
	return strings.TrimPrefix(strings.ReplaceAll(n.Value, "-", "_"), "cc_") == "scripts_user" ||
		slices.ContainsFunc(n.Content, hasScriptsModule)
}
