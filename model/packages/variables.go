package packages

// ServiceVariable is an environment variable that the package base sets from the imports of a program.
type ServiceVariable struct {
	Name string
	// Facets are the facets that the value is taken from.
	Facets []string
}

// ServiceVariables are the variables that can name only one server. CACHE_URL is listed once for each facet, because a
// program may use Memcached and Redis together.
var ServiceVariables = []ServiceVariable{
	{"DATABASE_URL", []string{"postgres", "mysql", "sql"}},
	{"REDIS_URL", []string{"redis"}},
	{"CACHE_URL", []string{"memcached"}},
	{"CACHE_URL", []string{"cache"}},
	{"AMQP_URL", []string{"amqp"}},
	{"MQTT_URL", []string{"mqtt"}},
	{"LDAP_URL", []string{"ldap"}},
}
