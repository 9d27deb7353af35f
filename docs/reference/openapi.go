// Package reference embeds the OpenAPI document of this folder, which managers serve.
package reference

import _ "embed"

// OpenAPI is the content of openapi.json.
//
//go:embed openapi.json
var OpenAPI string
