# Runs its arguments as a command with a dummy controlling terminal. Leaves stdin, stdout and stderr unchanged.
# The ioctl numbers are Linux's TIOCSPTLCK and TIOCGPTN. A session leader acquires the first terminal that it opens.
use POSIX ();
open(my $master, '+<', '/dev/ptmx') or die "/dev/ptmx: $!\n";
my $number = pack('i', 0);
ioctl($master, 0x40045431, $number) && ioctl($master, 0x80045430, $number) or die "no terminal: $!\n";
my $path = '/dev/pts/' . unpack('i', $number);
open(my $terminal, '+<', $path) or die "$path: $!\n";
my $child = fork() // die "fork: $!\n";
if ($child == 0) {
  open(my $own, '+<', '/dev/tty') or POSIX::setsid();
  open(my $again, '+<', $path);
  exec { $ARGV[0] } @ARGV or POSIX::_exit(127);
}
waitpid($child, 0);
POSIX::_exit($? & 127 ? 128 + ($? & 127) : $? >> 8);
