package config_test

import (
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model/properties"
)

func TestAPlainPasswordIsAWarning(t *testing.T) {
	for line, want := range map[string]int{
		"password = hunter2":      1,
		"api_key = 12":            1,
		"password = ${secret:db}": 0,
		"tokenLife = 60":          0,
		"secret = true":           0,
	} {
		e, err := config.ReadEnvironment(fstest.MapFS{
			config.Path(config.Environments, "prod"): {Data: []byte("target = here\nexport./vm/db.Db." + line)},
			config.Path(config.Targets, "here"):      {Data: []byte("handler = local")},
		}, "prod")

		if err != nil || len(e.Problems) != want ||
			properties.Err(e.Problems) != nil || e.ErrOf(config.ExportPrefix) != nil {
			t.Errorf("%s: %v, %v", line, e.Problems, err)
		}
	}
}
