package python

import (
	"testing"

	"github.com/roboconf/workbench/editor/detect/detecttest"
)

func TestProjects(t *testing.T) { detecttest.Run(t, Language, Scripts) }

func TestTools(t *testing.T) { detecttest.RunTools(t, Language) }

func FuzzProjects(f *testing.F) { detecttest.Fuzz(f, Language, Scripts) }

func TestRangesAreEvaluatedAsAWhole(t *testing.T) {
	for allowed, want := range map[string][2]int{ // the lowest and the highest minor version
		">=3.10":              {10, latestAccepted},
		">=3.9,<3.12":         {9, 11},
		"~=3.11":              {11, latestAccepted},
		"~=3.11.2":            {11, 11},
		"==3.12.*":            {12, 12},
		"^3.10":               {10, latestAccepted},
		"~3.10":               {10, 10},
		">3.8, <=3.11":        {8, 11},
		"3.11.4":              {11, 11},
		">=3.8,!=3.8.*,<3.10": {9, 9},
		"~3.7 || ~3.8":        {7, 8},
		"*":                   {oldestMinor, latestAccepted},
		">=3.12.3 <3.13":      {12, 12},
	} {
		for minor := oldestMinor; minor <= latestAccepted; minor++ {
			if got := rangeAllowsMinor(allowed, minor); got != (minor >= want[0] && minor <= want[1]) {
				t.Errorf("allows(%q, 3.%d) = %t", allowed, minor, got)
			}
		}
	}
}

func TestDevelopment(t *testing.T) { detecttest.RunDevelopment(t, Language) }
