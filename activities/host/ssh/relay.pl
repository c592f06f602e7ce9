# Connects stdin and stdout to a TCP port.
#
# Arguments: ADDRESS PORT
# Output: `open` and then the data, or `failed REASON`.

use Socket qw(:DEFAULT getaddrinfo IPPROTO_TCP TCP_NODELAY);
$| = 1;
my ($why, @all) = getaddrinfo($ARGV[0], $ARGV[1], { socktype => SOCK_STREAM });
for (@all) {
  my $s;
  socket($s, $_->{family}, SOCK_STREAM, 0) && connect($s, $_->{addr}) or $why = "$!", next;
  setsockopt($s, IPPROTO_TCP, TCP_NODELAY, 1);
  binmode $_ for $s, STDIN, STDOUT;
  print "open\n";
  while (1) {
    my $ready = '';
    vec($ready, $_, 1) = 1 for 0, fileno $s;
    select($ready, undef, undef, undef);
    for ([\*STDIN, $s], [$s, \*STDOUT]) {
      next unless vec($ready, fileno $_->[0], 1);
      sysread($_->[0], my $data, 65536) or exit;
      substr($data, 0, syswrite($_->[1], $data) || exit) = '' while length $data;
    }
  }
}
print "failed $why\n";
