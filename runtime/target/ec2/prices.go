package ec2

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// priceQuery is a request of GetProducts (API reference of the Price List service).
type priceQuery struct {
	ServiceCode string
	Filters     []priceFilter
	NextToken   string `json:",omitempty"`
	usage       string // the end of the attribute usagetype, whose beginning depends on the region
	units       []string
}

type priceFilter struct{ Type, Field, Value string }

// queryFor returns the query for the price of a part. For a machine, it asks for the on-demand price of Linux.
func queryFor(p target.Part) priceQuery {
	q := priceQuery{ServiceCode: "AmazonEC2", units: []string{"hrs", "hours"}}
	fields := []string{"regionCode", p.Place}
	switch p.Kind {
	case target.PartMachine:
		fields = append(fields, "instanceType", p.Name, "operatingSystem", "Linux", "tenancy", "Shared",
			"preInstalledSw", "NA", "capacitystatus", "Used")
	case target.PartVolume:
		fields = append(fields, "productFamily", "Storage", "volumeApiName", p.Name)
		q.units = []string{"gb-mo", "gb-month"}
	case target.PartAddress:
		fields = append(fields, "group", "VPCPublicIPv4Address")
		q.ServiceCode = "AmazonVPC"
		q.usage = "PublicIPv4:InUseAddress"
	}

	for pair := range slices.Chunk(fields, 2) {
		q.Filters = append(q.Filters, priceFilter{"TERM_MATCH", pair[0], pair[1]})
	}

	return q
}

// pricesIn returns the prices in one entry of the response. Prices of zero stand for what is paid in advance.
func (q priceQuery) pricesIn(entry, currency string) ([]float64, error) {
	var e struct {
		Product struct{ Attributes struct{ UsageType string } }
		Terms   struct {
			OnDemand map[string]struct {
				PriceDimensions map[string]struct {
					Unit         string
					PricePerUnit map[string]string
				}
			}
		}
	}

	err := json.Unmarshal([]byte(entry), &e)
	if err != nil || !strings.HasSuffix(e.Product.Attributes.UsageType, q.usage) {
		return nil, err
	}

	var all []float64
	for _, term := range e.Terms.OnDemand {
		for _, d := range term.PriceDimensions {
			price, err := strconv.ParseFloat(d.PricePerUnit[currency], 64)
			if err == nil && price > 0 && slices.Contains(q.units, strings.ToLower(d.Unit)) {
				all = append(all, price)
			}
		}
	}

	return all, nil
}

// FetchPrices looks up the parts in Amazon's Price List service. A spot machine gets the on-demand price, which is the
// most that it can cost.
func (h *Handler) FetchPrices(
	ctx context.Context, properties map[string]string, parts []target.Part,
) (target.Prices, error) {
	c, err := h.openRetryingSession(ctx, "ask for the prices", target.Spec{Properties: properties})
	if err != nil {
		return target.Prices{}, err
	}

	// The service exists in only a few regions, and has the prices of all regions.
	s := service{"Pricing", "api.pricing", "pricing", "AWSPriceListService", "us-east-1"}
	prices := target.Prices{Currency: "USD", Of: map[target.Part]float64{}}
	if c.inChina() {
		s.region = "cn-northwest-1"
		prices.Currency = "CNY"
	}

	var unknown error
	for _, p := range parts {
		if _, known := prices.Of[p]; known {
			continue
		}

		found, err := c.fetchMatchingPrices(ctx, s, queryFor(p), prices.Currency)
		switch {
		case err != nil:
			return prices, c.classifyError(err)
		case len(found) == 1:
			prices.Of[p] = found[0]
		default:
			unknown = cmp.Or(unknown,
				i18n.Errorf("%w single price of the %s %s in %s", errMissing, p.Kind, p.Name, p.Place))
		}
	}

	return prices, c.classifyError(unknown)
}

// fetchMatchingPrices returns the distinct prices that match a query.
func (c *session) fetchMatchingPrices(
	ctx context.Context, s service, q priceQuery, currency string,
) ([]float64, error) {
	var all []float64
	for {
		var out struct {
			PriceList []string
			NextToken string
		}

		if err := c.callService(ctx, s, "GetProducts", q, &out); err != nil {
			return nil, err
		}

		for _, entry := range out.PriceList {
			prices, err := q.pricesIn(entry, currency)
			if err != nil {
				return nil, err
			}
			all = append(all, prices...)
		}

		if out.NextToken == "" || out.NextToken == q.NextToken {
			slices.Sort(all)
			return slices.Compact(all), nil
		}

		q.NextToken = out.NextToken
	}
}
