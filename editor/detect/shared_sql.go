package detect

// findSharedSQL returns the SQL files that the repository keeps outside of its parts, such as database/schema.sql. The
// result has the form of Need.Schema, but is relative to the repository.
func (p *Project) findSharedSQL(s Service) string {
	if p.Shared == nil {
		return ""
	}

	dir := p.Shared.findMigrationFolder(s)
	if dir == "" {
		return p.Shared.chooseSchemaFile(p.Shared.schemaFiles(s))
	}

	p.Shared.noteUnnumberedFiles(dir)
	return dir + "/"
}

// SchemaPath returns the path in the repository of the Schema of one of the part's needs.
func (p Part) SchemaPath(n Need) string {
	if n.IsSchemaShared {
		return n.Schema
	}

	if n.HasMigrations() {
		return p.Path(n.Schema) + "/"
	}

	return p.Path(n.Schema)
}
