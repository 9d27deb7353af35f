package azure

import (
	"context"
	"net/url"
	"regexp"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// priceListURL is the address of the Azure Retail Prices API. It needs no account, and answers in US dollars.
const priceListURL = "https://prices.azure.com/api/retail/prices"

// meter is a line of the price list.
type meter struct {
	CurrencyCode, ProductName, SkuName, UnitOfMeasure string
	RetailPrice                                       float64
}

// otherOffer matches the meters of a size that are not for Linux on demand.
var otherOffer = regexp.MustCompile(`Windows|Cloud ?Services|Spot|Low Priority`)

// FetchPrices looks up the parts in Azure's public price list. A part that is not in the list gets no price.
func (h *Handler) FetchPrices(ctx context.Context, _ map[string]string, parts []target.Part) (target.Prices, error) {
	prices := target.Prices{Currency: "USD", Of: map[target.Part]float64{}}
	for _, p := range parts {
		filter, unit, divisor := priceQuery(p)
		if _, known := prices.Of[p]; known || filter == "" {
			continue
		}

		meters, err := h.fetchMeters(withRetries(ctx), filter)
		if err != nil {
			return prices, classifyError("fetch the prices", target.Spec{}, err)
		}

		for _, m := range meters {
			if m.CurrencyCode == prices.Currency && m.UnitOfMeasure == unit && m.RetailPrice > 0 &&
				!otherOffer.MatchString(m.ProductName+" "+m.SkuName) {
				prices.Of[p] = max(prices.Of[p], m.RetailPrice/divisor)
			}
		}
	}

	return prices, nil
}

// priceQuery returns the filter for the meters of a part, their unit, and how many units of the part one meter covers.
// The filter is "" for a part without a simple price.
func priceQuery(p target.Part) (filter, unit string, divisor float64) {
	equal := func(name, value string) string { return name + " eq '" + strings.ReplaceAll(value, "'", "''") + "'" }
	where := func(more ...string) string {
		more = append(more, equal("armRegionName", regionName(p.Place)), equal("priceType", "Consumption"))
		return strings.Join(more, " and ")
	}

	switch t, tiered := tierOf(p.Name, p.GB); {
	case p.Kind == target.PartMachine:
		return where(equal("serviceName", "Virtual Machines"), equal("armSkuName", p.Name)), "1 Hour", 1
	case p.Kind == target.PartAddress:
		name := p.Name + " IPv4 Static Public IP"
		return where(equal("productName", "IP Addresses"), equal("meterName", name)), "1 Hour", 1
	case tiered:
		return where(equal("productName", t.product), equal("meterName", t.meter)), "1/Month", float64(p.GB)
	}

	return "", "", 0
}

// fetchMeters returns the lines of the price list that match a filter, from all pages.
func (h *Handler) fetchMeters(ctx context.Context, filter string) (list []meter, err error) {
	const maxPages = 20
	next := priceListURL + "?$filter=" + strings.ReplaceAll(url.QueryEscape(filter), "+", "%20")
	for range maxPages {
		var page struct {
			Items        []meter
			NextPageLink string
		}

		answer, err := fetch(ctx, h.anonymousPipeline(), next)
		if err == nil {
			err = runtime.UnmarshalAsJSON(answer, &page)
		}

		list = append(list, page.Items...)

		if err != nil || page.NextPageLink == "" {
			return list, err
		}

		next = page.NextPageLink
	}

	return nil, i18n.Errorf("the price list has more than %d pages for one part", maxPages)
}
