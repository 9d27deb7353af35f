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
		if facet := append(p.Provides(), "")[0]; facet != o.facet {
			t.Errorf("%s: the facet is %q, not %q", image, facet, o.facet)
		}
	}
}
