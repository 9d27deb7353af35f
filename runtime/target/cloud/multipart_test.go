package cloud_test

import (
	"encoding/base64"
	"io"
	"mime"
	"mime/multipart"
	"net/mail"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target/cloud"
)

// part is one part of user data, decoded.
type part struct{ kind, name, text string }

func split(t *testing.T, userData string) (parts []part) {
	t.Helper()

	m, err := mail.ReadMessage(strings.NewReader(userData))
	if err != nil {
		t.Fatal(err)
	}

	_, with, _ := mime.ParseMediaType(m.Header.Get("Content-Type"))
	for r := multipart.NewReader(m.Body, with["boundary"]); ; {
		p, err := r.NextPart()
		if err == io.EOF {
			return parts
		} else if err != nil {
			t.Fatal(err)
		}

		body, _ := io.ReadAll(p)
		if p.Header.Get("Content-Transfer-Encoding") == "base64" {
			body, _ = base64.StdEncoding.DecodeString(string(body))
		}

		kind, _, _ := mime.ParseMediaType(p.Header.Get("Content-Type"))
		parts = append(parts, part{kind, p.FileName(), string(body)})
	}
}

func TestMultipartKeepsEveryText(t *testing.T) {
	first := cloud.Script{Name: "00-a", Text: "#!/bin/sh\ndate\n"}
	last := cloud.Script{Name: "zz-b", Text: "#!/bin/sh\necho é"}
	for _, extra := range []string{
		"", "#cloud-config\nruncmd: [date]\n", "#!/bin/sh\necho été", "#cloud-config\r\n", "#!/bin/sh\n\xff",
		cloud.Multipart("", first),
	} {
		want := []part{{"text/x-shellscript", first.Name, first.Text}, {"text/x-shellscript", last.Name, last.Text}}
		if extra != "" {
			want = slices.Insert(want, 0, part{"text/plain", "", extra})
		}

		text := cloud.Multipart(extra, first, last)
		if got := split(t, text); !slices.Equal(got, want) {
			t.Errorf("with %q the parts are %q", extra, got)
		}

		if again := cloud.Multipart(extra, first, last); again != text {
			t.Errorf("with %q the text differs between calls", extra)
		}
	}
}
