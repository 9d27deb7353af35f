package packages

// ServiceFacets are the facets that built-in packages provide, sorted. Each is a valid argument of roboconf add. Checks
// need them without the packages, and a test of the catalogue compares both.
var ServiceFacets = []string{"amqp", "cache", "ldap", "memcached", "mqtt", "mysql", "postgres", "redis", "sql"}
