package wire

// BasicQos limits the number of unacknowledged messages.
type BasicQos struct {
	PrefetchSize  uint32
	PrefetchCount uint16
	Global        bool
}

// ID returns class 60, method 10.
func (*BasicQos) ID() ID { return 60<<16 | 10 }

func (m *BasicQos) fields(c *codec) {
	c.long(&m.PrefetchSize)
	c.short(&m.PrefetchCount)
	c.bits(&m.Global)
}

// BasicQosOk answers BasicQos.
type BasicQosOk struct{}

// ID returns class 60, method 11.
func (*BasicQosOk) ID() ID { return 60<<16 | 11 }

func (*BasicQosOk) fields(*codec) {}

// BasicConsume starts a consumer.
type BasicConsume struct {
	Queue, ConsumerTag                string
	NoLocal, NoAck, Exclusive, NoWait bool
	Arguments                         Table
}

// ID returns class 60, method 20.
func (*BasicConsume) ID() ID { return 60<<16 | 20 }

func (m *BasicConsume) fields(c *codec) {
	c.reserved16()
	c.shortstr(&m.Queue)
	c.shortstr(&m.ConsumerTag)
	c.bits(&m.NoLocal, &m.NoAck, &m.Exclusive, &m.NoWait)
	c.table(&m.Arguments)
}

// BasicConsumeOk answers BasicConsume.
type BasicConsumeOk struct {
	ConsumerTag string
}

// ID returns class 60, method 21.
func (*BasicConsumeOk) ID() ID { return 60<<16 | 21 }

func (m *BasicConsumeOk) fields(c *codec) {
	c.shortstr(&m.ConsumerTag)
}

// BasicCancel ends a consumer. The server sends it when the queue was deleted.
type BasicCancel struct {
	ConsumerTag string
	NoWait      bool
}

// ID returns class 60, method 30.
func (*BasicCancel) ID() ID { return 60<<16 | 30 }

func (m *BasicCancel) fields(c *codec) {
	c.shortstr(&m.ConsumerTag)
	c.bits(&m.NoWait)
}

// BasicCancelOk answers BasicCancel.
type BasicCancelOk struct {
	ConsumerTag string
}

// ID returns class 60, method 31.
func (*BasicCancelOk) ID() ID { return 60<<16 | 31 }

func (m *BasicCancelOk) fields(c *codec) {
	c.shortstr(&m.ConsumerTag)
}

// BasicPublish sends a message to an exchange.
type BasicPublish struct {
	Exchange, RoutingKey string
	Mandatory, Immediate bool
}

// ID returns class 60, method 40.
func (*BasicPublish) ID() ID { return idBasicPublish }

func (m *BasicPublish) fields(c *codec) {
	c.reserved16()
	c.shortstr(&m.Exchange)
	c.shortstr(&m.RoutingKey)
	c.bits(&m.Mandatory, &m.Immediate)
}

// BasicReturn returns a message that found no queue.
type BasicReturn struct {
	ReplyCode                       uint16
	ReplyText, Exchange, RoutingKey string
}

// ID returns class 60, method 50.
func (*BasicReturn) ID() ID { return idBasicReturn }

func (m *BasicReturn) fields(c *codec) {
	c.short(&m.ReplyCode)
	c.shortstr(&m.ReplyText)
	c.shortstr(&m.Exchange)
	c.shortstr(&m.RoutingKey)
}

// BasicDeliver delivers a message to a consumer.
type BasicDeliver struct {
	ConsumerTag          string
	DeliveryTag          uint64
	Redelivered          bool
	Exchange, RoutingKey string
}

// ID returns class 60, method 60.
func (*BasicDeliver) ID() ID { return idBasicDeliver }

func (m *BasicDeliver) fields(c *codec) {
	c.shortstr(&m.ConsumerTag)
	c.longlong(&m.DeliveryTag)
	c.bits(&m.Redelivered)
	c.shortstr(&m.Exchange)
	c.shortstr(&m.RoutingKey)
}

// BasicGet requests one message.
type BasicGet struct {
	Queue string
	NoAck bool
}

// ID returns class 60, method 70.
func (*BasicGet) ID() ID { return 60<<16 | 70 }

func (m *BasicGet) fields(c *codec) {
	c.reserved16()
	c.shortstr(&m.Queue)
	c.bits(&m.NoAck)
}

