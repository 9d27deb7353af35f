// Package archtest tests the rules of the project's architecture.
//
// Its tests read the whole source tree.
package archtest
