package edit

import (
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
)

// SetKey sets a key in a properties file, or removes the key if value is empty. It fails for a file of a package.
func (d *Draft) SetKey(file, key, value string) error {
	if err := d.Model().Editable(file); err != nil {
		return err
	}
	d.setKey(file, key, value)
	return nil
}

// SetProperty sets a property of the instance at path.
func (d *Draft) SetProperty(path, name, value string) error {
	return d.apply(refactor.SetProperty(d.Model(), path, name, value))
}

const (
	repairFile = "rules.autonomic/repair.drl"
	repairRule = "rule \"repair\"\nwhen\n\t@machine-dead\nthen\n\t@repair\nend\n"
)

// AddRepairRule adds the rule "repair", which replaces lost machines.
func (d *Draft) AddRepairRule() error {
	if !d.createIfMissing(repairFile, repairRule) {
		return i18n.Errorf("%s exists already", repairFile)
	}
	return nil
}