// BasicGetOk answers BasicGet with a message.
type BasicGetOk struct {
	DeliveryTag          uint64
	Redelivered          bool
	Exchange, RoutingKey string
	MessageCount         uint32
}

// ID returns class 60, method 71.
func (*BasicGetOk) ID() ID { return idBasicGetOk }

func (m *BasicGetOk) fields(c *codec) {
	c.longlong(&m.DeliveryTag)
	c.bits(&m.Redelivered)
	c.shortstr(&m.Exchange)
	c.shortstr(&m.RoutingKey)
	c.long(&m.MessageCount)
}

// BasicGetEmpty answers BasicGet when there is no message.
type BasicGetEmpty struct{}

// ID returns class 60, method 72.
func (*BasicGetEmpty) ID() ID { return 60<<16 | 72 }

func (*BasicGetEmpty) fields(c *codec) {
	c.reservedStr()
}

// BasicAck acknowledges a delivery or confirms a published message.
type BasicAck struct {
	DeliveryTag uint64
	Multiple    bool
}

// ID returns class 60, method 80.
func (*BasicAck) ID() ID { return idBasicAck }

func (m *BasicAck) fields(c *codec) {
	c.longlong(&m.DeliveryTag)
	c.bits(&m.Multiple)
}

// BasicReject rejects a delivery.
type BasicReject struct {
	DeliveryTag uint64
	Requeue     bool
}

// ID returns class 60, method 90.
func (*BasicReject) ID() ID { return 60<<16 | 90 }

func (m *BasicReject) fields(c *codec) {
	c.longlong(&m.DeliveryTag)
	c.bits(&m.Requeue)
}

// BasicRecoverAsync requests redelivery of all unacknowledged messages, without an answer.
type BasicRecoverAsync struct {
	Requeue bool
}

// ID returns class 60, method 100.
func (*BasicRecoverAsync) ID() ID { return 60<<16 | 100 }

func (m *BasicRecoverAsync) fields(c *codec) {
	c.bits(&m.Requeue)
}

// BasicRecover requests redelivery of all unacknowledged messages.
type BasicRecover struct {
	Requeue bool
}

// ID returns class 60, method 110.
func (*BasicRecover) ID() ID { return 60<<16 | 110 }

func (m *BasicRecover) fields(c *codec) {
	c.bits(&m.Requeue)
}

// BasicRecoverOk answers BasicRecover.
type BasicRecoverOk struct{}

// ID returns class 60, method 111.
func (*BasicRecoverOk) ID() ID { return 60<<16 | 111 }

func (*BasicRecoverOk) fields(*codec) {}

// BasicNack rejects deliveries or a published message.
type BasicNack struct {
	DeliveryTag       uint64
	Multiple, Requeue bool
}

// ID returns class 60, method 120.
func (*BasicNack) ID() ID { return 60<<16 | 120 }

func (m *BasicNack) fields(c *codec) {
	c.longlong(&m.DeliveryTag)
	c.bits(&m.Multiple, &m.Requeue)
}

// ConfirmSelect requests confirmations of published messages.
type ConfirmSelect struct {
	NoWait bool
}

// ID returns class 85, method 10.
func (*ConfirmSelect) ID() ID { return 85<<16 | 10 }

func (m *ConfirmSelect) fields(c *codec) {
	c.bits(&m.NoWait)
}

// ConfirmSelectOk answers ConfirmSelect.
type ConfirmSelectOk struct{}

// ID returns class 85, method 11.
func (*ConfirmSelectOk) ID() ID { return 85<<16 | 11 }

func (*ConfirmSelectOk) fields(*codec) {}

// TxSelect requests transactions, which this broker does not support.
type TxSelect struct{}

// ID returns class 90, method 10.
func (*TxSelect) ID() ID { return 90<<16 | 10 }

func (*TxSelect) fields(*codec) {}

// TxCommit commits a transaction.
type TxCommit struct{}

// ID returns class 90, method 20.
func (*TxCommit) ID() ID { return 90<<16 | 20 }

func (*TxCommit) fields(*codec) {}

// TxRollback cancels a transaction.
type TxRollback struct{}

// ID returns class 90, method 30.
func (*TxRollback) ID() ID { return 90<<16 | 30 }

func (*TxRollback) fields(*codec) {}
