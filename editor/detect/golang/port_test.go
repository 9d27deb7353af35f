package golang

import (
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/editor/detect"
)

func TestPortAsAddress(t *testing.T) {
	for _, c := range []struct {
		code, dotenv string
		want         bool
	}{
		{code: `http.ListenAndServe(os.Getenv("PORT"), nil)`, want: true},
		{code: `port := ":8000"; port = cmp.Or(os.Getenv("PORT"), port); app.Listen(port)`, want: true},
		{code: `app.Listen(config.Port)`, dotenv: "PORT = :8000", want: true},
		{code: `app.Listen(config.Port)`, dotenv: "PORT=8000"},
		{code: `http.ListenAndServe(":"+os.Getenv("PORT"), nil)`},
		{code: `port := ":8000"; if p := os.Getenv("PORT"); p != "" { port = fmt.Sprintf(":%s", p) }`},
	} {
		fsys := fstest.MapFS{".env": {Data: []byte(c.dotenv)}, "main.go": {Data: []byte(c.code)}}
		p := detect.NewProject(fsys, []string{".env", "main.go"}, detect.Choices{})

		if got := expectsAddressInPort(p, &detect.Description{}); got != c.want {
			t.Errorf("%s with %q: got %t", c.code, c.dotenv, got)
		}
	}
}
