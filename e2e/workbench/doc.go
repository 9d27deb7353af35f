// Package workbench tests the whole way from an empty folder to a release, by typing keys in the terminal.
package workbench
