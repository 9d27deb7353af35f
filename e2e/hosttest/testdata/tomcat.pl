# Stands in for Tomcat. It serves the guest book while the application is loaded, with the lines of mariadbd.pl.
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
	my $form = read_request($client) // exit;
	my ($status, $page) = answer($form);
	print $client "HTTP/1.0 $status\r\nContent-Type: text/html\r\nContent-Length: ", length $page, "\r\n\r\n$page";
	exit;
}

# read_request returns the body of a request, or nothing if the client only connects.
sub read_request {
	my ($client) = @_;
	my $length = 0;
	while (<$client>) {
		$length = $1 if /^content-length: *(\d+)/i;
		next unless /^\r?$/;
		read $client, my $body, $length;
		return $body // '';
	}
	return;
}

sub answer {
	my ($form) = @_;
	open my $file, '<', "$ENV{CATALINA_BASE}/conf/Catalina/localhost/ROOT.xml" or return ('404 Not Found', '');
	my $context = join '', <$file>;
	my ($address) = $context =~ m{mariadb://([^/]+)/};
	my ($where) = $context =~ /name="where" value="([^"]*)"/;
	my $database = IO::Socket::INET->new(PeerAddr => $address, Timeout => 10) or return ('500 No Database', '');
	my $words = $form =~ /words=([^&]*)/ ? $1 : '';
	$words =~ tr/+/ /;
	$words =~ s/%(\w\w)/chr hex $1/ge;
	print $database "$words\n";
	my $lines = join '', map { chomp; "<li>$_</li>\n" } <$database>;
	return ('200 OK', "<h1>Guest book</h1>\n<ul>\n$lines</ul>\n<p>Served by $where</p>\n");
}
