// Package saves tests the path from a saved file to the new page.
package saves
