package targetkeys

var azure = Handler{
	Name: "iaas-azure", Does: "Machines of Microsoft Azure, by its Resource Manager.",
	Keys: []Key{
		{Name: "azure.subscription.id", Example: "00000000-0000-0000-0000-000000000000", Required: true, Does: "The subscription."},
		{Name: "azure.location", Example: "westeurope", Required: true, Does: "The location of the machines."},
		{Name: "azure.vm.size", Example: "Standard_B1s", Required: true, Model: true, Does: "The size of the machines."},
		{Name: "azure.vm.template", Example: "debian:debian-12:12:latest", Required: true, Model: true, Does: "The image: its id, or `publisher:offer:sku:version`."},
		{Name: "azure.tenant.id", Example: "tenant", Does: "The directory of the account."},
		{Name: "azure.client.id", Example: "client", Does: userText},
		{Name: "azure.client.secret", Example: "azure", Secret: true, Does: passwordText},
		{Name: "azure.credentials", Example: "cli", Values: []string{"cli", "managed"}, Does: "Where the account comes from, in place of a secret."},
		{Name: "azure.resource.group", Example: "rbc-app", Default: "rbc-<app>", Does: "The group that holds all that is made."},
		{Name: "azure.network", Example: "network", Does: "The network: its name in the group, or its id. Without it, the application gets its own."},
		{Name: "azure.subnet", Default: "default", Does: "The subnet."},
		{Name: "azure.security.group", Example: "group", Does: "The security group: its name in the group, or its id. Without it, nothing outside reaches the machines."},
		{Name: "azure.public.ip", Example: "true", Values: yesNo, Does: "Whether the machines get a public address. They always do in a network of the application."},
		{Name: "azure.admin.user", Default: "roboconf", Does: "The account on the machines."},
		{Name: "azure.ssh.public.key", Type: Prose, Example: "ssh-ed25519 …", Does: "The public key of that account. Without it, nobody can log in."},
		{Name: "azure.use-block-storage", Type: Words, Example: "data", Model: true, Does: volumesText},
		{Name: "azure.volume-name.<volume>", Example: "roboconf-%APP%-%NAME%", Model: true, Does: "The name of a disk of your own in the group, in place of a new one."},
		{Name: "azure.volume-size.<volume>", Type: Size, Default: "4", Model: true, Does: sizeText},
		{Name: "azure.volume-type.<volume>", Default: "StandardSSD_LRS", Values: []string{"StandardSSD_LRS", "Standard_LRS", "Premium_LRS", "StandardSSD_ZRS", "Premium_ZRS", "PremiumV2_LRS", "UltraSSD_LRS"}, Model: true, Does: typeText},
		{Name: "azure.delete-volume-on-termination.<volume>", Default: "false", Values: yesNo, Does: keepText},
	},
}
