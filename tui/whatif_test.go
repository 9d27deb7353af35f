package tui_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/runtime/manager"
)

// The simulation that answers "What if?" about a lab has its rules: an accepted one replaces a machine that is killed.
func TestWhatIfHasTheRulesOfTheLab(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "lamp")
	copySample(t, "lamp", dir)

	heal := "rule \"heal\"\nwhen\n\t@machine-dead\nthen\n\t@repair\nend\n"
	if err := os.WriteFile(filepath.Join(dir, "rules.autonomic", "heal.drl"), []byte(heal), 0o600); err != nil {
		t.Fatal(err)
	}

	p := sitInLabAt(t, dir, 120, 40)
	p.Keys("f5", "l")
	p.See("●10/10")
	p.lab.Do(manager.SetRule{Do: manager.Accept})
	p.hear()
	p.choose("/app1/tomcat")
	p.Keys("ctrl+k", "v", "k")
	p.See("What if? Machine /app1 is killed", "Started now: 10 of 10. Afterwards: 10 of 10")
}
