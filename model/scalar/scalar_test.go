package scalar_test

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model/scalar"
)

const day = 24 * time.Hour

var durations = map[string]time.Duration{
	"0": 0, "0s": 0, "300ms": 300 * time.Millisecond, "2m0s": 2 * time.Minute, "+5s": 5 * time.Second,
	"8h": 8 * time.Hour, "8 h": 8 * time.Hour, "8H": 8 * time.Hour, " 8\u00a0Hours ": 8 * time.Hour,
	"10 min": 10 * time.Minute, "1d12h": 36 * time.Hour, "1 day 12 hours": 36 * time.Hour, "1.5d": 36 * time.Hour,
	"2w": 14 * day, "8760h": 365 * day, ".5s": 500 * time.Millisecond, "1µs": time.Microsecond,
}

func TestDuration(t *testing.T) {
	for text, want := range durations {
		if got, err := scalar.Duration(text); got != want || err != nil {
			t.Errorf("Duration(%q) = %v, %v; want %v", text, got, err, want)
		}
	}
}

func TestSecondsNeedNoUnit(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"90":  90 * time.Second,
		"1.5": 1500 * time.Millisecond,
		"1 D": day,
	} {
		if got, err := scalar.Seconds(text); got != want || err != nil {
			t.Errorf("Seconds(%q) = %v, %v; want %v", text, got, err, want)
		}
	}
}

func TestLeading(t *testing.T) {
	for text, want := range map[string]int{"1 h 30min every 5s": 3, "5s 3 times": 1, "5 apples": 0, "": 0} {
		if _, n := scalar.Leading(strings.Fields(text)); n != want {
			t.Errorf("Leading(%q) takes %d words, want %d", text, n, want)
		}
	}
}

func TestBool(t *testing.T) {
	values := map[string]bool{"true": true, " TRUE": true, "tRue": true, "1": true, "False": false, "0": false}
	for text, want := range values {
		if got, err := scalar.Bool(text); got != want || err != nil {
			t.Errorf("Bool(%q) = %v, %v; want %v", text, got, err, want)
		}
	}
}

func TestNumber(t *testing.T) {
	for text, want := range map[string]float64{"20": 20, " 0.0228 ": 0.0228, "-1": -1, "1e3": 1000} {
		if got, err := scalar.Number(text); got != want || err != nil {
			t.Errorf("Number(%q) = %v, %v; want %v", text, got, err, want)
		}
	}
}

func errorOf[T any](parse func(string) (T, error)) func(string) error {
	return func(text string) error {
		_, err := parse(text)
		return err
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	for _, c := range []struct {
		parse  func(string) error
		causes map[string]scalar.Cause
	}{
		{errorOf(scalar.Duration), map[string]scalar.Cause{
			"": scalar.NotDuration, "soon": scalar.NotDuration, "1.2.3s": scalar.NotDuration,
			"5": scalar.NoUnit, "1h30": scalar.NoUnit, "1 000s": scalar.NoUnit,
			"1 month": scalar.UnknownUnit, "1y": scalar.UnknownUnit,
			"1,5h": scalar.Comma, "-1s": scalar.Negative,
			`"8h"`: scalar.Quoted, "“8h”": scalar.Quoted, "8h # night": scalar.Comment,
			"99999w": scalar.TooLong, "200000000000000000000s": scalar.TooLong, "15000w15000w": scalar.TooLong,
		}},
		{errorOf(scalar.Seconds), map[string]scalar.Cause{
			"-1": scalar.Negative, "1e300": scalar.TooLong, "NaN": scalar.NotDuration, "Inf": scalar.NotDuration,
		}},
		{errorOf(scalar.Bool), map[string]scalar.Cause{
			"": scalar.NotBool, "no": scalar.NotBool, `"false"`: scalar.Quoted, "false # holidays": scalar.Comment,
		}},
		{errorOf(scalar.Number), map[string]scalar.Cause{
			"": scalar.NotNumber, "NaN": scalar.NotNumber, "-Inf": scalar.NotNumber, "infinity": scalar.NotNumber,
			"0,0228": scalar.Comma, "1 000": scalar.Comma,
			"200 EUR": scalar.TrailingText, "80%": scalar.TrailingText, "3 # cost": scalar.Comment, "'3'": scalar.Quoted,
		}},
	} {
		for text, want := range c.causes {
			var e *scalar.Error
			if err := c.parse(text); !errors.As(err, &e) || e.Cause != want || want.String() == "" {
				t.Errorf("%q: got %v, want the cause %q", text, err, want)
			}
		}
	}
}

func FuzzScalar(f *testing.F) {
	for text := range durations {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		d, err := scalar.Duration(text)
		if std, stdErr := time.ParseDuration(text); stdErr == nil && std >= 0 && (err != nil || d != std) {
			t.Errorf("Duration(%q) = %v, %v; time.ParseDuration gives %v", text, d, err, std)
		}

		if again, err := scalar.Duration(d.String()); d < 0 || again != d {
			t.Errorf("Duration(%q) = %v, which is read as %v, %v", text, d, again, err)
		}

		if s, _ := scalar.Seconds(text); s < 0 {
			t.Errorf("Seconds(%q) = %v", text, s)
		}

		if n, _ := scalar.Number(text); math.IsNaN(n) || math.IsInf(n, 0) {
			t.Errorf("Number(%q) = %v", text, n)
		}
	})
}
