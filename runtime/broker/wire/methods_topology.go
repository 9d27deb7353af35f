package wire

// ExchangeDeclare creates an exchange or checks an existing one.
type ExchangeDeclare struct {
	Exchange, Type                                 string
	Passive, Durable, AutoDelete, Internal, NoWait bool
	Arguments                                      Table
}

// ID returns class 40, method 10.
func (*ExchangeDeclare) ID() ID { return 40<<16 | 10 }

func (m *ExchangeDeclare) fields(c *codec) {
	c.reserved16()
	c.shortstr(&m.Exchange)
	c.shortstr(&m.Type)
	c.bits(&m.Passive, &m.Durable, &m.AutoDelete, &m.Internal, &m.NoWait)
	c.table(&m.Arguments)
}

// ExchangeDeclareOk answers ExchangeDeclare.
type ExchangeDeclareOk struct{}

// ID returns class 40, method 11.
func (*ExchangeDeclareOk) ID() ID { return 40<<16 | 11 }

func (*ExchangeDeclareOk) fields(*codec) {}

// ExchangeDelete deletes an exchange.
type ExchangeDelete struct {
	Exchange         string
	IfUnused, NoWait bool
}

// ID returns class 40, method 20.
func (*ExchangeDelete) ID() ID { return 40<<16 | 20 }

func (m *ExchangeDelete) fields(c *codec) {
	c.reserved16()
	c.shortstr(&m.Exchange)
	c.bits(&m.IfUnused, &m.NoWait)
}

// ExchangeDeleteOk answers ExchangeDelete.
type ExchangeDeleteOk struct{}

// ID returns class 40, method 21.
func (*ExchangeDeleteOk) ID() ID { return 40<<16 | 21 }

func (*ExchangeDeleteOk) fields(*codec) {}

// ExchangeBind binds an exchange to another one.
type ExchangeBind struct {
	Destination, Source, RoutingKey string
	NoWait                          bool
	Arguments                       Table
}

// ID returns class 40, method 30.
func (*ExchangeBind) ID() ID { return 40<<16 | 30 }

func (m *ExchangeBind) fields(c *codec) {
	c.reserved16()
	c.shortstr(&m.Destination)
	c.shortstr(&m.Source)
	c.shortstr(&m.RoutingKey)
	c.bits(&m.NoWait)
	c.table(&m.Arguments)
}

// ExchangeBindOk answers ExchangeBind.
type ExchangeBindOk struct{}

// ID returns class 40, method 31.
func (*ExchangeBindOk) ID() ID { return 40<<16 | 31 }

func (*ExchangeBindOk) fields(*codec) {}

// ExchangeUnbind reverses ExchangeBind.
type ExchangeUnbind struct {
	Destination, Source, RoutingKey string
	NoWait                          bool
	Arguments                       Table
}

// ID returns class 40, method 40.
func (*ExchangeUnbind) ID() ID { return 40<<16 | 40 }

func (m *ExchangeUnbind) fields(c *codec) {
	c.reserved16()
	c.shortstr(&m.Destination)
	c.shortstr(&m.Source)
	c.shortstr(&m.RoutingKey)
	c.bits(&m.NoWait)
	c.table(&m.Arguments)
}

// ExchangeUnbindOk answers ExchangeUnbind.
type ExchangeUnbindOk struct{}

// ID returns class 40, method 51.
func (*ExchangeUnbindOk) ID() ID { return 40<<16 | 51 }

func (*ExchangeUnbindOk) fields(*codec) {}

// QueueDeclare creates a queue or checks an existing one. The server chooses a name when Queue is empty.
type QueueDeclare struct {
	Queue                                           string
	Passive, Durable, Exclusive, AutoDelete, NoWait bool
	Arguments                                       Table
}

// ID returns class 50, method 10.
func (*QueueDeclare) ID() ID { return 50<<16 | 10 }

func (m *QueueDeclare) fields(c *codec) {
	c.reserved16()
	c.shortstr(&m.Queue)
	c.bits(&m.Passive, &m.Durable, &m.Exclusive, &m.AutoDelete, &m.NoWait)
	c.table(&m.Arguments)
}

// QueueDeclareOk answers QueueDeclare.
type QueueDeclareOk struct {
	Queue                       string
	MessageCount, ConsumerCount uint32
}

// ID returns class 50, method 11.
func (*QueueDeclareOk) ID() ID { return 50<<16 | 11 }

func (m *QueueDeclareOk) fields(c *codec) {
	c.shortstr(&m.Queue)
	c.long(&m.MessageCount)
	c.long(&m.ConsumerCount)
}

// QueueBind binds a queue to an exchange.
type QueueBind struct {
	Queue, Exchange, RoutingKey string
	NoWait                      bool
	Arguments                   Table
}

// ID returns class 50, method 20.
func (*QueueBind) ID() ID { return 50<<16 | 20 }

func (m *QueueBind) fields(c *codec) {
	c.reserved16()
	c.shortstr(&m.Queue)
	c.shortstr(&m.Exchange)
	c.shortstr(&m.RoutingKey)
	c.bits(&m.NoWait)
	c.table(&m.Arguments)
}

// QueueBindOk answers QueueBind.
type QueueBindOk struct{}

// ID returns class 50, method 21.
func (*QueueBindOk) ID() ID { return 50<<16 | 21 }

func (*QueueBindOk) fields(*codec) {}

// QueuePurge deletes the messages in a queue.
type QueuePurge struct {
	Queue  string
	NoWait bool
}

// ID returns class 50, method 30.
func (*QueuePurge) ID() ID { return 50<<16 | 30 }

func (m *QueuePurge) fields(c *codec) {
	c.reserved16()
	c.shortstr(&m.Queue)
	c.bits(&m.NoWait)
}

// QueuePurgeOk answers QueuePurge.
type QueuePurgeOk struct {
	MessageCount uint32
}

// ID returns class 50, method 31.
func (*QueuePurgeOk) ID() ID { return 50<<16 | 31 }

func (m *QueuePurgeOk) fields(c *codec) {
	c.long(&m.MessageCount)
}

// QueueDelete deletes a queue.
type QueueDelete struct {
	Queue                     string
	IfUnused, IfEmpty, NoWait bool
}

// ID returns class 50, method 40.
func (*QueueDelete) ID() ID { return 50<<16 | 40 }

func (m *QueueDelete) fields(c *codec) {
	c.reserved16()
	c.shortstr(&m.Queue)
	c.bits(&m.IfUnused, &m.IfEmpty, &m.NoWait)
}

// QueueDeleteOk answers QueueDelete.
type QueueDeleteOk struct {
	MessageCount uint32
}

// ID returns class 50, method 41.
func (*QueueDeleteOk) ID() ID { return 50<<16 | 41 }

func (m *QueueDeleteOk) fields(c *codec) {
	c.long(&m.MessageCount)
}

// QueueUnbind reverses QueueBind.
type QueueUnbind struct {
	Queue, Exchange, RoutingKey string
	Arguments                   Table
}

// ID returns class 50, method 50.
func (*QueueUnbind) ID() ID { return 50<<16 | 50 }

func (m *QueueUnbind) fields(c *codec) {
	c.reserved16()
	c.shortstr(&m.Queue)
	c.shortstr(&m.Exchange)
	c.shortstr(&m.RoutingKey)
	c.table(&m.Arguments)
}

// QueueUnbindOk answers QueueUnbind.
type QueueUnbindOk struct{}

// ID returns class 50, method 51.
func (*QueueUnbindOk) ID() ID { return 50<<16 | 51 }

func (*QueueUnbindOk) fields(*codec) {}
