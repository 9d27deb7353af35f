package java

import (
	"slices"

	"github.com/roboconf/workbench/editor/detect"
)

// tools lists the migration tools of Java. Spring Boot, Quarkus and Micronaut run them at the start, so no job does.
var tools = []detect.Tool{
	{
		Name: "Flyway",
		Libraries: "flyway-core flyway-mysql flyway-database-postgresql " +
			"spring-boot-starter-flyway quarkus-flyway micronaut-flyway",
	},
	{Name: "Liquibase", Libraries: "liquibase-core spring-boot-starter-liquibase quarkus-liquibase micronaut-liquibase"},
}

// useTools records in a description whether the program migrates its database.
func useTools(p *detect.Project, d *detect.Description, dependencies []dependency) {
	p.UseTools(d, detect.Stack{Tools: tools, Library: func(name string) (detect.Place, bool) {
		at := slices.IndexFunc(dependencies, func(dep dependency) bool { return dep.artifact == name })
		if at < 0 {
			return detect.Place{}, false
		}
		return dependencies[at].at, true
	}})
}
