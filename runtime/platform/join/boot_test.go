package join

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"mime"
	parts "mime/multipart"
	"net/mail"
	"strings"
	"testing"
)

// The file of a user arrives as it is, before ours.
func TestExtraUserData(t *testing.T) {
	s := open(t, t.TempDir())
	for _, extra := range []string{"#cloud-config\nruncmd: [date]\n", "#!/bin/sh\necho été"} {
		text, err := s.CloudConfig(s.Invite(web), Boot{Extra: extra})
		if err != nil {
			t.Fatal(err)
		}
		m, err := mail.ReadMessage(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		_, with, _ := mime.ParseMediaType(m.Header.Get("Content-Type"))
		var got []string
		for r := parts.NewReader(m.Body, with["boundary"]); ; {
			p, err := r.NextPart()
			if err != nil {
				break
			}
			body, _ := io.ReadAll(p)
			if p.Header.Get("Content-Transfer-Encoding") == "base64" {
				body, _ = base64.StdEncoding.DecodeString(string(body))
			}
			got = append(got, string(body))
		}
		if len(got) != 2 || got[0] != extra || !strings.HasPrefix(got[1], "#cloud-config\n{") {
			t.Errorf("%q", got)
		}
	}
}

// What fits as a sample fits as the user data of a machine.
func TestSampleIsNoShorter(t *testing.T) {
	s := open(t, t.TempDir())
	real, _ := s.CloudConfig(s.Invite(web), Boot{})
	sample, _ := Boot{}.Sample(s.Address)
	packed := func(text string) int {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		_, _ = io.WriteString(w, text)
		_ = w.Close()
		return b.Len()
	}
	if len(sample) < len(real) || packed(sample) < packed(real) {
		t.Errorf("the sample has %d bytes, %d compressed; a machine gets %d, %d", len(sample), packed(sample), len(real), packed(real))
	}
}
