package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// jsonAPIError is an error response of a service that uses JSON.
type jsonAPIError struct {
	Code    string `json:"__type"`
	Message string
}

func (e *jsonAPIError) Error() string { return e.Code + ": " + e.Message }

// jsonActions are the operations of services other than EC2, keyed by the header X-Amz-Target.
var jsonActions = map[string]struct {
	right, throttled string
	do               func(*account, []byte) (string, error)
}{
	"ServiceQuotasV20190624.GetServiceQuota": {
		"servicequotas:GetServiceQuota", "TooManyRequestsException", (*account).getServiceQuota,
	},
	"AWSPriceListService.GetProducts": {"pricing:GetProducts", "ThrottlingException", (*account).getProducts},
}

// runJSONAction runs one of jsonActions, after checking the rate limit and the permission. The request must be signed
// for the action's service.
func (a *account) runJSONAction(target, authorization string, body []byte) (string, error) {
	action, known := jsonActions[target]
	service, _, _ := strings.Cut(action.right, ":")
	switch {
	case !known:
		return "", &jsonAPIError{"UnknownOperationException", target}
	case !strings.Contains(authorization, "/"+service+"/aws4_request"):
		return "", &jsonAPIError{"InvalidSignatureException", "Credential should be scoped to correct service"}
	case a.consumeThrottle():
		return "", &jsonAPIError{action.throttled, "Rate exceeded"}
	case !a.authorize(action.right):
		return "", &jsonAPIError{"AccessDeniedException", "User is not authorized to perform: " + action.right}
	}

	return action.do(a, body)
}

// getServiceQuota responds with the account's quota of virtual CPUs for on-demand or spot instances. A negative quota
// is reported as not available.
func (a *account) getServiceQuota(body []byte) (string, error) {
	var in struct{ ServiceCode, QuotaCode string }
	if err := json.Unmarshal(body, &in); err != nil || in.ServiceCode != "ec2" {
		return "", &jsonAPIError{"IllegalArgumentException", string(body)}
	}

	value := map[string]int{"L-1216C47A": a.VCPUs, "L-34B43A08": a.Spot}[in.QuotaCode]
	if value < 0 {
		return `{"Quota":{"ErrorReason":{"ErrorCode":"DEPENDENCY_SERVICE_ERROR","ErrorMessage":"not available"}}}`, nil
	}

	arn := "arn:aws:servicequotas:eu-west-1:000000000001:ec2/" + in.QuotaCode
	return fmt.Sprintf(`{"Quota":{"QuotaCode":%q,"QuotaArn":%q,"Value":%d.0}}`, in.QuotaCode, arn, value), nil
}

// product is an entry of the price list.
type product struct {
	service, family, unit, price string
	attributes                   map[string]string
}

// priceList returns the products, which are the same in every region. Like the real price list, it has many products
// that differ in a single attribute.
func priceList() []product {
	var all []product
	for _, name := range slices.Sorted(maps.Keys(instanceTypes)) {
		for _, other := range [][3]string{
			{"operatingSystem", "Windows", "0.9"},
			{"tenancy", "Dedicated", "0.8"},
			{"preInstalledSw", "SQL Web", "0.7"},
			{"capacitystatus", "AllocatedCapacityReservation", "0.0"},
			{"instanceType", name, instanceTypes[name].hourlyPrice},
		} {
			attributes := map[string]string{
				"instanceType": name, "operatingSystem": "Linux", "tenancy": "Shared", "preInstalledSw": "NA",
				"capacitystatus": "Used",
			}
			attributes[other[0]] = other[1]
			all = append(all, product{"AmazonEC2", "Compute Instance", "Hrs", other[2], attributes})
		}
	}

	for _, v := range [][3]string{{"gp3", "GB-Mo", "0.088"}, {"gp2", "GB-Mo", "0.11"}, {"standard", "GB-Mo", "0.055"}} {
		all = append(all,
			product{"AmazonEC2", "System Operation", "IOPS-Mo", "0.0055", map[string]string{"volumeApiName": v[0]}},
			product{"AmazonEC2", "Storage", v[1], v[2], map[string]string{"volumeApiName": v[0]}})
	}

	usages := [][2]string{{"ContiguousBlock", "0.008"}, {"InUseAddress", "0.005"}, {"IdleAddress", "0.005"}}
	for _, usage := range usages {
		attributes := map[string]string{"group": "VPCPublicIPv4Address", "usagetype": "EU-PublicIPv4:" + usage[0]}
		all = append(all, product{"AmazonVPC", "", "Hrs", usage[1], attributes})
	}

	return all
}

// getProducts responds with one JSON document for each product that matches the filters (API reference of the price
// list, GetProducts).
func (a *account) getProducts(body []byte) (string, error) {
	var in struct {
		ServiceCode string
		Filters     []struct{ Type, Field, Value string }
	}
	if err := json.Unmarshal(body, &in); err != nil || in.ServiceCode == "" {
		return "", &jsonAPIError{"InvalidParameterException", string(body)}
	}

	list := []string{}
	for _, p := range priceList() {
		matches := p.service == in.ServiceCode
		for _, f := range in.Filters {
			switch {
			case f.Type != "TERM_MATCH":
				return "", &jsonAPIError{"ValidationException", "the type of a filter is " + f.Type}
			case f.Field == "regionCode":
				matches = matches && slices.Contains(regions, f.Value)
			case f.Field == "productFamily":
				matches = matches && p.family == f.Value
			default:
				matches = matches && p.attributes[f.Field] == f.Value
			}
		}

		if matches {
			dimension := object{"unit": p.unit, "beginRange": "0", "pricePerUnit": object{"USD": p.price}}
			term := object{"priceDimensions": object{"SKU.TERM.RATE": dimension}}
			text, _ := json.Marshal(object{ // Strings always marshal.
				"product": object{"productFamily": p.family, "attributes": p.attributes},
				"terms":   object{"OnDemand": object{"SKU.TERM": term}},
			})
			list = append(list, string(text))
		}
	}

	text, err := json.Marshal(object{"FormatVersion": "aws_v1", "PriceList": list})
	return string(text), err
}
