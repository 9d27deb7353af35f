package compose

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue"
)

// The table of offers repeats what the catalogue says, because the conversion does not depend on it.
func TestOffersAgreeWithTheCatalogue(t *testing.T) {
	for image, o := range offers {
		p := catalogue.Find(o.name)
		if p == nil {
			t.Errorf("%s: there is no package %s", image, o.name)
			continue
		}
		if product := strings.TrimSuffix(o.product, " as a balancer"); !strings.Contains(p.Description, product) {
			t.Errorf("%s: the package is %q, not %s", image, p.Description, product)
		}
		if has := p.Example().Binding != ""; has != o.bindings {
			t.Errorf("%s: bindings = %v, want %v", image, o.bindings, has)
		}
	}
}
