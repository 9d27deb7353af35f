package price

import (
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

func files(text string) fstest.MapFS {
	return fstest.MapFS{Folder + "/iaas-ec2.properties": {Data: []byte(text)}}
}

var small = []target.Part{
	{Kind: target.PartMachine, Name: "t3.small", Place: "eu-west-1"},
	{Kind: target.PartVolume, Name: "gp3", Place: "eu-west-1", GB: 20},
	{Kind: target.PartAddress, Place: "eu-west-1"},
}

// What has no price is never free.
func TestBill(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"", "costs are unknown\nwithout a price: 2 × machine t3.small; 2 × volume gp3, 20 GB; 2 × address"},
		{
			"date = 2026-12-01\ncurrency = EUR\nmachine.t3.small = 1\neu-west-1.machine.t3.small = 0.02\nvolume.gp3 = 0.1\naddress = 0.005",
			"costs 0.055 EUR an hour, 40.50 a month, 0.44 until it expires\n" +
				"prices of 2026-12-01: 2 × machine t3.small; 2 × volume gp3, 20 GB; 2 × address",
		},
		{
			"date = 2026-12-01\ncurrency = EUR\neu-west-2.machine.t3.small = 0.02\nvolume = 0.1",
			"costs more than 0.005 EUR an hour, 4.00 a month, 0.044 until it expires\n" +
				"prices of 2026-12-01: 2 × volume gp3, 20 GB\nwithout a price: 2 × machine t3.small; 2 × address",
		},
	} {
		fsys := files(c.text)
		if c.text == "" {
			fsys = nil
		}

		table, err := Read(fsys, "iaas-ec2")
		if err != nil {
			t.Fatal(err)
		}

		var b Bill
		b.Add(table, small)
		b.Add(table, small)
		if got := b.Until(8*time.Hour).String() + "\n" + strings.Join(i18n.Strings(b.Details()), "\n"); got != c.want {
			t.Errorf("%q\n%s\nwant\n%s", c.text, got, c.want)
		}
	}
}

func TestWrongPrices(t *testing.T) {
	for text, want := range map[string]string{
		"date = 1.12.2026\n":                "properties:1: The value of date is not valid",
		"date = 2026-12-01\nmachine = 0,02": "properties:2: The value of machine is not valid",
		"machine = 1":                       "needs a value for currency",
	} {
		if _, err := Read(files(text), "iaas-ec2"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
