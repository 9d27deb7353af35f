package message

import (
	"bytes"
	"testing"
)

// MS-66: only the sender of a request can read the answer, and only as the secret that it is for.
func TestSealedSecret(t *testing.T) {
	t.Parallel()

	key, err := NewSecretKey()
	if err != nil {
		t.Fatal(err)
	}

	id := SecretID{App: "shop", Ref: "${secret:db}"}
	want := &SecretWant{Key: key.Public()}
	sealed, err := want.Seal(id, "hunter2")
	if err != nil || bytes.Contains(sealed, []byte("hunter2")) {
		t.Fatalf("sealed as %q: %v", sealed, err)
	}

	if value, err := key.Open(SealedSecret{SecretID: id, Sealed: sealed}); value != "hunter2" || err != nil {
		t.Errorf("opened as %q: %v", value, err)
	}

	later, _ := NewSecretKey()
	if _, err := later.Open(SealedSecret{SecretID: id, Sealed: sealed}); err == nil {
		t.Error("another key opens it")
	}

	if _, err := key.Open(SealedSecret{SecretID: SecretID{App: "blog", Ref: id.Ref}, Sealed: sealed}); err == nil {
		t.Error("it opens as another secret")
	}

	if _, err := (&SecretWant{Key: []byte("short")}).Seal(id, "hunter2"); err == nil {
		t.Error("a damaged key is accepted")
	}
}
