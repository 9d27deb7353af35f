package platform

import "github.com/roboconf/workbench/runtime/target"

// Capabilities holds the optional interfaces of a Provider and of its handler. A field is nil if the provider lacks
// that capability.
//
// An environment may combine several handlers. For a capability that differs between their targets, such as attaching
// volumes, use target.As.
type Capabilities struct {
	// Images, and the checks before a stop.
	ImageMaker    ImageMaker
	ImageReceiver ImageReceiver
	Preflighter   Preflighter

	// Plans.
	Inspector   Inspector
	Reviewer    Reviewer
	Estimator   Estimator
	Placer      Placer
	PortPlanner PortPlanner
	HostUser    HostUser

	// The life cycle of machines.
	Definer           Definer
	Leaser            Leaser
	Replacer          Replacer
	AgentUpgrader     AgentUpgrader
	HostAddresser     HostAddresser
	Claimer           Claimer
	Sweeper           Sweeper
	ApplicationFinder ApplicationFinder
	OneOffRunner      OneOffRunner

	// Data.
	VolumeStore       VolumeStore
	VolumeSearcher    VolumeSearcher
	WrittenFileLister WrittenFileLister
	HostKeeper        HostKeeper
	DiskLister        DiskLister

	// What users see of machines.
	Observer      Observer
	Locator       Locator
	PortAwaiter   PortAwaiter
	LogReader     LogReader
	ConsoleReader target.ConsoleReader

	// The optional interfaces of Provider.Handler.
	Comparer      target.Comparer
	Relabeler     target.Relabeler
	Cleaner       target.Cleaner
	VolumeKeeper  target.VolumeKeeper
	VolumeLabeler VolumeLabeler
	BackupHandler target.BackupHandler
	Priced        target.Priced
	AddressKeeper AddressKeeper

	// Replicas says what a temporary replica of an image can do.
	Replicas target.ReplicaSupport
}

// BackupMaker is a Provider whose handler cannot make backups by itself, because it does not know the environment.
type BackupMaker interface {
	// BackupHandler returns nil if the engine has no backups.
	BackupHandler() target.BackupHandler
}

// CapabilitiesOf returns the capabilities of a provider. A nil provider has none.
func CapabilitiesOf(provider Provider) Capabilities {
	var c Capabilities
	if provider == nil {
		return c
	}

	c.ImageMaker, _ = provider.(ImageMaker)
	c.ImageReceiver, _ = provider.(ImageReceiver)
	c.Preflighter, _ = provider.(Preflighter)

	c.Inspector, _ = provider.(Inspector)
	c.Reviewer, _ = provider.(Reviewer)
	c.Estimator, _ = provider.(Estimator)
	c.Placer, _ = provider.(Placer)
	c.PortPlanner, _ = provider.(PortPlanner)
	c.HostUser, _ = provider.(HostUser)

	c.Definer, _ = provider.(Definer)
	c.Leaser, _ = provider.(Leaser)
	c.Replacer, _ = provider.(Replacer)
	c.AgentUpgrader, _ = provider.(AgentUpgrader)
	c.HostAddresser, _ = provider.(HostAddresser)
	c.Claimer, _ = provider.(Claimer)
	c.Sweeper, _ = provider.(Sweeper)
	c.ApplicationFinder, _ = provider.(ApplicationFinder)
	c.OneOffRunner, _ = provider.(OneOffRunner)

	c.VolumeStore, _ = provider.(VolumeStore)
	c.VolumeSearcher, _ = provider.(VolumeSearcher)
	c.WrittenFileLister, _ = provider.(WrittenFileLister)
	c.HostKeeper, _ = provider.(HostKeeper)
	c.DiskLister, _ = provider.(DiskLister)

	c.Observer, _ = provider.(Observer)
	c.Locator, _ = provider.(Locator)
	c.PortAwaiter, _ = provider.(PortAwaiter)
	c.LogReader, _ = provider.(LogReader)
	c.ConsoleReader, _ = provider.(target.ConsoleReader)

	handler := provider.Handler()
	c.Comparer, _ = handler.(target.Comparer)
	c.Relabeler, _ = handler.(target.Relabeler)
	c.Cleaner, _ = handler.(target.Cleaner)
	c.VolumeKeeper, _ = handler.(target.VolumeKeeper)
	c.VolumeLabeler, _ = handler.(VolumeLabeler)
	c.BackupHandler, _ = handler.(target.BackupHandler)
	c.Priced, _ = handler.(target.Priced)
	c.AddressKeeper, _ = handler.(AddressKeeper)

	if maker, ok := provider.(BackupMaker); ok {
		c.BackupHandler = maker.BackupHandler()
	}

	if supporter, ok := handler.(target.ReplicaSupporter); ok {
		c.Replicas = supporter.ReplicaSupport()
	} else if c.VolumeSearcher != nil { // a container engine
		c.Replicas = target.ReplicaSupport{Trials: true, Successors: true, HidesPorts: true}
	}

	return c
}
