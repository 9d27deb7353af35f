# Stands in for MariaDB, and ignores its arguments. A client sends one line, which is stored unless it is empty, and
# gets all lines.
use strict;
use warnings;
use IO::Socket::INET;

$SIG{CHLD} = 'IGNORE';
my $server = IO::Socket::INET->new(LocalPort => $ENV{port}, Listen => 128, ReuseAddr => 1) or die "listen: $!";
while (1) {
	my $client = $server->accept or next;
	next if fork // 1;
	close $server;
	alarm 30;
	my $line = <$client> // exit;
	open my $lines, '+>>', "$ENV{ROBOCONF_DATA_DIR}/lines" or die "open the data: $!";
	print $lines $line if $line =~ /\S/;
	seek $lines, 0, 0;
	print $client "Welcome! This line comes from the database.\n", <$lines>;
	exit;
}
