//go:build e2e && soak

package projects

import (
	"strings"
	"testing"
)

// TestOtherLanguages serves a page in each language that the other tests leave out, and then a changed one. Without a
// registry, the bases are the fallbacks.
func TestOtherLanguages(t *testing.T) {
	for _, c := range []struct{ name, source, page string }{
		{"java", "words/src/main/java/shop/Words.java", "as app"},
		{"war", "src/main/webapp/index.jsp", "as app"},
		{"ruby", "words/lib/words.rb", "as app"},
		{"php", "src/Words.php", "as app, 3"},
		{"pages", "index.html", "as a page"},
		{"script", "start.sh", "as app"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := newProject(t, c.name)
			p.generate()
			p.run("roboconf", "check", "--strict")

			p.up()
			p.expect(p.get("/"), `"one" `+c.page)

			p.write(c.source, strings.Replace(p.read(c.source), `"one"`, `"two"`, 1))
			p.up()
			p.expect(p.get("/"), `"two" `+c.page)
		})
	}
}
