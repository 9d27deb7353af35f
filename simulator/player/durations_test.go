package player

import (
	"os"
	"reflect"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/plugin/mock"
	"github.com/roboconf/workbench/samples"
	"github.com/roboconf/workbench/simulator/profile"
)

func TestTheProfileIsReadInAnyEncoding(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	data := []byte{0xff, 0xfe}
	for _, c := range []byte("* start 4s\r\n") {
		data = append(data, c, 0)
	}

	if err := os.CopyFS(dir, fstest.MapFS{".roboconf/profile": {Data: data}}); err != nil {
		t.Fatal(err)
	}

	p, err := ReadProfile(dir)
	if _, found := p.Line("*", "start"); err != nil || !found {
		t.Errorf("the line is found: %v, %v", found, err)
	}
}

// A path comes before a component, that before what it extends, that before "*". Other recipes take no time.
func TestSimulatedRecipesFollowTheProfile(t *testing.T) {
	t.Parallel()

	sample, err := samples.Find("lamp")
	if err != nil {
		t.Fatal(err)
	}

	app := load.Dir(sample.FS, load.Options{}, nil).App

	p, err := profile.Parse("profile",
		"* stop 1s\nTomcat start 2s..3s fails 5%\n/app1/tomcat start 4s fails first 2 exit 3 \"no room\"\n")
	if err != nil {
		t.Fatal(err)
	}

	s := mockScript(p, app)
	for key, want := range map[mock.Key]mock.Rule{
		{Subject: "*", Operation: "stop"}:       {Min: time.Second, Max: time.Second},
		{Subject: "Tomcat", Operation: "start"}: {Min: 2 * time.Second, Max: 3 * time.Second, Rate: 0.05},
		{Subject: "/app1/tomcat", Operation: "start"}: {
			Min:      4 * time.Second,
			Max:      4 * time.Second,
			First:    2,
			ExitCode: 3,
			Error:    "no room",
		},
	} {
		if !reflect.DeepEqual(s[key], want) {
			t.Errorf("%v: %+v, want %+v", key, s[key], want)
		}
	}

	if len(s) != 3 {
		t.Errorf("it says %v", s)
	}
}
