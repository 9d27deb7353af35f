package main

// Embed fallback CA certificates, because the pod of a manager and some hosts have none. The certificates of the system
// take precedence if it has any.
import _ "golang.org/x/crypto/x509roots/fallback"
