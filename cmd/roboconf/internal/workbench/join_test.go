package workbench

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/roboconf/workbench/course/class"
)

func TestCodeMayHaveBlanks(t *testing.T) {
	for _, address := range []string{"127.0.0.1:17460", "127.0.0.1:80"} {
		want := class.Code{Address: netip.MustParseAddrPort(address), Secret: 7}
		first, others, _ := strings.Cut(want.String(), "-")
		text, rest := completeClassCode(first, strings.Split("file-"+others+"-3", "-"))
		if got, err := class.ParseCode(text); got != want || strings.Join(rest, " ") != "file 3" {
			t.Errorf("%s became %s and %q: %v", want, text, rest, err)
		}
	}
}
