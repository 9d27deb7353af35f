// Package workflow runs one table of scenarios against each client of the workflow.
package workflow
