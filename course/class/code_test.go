package class

import (
	"net/netip"
	"strings"
	"testing"
)

func codeAt(address string) Code { return Code{netip.MustParseAddrPort(address), 1234567} }

func TestCodesSurviveABoard(t *testing.T) {
	for address, length := range map[string]int{
		"192.168.1.20:17460": 14, "10.0.0.1:17467": 14, "127.0.0.1:17461": 14, "172.20.3.4:17460": 14,
		"10.0.0.1:17459": 19, "10.0.0.1:17468": 19, "203.0.113.9:17460": 19, "198.51.100.1:65535": 19,
	} {
		want := codeAt(address)
		sloppy := strings.NewReplacer("0", "o", "1", "l", "V", "u", "-", " – ").Replace(want.String())
		joined := strings.ReplaceAll(want.String(), "-", "")
		for _, text := range []string{want.String(), strings.ToLower(sloppy), joined} {
			if got, err := ParseCode(text); got != want || len(want.String()) != length {
				t.Errorf("%s: %q gives %v, %v", address, text, got.Address, err)
			}
		}
	}
}

func TestAnyTwoWrongDigitsAreRefused(t *testing.T) {
	right := strings.ReplaceAll(codeAt("192.168.1.20:17460").String(), "-", "")
	for i := range right {
		for j := range i {
			for n := range 32 * 32 {
				typed := []byte(right)
				typed[i] = alphabet[n/32]
				typed[j] = alphabet[n%32]
				if _, err := ParseCode(string(typed)); err == nil && string(typed) != right {
					t.Fatalf("%s passes for %s", typed, right)
				}
			}
		}
	}

	for _, text := range []string{
		"", right[1:], right + "0", "0000-0000-0000", right + "!",
		codeAt("255.255.255.255:1").String(), codeAt("224.0.0.1:1").String(), codeAt("10.0.0.1:0").String(),
	} {
		if _, err := ParseCode(text); err == nil {
			t.Errorf("%q passes", text)
		}
	}
}

func FuzzCode(f *testing.F) {
	f.Add(codeAt("10.1.2.3:17460").String())
	f.Add(codeAt("203.0.113.9:80").String())

	f.Fuzz(func(t *testing.T, text string) {
		if c, err := ParseCode(text); err == nil {
			if again, err := ParseCode(c.String()); again != c {
				t.Fatal(c, again, err)
			}
		}
	})
}

func TestChooseAddress(t *testing.T) {
	ip := netip.MustParseAddr
	all := []Interface{
		{Name: "docker0", Address: ip("172.17.0.1")},
		{Name: "br-1f2e", Address: ip("192.168.16.1")},
		{Name: "office", Address: ip("10.8.0.2"), Default: true, Virtual: true},
		{Name: "lo", Address: ip("127.0.0.1")},
		{Name: "eth1", Address: ip("203.0.113.9")},
		{Name: "eth0", Address: ip("10.0.0.5")},
		{Name: "wlan0", Address: ip("192.168.1.20"), Default: true},
	}

	for _, c := range []struct {
		count              int
		wanted, last, want string
	}{
		{3, "", "", ""},
		{4, "", "", "127.0.0.1"},
		{5, "", "", "203.0.113.9"},
		{6, "", "", "10.0.0.5"},
		{7, "", "", "192.168.1.20"},
		{7, "", "10.0.0.5", "10.0.0.5"},
		{7, "", "10.0.0.6", "192.168.1.20"},
		{7, "office", "10.0.0.5", "10.8.0.2"},
		{7, "127.0.0.1", "", "127.0.0.1"},
		{7, "10.0.0.6", "", ""},
	} {
		last, _ := netip.ParseAddr(c.last)
		want, _ := netip.ParseAddr(c.want)
		if got, err := ChooseAddress(all[:c.count], c.wanted, last); got != want || (err == nil) != want.IsValid() {
			t.Errorf("%+v: %v, %v", c, got, err)
		}
	}
}
