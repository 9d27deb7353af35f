package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
)

const sdkModule = "github.com/aws/aws-sdk-go"

// apiModel is the machine-readable description of a service's API that Amazon publishes.
type apiModel struct {
	Metadata struct {
		APIVersion   string `json:"apiVersion"`
		XMLNamespace string `json:"xmlNamespace"`
	}
	Operations map[string]struct {
		Input, Output struct{ Shape string }
	}
	Shapes map[string]*shape
}

// shape is a data type of the API model.
type shape struct {
	Type     string
	Required []string
	Members  map[string]member // the fields, if the shape is a structure
	Member   member            // the element, if the shape is a list
	Enum     []string
	Min, Max *float64
}

// member is a field of a structure or the element of a list, with its names in requests and responses.
type member struct {
	Shape        string
	LocationName string
	QueryName    string
}

// loadModel reads the API model of EC2 from the AWS SDK in the module cache, and downloads that module if necessary.
// The model is not part of this project, and go.mod determines its version.
func loadModel() (*apiModel, error) {
	version := ""
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, m := range info.Deps {
			if m.Path == sdkModule {
				version = m.Version
			}
		}
	}

	out, err := exec.Command("go", "mod", "download", "-json", sdkModule+"@"+version).Output()
	var module struct{ Dir, Error string }
	if decodeErr := json.Unmarshal(out, &module); decodeErr == nil && module.Error != "" {
		err = errors.New(module.Error)
	}

	if err != nil {
		return nil, fmt.Errorf("download %s %s: %w", sdkModule, version, err)
	}

	text, err := os.ReadFile(filepath.Join(module.Dir, "models", "apis", "ec2", "2016-11-15", "api-2.json"))
	if err != nil {
		return nil, err
	}

	m := &apiModel{}
	if err := json.Unmarshal(text, m); err != nil {
		return nil, fmt.Errorf("read the model: %w", err)
	}

	return m, nil
}
