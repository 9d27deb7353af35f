package secret

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
)

func sealIn(t *testing.T, dir, value string) (Store, string) {
	t.Helper()

	s := Store{Dir: filepath.Join(dir, "secrets"), Key: filepath.Join(dir, "key")}
	sealed, err := s.Seal(value)
	if err != nil {
		t.Fatal(err)
	}

	return s, sealed
}

func TestASealedValueIsStableAndNeedsNoConsent(t *testing.T) {
	dir := t.TempDir()
	s, sealed := sealIn(t, dir, "a ${env:HOME} value")
	_, again := sealIn(t, dir, "a ${env:HOME} value")
	_, other := sealIn(t, dir, "another value")
	if sealed != again || sealed == other || strings.Contains(sealed, "value") {
		t.Errorf("sealed %s, again %s, another value %s", sealed, again, other)
	}

	if got, _, err := Resolve(sealed, s.Value); got != "a ${env:HOME} value" || err != nil {
		t.Errorf("resolved to %q, %v", got, err)
	}

	if all := References(sealed); len(all) != 1 || !all[0].Stored() || len(HostReferences(sealed)) > 0 {
		t.Errorf("references: %v", all)
	}
}

func TestAnotherStoreNeedsOnlyTheSealingKey(t *testing.T) {
	own, sealed := sealIn(t, t.TempDir(), "value")
	other, _ := sealIn(t, t.TempDir(), "its own")
	if _, _, err := Resolve(sealed, other.Value); !errors.Is(err, ErrNone) {
		t.Errorf("without the key: %v", err)
	}

	name := References(sealed)[0].Name
	key, err := own.Value(name)
	if err := errors.Join(err, other.Set(name, key)); err != nil {
		t.Fatal(err)
	}

	if got, _, err := Resolve(sealed, other.Value); got != "value" || err != nil {
		t.Errorf("with the key: %q, %v", got, err)
	}
}

func TestADamagedSealedValueIsRefused(t *testing.T) {
	s, sealed := sealIn(t, t.TempDir(), "value")
	name := References(sealed)[0].Name
	for _, text := range []string{sealed[:len(sealed)-5] + "}", "${sealed:" + name + ":}", "${sealed:password:AAAA}"} {
		if got, _, err := Resolve(text, s.Value); err == nil {
			t.Errorf("%s resolves to %q", text, got)
		}
	}

	if References("${sealed:password:AAAA}")[0].Stored() {
		t.Error("any secret counts as a sealing key")
	}
}
