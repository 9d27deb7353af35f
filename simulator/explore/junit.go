package explore

import (
	"encoding/xml"
	"fmt"

	"github.com/roboconf/workbench/internal/i18n"
)

// The elements of a JUnit report. The format has no standard, so this follows junit-4.xsd of Jenkins, in which skipped
// has no attributes. GitLab drops test cases whose names recur (docs.gitlab.com/ci/testing/unit_test_reports).
type (
	junitReport struct {
		XMLName xml.Name   `xml:"testsuites"`
		Suite   junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name     string      `xml:"name,attr"`
		Tests    int         `xml:"tests,attr"`
		Failures int         `xml:"failures,attr"`
		Errors   int         `xml:"errors,attr"`
		Skipped  int         `xml:"skipped,attr"`
		Time     string      `xml:"time,attr"`
		Cases    []junitCase `xml:"testcase"`
		Out      string      `xml:"system-out"`
	}
	junitCase struct {
		Class   string        `xml:"classname,attr"`
		Name    string        `xml:"name,attr"`
		Skipped string        `xml:"skipped,omitempty"`
		Failure *junitFailure `xml:"failure"`
	}
	junitFailure struct {
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
)

// JUnit returns the result as XML, with a test case for each scenario and for each kind of harm.
func (r Result) JUnit() string {
	suite := junitSuite{
		Name:     r.Application,
		Tests:    len(r.Scenarios) + len(Kinds),
		Failures: r.failedScenarios() + len(r.Findings),
		Time:     fmt.Sprintf("%.3f", r.Seconds),
		Out:      r.remarks(English),
	}

	for _, s := range r.Scenarios {
		c := junitCase{Class: r.Application + ".scenarios", Name: s.File}
		if len(s.Failures) > 0 {
			c.Failure = &junitFailure{s.Failures[0].String(), i18n.Join("\n", s.Failures...).String()}
		}
		suite.Cases = append(suite.Cases, c)
	}

	for _, kind := range Kinds {
		c := junitCase{Class: r.Application + ".search", Name: string(kind)}
		if f := r.Finding(kind); f != nil {
			c.Failure = &junitFailure{f.Text.String(), f.Text.String() + "\n" + r.details(English, f)}
		} else if c.Skipped = r.skipReason(kind).String(); c.Skipped != "" {
			suite.Skipped++
		}
		suite.Cases = append(suite.Cases, c)
	}

	text, _ := xml.MarshalIndent(junitReport{Suite: suite}, "", "  ") // it has only texts and numbers
	return xml.Header + string(text) + "\n"
}
