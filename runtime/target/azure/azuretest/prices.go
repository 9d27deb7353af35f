package azuretest

import (
	"net/http"
	"slices"
	"strings"
)

// meters returns the price list of a location. As in the real list, a size also has prices for other systems and
// contracts, and a disk has prices for other products and units.
func meters(region string) (list []object) {
	add := func(service, product, sku, meter, unit, contract, size string, price float64) {
		list = append(list, object{
			"currencyCode":  "USD",
			"armRegionName": region,
			"serviceName":   service,
			"productName":   product,
			"skuName":       sku,
			"meterName":     meter,
			"unitOfMeasure": unit,
			"type":          contract,
			"armSkuName":    size,
			"retailPrice":   price,
		})
	}

	const vm, usual = "Virtual Machines", "Consumption"
	for _, s := range sizes() {
		short := strings.ReplaceAll(strings.TrimPrefix(s.name, "Standard_"), "_", " ")
		product := vm + " Series"
		add(vm, product+" Windows", short, short, "1 Hour", usual, s.name, 2*s.price)
		add(vm, product, short+" Spot", short+" Spot", "1 Hour", usual, s.name, s.price/8)
		add(vm, product, short+" Low Priority", short+" Low Priority", "1 Hour", usual, s.name, s.price/5)
		add(vm, "Series Cloud Services", short, short, "1 Hour", usual, s.name, 3*s.price)
		add(vm, product, short, short, "1 Hour", "Reservation", s.name, 5000*s.price)
		add(vm, product, short, short, "1 Hour", usual, s.name, s.price)
	}

	for sku, price := range map[string]float64{"E1 LRS": 0.3, "E3 LRS": 1.2, "E4 LRS": 2.4, "E6 LRS": 4.8} {
		add("Storage", "Standard SSD Managed Disks", sku, sku+" Disk Operations", "10K", usual, "", 0.002)
		add("Storage", "Standard SSD Managed Disks", sku, sku+" Disk", "1/Month", usual, "", price)
	}

	add("Storage", "Premium Page Blob", "P6 LRS", "P6 LRS Disk", "1/Month", usual, "", 12.5)
	add("Storage", "Premium SSD Managed Disks", "P6 LRS", "P6 LRS Disk", "1/Month", usual, "", 11.2)
	add("Virtual Network", "IP Addresses", "Standard", "Standard IPv4 Static Public IP", "1 Hour", usual, "", 0.005)

	return list
}

// servePrices answers requests to the Azure Retail Prices API. It understands filters of the form NAME eq 'VALUE',
// joined by "and".
func servePrices(r *http.Request) *http.Response {
	var all []any
	for _, in := range locations() {
		for _, m := range meters(in) {
			all = append(all, m)
		}
	}

	for condition := range strings.SplitSeq(r.URL.Query().Get("$filter"), " and ") {
		name, value, valid := strings.Cut(strings.Replace(condition, "priceType", "type", 1), " eq ")
		if !valid {
			return respond(r, http.StatusBadRequest, object{"Error": object{"Code": "BadRequest"}})
		}
		all = slices.DeleteFunc(all, func(m any) bool { return "'"+field[string](m, name)+"'" != value })
	}

	p := paginate(r, all)
	return respond(r, http.StatusOK,
		object{"BillingCurrency": "USD", "Items": p["value"], "NextPageLink": p["nextLink"]})
}
