package environment

import "testing"

func TestRollbackAloneIsAChange(t *testing.T) {
	dir := t.TempDir()

	for _, want := range []Rollback{RollbackOff, RollbackOn, RollbackUnset} {
		if err := ReplaceChanges(dir, "prod", Changes{Rollback: want}); err != nil {
			t.Fatal(err)
		}

		got, err := ReadChanges(dir, "prod")
		if err != nil || got.Rollback != want {
			t.Errorf("rollback is %q with the error %v, want %q", got.Rollback, err, want)
		}
	}
}

func TestCheckedPageAloneIsAChange(t *testing.T) {
	dir := t.TempDir()

	for _, want := range []string{"/", "/health", ""} {
		if err := ReplaceChanges(dir, "prod", Changes{CheckPath: want}); err != nil {
			t.Fatal(err)
		}

		got, err := ReadChanges(dir, "prod")
		if err != nil || got.CheckPath != want {
			t.Errorf("web.check is %q with the error %v, want %q", got.CheckPath, err, want)
		}
	}
}
