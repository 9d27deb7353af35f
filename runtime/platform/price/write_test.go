package price

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

func TestStoreKeepsWhatTheUserWrote(t *testing.T) {
	const (
		old     = "date = 2026-01-01\ncurrency = USD\n"
		today   = "date = 2026-12-01\ncurrency = USD\n"
		key     = "eu-west-1.machine.t3.small = "
		fresh   = "# fetched 2026-12-01: 0.02\n" + key + "0.02\n"
		stale   = "# fetched 2026-01-01: 0.5\n" + key + "0.5\n"
		another = "# fetched 2026-01-01: 0.5\nus-east-1.machine.t3.small = 0.5\n"
	)

	crlf := strings.NewReplacer("\n", "\r\n").Replace
	for name, c := range map[string]struct{ before, after, date string }{
		"no file":          {"", "# head\n" + today + "\n" + fresh, "2026-12-01"},
		"fetched before":   {old + stale + "# end\n", today + fresh + "# end\n", "2026-12-01"},
		"another region":   {old + another, today + another + fresh, "2026-12-01"},
		"another part":     {old + "# ours\naddress = 1", old + "# ours\naddress = 1\n" + fresh, "2026-12-01"},
		"lines of Windows": {crlf(old + "address = 1\n"), crlf(old + "address = 1\n" + fresh), "2026-12-01"},
		"no prices yet":    {"date = 2026-01-01\ncurrency = EUR\n", today + fresh, "2026-12-01"},
		"changed since":    {old + "# fetched 2026-01-01: 0.5\n" + key + "0.4\n", "", "2026-01-01"},
		"for all regions":  {old + "machine.t3.small = 0.01\n", "", "2026-01-01"},
		"another currency": {"date = 2026-01-01\ncurrency = EUR\naddress = 1\n", "", "2026-01-01"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if c.before != "" {
				if err := os.CopyFS(dir, files(c.before)); err != nil {
					t.Fatal(err)
				}
			}

			prices := target.Prices{Currency: "USD", Of: map[target.Part]float64{small[0]: 0.02}}
			err := Store(dir, "iaas-ec2", prices, time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC), "# head\n")
			_, other := errors.AsType[OtherCurrency](err)
			if other != (name == "another currency") || (err != nil && !other) {
				t.Fatal(err)
			}

			if c.after == "" {
				c.after = c.before
			}

			if got, _ := os.ReadFile(filepath.Join(dir, Folder, "iaas-ec2.properties")); string(got) != c.after {
				t.Errorf("got\n%s\nwant\n%s", got, c.after)
			}

			table, err := Read(os.DirFS(dir), "iaas-ec2")
			var b Bill
			b.Add(table, small[:1])
			if err != nil || b.Date != c.date {
				t.Errorf("the bill has the date %s, want %s; %v", b.Date, c.date, err)
			}
		})
	}
}
