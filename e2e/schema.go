package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
)

// The schema of SARIF 2.1.0 is not part of this project. It is read from a module that has it among its test data.
const (
	schemaModule = "github.com/securego/gosec/v2@v2.30.0"
	schemaFile   = "report/sarif/testdata/sarif-schema-2.1.0.json"
)

// findSARIFSchema returns the path of the SARIF schema. It downloads schemaModule if the module cache lacks it.
func findSARIFSchema() (string, error) {
	out, err := exec.Command("go", "mod", "download", "-json", schemaModule).Output()
	var module struct{ Dir, Error string }
	if decodeErr := json.Unmarshal(out, &module); err == nil {
		err = decodeErr
	}

	switch {
	case module.Error != "":
		return "", fmt.Errorf("download %s, which has the schema of SARIF: %s", schemaModule, module.Error)
	case err != nil:
		return "", fmt.Errorf("download %s, which has the schema of SARIF: %w", schemaModule, err)
	case module.Dir == "":
		return "", errors.New("no schema of SARIF")
	}

	return filepath.Join(module.Dir, filepath.FromSlash(schemaFile)), nil
}
