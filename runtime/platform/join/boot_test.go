package join

import (
	"bytes"
	"compress/gzip"
	"io"
	"testing"
)

// What fits as a sample fits as the user data of a machine.
func TestSampleIsNoShorter(t *testing.T) {
	s := open(t, t.TempDir())
	real := s.UserData(s.Invite(web), Boot{})
	sample := Boot{}.Sample(s.Address)

	packed := func(text string) int {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		_, _ = io.WriteString(w, text)
		_ = w.Close()
		return b.Len()
	}

	if len(sample) < len(real) || packed(sample) < packed(real) {
		t.Errorf("the sample has %d bytes, %d compressed; a machine gets %d, %d",
			len(sample), packed(sample), len(real), packed(real))
	}
}

func TestGuestUserImpliesProperties(t *testing.T) {
	if _, plain, err := BootOf("", map[string]string{"vmware.vmuser": "root"}); !plain || err != nil {
		t.Errorf("properties: %t, %v", plain, err)
	}
}
