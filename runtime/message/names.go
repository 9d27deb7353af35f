package message

// UnroutedExchange returns the name of the exchange for messages of an application that no queue matches.
func UnroutedExchange(domain string) string {
	return shortenName("rbc." + escapeName(domain) + ".unrouted")
}

// DeadExchange returns the name of the exchange for dead letters.
func DeadExchange(domain string) string { return shortenName("rbc." + escapeName(domain) + ".dlx") }

// DeadQueue returns the name of the queue for dead letters.
func DeadQueue(domain string) string { return shortenName("rbc." + escapeName(domain) + ".q.dead") }

// Prefix returns the prefix of the names of all objects of a domain, including shortened names.
func Prefix(domain string) string {
	const kept = 150
	prefix := "rbc." + escapeName(domain) + "."
	return prefix[:min(len(prefix), kept)]
}

// UserName returns the name of the broker account of an agent. It is unique on the broker.
func UserName(domain, app, path string) string {
	return shortenName("rbc." + escapeName(domain) + ".agent." + escapeName(app) + "." + escapePath(path))
}
